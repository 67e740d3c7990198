//! Tests that all interfaces show the same assessment under each fault. It is here because only this crate can call the
//! C interface.

use crate::services::{DEADLINE, program};
use lab::quorate::{Cluster, Profile};
use lab::{Cut, Lab, Lease, NODES, Traffic, wait};
use serde_json::Value as Json;
use std::io::{BufRead, BufReader};
use std::process::Stdio;
use windows::Win32::Foundation::{ERROR_CLUSTER_NO_QUORUM, GetLastError};
use windows::Win32::Networking::Clustering::*;
use windows::core::{HSTRING, w};

/// The node whose interfaces are compared. The group Web runs on n1.
const ASKED: &str = "n3";

/// The assessment of a situation, and the exit statuses of `check` and `check --group Web` for it.
#[derive(Clone, Copy, Debug)]
struct Expected {
    freshness: &'static str,
    /// The nodes and groups that have a problem.
    problems: &'static str,
    check: u8,
    check_group: u8,
}

const HEALTHY: Expected = Expected { freshness: "current", problems: "", check: 0, check_group: 0 };

struct Fixture {
    group: HGROUP,
    token: String,
    cluster: Cluster,
    lab: Lab,
}

/// An interface: its name, how it is asked, and its answer for an assessment.
type Interface = (&'static str, fn(&Fixture) -> String, fn(Expected) -> String);

fn if_current(expected: Expected, current: &str, stale: &str) -> String {
    if expected.freshness == "current" { current } else { stale }.to_owned()
}

fn exit_unless(succeeds: bool) -> String {
    u8::from(!succeeds).to_string()
}

const INTERFACES: &[Interface] = &[
    ("status", Fixture::status, |it| format!("{}: {}", it.freshness, it.problems)),
    ("status --check", |it| it.exit("status --check"), |it| exit_unless(it.check == 0)),
    ("check", |it| it.exit("check"), |it| it.check.to_string()),
    ("check --group", |it| it.exit("check --group Web --timeout 5s"), |it| it.check_group.to_string()),
    ("check --this-node", |it| it.exit("check --this-node"), |it| if_current(it, "0", "2")),
    ("wait", |it| it.waits("wait"), |it| exit_unless(it.check == 0)),
    ("wait Web", |it| it.waits("wait Web"), |it| exit_unless(it.check_group == 0)),
    ("/health", |it| it.curl("-o /dev/null -w %{http_code} 127.0.0.1:3345/health"), |it| if_current(it, "200", "503")),
    ("metrics", Fixture::metrics, |it| {
        format!("quorate_quorum {} quorate_freshness{{state=\"{}\"}} 1", if_current(it, "1", "0"), it.freshness)
    }),
    ("console", Fixture::console, |it| format!("{}: {}", it.freshness, it.problems)),
    ("C", Fixture::group_state, |it| if_current(it, if it.check_group == 0 { "online" } else { "failed" }, "unknown")),
];

fn summary<'a>(freshness: &Json, problems: impl Iterator<Item = &'a Json>) -> String {
    let objects = problems.filter(|it| it["kind"] == "node" || it["kind"] == "group");
    let names = Vec::from_iter(objects.filter_map(|it| it["name"].as_str()));
    format!("{}: {}", freshness.as_str().unwrap_or_default(), names.join(" "))
}

fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

impl Fixture {
    fn start() -> Option<Fixture> {
        lab::program_or_skip("curl")?;
        let lab = Lab::new_or_skip()?;
        let cluster = Cluster::bootstrap(&lab, &program()).unwrap();
        Lease::Short.set(|arguments| cluster.json_any(&lab, arguments).map(drop));
        let run = |arguments: &[&str]| cluster.json(&lab, "n1", arguments).unwrap();
        run(&["cluster", "set", "QuarantineThreshold=0"]);
        run(&["group", "create", "Web", "--owner", "n1"]);
        let create = ["resource", "create", "web", "--group", "Web", "--type", "Generic Application"];
        run(&[&create[..], &["CommandLine=/bin/sleep 10000", "CurrentDirectory=/", "RestartAction=0"]].concat());
        run(&["group", "online", "Web"]);
        run(&["web", "enable"]);
        let token = run(&["access", "token", "reader", "read"])["bearer"].as_str().unwrap().to_owned();
        let socket = HSTRING::from(cluster.socket(lab.node(ASKED)).to_str().unwrap());
        // SAFETY: names are NUL-terminated.
        let group = unsafe { OpenClusterGroup(OpenCluster(&socket), w!("Web")) };
        assert!(!group.is_invalid());
        Some(Fixture { group, token, cluster, lab })
    }

    /// Waits until every interface shows `expected`. Once `status` does, none may call the cluster healthy any more.
    fn assert_shown(&self, expected: Expected) {
        for (nth, (name, ask, answer_for)) in INTERFACES.iter().enumerate() {
            let (wanted, mut last) = (answer_for(expected), String::new());
            let shown = wait::within(DEADLINE, || {
                last = ask(self);
                assert!(nth == 0 || last == wanted || last != answer_for(HEALTHY), "{name} misses {expected:?}");
                (last == wanted).then_some(())
            });
            assert!(shown.is_some(), "{name} shows {last:?} instead of {wanted:?}: {expected:?}");
        }
    }

    fn run(&self, line: &str) {
        wait::until(line, DEADLINE, || self.cluster.json(&self.lab, "n1", &Vec::from_iter(line.split(' '))).ok());
    }

    /// Waits until nothing is wrong, and all nodes have their votes back.
    fn settle(&self) {
        wait::until("the cluster has recovered", DEADLINE, || {
            let status = self.cluster.json(&self.lab, ASKED, &["status", "--check"]).ok()?;
            (status["voters"] == 3).then_some(())
        });
    }

    fn drop_udp_to(&self, to: &str) {
        let others = NODES.into_iter().filter(|from| *from != to);
        self.lab.cut(&Vec::from_iter(others.map(|from| Cut { from, to, traffic: Traffic::Udp }))).unwrap();
    }

    fn boot(&self, node: &str) {
        self.lab.power_on(node);
        self.cluster.start(&self.lab, node);
    }

    fn exit(&self, line: &str) -> String {
        let output = self.cluster.output(&self.lab, ASKED, &Vec::from_iter(line.split(' '))).unwrap();
        output.status.code().unwrap().to_string()
    }

    fn waits(&self, line: &str) -> String {
        exit_unless(self.exit(&format!("{line} --timeout 2s")) == "0")
    }

    fn curl(&self, line: &str) -> String {
        let arguments = Vec::from_iter(["-s", "--noproxy", "*"].into_iter().chain(line.split(' ')));
        self.lab.node(ASKED).run("curl", &arguments).unwrap_or_else(|error| error.to_string())
    }

    fn status(&self) -> String {
        let status = self.cluster.json(&self.lab, ASKED, &["status"]);
        status.map_or_else(|error| error.to_string(), |it| summary(&it["freshness"], items(&it["problems"])))
    }

    fn metrics(&self) -> String {
        let page = self.curl("127.0.0.1:3345/metrics");
        let is_wanted = |line: &&str| line.starts_with("quorate_quorum") || line.starts_with("quorate_freshness");
        Vec::from_iter(page.lines().filter(is_wanted)).join(" ")
    }

    /// Reads the state with which the console's stream begins.
    fn console(&self) -> String {
        let mut curl = self.lab.node(ASKED).command("curl");
        curl.args(["-sNk", "--noproxy", "*", "--max-time", "20", "--oauth2-bearer", &self.token]);
        let mut curl = curl.arg("https://127.0.0.1:3346/live").stdout(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(curl.stdout.take().unwrap()).lines().map_while(Result::ok);
        let lines = lines.filter_map(|line| serde_json::from_str::<Json>(&line).ok());
        let updates = Vec::from_iter(lines.take_while(|update| update["complete"].is_null()));
        // It ends when it writes the next heartbeat to the closed pipe.
        curl.wait().unwrap();
        let freshness = updates.iter().find_map(|it| it["freshness"].get("name")).unwrap_or(&Json::Null);
        let of_groups = updates.iter().flat_map(|it| items(&it["groups"])).map(|group| &group["problem"]);
        summary(freshness, updates.iter().flat_map(|it| items(&it["problems"])).chain(of_groups))
    }

    fn group_state(&self) -> String {
        // SAFETY: the handle is open, and no buffer is passed.
        let (state, error) = unsafe { (GetClusterGroupState(self.group, None, None), GetLastError()) };
        match state {
            _ if state == ClusterGroupOnline => "online".into(),
            _ if state == ClusterGroupFailed => "failed".into(),
            _ if state == ClusterGroupStateUnknown && error == ERROR_CLUSTER_NO_QUORUM => "unknown".into(),
            _ => format!("{state:?} {error:?}"),
        }
    }
}

#[test]
fn all_interfaces_agree_under_each_fault() {
    let Some(it) = Fixture::start() else { return };
    let stale = |freshness, problems, check| Expected { freshness, problems, check, check_group: check };
    it.assert_shown(HEALTHY);

    it.run("resource fail web");
    it.assert_shown(Expected { problems: "Web", check: 2, check_group: 2, ..HEALTHY });
    it.run("group online Web");

    it.lab.power_off("n2");
    it.assert_shown(Expected { problems: "n2", check: 1, ..HEALTHY });
    it.boot("n2");
    it.settle();

    // The node loses its lease, is removed, and cannot join again.
    it.drop_udp_to(ASKED);
    it.assert_shown(stale("not_member", ASKED, 1));
    it.lab.cut(&[]).unwrap();
    it.settle();

    it.drop_udp_to("n1");
    it.lab.power_off("n2");
    it.assert_shown(stale("no_leases", "", 2));
    it.lab.power_off("n1");
    it.assert_shown(stale("no_quorum", "n1 n2", 2));
    it.lab.cut(&[]).unwrap();
    ["n1", "n2"].into_iter().for_each(|node| it.boot(node));
    it.settle();

    // The lease of the killed service outlasts the test.
    it.cluster.set_profile(&it.lab, Profile { delay_ms: 1_000, threshold: 120 }).unwrap();
    wait::until("the long lease is granted", DEADLINE, || {
        let status = it.cluster.json(&it.lab, ASKED, &["node", "status"]).ok()?;
        (status["lease_remaining_ms"].as_u64()? > 100_000).then_some(())
    });
    it.lab.node(ASKED).kill_at_once(|process| it.cluster.is_daemon(process));
    it.cluster.start(&it.lab, ASKED);
    it.assert_shown(stale("restarted", ASKED, 1));
}

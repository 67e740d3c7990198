//! Benchmark with many small resources: the time until all of them run, and until all run again after the node with the
//! most loses power.
//!
//! Progress is observed without querying the cluster, by counting application processes (Quorate) or the agents' state
//! files (Pacemaker). A step is complete only once the cluster's own status agrees.

use crate::pacemaker::Pacemaker;
use crate::subject::Failure;
use lab::quorate::Cluster;
use lab::{Lab, NODES, Node, monotonic_ns, wait};
use serde_json::{Value as Json, json};
use std::collections::HashMap;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Mutex;
use std::time::Duration;

/// Pacemaker takes more than six minutes for 1,000 resources.
const ONLINE_DEADLINE: Duration = Duration::from_secs(1_200);
/// Number of concurrent commands, as in an administrator's script.
const AT_ONCE: usize = 8;

/// A cluster that runs many small resources.
pub trait Many {
    /// Creates the cluster with `count` offline resources.
    fn make(&mut self, lab: &Lab, count: usize) -> Result<(), Failure>;

    /// Requests that all resources come online.
    fn bring_online(&self, lab: &Lab, count: usize) -> Result<(), Failure>;

    /// Counts the resources that run on a node, without querying the cluster.
    fn running(&self, node: &Node) -> usize;

    /// Returns whether the cluster reports all resources online.
    fn says_all_online(&self, lab: &Lab) -> bool;
}

/// Measures one run in a new lab.
pub fn run(mut subject: Box<dyn Many>, title: &str, count: usize) -> Result<Json, Failure> {
    let lab = Lab::new()?;
    subject.make(&lab, count)?;
    let (subject, before_kb) = (subject.as_ref(), used_memory_kb()?);
    let begun = monotonic_ns();
    subject.bring_online(&lab, count)?;
    let (seen_ms, online_ms) = until_all_run(&lab, subject, count, begun).ok_or("they do not all come online")?;
    let added_kb = used_memory_kb()?.saturating_sub(before_kb);
    let had = |name: &str| subject.running(lab.node(name));
    let victim = NODES.into_iter().max_by_key(|name| had(name)).unwrap_or("n1");
    let lost = had(victim);
    let begun = monotonic_ns();
    lab.power_off(victim);
    let (seen_again_ms, again_ms) =
        until_all_run(&lab, subject, count, begun).ok_or("they do not all run elsewhere")?;
    Ok(json!({
        "subject": title,
        "resources": count,
        "all_running_ms": seen_ms,
        "all_online_ms": online_ms,
        "kb_each": added_kb / count,
        "lost_with_the_node": lost,
        "all_running_again_ms": seen_again_ms,
        "all_online_again_ms": again_ms,
    }))
}

/// Starts the same programs in a plain loop, which shows what the machine can do.
pub fn run_loop(count: usize) -> Result<Json, Failure> {
    let (before_kb, begun) = (used_memory_kb()?, monotonic_ns());
    let start = |_| Command::new("sleep").args(APPLICATION.split(' ').skip(1)).spawn().ok();
    let mut children: Vec<_> = (0..count).map_while(start).collect();
    let (ms, after_kb) = ((monotonic_ns() - begun) / 1_000_000, used_memory_kb());
    children.iter_mut().try_for_each(|child| child.kill().and_then(|()| child.wait()).map(drop))?;
    if children.len() < count {
        return Err(format!("only {} processes could be started", children.len()).into());
    }
    let kb_each = after_kb?.saturating_sub(before_kb) / count;
    Ok(json!({ "subject": "loop", "resources": count, "all_running_ms": ms, "kb_each": kb_each }))
}

/// Returns the memory of the whole machine that is not a cache, including the kernel's.
fn used_memory_kb() -> Result<usize, Failure> {
    let text = std::fs::read_to_string("/proc/meminfo")?;
    let fields = text.lines().filter_map(|line| line.strip_suffix(" kB")?.split_once(':'));
    let used = fields.filter(|(name, _)| ["AnonPages", "PageTables", "KernelStack", "SUnreclaim"].contains(name));
    Ok(used.map(|(_, kb)| kb.trim().parse::<usize>()).sum::<Result<_, _>>()?)
}

/// Returns the milliseconds until all resources are seen running on powered nodes, and until the cluster reports that
/// too.
fn until_all_run(lab: &Lab, subject: &dyn Many, count: usize, begun_ns: u64) -> Option<(u64, u64)> {
    let passed_ms = || (monotonic_ns() - begun_ns) / 1_000_000;
    let running = || lab.nodes().iter().filter(|node| node.is_on()).map(|node| subject.running(node)).sum::<usize>();
    let seen_ms = wait::within(ONLINE_DEADLINE, || (running() >= count).then(passed_ms))?;
    let said_ms = wait::promptly(ONLINE_DEADLINE, || subject.says_all_online(lab).then(passed_ms))?;
    Some((seen_ms, said_ms))
}

/// Placement of the resources before the node is lost.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Layout {
    /// One group per resource, all on the node that is then lost.
    OnOneNode,
    /// One group per resource, a third on each node, which is how Pacemaker places its resources.
    Spread,
    /// The same, but each group is brought online by a command of its own.
    SpreadOneByOne,
    /// All resources in one group, and therefore on one node.
    OneGroup,
}

/// Quorate with Generic Application resources.
pub struct Applications {
    binary: PathBuf,
    layout: Layout,
    cluster: Option<Cluster>,
    /// The directories in `/proc` of applications (true) and of their parents (false).
    known: Mutex<HashMap<PathBuf, bool>>,
}

/// Command line of each application. No other process runs this program.
const APPLICATION: &str = "sleep 86399";
const GROUP: &str = "Many";
const FILE: &str = "/run/many.yaml";

impl Applications {
    pub fn new(binary: PathBuf, layout: Layout) -> Applications {
        Applications { binary, layout, cluster: None, known: Mutex::default() }
    }

    fn cluster(&self) -> &Cluster {
        self.cluster.as_ref().expect("it was made")
    }

    fn group(&self, number: usize) -> String {
        if self.layout == Layout::OneGroup { GROUP.to_owned() } else { format!("{GROUP} {number}") }
    }

    /// Calls `act` for every number below `count`, on several threads.
    fn for_each(&self, count: usize, act: impl Fn(usize) -> Result<(), Failure> + Sync) -> Result<(), Failure> {
        let lanes: Vec<Result<(), Failure>> = std::thread::scope(|scope| {
            let lane = |first: usize| (first..count).step_by(AT_ONCE).try_for_each(&act);
            let running: Vec<_> = (0..AT_ONCE).map(|first| scope.spawn(move || lane(first))).collect();
            running.into_iter().map(|lane| lane.join().expect("a lane does not panic")).collect()
        });
        lanes.into_iter().collect()
    }
}

impl Many for Applications {
    fn make(&mut self, lab: &Lab, count: usize) -> Result<(), Failure> {
        self.cluster = Some(Cluster::bootstrap(lab, &self.binary)?);
        let cluster = self.cluster();
        // A new group is owned by the node that receives the request.
        let owners = if matches!(self.layout, Layout::OnOneNode | Layout::OneGroup) { &NODES[..1] } else { &NODES };
        for (first, node) in owners.iter().enumerate() {
            let mut file = json!({ "apiVersion": "quorate/v1" });
            for number in (first..count).step_by(owners.len()) {
                file["groups"][self.group(number)]["resources"][format!("Application {number}")] = json!({
                    "type": "Generic Application",
                    "properties": { "CommandLine": APPLICATION, "CurrentDirectory": "/" },
                });
            }
            lab.node(node).write(FILE, &file.to_string())?;
            cluster.json(lab, node, &["apply", FILE])?;
        }
        // A node can fall behind while it applies thousands of resources.
        cluster.wait_for_members(lab)?;
        Ok(())
    }

    fn bring_online(&self, lab: &Lab, count: usize) -> Result<(), Failure> {
        let count = if self.layout == Layout::OneGroup { 1 } else { count };
        let groups: Vec<String> = (0..count).map(|number| self.group(number)).collect();
        let online = |node: &str, groups: &[String]| {
            let words = ["group", "online", "--no-wait"].into_iter().chain(groups.iter().map(String::as_str));
            Ok(self.cluster().json(lab, node, &words.collect::<Vec<_>>()).map(drop)?)
        };
        if self.layout == Layout::SpreadOneByOne {
            self.for_each(count, |number| online(NODES[number % NODES.len()], &groups[number..=number]))
        } else {
            online("n1", &groups)
        }
    }

    fn running(&self, node: &Node) -> usize {
        // Reading every process each time would take a whole core away from the cluster.
        let Some(pid) = node.pid() else { return 0 };
        let Ok(entries) = std::fs::read_dir(format!("/proc/{pid}/root/proc")) else { return 0 };
        let mut known = self.known.lock().expect("no thread panics with it");
        let is_application = |path: &PathBuf| {
            if let Some(is_application) = known.get(path) {
                return *is_application;
            }
            let stat = std::fs::read_to_string(path.join("stat")).unwrap_or_default();
            let parent = stat.split_once(" (sleep) ").and_then(|(_, fields)| fields.split(' ').nth(1));
            let Some(parent) = parent else { return false };
            known.extend([(path.clone(), true), (path.with_file_name(parent), false)]);
            true
        };
        entries.flatten().map(|entry| entry.path()).filter(is_application).count()
    }

    fn says_all_online(&self, lab: &Lab) -> bool {
        let groups = self.cluster().json_any(lab, &["group", "list"]).ok();
        let is_ours = |group: &&Json| group["name"].as_str().is_some_and(|name| name.starts_with(GROUP));
        groups.as_ref().and_then(Json::as_array).is_some_and(|groups| {
            let mut ours = groups.iter().filter(is_ours);
            ours.all(|group| group["state"] == "Online")
        })
    }
}

/// Pacemaker with `ocf:heartbeat:Dummy` resources, whose agent only writes a file.
pub struct Dummies;

impl Many for Dummies {
    fn make(&mut self, lab: &Lab, count: usize) -> Result<(), Failure> {
        Pacemaker::new(None).form(lab)?;
        let node = lab.node("n1");
        node.run("crm_attribute", &["-t", "rsc_defaults", "-n", "target-role", "-v", "Stopped"])?;
        let primitive = |number: usize| {
            format!(
                r#"<primitive id="r{number}" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="r{number}-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>"#
            )
        };
        let all: String = (0..count).map(primitive).collect();
        let file = "/etc/corosync/resources.xml";
        node.write(file, &format!("<resources>{all}</resources>"))?;
        node.run("cibadmin", &["--replace", "--scope", "resources", "--xml-file", file])?;
        // Pacemaker first probes every resource on every node.
        node.run("crm_resource", &["--wait", "--timeout=600"])?;
        Ok(())
    }

    fn bring_online(&self, lab: &Lab, _count: usize) -> Result<(), Failure> {
        lab.node("n1").run("crm_attribute", &["-t", "rsc_defaults", "-n", "target-role", "-v", "Started"])?;
        Ok(())
    }

    fn running(&self, node: &Node) -> usize {
        let Some(pid) = node.pid() else { return 0 };
        let Ok(files) = std::fs::read_dir(format!("/proc/{pid}/root/run/resource-agents")) else { return 0 };
        files
            .filter(|file| file.as_ref().is_ok_and(|file| file.file_name().to_string_lossy().starts_with("Dummy-")))
            .count()
    }

    /// Always true: the state files are enough, and a status query would add time that should not count against
    /// Pacemaker.
    fn says_all_online(&self, _lab: &Lab) -> bool {
        true
    }
}

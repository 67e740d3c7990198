//! Tests OCF agents as resource types, mostly with the test agent `ocf/keeper`, which needs no package.

use crate::support::{DEADLINE, DevCluster, kill, quorate, stderr, stdout, wait_until};
use lab::write_script;
use resource_schema::ocf::AgentName;
use rustix::process::Signal;
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Child, Output, Stdio};
use tempfile::TempDir;

pub(super) const TEST_AGENT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/ocf/keeper");

/// A temporary OCF root with agents, and a directory for the files that they write.
pub(super) struct AgentFixture {
    dir: TempDir,
}

impl AgentFixture {
    pub(super) fn new() -> AgentFixture {
        let fixture = AgentFixture { dir: tempfile::tempdir().unwrap() };
        fs::create_dir_all(fixture.providers().join("mine")).unwrap();
        fs::create_dir_all(fixture.state_dir()).unwrap();
        symlink(TEST_AGENT, fixture.providers().join("mine/keeper")).unwrap();
        fixture
    }

    fn root(&self) -> PathBuf {
        self.dir.path().join("ocf")
    }

    fn providers(&self) -> PathBuf {
        self.root().join("resource.d")
    }

    pub(super) fn state_dir(&self) -> PathBuf {
        self.dir.path().join("kept")
    }

    pub(super) fn text(&self, name: &str) -> String {
        fs::read_to_string(self.state_dir().join(name)).unwrap_or_default()
    }

    pub(super) fn pid(&self) -> u32 {
        wait_until("it has started", DEADLINE, || self.text("pid").trim().parse().ok())
    }

    /// Writes a copy of the test agent with `from` replaced by `to`.
    pub(super) fn write_agent(&self, name: &str, from: &str, to: &str) {
        let text = fs::read_to_string(TEST_AGENT).unwrap();
        assert!(text.contains(from), "{from}");
        fs::create_dir_all(self.providers().join("heartbeat")).unwrap();
        write_script(&self.providers().join(name), &text.replace(from, to));
    }

    pub(super) fn cluster(&self, nodes: &str) -> DevCluster {
        let dev = DevCluster::start_with(
            &self.dir.path().join("dev"),
            &["--no-demo", "--nodes", nodes],
            &[("OCF_ROOT", &self.root())],
        );
        dev.json(&["group", "create", "G"]);
        dev
    }

    /// Runs `quorate` without a cluster.
    fn run(&self, arguments: &[&str]) -> Output {
        quorate().args(arguments).env("OCF_ROOT", self.root()).output().expect("the binary runs")
    }
}

pub(super) fn create(dev: &DevCluster, type_name: &str, more: &[&str]) -> Output {
    dev.run(&[&["resource", "create", "kept", "--group", "G", "--type", type_name], more].concat())
}

pub(super) fn folder_parameter(dir: &Path) -> String {
    format!("folder={}", dir.display())
}

#[track_caller]
pub(super) fn assert_ok(output: &Output) -> String {
    assert!(output.status.success(), "{}{}", stdout(output), stderr(output));
    stdout(output)
}

#[track_caller]
pub(super) fn assert_refused(output: &Output, expected: &str) {
    assert!(!output.status.success(), "{}", stdout(output));
    let text = stderr(output);
    assert!(text.contains(expected) && text.contains("next:  "), "{text}");
}

pub(super) fn state(dev: &DevCluster) -> Option<String> {
    dev.try_json(&["resource", "show", "kept"])?["state"].as_str().map(str::to_owned)
}

#[test]
fn agent_becomes_resource_type_on_first_use() {
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir()), "PORT=8080"]));
    let of_type = dev.json(&["resource-type", "show", "ocf:mine:keeper"]);
    assert_eq!((of_type["looks_alive_ms"].as_u64(), of_type["is_alive_ms"].as_u64()), (Some(1000), Some(2000)));
    let properties = dev.json(&["resource", "properties", "kept", "--private"]);
    let find = |name: &str| properties.as_array().unwrap().iter().find(|property| property["name"] == name).cloned();
    assert_eq!(find("greeting").expect("the agent has it")["value"], "hello");
    assert_eq!(find("port").expect("in the agent's own spelling")["value"], "8080");

    dev.json(&["resource", "online", "kept"]);
    wait_until("it is checked at both depths", DEADLINE, || {
        let calls = fixture.text("calls");
        (calls.contains("monitor kept 25000 0") && calls.contains("monitor kept 25000 10")).then_some(())
    });
    assert!(fixture.text("calls").contains("start kept 50000 0"), "{}", fixture.text("calls"));

    // Kill its process: the agent's monitor notices, and the cluster restarts it.
    let pid = fixture.pid();
    kill(pid, Signal::KILL);
    wait_until("it is started again", DEADLINE, || (fixture.text("pid").trim().parse() != Ok(pid)).then_some(()));
    wait_until("it is online again", DEADLINE, || (state(&dev)? == "Online").then_some(()));

    dev.json(&["resource", "offline", "kept"]);
    assert_eq!(fixture.text("pid"), "");
}

#[test]
fn manually_restarted_service_is_replaced() {
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir()), "TerminateTimeout=0"]));
    dev.json(&["resource", "online", "kept"]);
    let own = fixture.pid();
    // Swap the pid file before the kill, so that the agent's `monitor` always finds a running service.
    let mut manual = std::process::Command::new("sleep").arg("1000").spawn().unwrap();
    let new_file = fixture.state_dir().join("pid.new");
    fs::write(&new_file, manual.id().to_string()).unwrap();
    fs::rename(new_file, fixture.state_dir().join("pid")).unwrap();
    kill(own, Signal::KILL);
    wait_until("the cluster has stopped it", DEADLINE, || manual.try_wait().unwrap());
    let events = dev.json(&["events", "--for", "kept"]).to_string();
    assert!(events.contains("was started outside"), "{events}");
}

#[test]
fn agent_needs_fencing_until_it_is_declared_to_leave_nothing() {
    const WARNING: &str = "G cannot leave n1 or n2 by itself";
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("2");
    let created = create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir())]);
    assert!(stderr(&created).contains(WARNING), "{}", stderr(&created));
    let has_warning = || stdout(&dev.run(&["validate"])).contains(WARNING);
    assert!(has_warning());
    assert_refused(&dev.run(&["resource", "set", "kept", "Leftover=exlusive"]), "none, harmless, service or exclusive");
    dev.json(&["resource-type", "set", "ocf:mine:keeper", "--private", "Leftover=none"]);
    assert!(!has_warning());
    let second = dev.run(&["resource", "create", "second", "--group", "G", "--type", "ocf:mine:keeper"]);
    assert_eq!(stderr(&second), "");
    dev.json(&["resource", "create", "script", "--group", "G", "--type", "Generic Script"]);
    assert_refused(
        &dev.run(&["resource", "set", "script", "Leftover=exlusive"]),
        "none, harmless, service or exclusive",
    );
}

#[test]
fn every_installed_agent_is_refused_or_classified() {
    let Ok(files) = fs::read_dir("/usr/lib/ocf/resource.d/heartbeat") else {
        return lab::skip("install resource-agents");
    };
    // Read the agents without running them: some contact their cloud on every invocation.
    for file in files.map(Result::unwrap).filter(|file| !file.file_name().to_string_lossy().starts_with('.')) {
        let agent = AgentName::parse(&format!("ocf:heartbeat:{}", file.file_name().display())).unwrap();
        assert!(agent.is_classified() || ocf::check_allowed(&agent).is_err(), "{agent}");
    }
}

#[test]
fn reload_with_new_pid_is_not_a_manual_restart() {
    let fixture = AgentFixture::new();
    let replace = r#"reload-agent) old=$(cat "$folder/pid"); sleep 100000 >/dev/null 2>&1 & echo $! > "$folder/new"; mv "$folder/new" "$folder/pid"; kill "$old"; greet ;;"#;
    fixture.write_agent("mine/forker", "reload-agent) greet ;;", replace);
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:forker", &[&folder_parameter(&fixture.state_dir()), "Leftover=none"]));
    let attempt = || dev.json(&["resource", "show", "kept"])["attempt"].clone();
    dev.json(&["resource", "online", "kept"]);
    let first = attempt();
    dev.json(&["resource", "set", "kept", "greeting=again"]);
    wait_until("it is checked twice after the reload", DEADLINE, || {
        (fixture.text("calls").split_once("reload-agent")?.1.matches("monitor").count() >= 2).then_some(())
    });
    assert_eq!((attempt(), fixture.text("calls").contains("stop")), (first, false));
}

#[test]
fn stop_on_release_gets_terminate_timeout() {
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir()), "TerminateTimeout=23000"]));
    dev.json(&["resource", "online", "kept"]);
    kill(dev.service_pid("n1"), Signal::KILL);
    let stop = wait_until("it is stopped", DEADLINE, || {
        fixture.text("calls").lines().find(|call| call.starts_with("stop")).map(str::to_owned)
    });
    assert_eq!(stop, "stop kept 23000 0");
}

#[test]
fn deep_check_that_never_passed_is_ignored() {
    let fixture = AgentFixture::new();
    let deep = "monitor) runs || exit 7; [ \"$OCF_CHECK_LEVEL\" = 0 ] || exit 1 ;;";
    fixture.write_agent("mine/shy", "monitor) runs || exit 7 ;;", deep);
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:shy", &[&folder_parameter(&fixture.state_dir())]));
    dev.json(&["resource", "online", "kept"]);
    let pid = fixture.pid();
    let checks = |depth: &str| {
        let end = format!(" {depth}");
        fixture.text("calls").lines().filter(|call| call.starts_with("monitor") && call.ends_with(&end)).count()
    };
    wait_until("it was checked thoroughly", DEADLINE, || (checks("10") > 0).then_some(()));
    let before = checks("0");
    wait_until("it is checked further", DEADLINE, || (checks("0") >= before + 5).then_some(()));
    assert_eq!((checks("10"), fixture.pid()), (1, pid));
}

#[test]
fn reloadable_parameter_needs_no_restart() {
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir())]));
    dev.json(&["resource", "online", "kept"]);
    let pid = fixture.pid();
    assert_eq!(fixture.text("greeting"), "hello\n");
    assert!(!assert_ok(&dev.run(&["resource", "set", "kept", "greeting=good day"])).contains("restart the resource"));
    wait_until("it says so", DEADLINE, || (fixture.text("greeting") == "good day\n").then_some(()));
    assert_eq!(fixture.pid(), pid);
    // The agent cannot reload this parameter.
    assert!(assert_ok(&dev.run(&["resource", "set", "kept", "port=81"])).contains("restart the resource"));
}

#[test]
fn invalid_agents_and_parameters_are_refused() {
    let fixture = AgentFixture::new();
    fixture.write_agent("heartbeat/IPaddr2", "reload-agent", "reload-agent");
    fixture.write_agent("heartbeat/LVM", "reload-agent", "reload-agent");
    fixture.write_agent("mine/mute", "cat <<XML", ": <<XML");
    let dev = fixture.cluster("1");
    for (type_name, more, expected) in [
        ("ocf:mine:nobody", "x=1", "There is no agent ocf:mine:nobody"),
        ("ocf:../../bin/sh", "x=1", "is not a valid agent name"),
        ("ocf:heartbeat:IPaddr2", "ip=10.0.0.1", "an address outlives"),
        ("ocf:heartbeat:LVM", "volgrpname=x", "more than a lease"),
        ("ocf:mine:mute", "x=1", "`meta-data` printed nothing"),
    ] {
        let output = create(&dev, type_name, &[more]);
        assert_refused(&output, expected);
        assert_eq!(dev.json(&["resource", "list", "--group", "G"]), serde_json::json!([]), "{type_name}");
        let next = stderr(&output).lines().find_map(|line| line.strip_prefix("next:  quorate ").map(str::to_owned));
        let next = format!(
            "quorate() {{ \"$PROGRAM\" --cluster '{}' \"$@\"; }}; quorate {}",
            dev.dir.display(),
            next.unwrap()
        );
        let tried = std::process::Command::new("bash")
            .args(["-c", &next])
            .env("PROGRAM", crate::support::program())
            .output()
            .unwrap();
        assert_ok(&tried);
        drop(dev.run(&["resource", "delete", "kept"]));
    }
    // The agent itself reports this error, at start.
    assert_ok(&create(&dev, "ocf:mine:keeper", &["folder=/no/such/folder"]));
    drop(dev.run(&["resource", "set", "kept", "RestartAction=0"]));
    let online = dev.run(&["resource", "online", "kept"]);
    let text = stderr(&online) + &stdout(&online) + &dev.json(&["resource", "show", "kept"]).to_string();
    assert!(text.contains("returned 6 (invalid parameter): folder is not there"), "{text}");
}

#[test]
fn agent_resource_moves_and_fails_over_with_group() {
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("3");
    assert_ok(&create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir())]));
    dev.json(&["group", "online", "G"]);
    let (first, pid) = (dev.owner("G").expect("it is online"), fixture.pid());
    dev.json(&["group", "move", "G"]);
    let second = dev.owner("G").expect("it is online");
    assert_ne!(first, second);
    let moved = fixture.pid();
    assert_ne!(moved, pid);

    kill(dev.service_pid(&second), Signal::KILL);
    let third = wait_until("another node has it", DEADLINE, || dev.owner("G").filter(|owner| *owner != second));
    assert_ne!(third, second);
    wait_until("it runs there", DEADLINE, || (fixture.text("pid").trim().parse::<u32>().ok()? != moved).then_some(()));
    assert!(!Path::new(&format!("/proc/{moved}")).exists(), "what the dead service ran is gone");
}

#[test]
fn agents_are_listed_and_tested_without_a_cluster() {
    let fixture = AgentFixture::new();
    let listed = assert_ok(&fixture.run(&["resource-type", "list", "--agents"]));
    assert!(listed.contains("ocf:mine:keeper") && listed.contains("Keeps a process"), "{listed}");

    let dir = folder_parameter(&fixture.state_dir());
    let good = fixture.run(&["resource-type", "test", "ocf:mine:keeper", &dir]);
    assert!(!assert_ok(&good).contains("WRONG"));
    let running = || {
        fs::read_dir("/proc")
            .unwrap()
            .flatten()
            .filter(|entry| {
                let variables = fs::read(entry.path().join("environ")).unwrap_or_default();
                String::from_utf8_lossy(&variables).contains(&format!("OCF_RESKEY_{dir}\0"))
            })
            .count()
    };
    assert_eq!(running(), 0);

    let missing = fixture.run(&["resource-type", "test", "ocf:mine:keeper"]);
    let text = stdout(&missing);
    assert!(!missing.status.success() && text.contains("WRONG") && text.contains("to do: "), "{text}");

    fixture.write_agent("mine/deaf", "monitor) runs || exit 7 ;;", "monitor) runs || exit 1 ;;");
    let deaf = fixture.run(&["resource-type", "test", "ocf:mine:deaf", &dir]);
    assert!(stdout(&deaf).contains("expected 7 (not running), got 1 (error)"), "{}", stdout(&deaf));
    fixture.write_agent(
        "mine/stuck",
        "reload-agent) greet ;;\nvalidate-all) ;;",
        "validate-all) ;;\nno-such-action) ;;",
    );
    let stuck = fixture.run(&["resource-type", "test", "ocf:mine:stuck", &dir]);
    assert!(stdout(&stuck).contains("to do: return 3"), "{}", stdout(&stuck));
    assert_eq!(running(), 0);
}

#[test]
fn script_is_tested_against_its_contract() {
    let fixture = AgentFixture::new();
    let write = |name: &str, body: &str| {
        let path = fixture.dir.path().join(name);
        write_script(&path, &format!("#!/bin/sh\nF={}\n{body}\n", fixture.state_dir().display()));
        path.display().to_string()
    };
    const GOOD: &str = "runs() { [ -s $F/pid ] && kill -0 $(cat $F/pid) 2>/dev/null; }
        case $1 in
        online) sleep 100000 >/dev/null 2>&1 & echo $! > $F/pid;;
        offline|terminate) runs && kill $(cat $F/pid); rm -f $F/pid;;
        looks-alive|is-alive) runs || exit 1;;
        esac
        exit 0";
    let good = fixture.run(&["resource-type", "test", &write("good", GOOD)]);
    assert!(!assert_ok(&good).contains("WRONG"));
    let blind = fixture.run(&["resource-type", "test", &write("blind", "exit 0")]);
    assert!(!blind.status.success() && stdout(&blind).contains("ask the service itself"), "{}", stdout(&blind));
    let nothing = fixture.run(&["resource-type", "test", "/no/such/script"]);
    assert!(stderr(&nothing).contains("cannot be run as a script"), "{}", stderr(&nothing));
}

/// Spawns `resource-type test` on a script whose service ignores SIGTERM and whose health check runs `check`.
fn spawn_script_test(fixture: &AgentFixture, check: &str, stdout: impl Into<Stdio>) -> Child {
    let script = fixture.dir.path().join("script");
    let body = format!(
        "#!/bin/sh
        cd {}
        case $1 in
        online) rm terminated; trap '' TERM; sleep 100000 >/dev/null 2>&1 & echo $! >pid;;
        terminate) touch terminated;;
        looks-alive|is-alive) [ -s pid ] || exit 1; {check};;
        esac",
        fixture.state_dir().display()
    );
    write_script(&script, &body);
    quorate().args(["resource-type", "test"]).arg(script).stdout(stdout).stderr(Stdio::piped()).spawn().unwrap()
}

#[track_caller]
fn assert_cleaned_up(fixture: &AgentFixture) {
    assert!(fixture.state_dir().join("terminated").exists());
    assert!(!Path::new(&format!("/proc/{}", fixture.pid())).exists());
}

#[test]
fn interrupted_script_test_cleans_up() {
    for signal in [Signal::INT, Signal::TERM, Signal::HUP] {
        let fixture = AgentFixture::new();
        let test = spawn_script_test(&fixture, "touch checked; exec sleep 100000", Stdio::piped());
        wait_until("it is checked", DEADLINE, || fixture.state_dir().join("checked").exists().then_some(()));
        kill(test.id(), signal);
        let output = test.wait_with_output().unwrap();
        assert!(stderr(&output).contains("1223") && !stdout(&output).contains("WRONG"), "{output:?}");
        assert_cleaned_up(&fixture);
    }
}

/// Stdout is a closed pipe, as with `| head`.
#[test]
fn script_test_finishes_with_closed_stdout() {
    let fixture = AgentFixture::new();
    let (_, unread) = std::io::pipe().unwrap();
    let output = spawn_script_test(&fixture, "true", unread).wait_with_output().unwrap();
    assert!(stderr(&output).contains("of the steps failed"), "{output:?}");
    assert_cleaned_up(&fixture);
}

/// Uses the unmodified agents of Debian's `resource-agents`. All nodes share this machine, so it is enough to check
/// that each service moves.
#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn nginx_and_redis_run_under_their_agents() {
    let dir = tempfile::tempdir().unwrap();
    // The service accounts need to traverse this directory.
    fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o755)).unwrap();
    let (http, redis) = (lab::services::free_ports(1), lab::services::free_ports(1));
    let path = |name: &str| dir.path().join(name).display().to_string();
    let pages = format!("server {{ listen 127.0.0.1:{http}; location / {{ return 200 'it works'; }} }}");
    // Debian's nginx logs errors to stderr by default, and the agent's `start` would read that until EOF.
    let files = format!("pid {};\nerror_log {};\n", path("nginx.pid"), path("nginx.log"));
    let nginx = format!("{files}events {{}}\nhttp {{ access_log off; {pages} }}\n");
    fs::write(path("nginx.conf"), nginx).unwrap();
    fs::write(path("redis.conf"), format!("port {redis}\nbind 127.0.0.1\ndir {}\n", path("redis"))).unwrap();
    let dev = DevCluster::start(&dir.path().join("dev"), &["--no-demo"]);
    for (name, parameters) in [
        ("nginx", vec![format!("configfile={}", path("nginx.conf")), format!("port={http}")]),
        (
            "redis",
            vec![
                format!("config={}", path("redis.conf")),
                format!("rundir={}", path("redis")),
                format!("port={redis}"),
            ],
        ),
    ] {
        dev.json(&["group", "create", name]);
        let type_name = format!("ocf:heartbeat:{name}");
        let create = ["resource", "create", name, "--group", name, "--type", &type_name];
        assert_ok(&dev.run(&create.into_iter().chain(parameters.iter().map(String::as_str)).collect::<Vec<_>>()));
        dev.json(&["group", "online", name]);
    }
    let responds = |port: u16, request: &str, expected: &str| {
        use std::io::{Read, Write};
        let mut stream = std::net::TcpStream::connect(("127.0.0.1", port)).ok()?;
        stream.write_all(request.as_bytes()).ok()?;
        let mut text = vec![0; 4096];
        let length = stream.read(&mut text).ok()?;
        String::from_utf8_lossy(&text[..length]).contains(expected).then_some(())
    };
    let both_respond = || {
        wait_until("nginx answers", DEADLINE, || responds(http, "GET / HTTP/1.0\r\n\r\n", "200 OK"));
        wait_until("redis answers", DEADLINE, || responds(redis, "PING\r\n", "+PONG"));
    };
    both_respond();
    wait_until("redis keeps it", DEADLINE, || responds(redis, "SET kept 7\r\n", "+OK"));
    for name in ["nginx", "redis"] {
        let before = dev.owner(name);
        dev.json(&["group", "move", name]);
        assert_ne!(dev.owner(name), before);
    }
    both_respond();
    wait_until("redis has kept it", DEADLINE, || responds(redis, "GET kept\r\n", "7"));
    let owner = dev.owner("nginx").expect("it is online");
    kill(dev.service_pid(&owner), Signal::KILL);
    wait_until("another node has it", DEADLINE, || dev.owner("nginx").filter(|now| *now != owner));
    both_respond();
    for name in ["nginx", "redis"] {
        dev.json(&["group", "offline", name]);
    }
    assert_eq!(responds(http, "GET / HTTP/1.0\r\n\r\n", "200 OK"), None);
}

#[test]
fn timeouts_of_the_resource_reach_the_agent() {
    let fixture = AgentFixture::new();
    let dev = fixture.cluster("1");
    assert_ok(&create(&dev, "ocf:mine:keeper", &[&folder_parameter(&fixture.state_dir())]));
    // The type's PendingTimeout and DeadlockTimeout are 50 s.
    for (setting, operation, call) in [
        ("PendingTimeout=70s", "online", "start kept 70000"),
        ("PendingTimeout=90s", "offline", "stop kept 90000"),
        ("DeadlockTimeout=60s", "online", "start kept 60000"),
        ("PendingTimeout=40s", "offline", "stop kept 40000"),
    ] {
        dev.json(&["resource", "set", "kept", setting]);
        dev.json(&["resource", operation, "kept"]);
        assert!(fixture.text("calls").contains(call), "{setting}: {}", fixture.text("calls"));
    }
}

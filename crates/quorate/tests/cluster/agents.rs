//! OCF agents as resource types: with an agent of the tests' own, which needs no package (`ocf/keeper`).

use crate::support::{DEADLINE, DevRun, kill, quorate, stderr, stdout, wait_until};
use lab::write_script;
use ocf::{Action, Definition};
use resource_types::ocf::AgentName;
use rustix::process::Signal;
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Child, Output, Stdio};
use tempfile::TempDir;

const KEEPER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/ocf/keeper");

/// A folder with agents, and one for what they write.
struct Machine {
    dir: TempDir,
}

impl Machine {
    fn new() -> Machine {
        let machine = Machine { dir: tempfile::tempdir().unwrap() };
        fs::create_dir_all(machine.providers().join("mine")).unwrap();
        fs::create_dir_all(machine.folder()).unwrap();
        symlink(KEEPER, machine.providers().join("mine/keeper")).unwrap();
        machine
    }

    fn root(&self) -> PathBuf {
        self.dir.path().join("ocf")
    }

    fn providers(&self) -> PathBuf {
        self.root().join("resource.d")
    }

    fn folder(&self) -> PathBuf {
        self.dir.path().join("kept")
    }

    fn text(&self, name: &str) -> String {
        fs::read_to_string(self.folder().join(name)).unwrap_or_default()
    }

    fn pid(&self) -> u32 {
        wait_until("it has started", DEADLINE, || self.text("pid").trim().parse().ok())
    }

    /// An agent as the keeper is, but for one thing.
    fn write_agent(&self, name: &str, from: &str, to: &str) {
        let text = fs::read_to_string(KEEPER).unwrap();
        assert!(text.contains(from), "{from}");
        fs::create_dir_all(self.providers().join("heartbeat")).unwrap();
        write_script(&self.providers().join(name), &text.replace(from, to));
    }

    fn cluster(&self, nodes: &str) -> DevRun {
        let dev = DevRun::start_with(
            &self.dir.path().join("dev"),
            &["--no-demo", "--nodes", nodes],
            &[("OCF_ROOT", &self.root())],
        );
        dev.json(&["group", "create", "G"]);
        dev
    }

    /// Without a cluster.
    fn run(&self, arguments: &[&str]) -> Output {
        quorate().args(arguments).env("OCF_ROOT", self.root()).output().expect("the binary runs")
    }
}

fn create(dev: &DevRun, type_name: &str, more: &[&str]) -> Output {
    dev.run(&[&["resource", "create", "kept", "--group", "G", "--type", type_name], more].concat())
}

fn folder_is(folder: &Path) -> String {
    format!("folder={}", folder.display())
}

#[track_caller]
fn done(output: &Output) -> String {
    assert!(output.status.success(), "{}{}", stdout(output), stderr(output));
    stdout(output)
}

#[track_caller]
fn refused(output: &Output, why: &str) {
    assert!(!output.status.success(), "{}", stdout(output));
    let said = stderr(output);
    assert!(said.contains(why) && said.contains("next:  "), "{said}");
}

fn state(dev: &DevRun) -> Option<String> {
    dev.try_json(&["resource", "show", "kept"])?["state"].as_str().map(str::to_owned)
}

#[test]
fn an_agent_is_a_resource_type_as_soon_as_it_is_used() {
    let machine = Machine::new();
    let dev = machine.cluster("1");
    done(&create(&dev, "ocf:mine:keeper", &[&folder_is(&machine.folder()), "PORT=8080"]));
    let of_type = dev.json(&["resource-type", "show", "ocf:mine:keeper"]);
    assert_eq!((of_type["looks_alive_ms"].as_u64(), of_type["is_alive_ms"].as_u64()), (Some(1000), Some(2000)));
    let properties = dev.json(&["resource", "properties", "kept", "--private"]);
    let find = |name: &str| properties.as_array().unwrap().iter().find(|property| property["name"] == name).cloned();
    assert_eq!(find("greeting").expect("the agent has it")["value"], "hello");
    assert_eq!(find("port").expect("in the agent's own spelling")["value"], "8080");

    dev.json(&["resource", "online", "kept"]);
    wait_until("it is checked at both depths", DEADLINE, || {
        let calls = machine.text("calls");
        (calls.contains("monitor kept 25000 0") && calls.contains("monitor kept 25000 10")).then_some(())
    });
    assert!(machine.text("calls").contains("start kept 50000 0"), "{}", machine.text("calls"));

    // Its process dies: the agent sees it, and the cluster starts it again.
    let pid = machine.pid();
    kill(pid, Signal::KILL);
    wait_until("it is started again", DEADLINE, || (machine.text("pid").trim().parse() != Ok(pid)).then_some(()));
    wait_until("it is online again", DEADLINE, || (state(&dev)? == "Online").then_some(()));

    dev.json(&["resource", "offline", "kept"]);
    assert_eq!(machine.text("pid"), "");
}

#[test]
fn a_service_that_was_restarted_by_hand_is_replaced() {
    let machine = Machine::new();
    let dev = machine.cluster("1");
    done(&create(&dev, "ocf:mine:keeper", &[&folder_is(&machine.folder()), "TerminateTimeout=0"]));
    dev.json(&["resource", "online", "kept"]);
    let own = machine.pid();
    // The agent's `monitor` finds a service at every moment.
    let mut by_hand = std::process::Command::new("sleep").arg("1000").spawn().unwrap();
    let new_file = machine.folder().join("pid.new");
    fs::write(&new_file, by_hand.id().to_string()).unwrap();
    fs::rename(new_file, machine.folder().join("pid")).unwrap();
    kill(own, Signal::KILL);
    wait_until("the cluster has stopped it", DEADLINE, || by_hand.try_wait().unwrap());
    let events = dev.json(&["events", "--for", "kept"]).to_string();
    assert!(events.contains("was started outside"), "{events}");
}

#[test]
fn an_unknown_agent_is_warned_of_until_its_leftover_is_declared() {
    let machine = Machine::new();
    let dev = machine.cluster("1");
    let created = create(&dev, "ocf:mine:keeper", &[&folder_is(&machine.folder())]);
    assert!(stderr(&created).contains("Leftover=exclusive"), "{}", stderr(&created));
    let is_warned_of = || stdout(&dev.run(&["validate"])).contains("what ocf:mine:keeper leaves");
    assert!(is_warned_of());
    refused(&dev.run(&["resource", "set", "kept", "Leftover=exlusive"]), "none, service or exclusive");
    dev.json(&["resource-type", "set", "ocf:mine:keeper", "--private", "Leftover=none"]);
    assert!(!is_warned_of());
    let second = dev.run(&["resource", "create", "second", "--group", "G", "--type", "ocf:mine:keeper"]);
    assert_eq!(stderr(&second), "");
    dev.json(&["resource", "create", "script", "--group", "G", "--type", "Generic Script"]);
    refused(&dev.run(&["resource", "set", "script", "Leftover=exlusive"]), "none, service or exclusive");
}

#[test]
fn every_installed_agent_of_resource_agents_is_refused_or_classified() {
    let Ok(files) = fs::read_dir("/usr/lib/ocf/resource.d/heartbeat") else {
        return lab::skip("install resource-agents");
    };
    // They are only read: some call their cloud whenever they run.
    for file in files.map(Result::unwrap).filter(|file| !file.file_name().to_string_lossy().starts_with('.')) {
        let agent = AgentName::parse(&format!("ocf:heartbeat:{}", file.file_name().display())).unwrap();
        let promotes = String::from_utf8_lossy(&fs::read(file.path()).unwrap()).contains(r#"name="promote""#);
        let promote = Action { name: "promote".into(), timeout: None, interval: None, depth: 0 };
        let actions = promotes.then_some(promote).into_iter().collect();
        let definition = Definition { meaning: String::new(), parameters: Vec::new(), actions };
        assert!(agent.is_classified() || ocf::check_allowed(&agent, &definition).is_err(), "{agent}");
    }
}

#[test]
fn a_reload_that_replaces_the_service_is_no_restart_by_hand() {
    let machine = Machine::new();
    let replace = r#"reload-agent) old=$(cat "$folder/pid"); sleep 100000 >/dev/null 2>&1 & echo $! > "$folder/new"; mv "$folder/new" "$folder/pid"; kill "$old"; greet ;;"#;
    machine.write_agent("mine/forker", "reload-agent) greet ;;", replace);
    let dev = machine.cluster("1");
    done(&create(&dev, "ocf:mine:forker", &[&folder_is(&machine.folder()), "Leftover=none"]));
    let attempt = || dev.json(&["resource", "show", "kept"])["attempt"].clone();
    dev.json(&["resource", "online", "kept"]);
    let first = attempt();
    dev.json(&["resource", "set", "kept", "greeting=again"]);
    wait_until("it is checked twice after the reload", DEADLINE, || {
        (machine.text("calls").split_once("reload-agent")?.1.matches("monitor").count() >= 2).then_some(())
    });
    assert_eq!((attempt(), machine.text("calls").contains("stop")), (first, false));
}

#[test]
fn the_stop_of_a_node_that_lets_go_is_told_the_time_that_it_has() {
    let machine = Machine::new();
    let dev = machine.cluster("1");
    done(&create(&dev, "ocf:mine:keeper", &[&folder_is(&machine.folder()), "TerminateTimeout=23000"]));
    dev.json(&["resource", "online", "kept"]);
    kill(dev.service_pid("n1"), Signal::KILL);
    let stop = wait_until("it is stopped", DEADLINE, || {
        machine.text("calls").lines().find(|call| call.starts_with("stop")).map(str::to_owned)
    });
    assert_eq!(stop, "stop kept 23000 0");
}

#[test]
fn a_thorough_check_that_was_never_good_does_not_count() {
    let machine = Machine::new();
    let deep = "monitor) runs || exit 7; [ \"$OCF_CHECK_LEVEL\" = 0 ] || exit 1 ;;";
    machine.write_agent("mine/shy", "monitor) runs || exit 7 ;;", deep);
    let dev = machine.cluster("1");
    done(&create(&dev, "ocf:mine:shy", &[&folder_is(&machine.folder())]));
    dev.json(&["resource", "online", "kept"]);
    let pid = machine.pid();
    let checks = |depth: &str| {
        let end = format!(" {depth}");
        machine.text("calls").lines().filter(|call| call.starts_with("monitor") && call.ends_with(&end)).count()
    };
    wait_until("it was checked thoroughly", DEADLINE, || (checks("10") > 0).then_some(()));
    let seen = checks("0");
    wait_until("it is checked further", DEADLINE, || (checks("0") >= seen + 5).then_some(()));
    assert_eq!((checks("10"), machine.pid()), (1, pid));
}

#[test]
fn a_change_that_the_agent_takes_needs_no_restart() {
    let machine = Machine::new();
    let dev = machine.cluster("1");
    done(&create(&dev, "ocf:mine:keeper", &[&folder_is(&machine.folder())]));
    dev.json(&["resource", "online", "kept"]);
    let pid = machine.pid();
    assert_eq!(machine.text("greeting"), "hello\n");
    assert!(!done(&dev.run(&["resource", "set", "kept", "greeting=good day"])).contains("restarted"));
    wait_until("it says so", DEADLINE, || (machine.text("greeting") == "good day\n").then_some(()));
    assert_eq!(machine.pid(), pid);
    // This one it cannot take.
    assert!(done(&dev.run(&["resource", "set", "kept", "port=81"])).contains("restarted"));
}

#[test]
fn what_is_wrong_is_said_and_changes_nothing() {
    let machine = Machine::new();
    machine.write_agent("heartbeat/IPaddr2", "reload-agent", "reload-agent");
    machine.write_agent("heartbeat/LVM", "reload-agent", "reload-agent");
    machine.write_agent("mine/twins", "<action name=\"reload-agent\"", "<action name=\"promote\"");
    machine.write_agent("mine/mute", "cat <<XML", ": <<XML");
    let dev = machine.cluster("1");
    for (type_name, more, why) in [
        ("ocf:mine:nobody", "x=1", "There is no agent ocf:mine:nobody"),
        ("ocf:../../bin/sh", "x=1", "names no agent"),
        ("ocf:heartbeat:IPaddr2", "ip=10.0.0.1", "an address outlives"),
        ("ocf:heartbeat:LVM", "volgrpname=x", "more than a lease"),
        ("ocf:mine:twins", "x=1", "promotes one"),
        ("ocf:mine:mute", "x=1", "`meta-data` wrote nothing"),
        ("ocf:mine:keeper", "port=many", "port has to be a whole number"),
    ] {
        let output = create(&dev, type_name, &[more]);
        refused(&output, why);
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
        done(&tried);
        drop(dev.run(&["resource", "delete", "kept"]));
    }
    // The agent says it when it is to start.
    done(&create(&dev, "ocf:mine:keeper", &["folder=/no/such/folder"]));
    drop(dev.run(&["resource", "set", "kept", "RestartAction=0"]));
    let online = dev.run(&["resource", "online", "kept"]);
    let said = stderr(&online) + &stdout(&online) + &dev.json(&["resource", "show", "kept"]).to_string();
    assert!(said.contains("`start` answered 6 (wrong parameter): folder is not there"), "{said}");
}

#[test]
fn it_goes_where_its_group_goes() {
    let machine = Machine::new();
    let dev = machine.cluster("3");
    done(&create(&dev, "ocf:mine:keeper", &[&folder_is(&machine.folder())]));
    dev.json(&["group", "online", "G"]);
    let (first, pid) = (dev.owner("G").expect("it is online"), machine.pid());
    dev.json(&["group", "move", "G"]);
    let second = dev.owner("G").expect("it is online");
    assert_ne!(first, second);
    let moved = machine.pid();
    assert_ne!(moved, pid);

    kill(dev.service_pid(&second), Signal::KILL);
    let third = wait_until("another node has it", DEADLINE, || dev.owner("G").filter(|owner| *owner != second));
    assert_ne!(third, second);
    wait_until("it runs there", DEADLINE, || (machine.text("pid").trim().parse::<u32>().ok()? != moved).then_some(()));
    assert!(!Path::new(&format!("/proc/{moved}")).exists(), "what the dead service ran is gone");
}

#[test]
fn agents_are_listed_and_tested_without_a_cluster() {
    let machine = Machine::new();
    let listed = done(&machine.run(&["resource-type", "list", "--agents"]));
    assert!(listed.contains("ocf:mine:keeper") && listed.contains("Keeps a process"), "{listed}");

    let folder = folder_is(&machine.folder());
    let good = machine.run(&["resource-type", "test", "ocf:mine:keeper", &folder]);
    assert!(!done(&good).contains("WRONG"));
    let running = || {
        fs::read_dir("/proc")
            .unwrap()
            .flatten()
            .filter(|entry| {
                let variables = fs::read(entry.path().join("environ")).unwrap_or_default();
                String::from_utf8_lossy(&variables).contains(&format!("OCF_RESKEY_{folder}\0"))
            })
            .count()
    };
    assert_eq!(running(), 0);

    let missing = machine.run(&["resource-type", "test", "ocf:mine:keeper"]);
    let said = stdout(&missing);
    assert!(!missing.status.success() && said.contains("WRONG") && said.contains("to do: "), "{said}");

    machine.write_agent("mine/deaf", "monitor) runs || exit 7 ;;", "monitor) runs || exit 1 ;;");
    let deaf = machine.run(&["resource-type", "test", "ocf:mine:deaf", &folder]);
    assert!(stdout(&deaf).contains("expected 7 (not running), came 1 (error)"), "{}", stdout(&deaf));
    machine.write_agent(
        "mine/stuck",
        "reload-agent) greet ;;\nvalidate-all) ;;",
        "validate-all) ;;\nno-such-action) ;;",
    );
    let stuck = machine.run(&["resource-type", "test", "ocf:mine:stuck", &folder]);
    assert!(stdout(&stuck).contains("to do: answer 3"), "{}", stdout(&stuck));
    assert_eq!(running(), 0);
}

#[test]
fn a_script_is_tested_by_its_contract() {
    let machine = Machine::new();
    let write = |name: &str, body: &str| {
        let path = machine.dir.path().join(name);
        write_script(&path, &format!("#!/bin/sh\nF={}\n{body}\n", machine.folder().display()));
        path.display().to_string()
    };
    const GOOD: &str = "runs() { [ -s $F/pid ] && kill -0 $(cat $F/pid) 2>/dev/null; }
        case $1 in
        online) sleep 100000 >/dev/null 2>&1 & echo $! > $F/pid;;
        offline|terminate) runs && kill $(cat $F/pid); rm -f $F/pid;;
        looks-alive|is-alive) runs || exit 1;;
        esac
        exit 0";
    let good = machine.run(&["resource-type", "test", &write("good", GOOD)]);
    assert!(!done(&good).contains("WRONG"));
    let blind = machine.run(&["resource-type", "test", &write("blind", "exit 0")]);
    assert!(!blind.status.success() && stdout(&blind).contains("ask the service itself"), "{}", stdout(&blind));
    let nothing = machine.run(&["resource-type", "test", "/no/such/script"]);
    assert!(stderr(&nothing).contains("cannot be run as a script"), "{}", stderr(&nothing));
}

/// Starts the test of a script whose service ignores SIGTERM, and whose health check does this first.
fn begin_test(machine: &Machine, check: &str, stdout: impl Into<Stdio>) -> Child {
    let script = machine.dir.path().join("script");
    let body = format!(
        "#!/bin/sh
        cd {}
        case $1 in
        online) rm terminated; trap '' TERM; sleep 100000 >/dev/null 2>&1 & echo $! >pid;;
        terminate) touch terminated;;
        looks-alive|is-alive) [ -s pid ] || exit 1; {check};;
        esac",
        machine.folder().display()
    );
    write_script(&script, &body);
    quorate().args(["resource-type", "test"]).arg(script).stdout(stdout).stderr(Stdio::piped()).spawn().unwrap()
}

#[track_caller]
fn check_nothing_is_left(machine: &Machine) {
    assert!(machine.folder().join("terminated").exists());
    assert!(!Path::new(&format!("/proc/{}", machine.pid())).exists());
}

#[test]
fn an_interrupted_test_ends_what_it_has_started() {
    for signal in [Signal::INT, Signal::TERM, Signal::HUP] {
        let machine = Machine::new();
        let test = begin_test(&machine, "touch checked; exec sleep 100000", Stdio::piped());
        wait_until("it is checked", DEADLINE, || machine.folder().join("checked").exists().then_some(()));
        kill(test.id(), signal);
        let ended = test.wait_with_output().unwrap();
        assert!(stderr(&ended).contains("1223") && !stdout(&ended).contains("WRONG"), "{ended:?}");
        check_nothing_is_left(&machine);
    }
}

/// As with `| head`.
#[test]
fn a_test_that_nobody_reads_goes_on_to_its_end() {
    let machine = Machine::new();
    let (_, unread) = std::io::pipe().unwrap();
    let ended = begin_test(&machine, "true", unread).wait_with_output().unwrap();
    assert!(stderr(&ended).contains("of the steps went wrong"), "{ended:?}");
    check_nothing_is_left(&machine);
}

/// Of Debian's package `resource-agents`, as it is installed. One machine is all the nodes here, so each service is one that moves.
#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn nginx_and_redis_run_under_their_agents() {
    let dir = tempfile::tempdir().unwrap();
    // The accounts of the services have to get through.
    fs::set_permissions(dir.path(), fs::Permissions::from_mode(0o755)).unwrap();
    let (http, redis) = (lab::services::free_ports(1), lab::services::free_ports(1));
    let place = |name: &str| dir.path().join(name).display().to_string();
    let pages = format!("server {{ listen 127.0.0.1:{http}; location / {{ return 200 'it works'; }} }}");
    // Debian's nginx logs errors to its standard error where nothing else is set, and the agent's `start` reads that until its end.
    let files = format!("pid {};\nerror_log {};\n", place("nginx.pid"), place("nginx.log"));
    let nginx = format!("{files}events {{}}\nhttp {{ access_log off; {pages} }}\n");
    fs::write(place("nginx.conf"), nginx).unwrap();
    fs::write(place("redis.conf"), format!("port {redis}\nbind 127.0.0.1\ndir {}\n", place("redis"))).unwrap();
    let dev = DevRun::start(&dir.path().join("dev"), &["--no-demo"]);
    for (name, parameters) in [
        ("nginx", vec![format!("configfile={}", place("nginx.conf")), format!("port={http}")]),
        (
            "redis",
            vec![
                format!("config={}", place("redis.conf")),
                format!("rundir={}", place("redis")),
                format!("port={redis}"),
            ],
        ),
    ] {
        dev.json(&["group", "create", name]);
        let type_name = format!("ocf:heartbeat:{name}");
        let create = ["resource", "create", name, "--group", name, "--type", &type_name];
        done(&dev.run(&create.into_iter().chain(parameters.iter().map(String::as_str)).collect::<Vec<_>>()));
        dev.json(&["group", "online", name]);
    }
    let answers = |port: u16, question: &str, answer: &str| {
        use std::io::{Read, Write};
        let mut stream = std::net::TcpStream::connect(("127.0.0.1", port)).ok()?;
        stream.write_all(question.as_bytes()).ok()?;
        let mut said = vec![0; 4096];
        let length = stream.read(&mut said).ok()?;
        String::from_utf8_lossy(&said[..length]).contains(answer).then_some(())
    };
    let both_answer = || {
        wait_until("nginx answers", DEADLINE, || answers(http, "GET / HTTP/1.0\r\n\r\n", "200 OK"));
        wait_until("redis answers", DEADLINE, || answers(redis, "PING\r\n", "+PONG"));
    };
    both_answer();
    wait_until("redis keeps it", DEADLINE, || answers(redis, "SET kept 7\r\n", "+OK"));
    for name in ["nginx", "redis"] {
        let before = dev.owner(name);
        dev.json(&["group", "move", name]);
        assert_ne!(dev.owner(name), before);
    }
    both_answer();
    wait_until("redis has kept it", DEADLINE, || answers(redis, "GET kept\r\n", "7"));
    let owner = dev.owner("nginx").expect("it is online");
    kill(dev.service_pid(&owner), Signal::KILL);
    wait_until("another node has it", DEADLINE, || dev.owner("nginx").filter(|now| *now != owner));
    both_answer();
    for name in ["nginx", "redis"] {
        dev.json(&["group", "offline", name]);
    }
    assert_eq!(answers(http, "GET / HTTP/1.0\r\n\r\n", "200 OK"), None);
}

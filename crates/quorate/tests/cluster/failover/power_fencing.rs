//! Tests power fencing: an agent powers off an unresponsive node, so that its groups can fail over without waiting.

use crate::support::{DEADLINE, Services, bootstrap_with_short_lease, wait_until};
use lab::write_script;
use std::path::Path;

/// A fake agent in the style of fence-agents: it reads options from stdin and exits with 2 if the machine is off. A
/// "machine" is all processes whose command line contains the node's directory.
const AGENT: &str = r#"#!/bin/sh
while read -r line; do
    case $line in
        machine=*) machine=${line#machine=} ;;
        action=*) action=${line#action=} ;;
        password=secret) knows=1 ;;
    esac
done
[ -n "$knows" ] || { echo "ERROR: Failed: login refused" >&2; exit 1; }
echo "$action" >>"$machine.actions"
[ "$action" = on ] && exit 0
pids=$(printf '%s\n' "$machine/" | grep -lsFf - /proc/[0-9]*/cmdline | cut -d/ -f3)
[ "$action" = off ] && { kill -KILL $pids; exit 0; }
if [ -n "$pids" ]; then exit 0; else exit 2; fi
"#;

/// An agent that only silences a service for a while, as one for a switch port would.
const CABLE: &str = r#"#!/bin/sh
eval "$(cat)"
case $action in
    off) kill -STOP $service; touch "$0.off" ;;
    on) kill -CONT $service; rm "$0.off" ;;
    status) [ ! -e "$0.off" ] || exit 2 ;;
esac
"#;

/// Starts three nodes with the fake agent on their `PATH`.
fn services(dir: &Path) -> Services {
    let programs = dir.join("programs");
    std::fs::create_dir(&programs).unwrap();
    write_script(&programs.join("fence_virsh"), AGENT);
    write_script(&programs.join("fence_plug"), AGENT);
    write_script(&programs.join("fence_cable"), CABLE);
    write_script(&programs.join("script"), "#!/bin/sh\nexit 0\n");
    let mut services = bootstrap_with_short_lease(dir, 3);
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    for id in 1..=3 {
        let node = services.node(id);
        node.stop();
        node.environment.push(("PATH".into(), path.clone()));
        node.start();
    }
    services.wait_all_up();
    services
}

fn run_slow_script_on_n3(services: &Services, dir: &Path) {
    services.json(1, &["group", "create", "Web"]);
    services.json(1, &["resource", "create", "web", "--group", "Web", "--type", "Generic Script"]);
    let filepath = format!("ScriptFilepath={}", dir.join("programs/script").display());
    services.json(1, &["resource", "set", "web", &filepath, "TerminateTimeout=600000"]);
    services.json(1, &["group", "online", "Web"]);
    services.json(1, &["group", "move", "Web", "n3"]);
}

#[test]
fn broken_agent_is_reported_by_validate_and_as_health_fault() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = services(dir.path());
    services.json(1, &["node", "power-agent", "n3", "fence_virsh", "password=mistyped"]);
    let validated = crate::support::run(&["--cluster", services.socket(1).to_str().unwrap(), "validate"]);
    assert!(crate::support::stdout(&validated).contains("login refused"), "{validated:?}");

    run_slow_script_on_n3(&services, dir.path());
    services.node(3).kill_all();
    let faults = wait_until("the failure is a health fault", DEADLINE, || {
        Some(services.try_json(1, &["health", "list"])?.to_string()).filter(|faults| faults.contains("n3"))
    });
    assert!(faults.contains("not switched off") && faults.contains("login refused"), "{faults}");
}

#[test]
fn silent_node_is_fenced_and_group_fails_over() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = services(dir.path());
    let machine = services.files(3);
    let option = format!("machine={}", machine.display());
    services.json(1, &["node", "power-agent", "n3", "fence_virsh", &option, "password=secret"]);
    let stored = services.json(1, &["resource", "properties", "Power of n3", "--private"]).to_string();
    assert!(!stored.contains("secret") && stored.contains("fence_virsh"), "{stored}");

    // The machine will be off already when the agent is asked.
    let properties = || services.try_json(1, &["resource", "properties", "Power of n3", "--private"]);
    let has_said_on = |row: &serde_json::Value| row["name"] == "SeenOn" && row["value"] != "";
    wait_until("it has said on", DEADLINE, || properties()?.as_array()?.iter().any(has_said_on).then_some(()));
    run_slow_script_on_n3(&services, dir.path());
    // Without fencing, the group would wait for ten minutes.
    services.node(3).kill_all();
    wait_until("the group runs elsewhere", DEADLINE, || {
        let web = services.try_json(1, &["group", "show", "Web"])?;
        (web["state"] == "Online" && web["owner"] != "n3").then_some(())
    });
    let actions = std::fs::read_to_string(machine.with_extension("actions")).unwrap();
    assert!(actions.contains("off\nstatus\n") && !actions.contains("on\n"), "{actions}");
    let events = services.json(1, &["events", "--for", "Web"]).to_string();
    assert!(events.contains("the machine of n3 was switched off"), "{events}");
}

#[test]
fn unsafe_agents_are_refused_and_new_agent_replaces_old() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap_with_short_lease(dir.path(), 1);
    let resources = || services.json(1, &["resource", "list"]).as_array().unwrap().len();
    let before = resources();
    for agent in ["fence_scsi", "fence_ifmib", "reboot"] {
        let refused = services.refused(1, &["node", "power-agent", "n1", agent]);
        assert_eq!(refused["name"], "ERROR_RESOURCE_FAILED");
    }
    assert_eq!(resources(), before);
    for agent in ["fence_ipmilan", "fence_redfish"] {
        services.json(1, &["node", "power-agent", "n1", agent, "ip=127.0.0.1"]);
        assert_eq!(resources(), before + 1);
    }
    services.json(1, &["node", "power-agent", "n1", "--none"]);
    assert_eq!(resources(), before);
}

#[test]
fn unknown_agent_counts_only_if_the_machine_has_booted_after_its_test() {
    let dir = tempfile::tempdir().unwrap();
    let services = services(dir.path());
    let option = format!("service={}", services.json(3, &["node", "status"])["pid"]);
    let refusal = |more: &[&str]| {
        services.refused(1, &[&["node", "power-agent", "n3", "fence_cable", &option], more].concat()).to_string()
    };
    assert!(refusal(&[]).contains("add --test"));
    assert!(refusal(&["--test"]).contains("quorate node drain n3"));
    services.json(1, &["node", "drain", "n3"]);
    let tested = refusal(&["--test"]);
    assert!(tested.contains("running all the time"), "{tested}");
    assert!(!services.json(1, &["resource", "list"]).to_string().contains("Power of n3"));
}

#[test]
fn unknown_agent_that_has_switched_its_machine_off_counts() {
    let Some(()) = lab::root_or_skip("give a node a new boot clock") else { return };
    let dir = tempfile::tempdir().unwrap();
    let mut services = services(dir.path());
    let (machine, booted) = (services.files(3), dir.path().join("booted"));
    let unshare = "unshare --time --kill-child --boottime -$(cut -d. -f1 /proc/uptime)";
    write_script(&booted, &format!("#!/bin/sh\nexec {unshare} {} \"$@\"\n", services.program.display()));
    services.node(3).program = booted;
    services.json(1, &["node", "drain", "n3"]);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let actions = || std::fs::read_to_string(machine.with_extension("actions")).unwrap_or_default();
            wait_until("it is switched on", DEADLINE, || actions().ends_with("on\n").then_some(()));
            services.nodes[2].start();
        });
        let option = format!("machine={}", machine.display());
        services.json(1, &["node", "power-agent", "n3", "fence_plug", &option, "password=secret", "--test"]);
    });
    let stored = services.text(1, &["resource", "properties", "Power of n3", "--private"]);
    assert!(stored.lines().any(|line| line.contains("TestedAgent") && line.contains("fence_plug")), "{stored}");
}

#[test]
fn agent_that_calls_a_running_node_off_ends_no_wait() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = services(dir.path());
    let spare = format!("machine={}", dir.path().join("spare").display());
    let set = services.run(1, &["node", "power-agent", "n3", "fence_virsh", &spare, "password=secret"]);
    assert!(crate::support::stderr(&set).contains("another machine"), "{set:?}");
    let wait_for = |services: &Services, command: &[&str], text: &str| {
        wait_until(text, DEADLINE, || services.try_json(1, command)?.to_string().find(text));
    };
    wait_for(&services, &["status"], "the options name another machine");
    run_slow_script_on_n3(&services, dir.path());
    services.node(3).kill_all();
    wait_for(&services, &["health", "list"], "has never called it on");
    let explained = || Some(services.text(1, &["explain", "Web"])).filter(|text| text.contains("confirm-off n3"));
    wait_until("the group waits", DEADLINE, explained);
}

#[test]
fn node_is_not_reset_while_its_script_may_be_running() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = services(dir.path());
    run_slow_script_on_n3(&services, dir.path());
    write_script(&dir.path().join("programs/script"), "#!/bin/sh\n[ $1 != terminate ]\n");
    services.node(3).kill_all();
    let settings = services.files(3).join("node.toml");
    let reset = || crate::support::run(&["node", "reset", "--force", "--settings", settings.to_str().unwrap()]);
    let refused = crate::support::stderr(&reset());
    assert!(refused.contains("may still be running here") && settings.exists(), "{refused}");
    std::fs::remove_file(refused.split_once("rm ").unwrap().1.trim()).unwrap();
    assert!(reset().status.success() && !settings.exists());
}

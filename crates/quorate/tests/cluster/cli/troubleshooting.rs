//! Tests everyday troubleshooting: commands suggested by refusals, drain warnings, resource logs, validation and the
//! audit trail.

use crate::support::terminal::{Terminal, add_sleeper};
use crate::support::{DEADLINE, Services, bootstrap, bootstrap_with_short_lease, stderr, stdout, wait_until};
use std::process::Command;

/// Pairs of setup commands and a command that is then refused. The `next:` command of each refusal must succeed in that
/// state.
const REFUSALS: &[(&[&str], &str)] = &[
    (&[], "quorate group show Wab"),
    (&[], "quorate node show n9"),
    (&[], "quorate resource show xxxxx"),
    (&[], "quorate group owners Web n9"),
    (&[], "quorate events --for nothing"),
    (&[], "quorate group delete Web"),
    (&[], "quorate group create Web"),
    (&[], "quorate resource delete web"),
    (&[], "quorate resource set web ComandLine=x"),
    (&[], "quorate group set Web Prioritty=1"),
    (&[], "quorate group set Web Priority=much"),
    (&[], "quorate group cancel Web"),
    (&["quorate group online Web"], "quorate group forbid Web n1 n2 n3"),
    (&[], "quorate node evict n2"),
    (&[], "quorate db get Nothing"),
    (&[], "quorate drain"),
    (&[], "quorate resource depend web --add xxxxx"),
    (&[], "quorate export Wep"),
    (&[], "quorate revert 1000"),
    (&["quorate group pin Web"], "quorate group move Web"),
    (&["quorate group unpin Web", "quorate node drain n3"], "quorate group move Web n3"),
    (&["quorate node drain n3"], "quorate node pause n3"),
    (
        &["quorate node resume n3", "quorate resource set bad CommandLine=/no/such/program RestartAction=0"],
        "quorate resource online bad",
    ),
    (&["quorate group offline Bad"], "quorate group online Bad"),
];

#[test]
fn suggested_next_command_succeeds_after_refusal() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate group create Bad");
    terminal.run_ok("quorate resource create bad --group Bad --type 'Generic Application'");
    for (steps, refused) in REFUSALS {
        steps.iter().for_each(|step| drop(terminal.run(step)));
        let output = terminal.run(refused);
        assert!(!output.status.success(), "{refused} was not refused: {}", stdout(&output));
        let text = stderr(&output);
        let next = text.lines().find_map(|line| line.strip_prefix("next:  "));
        let next = next.unwrap_or_else(|| panic!("{refused} names no next command: {text}"));
        let tried = terminal.run(next);
        assert!(tried.status.success(), "{refused}\n{text}\n{next} does not help: {}", stderr(&tried));
    }
}

#[test]
fn drain_warns_about_group_with_no_other_owner() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate wait Web --on n1");
    terminal.run_ok("quorate group forbid Web n2");
    let drained = terminal.run("quorate node pause n1 --drain");
    assert!(drained.status.success(), "scripts go on: {}", stderr(&drained));
    assert!(stderr(&drained).contains("warning: Web cannot run on any other node"), "{}", stderr(&drained));
    terminal.run_ok("quorate node resume n1 --failback immediate");
    wait_until("it is back", DEADLINE, || {
        (services.try_json(1, &["group", "show", "Web"])?["state"] == "Online").then_some(())
    });
    let drained = terminal.run("quorate node drain n1 --force");
    assert!(drained.status.success() && !stderr(&drained).contains("warning"), "{}", stderr(&drained));
}

#[test]
fn drain_warns_about_group_that_has_failed() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate wait Web --on n1");
    terminal.run_ok("quorate resource set web RestartAction=0");
    terminal.run_ok("quorate resource fail web");
    let drained = terminal.run("quorate node drain n1");
    assert!(drained.status.success(), "{}", stderr(&drained));
    assert!(stderr(&drained).contains("warning: Web was Failed before the drain"), "{}", stderr(&drained));
}

#[test]
fn drain_warns_about_group_that_is_still_starting() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    let ready = dir.path().join("ready");
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate group offline Web");
    terminal.run_ok(&format!("quorate resource set web HealthCheck='test -e {}'", ready.display()));
    terminal.run_ok("quorate group online Web --no-wait");
    let drained = std::thread::scope(|scope| {
        let drain = scope.spawn(|| terminal.run("quorate node drain n1"));
        wait_until("the drain has begun", DEADLINE, || {
            (services.try_json(1, &["node", "show", "n1"])?["state"] == "Paused").then_some(())
        });
        std::fs::write(&ready, "").unwrap();
        drain.join().unwrap()
    });
    assert!(drained.status.success(), "{}", stderr(&drained));
    assert!(stderr(&drained).contains("warning: Web was Pending before the drain"), "{}", stderr(&drained));
}

#[test]
fn drain_fails_if_the_node_is_resumed_meanwhile() {
    resume_during("offline", 1);
    resume_during("online", 2);
}

fn resume_during(step: &str, drain_status: u32) {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    let script = dir.path().join("slow");
    lab::write_script(&script, &format!("#!/bin/sh\nwhile [ $1 = {step} -a -e $0.busy ]; do sleep 0.1; done\n"));
    terminal.run_ok("quorate group create Slow");
    terminal.run_ok("quorate resource create slow --group Slow --type 'Generic Script'");
    terminal.run_ok(&format!("quorate resource set slow ScriptFilepath={}", script.display()));
    terminal.run_ok("quorate group online Slow");
    std::fs::write(script.with_extension("busy"), "").unwrap();
    let drained = std::thread::scope(|scope| {
        let drain = scope.spawn(|| terminal.run("quorate node drain n1"));
        wait_until("the drain has begun", DEADLINE, || {
            (services.try_json(1, &["node", "show", "n1"])?["drain_status"] == drain_status).then_some(())
        });
        terminal.run_ok("quorate node resume n1");
        std::fs::remove_file(script.with_extension("busy")).unwrap();
        drain.join().unwrap()
    });
    assert!(!drained.status.success() && stderr(&drained).contains("was resumed"), "{}", stderr(&drained));
}

#[test]
fn move_reports_start_that_fails_on_the_target() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate resource set web RestartAction=0 CommandLine=false HealthCheck=false");
    let moved = terminal.run("quorate group move Web");
    assert!(!moved.status.success());
    assert!(stderr(&moved).contains("did not come online after its move"), "{}", stderr(&moved));
}

#[test]
fn failback_warns_about_group_that_cannot_start_on_its_node() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate node drain n1");
    let script = dir.path().join("on-n2");
    lab::write_script(&script, "#!/bin/sh\n[ $QUORATE_NODE = n2 ] && exec \"$@\"\n");
    let on_n2 = script.display();
    terminal.run_ok(&format!("quorate resource set web CommandLine='{on_n2} sleep 1000' HealthCheck='{on_n2} true'"));
    let resumed = terminal.run("quorate node resume n1 --failback immediate");
    assert!(resumed.status.success(), "{}", stderr(&resumed));
    assert!(stderr(&resumed).contains("warning: Web runs on n2 instead of n1"), "{}", stderr(&resumed));
}

#[test]
fn resource_log_merges_output_from_all_nodes() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok(r#"quorate resource set web CommandLine="sh -c 'echo I run on \$QUORATE_NODE; sleep 1000'""#);
    terminal.run_ok("quorate resource restart web");
    let owner = || services.try_json(1, &["group", "show", "Web"])?["owner"].as_str().map(str::to_owned);
    let first = owner().expect("it has an owner");
    terminal.run_ok("quorate group move Web");
    let lines = wait_until("both nodes have a line", DEADLINE, || {
        let lines = services.json_lines(2, &["resource", "log", "web"]);
        (lines.len() >= 2).then_some(lines)
    });
    assert_eq!(lines[0]["node"], first.as_str(), "{lines:#?}");
    assert_ne!(lines[0]["node"], lines[1]["node"], "{lines:#?}");
    assert!(
        lines.iter().all(|line| line["stream"] == "stdout" && line["text"].as_str().unwrap().starts_with("I run on"))
    );
}

#[test]
fn validate_reports_risks() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    let problems = |services: &Services, check: &str| {
        let findings = services.json(1, &["validate"]);
        let findings = findings.as_array().unwrap().iter();
        let problems: Vec<String> = findings
            .filter(|finding| finding["check"] == check && finding["severity"] != "Passed")
            .map(|finding| format!("{} {}", finding["node"], finding["text"]))
            .collect();
        problems.join("; ")
    };
    for check in ["reachable", "votes", "owners", "clock", "disk sync"] {
        assert_eq!(problems(&services, check), "", "{check}");
    }
    terminal.run_ok("quorate wait Web --on n1");
    terminal.run_ok("quorate group forbid Web n2 n3");
    assert_eq!(problems(&services, "owners"), "null \"only n1 may run group Web\"");
    assert!(terminal.run_ok("quorate status").contains("only n1 may run group Web"));
    services.node(3).stop();
    assert!(problems(&services, "reachable").contains("\"n3\" \"it does not answer\""));
    // The node is recorded as down a moment after its exit, and soon loses its vote. Either way, no vote is spare.
    wait_until("the votes are a risk", DEADLINE, || {
        problems(&services, "votes").contains("stops the cluster").then_some(())
    });
    assert!(!terminal.run("quorate validate --check").status.success());
}

#[test]
fn offline_cancels_hung_start() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let terminal = Terminal::new(dir.path(), &services);
    let script = dir.path().join("hangs");
    lab::write_script(&script, "#!/bin/sh\n[ \"$1\" = online ] && sleep 1000\nexit 0\n");
    terminal.run_ok("quorate group create Slow");
    terminal.run_ok("quorate resource create slow --group Slow --type 'Generic Script'");
    terminal.run_ok(&format!("quorate resource set slow ScriptFilepath={}", script.display()));
    for offline in ["quorate resource offline slow", "quorate group offline Slow"] {
        terminal.run_ok("quorate group online Slow --no-wait");
        wait_until("it starts", DEADLINE, || {
            (services.try_json(1, &["resource", "show", "slow"])?["state"] == "OnlinePending").then_some(())
        });
        let text = terminal.run_ok(offline);
        assert!(text.contains("is offline"), "{text}");
    }
}

#[test]
fn change_event_records_account_and_old_value() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let terminal = Terminal::new(dir.path(), &services);
    add_sleeper(&terminal, "Web", "web");
    terminal.run_ok("quorate group set Web Priority=3000");
    terminal.run_ok("quorate group set Web Priority=1000");
    let events = services.json(1, &["events", "--for", "Web", "--since", "1h"]);
    let events = events.as_array().unwrap();
    let last = events.last().unwrap();
    assert_eq!(last["text"], "Property Priority of group \"Web\" was set to 1000; before: 3000.");
    assert_eq!(last["machine"], "n1", "{last}");
    let me = stdout(&Command::new("id").arg("-un").output().unwrap());
    assert_eq!(last["account"], me.trim(), "{last}");
    assert!(events.iter().any(|event| event["subject_name"] == "web"), "the resources' events are the group's");
    assert_eq!(services.json(1, &["events", "--until", "2020-01-01"]).as_array().map(Vec::len), Some(0));
    let reason = services.json(1, &["group", "show", "Web"])["reason"].clone();
    assert!(reason.as_str().unwrap().starts_with("Request to take group"), "{reason}");
}

#[test]
fn health_checks_do_not_trust_the_state_from_before_a_power_loss() {
    for command in [&["wait", "Web"][..], &["status", "--check"], &["check", "--group", "Web"]] {
        let dir = tempfile::tempdir().unwrap();
        let mut services = bootstrap_with_short_lease(dir.path(), 1);
        services.bring_sleeper_online("Web");
        services.node(1).kill_all();
        services.node(1).start();
        wait_until("it succeeds", DEADLINE, || services.run(1, command).status.success().then_some(()));
        assert!(services.is_member(1), "{command:?}");
    }
}

#[test]
fn online_requests_do_not_trust_the_state_from_before_a_power_loss() {
    for command in [&["group", "online", "Web"][..], &["resource", "online", "web"], &["group", "move", "Web", "n1"]] {
        let dir = tempfile::tempdir().unwrap();
        let mut services = bootstrap_with_short_lease(dir.path(), 1);
        services.bring_sleeper_online("Web");
        let before = services.json(1, &["resource", "show", "web"]);
        services.node(1).kill_all();
        services.node(1).start();
        wait_until("it has quorum", DEADLINE, || services.run(1, &["group", "list"]).status.success().then_some(()));
        services.json(1, command);
        let now = services.json(1, &["resource", "show", "web"]);
        assert_eq!(now["state"], "Online", "{command:?}");
        assert!(now["attempt"].as_u64() > before["attempt"].as_u64(), "{command:?}: {now}");
    }
}

#[test]
fn restarted_node_confirms_a_group_that_runs_elsewhere_without_waiting_for_its_old_lease() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    services.bring_sleeper_online("Web");
    services.json(1, &["group", "move", "Web", "n1"]);
    services.node(3).kill_all();
    services.node(3).start();
    wait_until("it succeeds", DEADLINE, || services.run(3, &["group", "online", "Web"]).status.success().then_some(()));
    assert!(!services.is_member(3));
}

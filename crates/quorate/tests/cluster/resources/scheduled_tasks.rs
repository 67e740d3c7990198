//! Tests `quorate task`.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn task_runs_once_for_each_time_and_keeps_its_results() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.fails("quorate task create T --schedule '61 * * * *' --command true", "Schedule");
    sh.ok("quorate task create T --schedule '* * * * * *' --command 'echo $QUORATE_NODE >>runs' CurrentDirectory=$PWD");
    sh.eventually("grep n1 runs");
    sh.ok("quorate group move T n2");
    sh.eventually("quorate task show T | grep 'n2 *succeeded'");
    sh.ok("quorate task delete T");
    assert_eq!(sh.ok("uniq runs"), "n1\nn2\n");

    sh.ok("quorate task create T --schedule '0 0 29 2 *' --command 'echo no tape >&2; exit 3'");
    sh.fails("quorate task run T", "no tape");
    sh.ok("quorate resource set T CommandLine='sleep 1000' RunTimeout=1; quorate group move T n2");
    sh.fails("quorate task run T", "killed after 1 s");
    sh.prints("quorate task show T", "no tape");
    sh.eventually("quorate status | grep 'its last run was killed'");
}

#[test]
fn schedule_keeps_its_time_zone_on_another_node() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 2);
    for (id, zone) in [(1, "EAST-3"), (2, "WEST5")] {
        let node = services.node(id);
        node.stop();
        node.environment.push(("TZ".into(), zone.into()));
        node.start();
        services.wait_all_up();
    }
    let sh = Shell(&services);
    sh.ok("quorate task create T --schedule '30 2 29 2 *' --command true");
    sh.eventually("quorate resource properties T --private | grep 'FirstTimeZone.*EAST-3'");
    sh.ok("quorate group move T n2");
    sh.eventually("quorate resource show T | grep '02:30:00 +03:00'");
    sh.fails("quorate resource set T TimeZone=Europe/Atlantis", "TimeZone");
    sh.ok("quorate resource set T TimeZone=+09:00; quorate group move T n1");
    sh.eventually("quorate resource show T | grep '02:30:00 +09:00'");
}

#[test]
fn drain_announces_a_running_task_and_signals_it() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let command = r#"trap "touch ended; exit 1" TERM; touch began; sleep 1000 & wait"#;
    sh.ok(&format!("quorate task create T --schedule '0 0 29 2 *' --command '{command}' CurrentDirectory=$PWD"));
    sh.ok("quorate task run T --no-wait");
    sh.eventually("test -e began && quorate node drain n1 --plan 2>&1 | grep 'gets its stop signal'");
    sh.ok("quorate node drain n1 && test -e ended");
}

#[test]
fn edit_during_a_run_applies_to_the_next_one() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    let command = "echo old >>runs; until test -e may-end; do sleep 0.1; done";
    sh.ok(&format!("quorate task create T --schedule '0 0 29 2 *' --command '{command}' CurrentDirectory=$PWD"));
    sh.ok("quorate task run T --no-wait");
    sh.eventually("test -e runs");
    sh.ok("quorate task set T --command 'echo new >>runs'; touch may-end");
    sh.eventually("quorate task show T | grep succeeded");
    sh.ok("quorate task run T; quorate task set T --command 'echo newer >>runs'; quorate task run T");
    assert_eq!(sh.ok("cat runs"), "old\nnew\nnewer\n");
    sh.fails("quorate task set T --schedule ''", "cannot be empty");
    sh.fails("quorate resource set T Schedule=", "cannot be empty");
    sh.ok("quorate group offline T; quorate task set T --reset Schedule; quorate cluster backup incomplete");
    sh.ok(
        "quorate revert last; quorate cluster restore incomplete --force; quorate task set T --schedule '0 0 29 2 *'",
    );
    sh.ok("quorate group online T");
    sh.ok("quorate task set T --schedule '* * * * * *'");
    sh.eventually("test $(wc -l <runs) -gt 3");
}

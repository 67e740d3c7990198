//! Tests `quorate cluster update`. `system-tests/rolling-update` does that with reboots.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn nodes_are_updated_in_turn_until_one_fails() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok("app G 'sleep 1000'; quorate group online G --node n1");
    sh.ok("touch broken-n3; echo \"cd $PWD\"'; echo $QUORATE_NODE >>updated; test ! -e broken-$QUORATE_NODE' >update");
    sh.fails("quorate cluster update --command \"sh $PWD/update\" --retries 1", "--nodes n3,n1");
    assert_eq!(sh.ok("xargs <updated"), "n2 n3 n3\n");
    assert_eq!(sh.json("quorate node show n3")["state"], "Paused");
    sh.eventually("quorate status | grep 'The update stopped'");

    sh.ok("rm broken-n3 updated; quorate cluster update --command \"sh $PWD/update\" --nodes n3,n1");
    assert_eq!(sh.ok("xargs <updated"), "n3 n1\n");
    sh.ok("quorate wait G n1 n2 n3 --on n1");
    sh.prints_no("quorate status", "The update stopped");

    sh.ok("quorate group forbid G n2 n3");
    sh.fails("quorate cluster update --command true --nodes n1", "G");
    assert_eq!(sh.json("quorate node show n1")["state"], "Up");
}

#[test]
fn update_outlives_the_restart_of_every_service() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok("quorate cluster update --command true --reboot-command \"touch $PWD/reboot-\"'$QUORATE_NODE' --no-wait");
    for (id, node) in (1..).zip(&services.nodes) {
        sh.eventually(&format!("test -e reboot-n{id}"));
        sh.ok(&format!("test ! -e reboot-n{}", id + 1));
        node.stop();
        node.start();
    }
    sh.prints("quorate cluster update --status", "Updated n1, n2, n3");
}

#[test]
fn bad_update_leaves_the_service_on_the_untouched_node() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("app G 'test -e new-$QUORATE_NODE || exec sleep 1000; sleep 1; exit 127'; quorate group online G --node n1");
    sh.fails("quorate cluster update --command \"touch $PWD/new-\"'$QUORATE_NODE'", "group G has failed");
    sh.ok("quorate wait G n1 --on n1; test ! -e new-n1");
    sh.ok("quorate events --limit 0 | grep 'A rolling update of n2, n1' | grep -F \"by $(id -un) on\"");
}

#[test]
fn update_does_not_start_beside_an_earlier_command() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let update = "quorate cluster update --nodes n2 --no-wait --command";
    sh.ok(&format!("{update} \"touch $PWD/began; while test -e $PWD/began; do sleep 0.1; done\""));
    sh.eventually("test -e began");
    sh.fails(
        &format!("quorate cluster update --cancel; {update} true; quorate cluster update --status"),
        "still running",
    );
    sh.ok("rm began");
    sh.eventually("quorate cluster update --nodes n2 --command true");
}

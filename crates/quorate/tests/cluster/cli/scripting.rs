//! Tests what scripts for planned work use: several names, `wait`, event filters and silenced alerts.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn several_objects_are_changed_and_awaited() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app A 'sleep 1000' RestartAction=0; app B 'sleep 1000'; quorate group online A B --no-wait; quorate wait A B n1");
    sh.fails("quorate group offline A mistyped", "mistyped");
    sh.fails("quorate wait A --for offline --timeout 3s", "A is Online on n1");
    sh.ok("quorate resource fail A-app; quorate wait A --for failed");
    let events = sh.json("quorate events --level warning");
    assert!(events[0].is_object() && events.as_array().unwrap().iter().all(|event| event["level"] != "Information"));
    sh.prints("TZ=JST-9 quorate events", "+09:00");
    assert_eq!(sh.json("quorate group offline A B")[1]["state"], "Offline");
}

#[test]
fn silenced_alert_drops_its_messages() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate alert create log --on health --command \"cat >>$PWD/sent\"; quorate alert silence --for 1h");
    sh.ok("quorate health add first --description dropped; quorate alert silence log --for 0");
    sh.ok("quorate health add second --description delivered");
    sh.eventually("grep delivered sent");
    sh.ok("! grep dropped sent");
    sh.ok("quorate alert delete log; quorate revert last; quorate alert show log");
}

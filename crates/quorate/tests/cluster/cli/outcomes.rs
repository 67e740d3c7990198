//! Tests that commands report success only when the request was met, and that states and reasons are true.

use crate::support::shell::Shell;
use crate::support::{bootstrap, bootstrap_with_short_lease};

#[test]
fn group_that_does_not_run_on_its_target_fails_the_command() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("app G '[ $QUORATE_NODE = n1 ] && exec sleep 1000' RestartThreshold=0 HealthCheck='test $QUORATE_NODE = n1'");
    sh.ok("quorate group set G FailoverThreshold=10; quorate group online G --node n1");
    sh.fails("quorate group move G n2 -o json", "\"failed\"");
    sh.ok("quorate wait G --on n1");
    sh.fails("quorate node drain n1", "G");
}

#[test]
fn status_shows_no_stale_state() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap_with_short_lease(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok("quorate cluster rename renamed");
    sh.prints("quorate status", "renamed");
    services.kill(2);
    services.kill(3);
    sh.eventually("quorate status --local | grep 'n[23] is missing'");
    sh.eventually("quorate status --local | awk '/^n[23] +Up/ { up++ } END { exit up || NR == 0 }'");
}

#[test]
fn flapping_resource_is_a_problem() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'exec sleep 1000' RestartThreshold=10 RestartDelay=0; quorate group online G");
    sh.ok("for _ in 1 2 3; do quorate resource fail G-app; quorate wait G-app; done");
    sh.eventually("quorate check | grep 'WARNING.*has failed 3 times'");
}

#[test]
fn reason_is_the_escaped_cause() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(r#"printf '#!/bin/sh\necho "FATAL: \033[2Jno disk" >&2; echo bye >&2\n' >server; printf '#!/bin/sh\r\nsleep 9\r\n' >dos"#);
    sh.ok("chmod +x server dos; app G ./server RestartAction=0 HealthCheck=false");
    sh.fails("quorate group online G", "no disk");
    assert!(
        !sh.ok("quorate group online G 2>&1 || quorate status; quorate explain G; quorate events").contains('\x1b')
    );
    sh.ok("quorate resource set G-app Shell= CommandLine=$PWD/dos");
    sh.fails("quorate group online G", "Windows line ends");
    sh.fails("quorate node reboot n1", "node drain");
}

#[test]
fn resource_waits_for_a_slow_provider() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'exec sleep 1000' StartupTime=6000");
    sh.ok("quorate resource create top --group G --type 'Generic Application' CommandLine='sleep 1000'");
    sh.ok("quorate resource depend top --add G-app; quorate resource online top");
}

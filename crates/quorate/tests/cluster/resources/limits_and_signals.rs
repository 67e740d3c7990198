//! Tests signals to an application, and the limits for its memory and CPU time.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn signal_reaches_only_the_main_process() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(r#"app G 'sleep 1000 & trap "kill -0 $! && touch reloaded" HUP; touch ready; wait; wait' HealthCheck='test -e ready'"#);
    sh.fails("quorate resource signal G-app HUP", "not online");
    sh.ok("quorate group online G; quorate resource signal G-app HUP");
    sh.eventually("test -e reloaded");
    sh.fails("quorate resource signal G-app SIGFOO", "SIGFOO");
}

#[test]
fn standard_signals_are_delivered() {
    // All but KILL and STOP, which cannot be trapped, and CHLD, which the shell also gets from its children.
    const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE USR1 SEGV USR2 PIPE ALRM TERM STKFLT CONT TSTP TTIN TTOU \
                           URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    let traps = format!(r#"for name in {SIGNALS}; do trap ": >$name" $name; done"#);
    std::fs::write(dir.path().join("traps"), format!("{traps}; echo $$ >pid; while :; do sleep 0.02; done")).unwrap();
    // A shell cannot trap a signal that it has inherited as ignored, like QUIT when the tests run in the background.
    sh.ok("app G 'exec env --default-signal bash traps' HealthCheck='test -s pid'; quorate group online G");
    for name in SIGNALS.split(' ') {
        sh.ok(&format!("test ! -e {name}; quorate resource signal G-app {name}"));
        sh.eventually(&format!("test -e {name}"));
    }
    for (name, state) in [("STOP", "stopped"), ("CONT", "sleeping")] {
        sh.ok(&format!("quorate resource signal G-app {name}"));
        sh.eventually(&format!("grep '^State:.*{state}' /proc/$(cat pid)/status"));
    }
    assert_eq!(sh.json("quorate resource show G-app")["restart_count"], 0);
}

#[test]
fn stop_signal_may_be_any_that_a_program_can_handle() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(r#"app G 'trap ": >stopped; kill 0" URG; sleep 1000 & touch ready; wait' HealthCheck='test -e ready'"#);
    sh.fails("quorate resource set G-app StopSignal=STOP", "not a signal that stops a program");
    sh.ok("quorate resource set G-app StopSignal=URG; quorate group online G; quorate group offline G");
    sh.ok("test -e stopped");
}

#[test]
#[ignore = "needs root and cgroup controllers: ./check full ignored"]
fn limits_hold_and_usage_is_shown() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'dd if=/dev/zero of=/dev/null bs=200M count=1; echo $? >status; exec sleep 1000' MemoryLimit=50 CpuLimit=50");
    sh.ok("quorate group online G");
    sh.eventually("grep -x 137 status");
    sh.eventually("quorate resource show G-app | grep -E '^Processes:? +1$'");
    sh.ok("app Big 'exec dd if=/dev/zero of=/dev/null bs=200M' MemoryLimit=50; quorate group online Big --no-wait");
    sh.eventually("quorate events Big | grep 'MemoryLimit of 50 MB'");
}

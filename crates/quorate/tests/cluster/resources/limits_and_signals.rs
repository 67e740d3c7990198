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
#[ignore = "needs root and cgroup controllers: ./check full ignored"]
fn limits_hold_and_usage_is_shown() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'dd if=/dev/zero of=/dev/null bs=200M count=1; echo $? >status; exec sleep 1000' MemoryLimit=50 CpuLimit=50");
    sh.ok("quorate group online G");
    sh.eventually("grep -x 137 status");
    sh.eventually("quorate resource show G-app | grep -E '^Processes:? +1$'");
}

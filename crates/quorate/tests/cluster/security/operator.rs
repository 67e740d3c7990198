//! Tests the right `operate`.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn operator_decides_where_groups_run_but_not_what() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("app G 'sleep 1000'; umask 077; quorate access token ops operate >token");
    let operator = |line: &str| format!("quorate --cluster $PWD/token {line}");
    sh.eventually(&operator("group online G"));
    for line in ["group move G n2", "resource restart G-app", "node drain n2", "node resume n2", "group offline G"] {
        sh.ok(&operator(line));
    }
    for line in [
        "resource set G-app CommandLine=id",
        "group delete G --force",
        "access grant nobody full",
        "cluster backup b",
        "cluster update --command id",
        "alert create a --command id",
    ] {
        sh.fails(&operator(line), "ERROR_ACCESS_DENIED");
    }
}

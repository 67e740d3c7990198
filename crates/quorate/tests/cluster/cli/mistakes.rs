//! Tests that a mistake is reported when it is made, instead of at the next failover.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn value_that_works_nowhere_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'sleep 1000'; quorate resource create ip --group G --type 'IP Address'");
    let before = sh.ok("quorate export");
    sh.fails("quorate resource set ip Address=10.1.0.999", "10.1.0.999");
    sh.fails("quorate resource set ip Address=10.1.0.255 SubnetMask=255.255.255.0", "broadcast");
    sh.fails("quorate resource create new --group G --type 'Generic Application' StopSignal=SIGFOO", "SIGFOO");
    for (resource, error) in [
        ("type: Generic Application, properties: {StopSignal: SIGFOO}", "SIGFOO"),
        ("type: \"ocf:no:such\"", "no agent"),
    ] {
        sh.ok(&format!(
            "echo '{{apiVersion: quorate/v1, groups: {{H: {{resources: {{h: {{{resource}}}}}}}}}}}' >bad.yaml"
        ));
        sh.fails("quorate apply -f bad.yaml --dry-run", error);
        sh.fails("quorate apply -f bad.yaml", error);
    }
    assert_eq!(sh.ok("quorate export"), before);
}

#[test]
fn trouble_at_the_next_start_is_shown() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("app G 'echo $NO_PROXY $B >seen; exec sleep 1000' Environment=NO_PROXY=localhost,127.0.0.1,B=2; quorate group online G");
    sh.eventually("grep -x 'localhost,127.0.0.1 2' seen");
    sh.ok("quorate resource set G-app User=no-such-user");
    sh.eventually("quorate status | grep 'G-app needs a restart'");
    sh.eventually("quorate validate | grep 'n2.*without the user no-such-user'");
    sh.ok("quorate resource set G-app User=; quorate resource restart G-app");
    sh.prints_no("quorate status", "needs a restart");
    sh.prints("quorate export G | sed 's/^  G:/  Copy:/' | quorate apply - 2>&1", "G-app from G");
}

#[test]
fn forbidden_node_outlasts_the_resources() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("app G 'sleep 1000'; quorate group forbid G n2; quorate resource delete G-app");
    sh.fails("quorate group move G n2", "forbidden");
    sh.ok("quorate group allow G n2; quorate group move G n2");
}

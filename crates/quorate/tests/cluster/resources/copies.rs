//! Tests copies with real processes, and a group that depends on them.

use crate::support::bootstrap;
use crate::support::shell::Shell;

const PROXY: &str = r#"
    app Proxy 'test -e broken && exit 1; trap "rm up-$QUORATE_NODE; echo stop $QUORATE_NODE >>record; exit" TERM
        echo start $QUORATE_NODE | tee -a record; echo $$ >up-$QUORATE_NODE; sleep 1000 & wait' \
        HealthCheck='test -s up-$QUORATE_NODE'
    quorate group set Proxy Copies=all
    quorate group online Proxy
    app Front 'exec sleep 1000'
    quorate group depend Front --add Proxy
    quorate group online Front"#;

#[test]
fn restart_takes_one_copy_at_a_time_and_ends_at_a_failure() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok(PROXY);
    sh.prints("quorate group show Proxy", "Proxy@n3");
    sh.eventually("test $(quorate resource log Proxy-app | grep -c 'start n[123]') = 3");
    sh.prints("rm record; quorate resource restart Proxy-app", "3 of 3 copies online");
    assert_eq!(sh.ok("cat record"), "stop n2\nstart n2\nstop n3\nstart n3\nstop n1\nstart n1\n");

    sh.fails("rm record; touch broken; quorate resource restart Proxy-app", "did not restart");
    assert_eq!(sh.ok("cat record"), "stop n1\n");
    assert_eq!(sh.json("quorate group show Front")["state"], "Online");
}

#[test]
fn dependent_group_leaves_a_failed_or_drained_copy() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    sh.ok(PROXY);
    sh.ok("quorate group offline Proxy@n2; kill -9 $(cat up-n1)");
    sh.eventually("quorate group list | grep 'Front *Online *n3'");
    sh.eventually("quorate group list | grep 'Proxy@n1 *Online'");
    sh.ok("quorate node drain n3; test ! -e up-n3; quorate group list | grep 'Front *Online *n1'");
    sh.ok("quorate node resume n3 --failback immediate; quorate group list | grep 'Front *Online *n3'");
    sh.ok("quorate group online Proxy; quorate group set Proxy Copies=2");
    sh.eventually("test $(ls up-* | wc -l) = 2");
    sh.ok("quorate status");
}

#[test]
fn only_the_template_is_configuration() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok(PROXY);
    assert!(!sh.ok("quorate export --file all.yaml; cat all.yaml; quorate history").contains("Proxy@"));
    sh.fails("quorate resource set Proxy-app@n1 CommandLine=true", "is a copy");
    sh.fails("quorate resource create ip --group Proxy --type 'IP Address'", "two nodes at once");
    sh.fails("quorate resource checkpoint Proxy-app --add /etc/proxy.conf", "if that has copies");
    sh.ok("app Solo true; quorate resource checkpoint Solo-app --add /etc/proxy.conf");
    sh.fails("quorate group set Solo Copies=all", "--remove /etc/proxy.conf");
    sh.ok("quorate group delete Solo --force");
    sh.ok("quorate diff all.yaml --prune; quorate cluster backup saved");
    let delete = "quorate group delete Front --force; quorate group delete Proxy --force; test ! -e up-n2";
    for restore in ["quorate apply all.yaml", "quorate cluster restore saved --force; quorate group online Proxy Front"]
    {
        assert!(!sh.ok(&format!("{delete}; quorate group list")).contains('@'));
        sh.ok(restore);
        sh.eventually("test -e up-n2 && quorate group list | grep 'Front *Online'");
    }
    sh.prints(&format!("{delete}; quorate revert last; quorate resource list"), "Proxy-app@n2");
}

#[test]
fn commands_wait_for_a_slow_step_beside_a_failed_resource() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(PROXY);
    sh.ok(r#"app Slow 'trap "sleep 4; exit" TERM; touch ready; sleep 1000 & wait' HealthCheck='test -e ready'
        quorate group depend Slow --add Proxy
        quorate resource create extra --group Proxy --type 'Generic Application'
        quorate resource set extra CommandLine='sleep 1000' RestartAction=0"#);
    for object in ["group offline Proxy@n1", "group offline Proxy", "resource offline Proxy-app@n1"] {
        sh.ok("rm -f ready; quorate group online Proxy Slow; quorate resource fail extra@n1");
        sh.ok(&format!("quorate {object}; test ! -e up-n1"));
    }
}

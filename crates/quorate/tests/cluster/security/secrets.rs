//! Tests that a secret reaches its application, and nothing else.

use crate::support::bootstrap;
use crate::support::shell::Shell;

/// Runs every command that works without arguments or with the name of the group or resource, and only reads. Some
/// are refused, and their errors must not have the secret either. The commands that fail are listed in `refused`.
pub(super) const READ_EVERYTHING: &str = r#"commands() { quorate "$@" --help | sed -n '/^Commands:/,/^$/s/^  \([a-z-]*\) .*/\1/p'; }
{
    printf '%s\n' status validate check export history 'events --limit 0' 'explain G' 'explain G-app' 'plan node-loss'
    for noun in $(commands); do
        case $noun in group) name=G ;; resource) name=G-app ;; node) name=n1 ;; alert) name=log ;; *) name= ;; esac
        for verb in $(commands $noun); do
            case $verb in
            list | tree | status) echo $noun $verb ;;
            show | log) echo $noun $verb $name ;;
            properties) echo $noun $verb $name --private ;;
            esac
        done
    done
} | while read -r line; do for format in human json; do quorate $line -o $format || echo $line >>refused; done; done 2>&1"#;

#[test]
fn secret_reaches_only_the_application() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("od -An -N16 -tx1 /dev/urandom | tr -d ' ' >value; quorate secret set db <value");
    sh.ok("quorate alert create log --on all --at-most 50 --command \"{ env; cat; } >>$PWD/alerts\"");
    sh.ok("app G 'echo $PW >received; echo ERROR: bad $PW >&2; exec sleep 1000' Environment='PW=${secret:db}' RestartAction=0");
    sh.ok("quorate group online G --node n2");
    sh.eventually("cmp value received && quorate resource log G-app | grep -F 'bad (secret)'");
    sh.ok("! grep -qsf value /proc/[0-9]*/cmdline");
    sh.ok("quorate resource signal G-app TERM");
    sh.eventually("grep -F 'bad (secret)' alerts");

    std::fs::write(dir.path().join("outputs"), sh.ok(READ_EVERYTHING)).unwrap();
    sh.ok("grep -F '${secret:db}' outputs; grep 'CHANGED (UTC)' outputs");
    let refused = sh.ok("cat refused");
    for command in ["status", "export", "history", "events", "explain", "plan", "db", "group", "resource", "secret"] {
        assert!(!refused.lines().any(|line| line.split(' ').next() == Some(command)), "{command}:\n{refused}");
    }
    sh.ok("quorate cluster backup saved; quorate report --private report.tgz; tar xf report.tgz; test -s quorate-report-*/nodes/n2.log");
    sh.eventually("ls node2/state/backups/*.backup");
    assert_eq!(sh.ok("grep -rlf value . | sort"), "./received\n./value\n");
    assert_eq!(sh.ok("stat -c %a saved report.tgz node2/state/backups/*.backup | uniq"), "600\n");
}

#[test]
fn references_are_checked() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(
        "echo one | quorate secret set db; app G 'echo $PW >received; exec sleep 1000' Environment='PW=${secret:db}'",
    );
    sh.fails("quorate resource set G-app Environment='PW=${secret:bd}'", "no secret \"bd\"");
    sh.fails("quorate resource set G-app CommandLine='login ${secret:db}'", "becomes a command line");
    sh.ok(r#"printf %s '[{"delete_key": "clustersecrets\\DB"}]' >batch"#);
    for deletion in [
        "secret delete db",
        "db delete ClusterSecrets --tree",
        r"db delete 'ClusterSecrets\db' Value",
        "db batch batch",
    ] {
        sh.fails(&format!("quorate {deletion}"), "G-app");
    }
    sh.ok("quorate group online G");
    sh.prints(r"printf '\357\273\277two\r\n' | quorate secret set db", "G-app");
    sh.ok("quorate resource restart G-app");
    sh.eventually("grep -x two received");
    sh.ok("quorate group delete G --force; quorate secret delete db");
}

#[test]
fn password_is_hidden_by_its_name() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'sleep 1000'; for value in hunter2 hunter3; do quorate resource set G-app --private Password=$value; done");
    let outputs = sh.ok(READ_EVERYTHING);
    assert!(outputs.contains("Password"));
    assert_eq!(outputs.lines().find(|line| line.contains("hunter")), None);
}

#[test]
fn restore_revives_no_secret_and_keeps_what_it_overwrites() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    let value = || {
        sh.ok("quorate group offline G; rm -f received; quorate group online G");
        sh.eventually("test -s received");
        sh.ok("cat received")
    };
    sh.ok("echo leaked | quorate secret set db; app G 'echo $PW >received; exec sleep 1000' Environment='PW=${secret:db}'");
    sh.ok("quorate cluster backup saved; echo new | quorate secret set db; quorate db set Shop Orders 7");
    sh.ok("quorate cluster restore saved --plan; ! ls node1/state/backups/before-restore-*");
    sh.ok("quorate cluster restore saved; ! quorate db get Shop Orders");
    assert_eq!(value(), "new\n");
    sh.prints("quorate cluster restore node1/state/backups/before-restore-*; quorate db get Shop Orders", "7");
    sh.ok("quorate cluster restore saved --with-secrets");
    assert_eq!(value(), "leaked\n");
}

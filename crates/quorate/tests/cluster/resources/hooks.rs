//! Tests the commands that a node runs when it gets or loses a group.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn hooks_alternate_and_get_the_cause() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    let mut history = String::new();
    let mut expect = |sh: Shell<'_>, command: &str, next: &str| {
        sh.ok(command);
        history += next;
        sh.eventually(&format!("test \"$(cat hooks-n2)\" = '{history}'"));
    };
    let create = r#"app Web 'exec sleep 1000'
        hook="printf \$QUORATE_ROLE:\$QUORATE_CAUSE/ >>$PWD/hooks-\$QUORATE_NODE"
        quorate group set Web OnActiveCommand="$hook" OnStandbyCommand="$hook"
        quorate group online Web"#;
    expect(Shell(&services), create, "standby:start/");
    expect(Shell(&services), "quorate group move Web n2", "active:/");
    services.json(2, &["node", "hand-over"]);
    expect(Shell(&services), "quorate group offline Web", "standby:offline/");
    expect(Shell(&services), "quorate group online Web", "active:/");
    expect(Shell(&services), "quorate group move Web n1", "standby:moved/");
    expect(Shell(&services), "quorate group move Web n2", "active:/");

    services.kill(2);
    Shell(&services).eventually("quorate group list | grep 'Web *Online *n[13]'");
    services.node(2).start();
    services.wait_all_up();
    expect(Shell(&services), "", "standby:fault/");
    expect(Shell(&services), "quorate group move Web n2", "active:/");
    services.node(2).stop();
    expect(Shell(&services), "", "standby:stop/");
}

#[test]
fn hook_that_hangs_is_reported_and_delays_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app Web 'exec sleep 1000'; quorate group set Web OnActiveCommand='sleep 1000' HookTimeout=200ms");
    sh.ok("quorate group online Web");
    sh.eventually("quorate events --for Web | grep 'The active hook of group \"Web\" failed on n1'");
    assert_eq!(sh.json("quorate group show Web")["state"], "Online");
}

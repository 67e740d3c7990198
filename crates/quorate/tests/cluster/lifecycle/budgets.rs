//! Tests that large data harms neither the service nor other applications.

use crate::support::bootstrap;
use crate::support::shell::Shell;

#[test]
fn resource_that_has_outgrown_a_message_fails_alone() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app Mail 'echo >>starts; exec sleep 1000'; app Shop 'exec sleep 1000' RestartAction=0; quorate group online Mail");
    let pages = |count: usize| {
        let page = |number| (format!("Page{number}"), "x".repeat(450_000).into());
        let shop = serde_json::json!({ "privateProperties": serde_json::Map::from_iter((0..count).map(page)) });
        let file = serde_json::json!({ "apiVersion": "quorate/v1", "groups": { "Shop": { "resources": { "Shop-app": shop } } } });
        std::fs::write(dir.path().join("file"), file.to_string()).unwrap();
        "quorate apply file"
    };
    sh.fails(pages(5), "at most 2 MiB");
    sh.ok(pages(4));
    // Secrets count when they are named, and can grow afterwards.
    sh.ok("for n in $(seq 40); do echo small | quorate secret set s$n; done");
    sh.ok("quorate resource set Shop-app $(for n in $(seq 40); do echo Environment=V$n='${secret:'s$n'}'; done)");
    sh.ok("head -c 65000 /dev/zero | tr '\\0' x >large; for n in $(seq 40); do quorate secret set s$n <large; done");
    sh.fails("quorate group online Shop", "more than 4 MiB");
    sh.ok("quorate wait group:Mail --for online; test $(wc -l <starts) = 1");
}

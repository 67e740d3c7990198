//! Tests configuration files from the command line: `diff`, `apply`, `export`, `history` and `revert`.

use crate::support::shell::Shell;
use crate::support::{DevCluster, bootstrap, stderr, stdout};
use serde_json::{Value as Json, json};
use std::path::Path;

/// A configuration with a BOM and CRLF line endings, as a Windows editor saves it.
const FILE: &str = "\u{feff}apiVersion: quorate/v1\r\ngroups:\r\n  Web:\r\n    properties: {Priority: \"3000\", LockedFromMoving: no}\r\n    \
                    resources:\r\n      web:\r\n        type: generic application\r\n        properties:\r\n          \
                    commandline: sleep 1000\r\n          CurrentDirectory: /\r\n";

fn cluster(dir: &Path) -> DevCluster {
    DevCluster::start(dir, &["--nodes", "1", "--no-demo"])
}

fn write(dir: &Path, name: &str, text: &str) -> String {
    let file = dir.join(name);
    std::fs::write(&file, text).unwrap();
    file.to_str().unwrap().to_owned()
}

fn message(response: &Json) -> &str {
    response["message"].as_str().expect("it says something")
}

#[test]
fn file_is_diffed_applied_and_reverted() {
    let dir = tempfile::tempdir().unwrap();
    let dev = cluster(dir.path());
    let file = write(dir.path(), "web.yaml", FILE);

    let diff = dev.run(&["diff", &file]);
    assert_eq!(diff.status.code(), Some(1), "{}", stderr(&diff));
    assert!(stdout(&diff).contains("+ group Web\n") && stdout(&diff).contains("+ resource web in Web\n"));
    assert_eq!(dev.json(&["apply", &file, "--dry-run"])["change"], Json::Null);
    assert_eq!(dev.refused(&["group", "show", "Web"])["code"], 5013, "nothing was done");

    let number = dev.json(&["apply", &file, "--reason", "a new page"])["change"].as_u64().expect("it was done");
    assert_eq!(dev.json(&["group", "online", "Web"])["state"], "Online");
    assert!(message(&dev.json(&["apply", &file])).starts_with("No changes: "));
    assert_eq!(dev.run(&["diff", &file]).status.code(), Some(0));

    // A running resource keeps its old settings until it is restarted.
    let changed = write(dir.path(), "changed.yaml", &FILE.replace("1000", "2000"));
    let applied = dev.json(&["apply", &changed]);
    assert_eq!((&applied["code"], &applied["to_restart"]), (&json!(5024), &json!(["web"])));
    let changes = dev.json(&["history", "web"]);
    assert_eq!(changes.as_array().map(Vec::len), Some(2), "{changes:#}");
    assert_eq!((&changes[0]["number"], &changes[0]["reason"]), (&json!(number), &json!("a new page")));
    let value = &changes[1]["objects"][0]["values"][0];
    assert_eq!((&value["before"], &value["after"]), (&json!("sleep 1000"), &json!("sleep 2000")));

    let refusal = dev.refused(&["revert", &number.to_string()]);
    assert_eq!(refusal["next"], format!("quorate revert {}", number + 1), "{refusal}");
    dev.json(&["revert", "last"]);
    assert_eq!(dev.run(&["diff", &file]).status.code(), Some(0));

    // The exported configuration can be applied to another cluster.
    let exported = stdout(&dev.run(&["export"]));
    let elsewhere = tempfile::tempdir().unwrap();
    let other = cluster(elsewhere.path());
    other.json(&["apply", &write(elsewhere.path(), "all.yaml", &exported), "--prune"]);
    assert_eq!(stdout(&other.run(&["export"])), exported);
}

#[test]
fn invalid_file_is_refused_with_line_number() {
    let dir = tempfile::tempdir().unwrap();
    let dev = cluster(dir.path());
    let before = stdout(&dev.run(&["export"]));
    let groups = "apiVersion: quorate/v1\ngroups:\n";
    for (text, expected) in [
        (String::new(), "line 1"),
        ("groups: {}\n".to_owned(), "apiVersion"),
        (format!("{groups}\tWeb: {{}}\n"), "line 3, column 1: there is a tab"),
        (format!("{groups}  Web:\n    properties: {{Prioritty: 1}}\n"), "did you mean Priority?"),
        (format!("{groups}  Web:\n    properties: {{Priority: much}}\n"), "line 4, column 28"),
        (format!("{groups}  Web: {{}}\n  web: {{}}\n"), "line 4"),
        // Only the cluster can detect this dependency cycle.
        (format!("{groups}  New: {{}}\n  A: {{dependsOn: B}}\n  B: {{dependsOn: A}}\n"), "line "),
    ] {
        let file = write(dir.path(), "bad.yaml", &text);
        let refusal = dev.refused(&["apply", &file]);
        assert!(message(&refusal).contains("bad.yaml") && message(&refusal).contains(expected), "{text}: {refusal}");
        assert_eq!(dev.run(&["diff", &file]).status.code(), Some(if expected == "line " { 1 } else { 2 }), "{text}");
    }
    assert_eq!(stdout(&dev.run(&["export"])), before);
    assert!(stdout(&dev.run(&["apply", "--schema"])).contains("json-schema.org"));
}

#[test]
fn commands_about_one_group_know_the_others_that_matter() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("for g in Web Cache Store Mail; do app $g 'sleep 1000'; done; quorate group depend Web --on [Cache]");
    sh.ok("quorate group-set create Front; quorate group-set add Front Mail");
    sh.prints("quorate export Web", "Cache");
    sh.prints("quorate export Front", "Mail");
    sh.fails("quorate export Webb", "quorate export Web");
    let file = |web: &str| format!("echo '{{apiVersion: quorate/v1, groups: {{web: {web}}}}}' >file");
    sh.fails(&format!("{}; quorate diff file", file("{dependsOn: [Storr]}")), "did you mean \"Store\"");
    sh.prints(&format!("{}; quorate apply file", file("{dependsOn: [Store], resources: {Mail-app: {}}}")), "Cache");
    assert_eq!(sh.json("quorate resource show Mail-app")["group"], "Web");
    sh.ok("quorate diff file; quorate group delete Cache --force");
    sh.prints("quorate history Web", "Cache");
    sh.prints_no("quorate history Store", "Mail");
}

//! Node checks and their weights.

use super::*;
use serde_json::json;

fn tracking(script_lines: &str, instance_lines: &str) -> String {
    let instance = instance(&format!("{instance_lines}\ntrack_script {{ c }}"));
    format!("vrrp_script c {{\nscript /check\n{script_lines}\n}}\n{instance}")
}

#[test]
fn script_without_weight_forbids_the_node() {
    let imported = import(&tracking("interval 0.5\nfall 3\nuser nobody\nweight 0 reverse", ""));
    let expected = json!({
        "command": "/check", "user": "nobody", "interval": "500ms", "timeout": "500ms",
        "rise": 1, "fall": 3, "invert": true,
    });
    assert_eq!(accepted(&imported)["nodeChecks"]["c"], expected);
    assert_eq!(properties(&imported)["NodeChecks"], json!(["c"]));
    assert_eq!(properties(&imported)["StopWhenChecksFail"], true);
}

#[test]
fn weight_counts_only_if_it_changes_the_master() {
    for (weight, master, backup, moves) in [
        (2, "priority 101", "priority 100", true),
        (-11, "priority 110", "priority 100", true),
        (-10, "priority 110", "priority 100", false),
        (-50, "priority 110 nopreempt", "priority 100", true),
        (-50, "priority 110", "priority 100 nopreempt", false),
        (-50, "priority 255", "priority 254", false),
        (50, "priority 254", "priority 250", false),
        (-50, "priority 2", "priority 1", false),
    ] {
        let line = format!("weight {weight}");
        let imported = import_pair(&tracking(&line, master), &tracking(&line, backup), &[]);
        let expected = moves.then(|| [format!("c:{}", i32::abs(weight))]);
        assert_eq!(properties(&imported)["NodeChecks"], json!(expected), "{line}, {master}, {backup}");
    }
}

#[test]
fn sync_group_ignores_weights_by_default() {
    for (option, expected) in [("", Value::Null), ("sync_group_tracking_weight", json!(["c:5"]))] {
        let text = tracking("weight 5", "") + &format!("vrrp_sync_group V {{ group {{ V }} {option} }}");
        assert_eq!(properties(&import(&text))["NodeChecks"], expected);
    }
}

#[test]
fn commands_keep_their_meaning_in_a_shell() {
    for (script, expected) in [
        (r#""curl http://localhost/?a&b#c""#, "curl 'http://localhost/?a&b#c'"),
        (r#""/x 'a b' c\x20d""#, "/x 'a b' 'c d'"),
        ("'pidof nginx'", "pidof nginx"),
        (r#""ss -l | grep ':80 '""#, "ss -l | grep ':80 '"),
        (r#""</dev/tcp/127.0.0.1/80""#, "bash -c '</dev/tcp/127.0.0.1/80'"),
    ] {
        let imported = import(&tracking("", "").replace("/check", script));
        assert_eq!(accepted(&imported)["nodeChecks"]["c"]["command"], expected);
    }
}

#[test]
fn processes_links_and_files_become_checks() {
    let tracks = instance("track_process { p }\ntrack_file { f weight 0 }\ntrack_interface { eth1 weight -9 }");
    let imported = import(&format!("vrrp_track_process p {{ process nginx }}\ntrack_file f {{ file /f }}\n{tracks}"));
    assert_eq!(properties(&imported)["NodeChecks"], json!(["p", "f", "link-eth1:9"]));
    assert_eq!(accepted(&imported)["nodeChecks"]["p"]["process"], "nginx");
    assert_eq!(accepted(&imported)["nodeChecks"]["link-eth1"]["link"], "eth1");
}

#[test]
fn check_of_one_node_does_not_forbid_the_others() {
    let (a, b) = (tracking("", ""), instance(""));
    let command = "case $QUORATE_NODE in n1) /check;; *) true;; esac";
    assert_eq!(accepted(&import_pair(&a, &b, &["n1", "n2"]))["nodeChecks"]["c"]["command"], command);
    assert_reports(&import_pair(&a, &b, &[]), "a:1: refused", "--node");
}

#[test]
fn checks_beyond_the_limit_are_refused() {
    let imported = import(&instance("track_interface {\n~SEQ(N, 65) eth$N\n}"));
    assert_eq!(imported.report.count(Verdict::Refused), 1);
}

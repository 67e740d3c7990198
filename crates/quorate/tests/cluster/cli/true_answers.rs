//! Tests that success means that it runs.

use crate::support::bootstrap;
use crate::support::shell::Shell;

/// Writes a file in which Shop is online, and runs the script `app` with this argument.
fn describe(argument: &str) -> String {
    format!(
        "echo \"{{apiVersion: quorate/v1, groups: {{Shop: {{online: yes, resources: {{shop: {{type: Generic Application, \
         properties: {{CommandLine: sh app {argument}, CurrentDirectory: $PWD}}}}}}}}}}}}\" >file"
    )
}

#[test]
fn new_configuration_has_to_stay_online() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.fails("quorate role create application Short --command 'sleep 2'", "did not stay so");
    sh.prints_no("quorate role create application Checked --command 'sleep 1000' HealthCheck=true 2>&1", "Making sure");
    sh.ok("app G 'exec sleep 1000'; quorate group online G");
    sh.prints_no("quorate group restart G 2>&1", "Making sure");
    for restart in ["group restart G", "resource restart G-app"] {
        sh.fails(&format!("quorate resource set G-app CommandLine='sleep 2'; quorate {restart}"), "did not stay so");
        sh.eventually("quorate group offline G");
        sh.ok("quorate resource set G-app CommandLine='sleep 1000'; quorate group online G");
    }
    sh.fails(
        "quorate group offline G; quorate resource set G-app CommandLine='sleep 2'; quorate group restart G",
        "did not stay so",
    );
}

#[test]
fn probation_follows_a_group_that_is_moved() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let create_and_move = |name: &str, command: &str, nodes: &str| {
        format!(
            "(until grep -qs 'Making sure' {name}; do sleep 0.1; done; for n in {nodes}; do quorate group move {name} $n; done >&2) &
             quorate role create application {name} --owner n1 --command '{command}' 2>{name} || {{ cat {name} >&2; false; }}"
        )
    };
    sh.prints(&create_and_move("Long", "sleep 1000", "n2"), "online on n2");
    sh.prints(&create_and_move("Back", "sleep 1000", "n2 n1"), "online on n1");
    sh.fails(&create_and_move("Short", "sleep 4", "n2"), "did not stay so");
}

#[test]
fn apply_and_diff_judge_what_runs() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok(&describe("one"));
    sh.fails("quorate apply file", "did not");
    sh.fails("quorate apply file", "did not");
    sh.eventually("quorate diff file | grep 'state: Failed -> Online'");
    sh.ok("echo 'echo $1 >version; exec sleep 1000' >app; quorate apply file; quorate diff file");

    sh.ok(&describe("two"));
    sh.prints_no("quorate apply file --restart --plan", "No group would");
    for _ in 0..2 {
        sh.prints("quorate apply file", "shop must be restarted");
    }
    sh.fails("quorate diff file", "needs restart");
    sh.prints("quorate apply file --restart; quorate diff file; cat version", "two");
}

#[test]
fn online_holds_for_the_resources() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'exec sleep 1000' HealthCheck=true; quorate export --file down; quorate group online G; quorate export --file up");
    for (by_hand, file, state) in [("offline", "up", "Online"), ("online", "down", "Offline")] {
        sh.ok(&format!("quorate resource {by_hand} G-app; quorate export | quorate diff -"));
        sh.fails(&format!("quorate diff {file}"), "online");
        sh.ok(&format!("quorate apply {file}; quorate diff {file}; quorate group list | grep 'G *{state}'"));
        sh.ok("quorate group offline G");
    }
}

#[test]
fn write_to_the_registry_needs_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'exec sleep 1000'; quorate group online G");
    let key = format!("'Resources\\{}\\Parameters'", sh.json("quorate resource show G-app")["id"].as_str().unwrap());
    sh.ok(&format!("quorate db set {key} OwnCounter 1; quorate export | quorate diff -"));
    sh.fails(
        &format!("quorate db set {key} CommandLine 'sleep 2000'; quorate export | quorate diff -"),
        "needs restart",
    );
}

#[test]
fn write_to_the_registry_is_checked_like_a_property() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate task create T --schedule '0 0 29 2 *' --command true");
    let key = format!("'Resources\\{}\\Parameters'", sh.json("quorate resource show T")["id"].as_str().unwrap());
    sh.fails(&format!("quorate db set {key} Schedule ''"), "cannot be empty");
    sh.fails(&format!("quorate db set {key} Schedule often"), "Schedule");
    sh.prints("quorate task show T", "0 0 29 2 *");
    sh.prints(&format!("quorate db set {key} Schedule '1 0 29 2 *'; quorate task show T"), "1 0 29 2 *");
}

#[test]
fn skipped_webhook_is_no_success() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate alert create w --webhook http://127.0.0.1:1/; quorate export --file file; quorate apply file");
    sh.fails("quorate alert delete w; quorate apply file", "except for its webhooks");
}

#[test]
fn plan_holds_beside_a_failing_role() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app Mail 'exec sleep 1000'; app Shop 'exec sleep 1000' HealthCheck='test -e ready'; quorate group online Shop --no-wait");
    let plan = sh.json("quorate group set Mail Description=new --plan");
    assert_eq!(plan["groups"], serde_json::json!([]));
    sh.ok("touch ready; quorate wait group:Shop --for online");
    sh.ok(&format!("quorate group set Mail Description=new --if-unchanged {}", plan["token"]));
}

#[test]
fn restart_of_a_group_is_completed_by_the_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("app G 'echo >>starts; trap \"until test -e may-stop; do sleep 0.1; done; exit\" TERM; sleep 1000 & wait' TerminateDelay=60000");
    sh.ok("quorate group online G; quorate group restart G --no-wait; touch may-stop");
    sh.eventually("test $(wc -l <starts) = 2");
}

#[test]
fn fault_goes_with_its_alert() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate export --file before; quorate alert create ops --command true --on quorum");
    let provider = api::alert::FAULT_PROVIDER;
    sh.prints(&format!("quorate health add 'alert ops' --provider '{provider}'; quorate health list"), "alert ops");
    sh.ok("quorate apply before --prune");
    sh.eventually("quorate health list >faults; ! grep 'alert ops' faults");
}

#[test]
fn events_say_where_their_record_begins() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate health add disk --description 'The disk is worn out'");
    sh.ok(r#"for round in $(seq 22); do
        { echo 'apiVersion: quorate/v1'; echo groups:; seq -f "  G%g: {properties: {Description: r$round}}" 100; } | quorate apply -
    done"#);
    sh.prints("quorate events --since yesterday --level warning", "worn out");
    sh.prints("quorate events G1 --since yesterday 2>&1", "except for warnings, errors and failovers since");
    sh.prints_no("quorate events 2>&1", "no longer retained");
}

#[test]
fn replicas_get_neither_the_port_nor_the_data_of_another_role() {
    if !std::path::Path::new("/usr/lib/ocf/resource.d/heartbeat/redis").exists() {
        return lab::skip("apt-get install resource-agents");
    }
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let create = "quorate role create redis --replicas 2 --offline";
    sh.ok(&format!("{create} Café --dry-run; {create} Café"));
    sh.fails(&format!("{create} Other"), "already uses port 6379");
    sh.fails(&format!("{create} Cafè port=6380"), "already uses /var/lib/redis-Caf_");
    sh.ok(&format!("{create} Other port=6380"));
    sh.fails(&format!("{create} Third port=6380"), "already uses port 6380");
    sh.fails("quorate resource set Other-replica port=6379", "already uses port 6379");
    sh.fails("quorate export | sed s/6380/6379/ | quorate apply -", "already uses port 6379");
}

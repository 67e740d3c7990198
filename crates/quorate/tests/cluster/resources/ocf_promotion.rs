//! Tests the calls of a promotable OCF agent.

use super::ocf_agents::{AgentFixture, TEST_AGENT, assert_ok, create, folder_parameter};
use crate::support::{DEADLINE, DevCluster, stdout, wait_until};

/// Starts one copy of an agent with these extra `case` branches, and asks for its promotion.
fn promote(fixture: &AgentFixture, branches: &str) -> DevCluster {
    let actions = format!(
        r#"#!/bin/sh
case $1 in
meta-data) {TEST_AGENT} $1 | sed 's|<actions>|&<action name="promote"/><action name="notify" timeout="170s"/>|'; exit;;
start) crm_master -l reboot -v 10;;
{branches}
esac"#
    );
    fixture.write_agent("mine/promotable", "#!/bin/sh", &actions);
    let dev = fixture.cluster("1");
    dev.json(&["group", "set", "G", "Copies=all"]);
    let folder = folder_parameter(&fixture.state_dir());
    assert_ok(&create(&dev, "ocf:mine:promotable", &[&folder, "PromotedMax=1"]));
    dev.json(&["group", "create", "Primary"]);
    dev.json(&["group", "depend", "Primary", "--add", "G"]);
    dev.json(&["resource", "create", "role", "--group", "Primary", "--type", "Primary Role"]);
    dev.json(&["group", "online", "G"]);
    dev.json(&["group", "online", "Primary", "--no-wait"]);
    dev
}

#[test]
fn failed_promotion_is_reported_with_the_reason_of_the_agent() {
    let fixture = AgentFixture::new();
    let dev = promote(&fixture, "promote) echo 'ocf-exit-reason:too far behind' >&2; exit 1;;");
    wait_until("the events give the reason", DEADLINE, || {
        stdout(&dev.run(&["events"])).contains("`promote` returned 1 (error): too far behind").then_some(())
    });
}

#[test]
fn notification_gets_the_timeout_that_the_agent_recommends() {
    let fixture = AgentFixture::new();
    let branches = r#"notify) echo $OCF_RESKEY_CRM_meta_timeout >"$OCF_RESKEY_folder/timeout"; exit;;"#;
    let _dev = promote(&fixture, branches);
    let timeout_ms: u32 = wait_until("it is notified", DEADLINE, || fixture.text("timeout").trim().parse().ok());
    assert_eq!(timeout_ms, 170_000);
}

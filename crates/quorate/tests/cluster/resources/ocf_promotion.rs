//! Tests the calls of a promotable OCF agent.

use super::ocf_agents::{AgentFixture, assert_ok, create, folder_parameter};
use crate::support::{DEADLINE, DevCluster, stdout, wait_until};

/// Starts one copy of an agent with these extra `case` branches, and asks for its promotion.
fn promote(fixture: &AgentFixture, branches: &str, settings: &[&str]) -> DevCluster {
    let actions = format!("#!/bin/sh\ncase $1 in start) crm_master -l reboot -v 10;; {branches} esac");
    fixture.write_agent("mine/promotable", "#!/bin/sh", &actions);
    let dev = fixture.cluster("1");
    dev.json(&["group", "set", "G", "Copies=all"]);
    let folder = folder_parameter(&fixture.state_dir());
    assert_ok(&create(&dev, "ocf:mine:promotable", &[&[&folder, "PromotedMax=1"], settings].concat()));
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
    let dev = promote(&fixture, "promote) echo 'ocf-exit-reason:too far behind' >&2; exit 1;;", &[]);
    wait_until("the events give the reason", DEADLINE, || {
        stdout(&dev.run(&["events"])).contains("`promote` returned 1 (error): too far behind").then_some(())
    });
}

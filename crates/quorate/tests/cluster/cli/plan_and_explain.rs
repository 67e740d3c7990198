//! Tests `plan`, `--if-unchanged` and `explain` on a cluster of three nodes.

use crate::support::{DEADLINE, Services, bootstrap, run, stdout, wait_until};
use serde_json::Value as Json;

fn owner(services: &Services, via: u32) -> Option<String> {
    let group = services.try_json(via, &["group", "show", "Web"])?;
    (group["state"] == "Online").then(|| group["owner"].as_str().map(str::to_owned))?
}

/// Returns the node to which the plan moves the group.
fn planned_owner(plan: &Json) -> String {
    let groups = plan["groups"].as_array().expect("a list");
    let web = groups.iter().find(|group| group["name"] == "Web").unwrap_or_else(|| panic!("Web stays: {plan}"));
    assert_eq!((&web["effect"], &web["state_after"]), (&"moves".into(), &"Online".into()), "{plan}");
    web["to"].as_str().expect("a node").to_owned()
}

#[test]
fn plan_predicts_outcome_and_explain_gives_cause() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    services.bring_sleeper_online("Web");
    let before = owner(&services, 1).expect("it is online");

    // Planning changes nothing. The plan's token is accepted only while the result would be the same.
    let plan = services.json(1, &["group", "move", "Web", "--plan"]);
    let target = planned_owner(&plan);
    assert_eq!(owner(&services, 1), Some(before.clone()));
    let token = plan["token"].as_str().expect("a token");
    services.json(1, &["group", "move", "Web", "--if-unchanged", token]);
    assert_eq!(owner(&services, 1), Some(target.clone()));
    let refused = services.refused(1, &["group", "move", "Web", &target, "--if-unchanged", token]);
    assert_eq!(refused["code"], 1306, "{refused}");

    // Plan the loss of the owner, then kill it and compare.
    let plan = services.json(1, &["plan", "node-loss", &target]);
    let next = planned_owner(&plan);
    let losses = services.json(1, &["plan", "node-loss"]);
    assert_eq!(losses.as_array().map(Vec::len), Some(3), "{losses}");
    let lost: u32 = target.trim_start_matches('n').parse().expect("a number");
    let other = if lost == 1 { 2 } else { 1 };
    services.kill(lost);
    let now = wait_until("it runs on another node", DEADLINE, || owner(&services, other).filter(|now| *now != target));
    assert_eq!(now, next);

    let explained = services.json(other, &["explain", "Web"]);
    assert_eq!((&explained["kind"], &explained["owner"]), (&"group".into(), &now.as_str().into()), "{explained}");
    let chain = explained["chain"].as_array().expect("a list");
    let first = chain.first().unwrap_or_else(|| panic!("no chain: {explained}"));
    assert_eq!(first["subject_name"], target.as_str(), "it begins with the node: {explained}");
    let number = first["number"].as_u64().expect("a number").to_string();
    let description = run(&["events", "--explain", &number]);
    assert!(description.status.success() && stdout(&description).contains("What to do: "), "{}", stdout(&description));
}

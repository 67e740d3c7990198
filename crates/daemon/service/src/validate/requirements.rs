//! Checks that this node has the programs, users, directories and agents of the resources that it may have to start.

use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::system::subprocess::capture;
use cluster_state::State;
use cluster_state::config::ResourceConfig;
use model::{NodeId, shell_word};
use proto::client::Finding;
use proto::client::Severity::Warning;
use resource_types::{Requirement, requirements};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const CHECK: &str = "requirements";
const TIMEOUT: Duration = Duration::from_secs(5);
/// Echoes the lines `KIND NAME` that name something missing. A process does this, because a mount or a directory
/// service may hang.
const SCRIPT: &str = r#"while read -r kind name; do
    case $kind in
    program | agent) case $name in /*) [ -f "$name" ] && [ -x "$name" ] ;; *) command -v -- "$name" ;; esac ;;
    directory) [ -d "$name" ] ;;
    file) [ -e "$name" ] ;;
    bridge) [ -e "/sys/class/net/$name" ] ;;
    network) [ -e "/run/libvirt/network/$name.xml" ] ;;
    user) getent -- passwd "$name" ;;
    group) getent -- group "$name" ;;
    unit) [ "$(systemctl show --property=LoadState --value -- "$name")" != not-found ] ;;
    esac >/dev/null </dev/null || printf '%s %s\n' "$kind" "$name"
done"#;

pub async fn findings(state: &State, me: NodeId) -> Vec<Finding> {
    let (node, copy) = (node_name(state, me), state.clone());
    let needed = tokio::task::spawn_blocking(move || needed_on(&copy, me)).await.unwrap_or_default();
    if needed.is_empty() {
        return Vec::new();
    }
    let input: String = needed.keys().map(|line| format!("{line}\n")).collect();
    let Some(missing) = capture(&["/bin/sh", "-c", SCRIPT], input.into_bytes(), TIMEOUT).await else {
        return vec![finding(
            Warning,
            &node,
            CHECK,
            "what its resources need cannot be checked: a mount may hang",
            "findmnt",
        )];
    };
    let missing: BTreeSet<&str> = missing.lines().collect();
    let report = |(what, resource): (&String, &String)| {
        let next = format!("quorate resource properties {} --private", shell_word(resource));
        finding(Warning, &node, CHECK, format!("resource {resource} cannot start without the {what}"), &next)
    };
    needed.iter().filter(|(what, _)| missing.contains(what.as_str())).map(report).collect()
}

/// Returns each requirement with the name of one resource that has it.
fn needed_on(state: &State, node: NodeId) -> BTreeMap<String, String> {
    let mut needed = BTreeMap::new();
    for group in state.config().groups.values().filter(|group| state.possible_owners_of_group(group.id).contains(&node))
    {
        let resources = || group.resources.iter().map(|id| &state.config().resources[id]);
        let provided: Vec<String> = resources().flat_map(|resource| provided_paths(state, resource)).collect();
        let is_provided =
            |it: &Requirement| provided.iter().any(|path| std::path::Path::new(&it.name).starts_with(path));
        for start in resources().filter_map(|resource| state.next_start_spec(resource.id)) {
            for Requirement { kind, name } in requirements(&start).into_iter().filter(|it| !is_provided(it)) {
                needed.entry(format!("{kind} {name}")).or_insert_with(|| start.resource_name.clone());
            }
        }
    }
    needed
}

/// Returns the mount points and the checkpoints of a resource, which exist only on the owner of its group.
fn provided_paths(state: &State, resource: &ResourceConfig) -> Vec<String> {
    let Some(start) = state.next_start_spec(resource.id) else { return Vec::new() };
    let mounts = [resource_schema::MOUNT_POINTS, "directory"].into_iter().flat_map(|name| start.list(name));
    let points = mounts.filter_map(|mount| Some(mount[mount.find('/')?..].to_owned()));
    points.chain(state.checkpoint_paths(resource.id)).collect()
}

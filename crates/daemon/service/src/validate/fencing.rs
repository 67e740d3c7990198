//! Checks what fencing relies on: the resource hosts, their watchdogs, and clocks that never stop.

use crate::finding::finding;
use crate::system::hypervisor::is_virtual_machine;
use cluster_state::State;
use cluster_state::command::HostInfo;
use cluster_state::config::NodeConfig;
use model::level::{COMPATIBILITY_CHECK, RESOURCE_HOST_CHECK};
use model::watchdog::{CHECK, FENCING_CHECK, HYPERVISOR_CHECK, NEVER_PAUSED_PROPERTY, WatchdogStatus};
use model::{GroupId, NodeId, shell_word};
use proto::client::Finding;
use proto::client::Severity::{Error, Passed, Warning};
use resource_schema::LEFTOVER;

/// Returns the findings that every node can derive from the state.
pub fn of_cluster(state: &State) -> Vec<Finding> {
    let mut found = Vec::from_iter(of_groups(state, state.config().groups.keys().copied()));
    for node in state.config().nodes.values() {
        let Some(runtime) = state.node_runtime(node.id) else { continue };
        if !state.needs_stop_proof() && state.power_agent_of(node.id).is_some_and(|agent| !state.is_proven_agent(agent))
        {
            let text = "at the next functional level, its power agent counts only after a test";
            found.push(finding(Warning, &node.name, COMPATIBILITY_CHECK, text, "quorate node power-agent --help"));
        }
        if let Some(host) = runtime.incarnation.and(runtime.host.as_ref()) {
            found.extend(of_host(state, node, host));
        }
        if runtime.incarnation.is_some() && runtime.quarantine.is_some() {
            let text = "it is quarantined, and gets only groups that no other node can run";
            let next = format!("quorate node clear-quarantine {}", shell_word(&node.name));
            found.push(finding(Warning, &node.name, "quarantine", text, &next));
        }
        for resource in runtime.unterminated.iter().filter_map(|id| state.config().resources.get(id)) {
            let text = format!("resource {} may still be running there, because its `terminate` fails", resource.name);
            found.push(finding(
                Error,
                &node.name,
                "terminate",
                text,
                &format!("quorate explain {}", shell_word(&node.name)),
            ));
        }
    }
    found
}

/// Returns the findings that only the node itself knows.
pub fn of_this_node(state: &State, me: NodeId) -> Option<Finding> {
    let config = state.config();
    let can_be_paused = !config.cluster.nodes_are_never_paused && is_virtual_machine();
    let node = config.nodes.get(&me).filter(|_| config.nodes.len() > 1 && can_be_paused)?;
    // Until the level is raised, no node reports that it is virtual, and so its watchdog counts as fencing.
    if !state.needs_stop_proof() && config.cluster.watchdog_timeout_s > 0 && state.power_agent_of(me).is_none() {
        let text = format!(
            "at the next functional level, the watchdog of this virtual machine is no fencing; add a power agent, or \
             then set {NEVER_PAUSED_PROPERTY}=1 if nothing ever pauses a node"
        );
        return Some(finding(Warning, &node.name, COMPATIBILITY_CHECK, text, "quorate node power-agent --help"));
    }
    let text = "a hypervisor can pause this virtual machine with its clock and its watchdog; when it continues, its \
                groups briefly run beside their new owner";
    Some(finding(Warning, &node.name, HYPERVISOR_CHECK, text, "quorate cluster watchdog --help"))
}

/// Names those of the groups that would wait for an administrator after the loss of a node.
pub fn of_groups(state: &State, groups: impl Iterator<Item = GroupId>) -> Option<Finding> {
    let config = state.config();
    let mut groups =
        Vec::from_iter(groups.filter(|id| state.needs_fencing(*id)).map(|id| config.groups[&id].name.as_str()));
    if groups.is_empty() || config.nodes.len() < 2 {
        return None;
    }
    groups.sort_by_cached_key(|name| model::fold::fold(name));
    let nodes =
        Vec::from_iter(config.nodes.values().filter(|node| !state.is_fenced(node.id)).map(|it| it.name.as_str()));
    let has_effect = state.needs_stop_proof();
    let text = format!(
        "{}{} cannot leave {} by itself if that node dies: turn the watchdog on, give the node a power agent, or set \
         {LEFTOVER}=harmless on resources of which a second copy does no harm",
        if has_effect { "" } else { "at the next functional level, " },
        some_of(&groups, " and "),
        some_of(&nodes, " or "),
    );
    let check = if has_effect { FENCING_CHECK } else { COMPATIBILITY_CHECK };
    (!nodes.is_empty()).then(|| finding(Warning, "", check, text, "quorate cluster watchdog --help"))
}

fn some_of(names: &[&str], conjunction: &str) -> String {
    const NAMED_MAX: usize = 10;
    match names {
        [first @ .., last] if (2..=NAMED_MAX).contains(&names.len()) => {
            format!("{}{conjunction}{last}", first.join(", "))
        }
        [] | [_] => names.concat(),
        _ => format!("{}{conjunction}{} more", names[..NAMED_MAX].join(", "), names.len() - NAMED_MAX),
    }
}

fn of_host(state: &State, node: &NodeConfig, host: &HostInfo) -> Vec<Finding> {
    let mut found = Vec::new();
    if node.versions.is_some_and(|service| host.version.level < service.highest.level) {
        let text = "the resource host is older than the service, and lacks its fixes; drain the node, run \
                    `systemctl restart quorate` there, and resume it";
        let drain = format!("quorate node drain {}", shell_word(&node.name));
        found.push(finding(Warning, &node.name, RESOURCE_HOST_CHECK, text, &drain));
    }
    found.extend(match &host.watchdog {
        WatchdogStatus::Armed(_) if state.config().cluster.watchdog_timeout_s > 0 && !state.is_fenced(node.id) => {
            let text = format!(
                "the watchdog ends no wait, because a hypervisor can pause it with this virtual machine; use a power \
                 agent, or set {NEVER_PAUSED_PROPERTY}=1 if nothing ever pauses a node"
            );
            Some(finding(Error, &node.name, CHECK, text, "quorate node power-agent --help"))
        }
        WatchdogStatus::Armed(times) => {
            let text = format!("the watchdog is armed with a timeout of {} s", times.timeout_s);
            Some(finding(Passed, &node.name, CHECK, text, ""))
        }
        WatchdogStatus::Failed(why) => {
            Some(finding(Error, &node.name, CHECK, format!("the watchdog is not armed: {why}"), "wdctl"))
        }
        _ => None,
    });
    found
}

/// Returns whether this machine has a watchdog that the cluster would trust. Opening it would start it.
pub fn has_watchdog_to_offer() -> bool {
    let is_busy = std::fs::read("/sys/class/watchdog/watchdog0/state").is_ok_and(|state| state.starts_with(b"active"));
    std::path::Path::new("/dev/watchdog").exists() && !is_busy && !is_virtual_machine()
}

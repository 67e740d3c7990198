//! Reports that this node cannot join, because its heartbeats get no answer (leases 10).

use crate::api_handle::ClientApi;
use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::runtime::published_state::PublishedState;
use crate::system::clock::boot_time;
use cluster_state::State;
use model::{BootTime, NodeId};
use proto::client::{Finding, Severity};

const CHECK: &str = "heartbeats";
/// A service that has just started may not have asked yet.
const STARTUP_MS: u64 = 2_000;

pub(super) fn of_this_node(api: &ClientApi, published: &PublishedState) -> Option<Finding> {
    // The successor in a hand-over gets its lease without a probe.
    let has_had_lease = api.contacts.lease_until() > BootTime(0);
    if published.can_get_lease || has_had_lease || boot_time() < api.started.plus_ms(STARTUP_MS) {
        return None;
    }
    let state = &published.state;
    let is_only_connected = |node: &NodeId| api.router.links.is_up(*node) && api.contacts.last_seen(*node).is_none();
    let peer = match published.status.leader {
        Some(leader) => Some(leader.node),
        // In a large cluster, the log's own heartbeats are datagrams too, so the node may know no leader.
        None => state.config().nodes.keys().copied().filter(|node| *node != api.me()).find(is_only_connected),
    };
    let peer = node_name(state, peer?);
    let text = format!("it cannot join, because {peer} answers it over TCP but not over UDP; check the firewall");
    Some(finding(Severity::Warning, &api.settings.node_name, CHECK, text, "nft list ruleset"))
}

/// Returns whether this is a cached finding about a node that has joined since.
pub(super) fn is_outdated(finding: &Finding, state: &State) -> bool {
    let is_up = || state.resolve_node(&finding.node).is_ok_and(|node| state.active_incarnation(node).is_some());
    finding.check == CHECK && is_up()
}

//! Reports a leader that still holds the witness's vote after the other nodes have returned (witness 4). No other node
//! could get that vote, so the cluster would not survive the leader's loss, although the count of votes says so.

use crate::api_handle::ClientApi;
use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::runtime::published_state::PublishedState;
use consensus::io::ExtraVote;
use model::NodeId;
use proto::client::{Finding, Severity, ValidateRequest};
use std::time::Duration;
use tokio::time::timeout;

/// Name of the validation check. The node of its finding holds the vote.
pub const WITNESS_VOTE_CHECK: &str = "witness vote";

/// Together with the wait for cached findings, this has to fit in the time that `quorate status` allows.
const LEADER_TIMEOUT: Duration = Duration::from_millis(600);

/// Returns true if the nodes are a majority now, but would need the witness after one more loss.
fn is_needed_after_a_loss(published: &PublishedState) -> bool {
    let up = published.votes().flatten().filter(|node| published.state.active_incarnation(*node).is_some());
    published.votes().any(|node| node.is_none()) && up.count() == published.votes().count() / 2 + 1
}

pub(super) fn of_this_node(published: &PublishedState, me: NodeId) -> Option<Finding> {
    let text = "it has not returned the witness's vote yet, so its loss would stop the cluster";
    (published.status.extra.vote != ExtraVote::None && is_needed_after_a_loss(published))
        .then(|| finding(Severity::Warning, &node_name(&published.state, me), WITNESS_VOTE_CHECK, text, "quorate wait"))
}

/// Asks the leader instead of the witness, which may be slow or charge for each request.
pub(super) async fn of_cluster(api: &ClientApi, published: &PublishedState) -> Option<Finding> {
    let leader = published.status.leader.filter(|_| is_needed_after_a_loss(published))?.node;
    if leader == api.me() {
        return of_this_node(published, leader);
    }
    let request = ValidateRequest { alone: true, only_facts: true, recent: false };
    let Ok(Ok(reply)) = timeout(LEADER_TIMEOUT, api.router.forwarder.validate(leader, request)).await else {
        let text = "the leader has not said whether it holds the witness's vote";
        return Some(finding(Severity::Warning, "", "validation", text, "quorate validate"));
    };
    reply.findings.into_iter().find(|finding| finding.check == WITNESS_VOTE_CHECK)
}

//! Reports what only the leader knows: that it holds the witness's vote, that its disk hangs (witness 4, 9), or that a
//! member lags behind the log (leases 18).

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
pub const LEADER_DISK_CHECK: &str = "leader disk";
pub const LOG_LAG_CHECK: &str = "log lag";

/// Together with the wait for cached findings, this has to fit in the time that `quorate status` allows.
const LEADER_TIMEOUT: Duration = Duration::from_millis(600);

/// Returns true if the nodes are a majority now, but would need the witness after one more loss.
fn is_needed_after_a_loss(published: &PublishedState) -> bool {
    let up = published.votes().flatten().filter(|node| published.state.active_incarnation(*node).is_some());
    published.has_witness_vote() && up.count() == published.votes().count() / 2 + 1
}

pub(super) fn of_this_node(published: &PublishedState, me: NodeId) -> Vec<Finding> {
    held_vote(published, me).into_iter().chain(stalled_disk(published, me)).chain(lagging_members(published)).collect()
}

/// Such a node stays Up while no other node can take its groups.
fn lagging_members(published: &PublishedState) -> impl Iterator<Item = Finding> {
    let text = "it does not keep up with the log, so its groups start and stop late or never; check its disk, and TCP";
    let names = published.lagging_members.iter().map(|node| node_name(&published.state, *node));
    names.map(move |name| finding(Severity::Warning, &name, LOG_LAG_CHECK, text, "quorate validate"))
}

/// No health fault can say this, because it would have to be written.
fn stalled_disk(published: &PublishedState, me: NodeId) -> Option<Finding> {
    let text = "it leads, but its disk hangs, so nothing can change or fail over";
    (published.status.is_disk_stalled && published.is_led_by(me))
        .then(|| finding(Severity::Error, &node_name(&published.state, me), LEADER_DISK_CHECK, text, "iostat -x 1"))
}

/// No other node could get a held vote, so the cluster would not survive the leader's loss, although the count of votes
/// says so.
fn held_vote(published: &PublishedState, me: NodeId) -> Option<Finding> {
    let text = "it has not returned the witness's vote yet, so its loss would stop the cluster";
    (published.status.extra.vote != ExtraVote::None && is_needed_after_a_loss(published))
        .then(|| finding(Severity::Warning, &node_name(&published.state, me), WITNESS_VOTE_CHECK, text, "quorate wait"))
}

/// Asks the leader instead of the witness, which may be slow or charge for each request.
pub(super) async fn of_cluster(api: &ClientApi, published: &PublishedState) -> Vec<Finding> {
    let Some(leader) = published.status.leader.map(|leader| leader.node) else { return Vec::new() };
    if leader == api.me() {
        return of_this_node(published, leader);
    }
    let request = ValidateRequest { alone: true, only_facts: true, ..Default::default() };
    let Ok(Ok(reply)) = timeout(LEADER_TIMEOUT, api.router.links.validate(leader, request)).await else {
        let text = "the leader has not reported on its disk and its votes";
        return vec![finding(Severity::Warning, "", "validation", text, "quorate validate")];
    };
    reply
        .findings
        .into_iter()
        .filter(|it| [WITNESS_VOTE_CHECK, LEADER_DISK_CHECK, LOG_LAG_CHECK].contains(&it.check.as_str()))
        .collect()
}

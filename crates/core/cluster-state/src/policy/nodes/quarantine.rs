//! Quarantine: for a while, a node whose service fails repeatedly gets only the groups that no other node can run.
//! See policies 13.

use crate::apply::Apply;
use crate::outcome::{Level, Reply};
use crate::policy::events::{counted, duration, name_of_node};
use crate::policy::resources::recovery::count_recent;
use crate::runtime::Quarantine;
use crate::state::State;
use model::Message;
use model::message::CountUnit;
use model::{ClusterTime, NodeId, Refused, message};

/// Length of the sliding window in which unclean exits are counted.
const WINDOW_MS: u64 = 3_600_000;
/// At most one in this many nodes is quarantined at a time, but one node always may be.
const NODES_PER_QUARANTINE: usize = 5;

impl Quarantine {
    pub fn due(self) -> Option<ClusterTime> {
        match self {
            Quarantine::Until(at) => Some(at),
            Quarantine::UntilCleared => None,
        }
    }
}

impl Apply<'_> {
    /// Counts an incarnation that ended without a graceful stop, and quarantines the node at the threshold. Its groups
    /// have already failed over.
    pub(crate) fn count_unclean_exit(&mut self, node: NodeId) {
        let now = self.state.time;
        let threshold = self.state.config.cluster.quarantine_threshold as usize;
        self.change_node(node, |runtime| {
            runtime.unclean_exits.retain(|end| now.since_ms(*end) < WINDOW_MS);
            runtime.unclean_exits.push_back(now);
            // Entries beyond the threshold are not needed.
            while runtime.unclean_exits.len() > threshold.max(1) {
                runtime.unclean_exits.pop_front();
            }
        });
        let Some(runtime) = self.state.runtime.nodes.get(&node) else { return };
        let ends = count_recent(&runtime.unclean_exits, WINDOW_MS, now);
        let duration_s = self.state.config.cluster.quarantine_duration_s;
        if threshold == 0 || duration_s == Some(0) || ends < threshold || self.state.is_avoided_for_quarantine(node) {
            return;
        }
        let name = name_of_node(self.state, node);
        let often = message!(ServiceEndedOften { times: counted(ends, CountUnit::Time) });
        if let Some(obstacle) = self.state.cannot_quarantine() {
            let text = message!(NodeIsNotQuarantined { node: name, often, obstacle });
            return self.record_node(Level::Warning, node, "policies 13.9", text, Vec::new());
        }
        let (quarantine, how_long) = match duration_s {
            None => (Quarantine::UntilCleared, message!(UntilItIsCleared)),
            Some(seconds) => {
                let ms = u64::from(seconds) * 1_000;
                (Quarantine::Until(now.plus_ms(ms)), message!(ForTime { time: duration(ms) }))
            }
        };
        self.change_node(node, |runtime| runtime.quarantine = Some(quarantine));
        let text = message!(NodeIsQuarantined { node: name, how_long, often });
        self.record_node(Level::Error, node, "policies 13.5", text, Vec::new());
    }

    /// Handles the expiry of a quarantine.
    pub(crate) fn quarantine_expired(&mut self, node: NodeId) {
        self.end_quarantine(node, message!(ItsTimeIsOver));
    }

    /// Implements ClearQuarantine. Succeeds even if the node is not quarantined.
    pub(crate) fn clear_quarantine(&mut self, node: NodeId) -> Result<Reply, Refused> {
        if self.state.quarantine_of(node).is_some() {
            self.end_quarantine(node, message!(ItWasCleared));
        }
        Ok(Reply::Done)
    }

    fn end_quarantine(&mut self, node: NodeId, why: Message) {
        self.change_node(node, |runtime| {
            runtime.quarantine = None;
            runtime.unclean_exits.clear();
        });
        let text = message!(QuarantineEnds { node: name_of_node(self.state, node), why });
        self.record_node(Level::Information, node, "policies 13.6", text, Vec::new());
        self.fail_back_to_joined(node);
    }
}

impl State {
    pub fn quarantine_of(&self, node: NodeId) -> Option<Quarantine> {
        self.runtime.nodes.get(&node)?.quarantine
    }

    pub(crate) fn is_avoided_for_quarantine(&self, node: NodeId) -> bool {
        self.quarantine_of(node).is_some() && !self.config.old_logs.quarantine_keeps_out
    }

    /// Returns why no node can be quarantined now, as the end of a sentence.
    fn cannot_quarantine(&self) -> Option<Message> {
        let nodes = &self.runtime.nodes;
        if nodes.values().all(|node| node.incarnation.is_none()) {
            return Some(message!(NobodyElseIsThere));
        }
        let limit = (nodes.len() / NODES_PER_QUARANTINE).max(1);
        let now = nodes.values().filter(|node| node.quarantine.is_some()).count();
        (now >= limit)
            .then(|| message!(TooManyQuarantined { quarantined: now, nodes: counted(nodes.len(), CountUnit::Node) }))
    }
}

//! Quarantine: a node whose lives end again and again without having been stopped is kept out for a while (policies 13).

use super::cause::{counted, in_words, name_of_node};
use super::nodes::no_such_node;
use super::recovery::recent;
use crate::apply::Apply;
use crate::outcome::{Level, Reply};
use crate::state::State;
use model::Message;
use model::message::Counted;
use model::{ClusterTime, NodeId, Refused, Win32Code, say};

/// Unclean ends count for so long.
const WINDOW_MS: u64 = 3_600_000;
/// At most this share of the nodes is quarantined at a time, but one may always be.
const ONE_IN: usize = 5;

/// How long a node is kept out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Quarantine {
    Until(ClusterTime),
    /// Until an administrator clears it.
    UntilCleared,
}

impl Quarantine {
    pub fn due(self) -> Option<ClusterTime> {
        match self {
            Quarantine::Until(at) => Some(at),
            Quarantine::UntilCleared => None,
        }
    }
}

impl Apply<'_> {
    /// A life of the node has ended without having been stopped. Its groups have left it already.
    pub(super) fn note_unclean_end(&mut self, node: NodeId) {
        let now = self.state.time;
        let threshold = self.state.config.cluster.quarantine_threshold as usize;
        self.change_node(node, |runtime| {
            runtime.unclean.retain(|end| now.since_ms(*end) < WINDOW_MS);
            runtime.unclean.push_back(now);
            // More are of no interest.
            while runtime.unclean.len() > threshold.max(1) {
                runtime.unclean.pop_front();
            }
        });
        let Some(runtime) = self.state.runtime.nodes.get(&node) else { return };
        let ends = recent(&runtime.unclean, WINDOW_MS, now);
        let duration_s = self.state.config.cluster.quarantine_duration_s;
        if threshold == 0 || duration_s == Some(0) || ends < threshold {
            return;
        }
        let name = name_of_node(self.state, node);
        let often = say!(ServiceEndedOften { times: counted(ends, Counted::Time) });
        if let Some(obstacle) = self.state.cannot_quarantine() {
            let text = say!(NodeIsNotQuarantined { node: name, often, obstacle });
            return self.record_node(Level::Warning, node, "policies 13.9", text, Vec::new());
        }
        let (quarantine, how_long) = match duration_s {
            None => (Quarantine::UntilCleared, say!(UntilItIsCleared)),
            Some(seconds) => {
                let ms = u64::from(seconds) * 1_000;
                (Quarantine::Until(now.plus_ms(ms)), say!(ForTime { time: in_words(ms) }))
            }
        };
        self.change_node(node, |runtime| runtime.quarantine = Some(quarantine));
        let text = say!(NodeIsQuarantined { node: name, how_long, often });
        self.record_node(Level::Error, node, "policies 13.5", text, Vec::new());
    }

    /// Its time is over.
    pub(super) fn quarantine_over(&mut self, node: NodeId) {
        self.end_quarantine(node, say!(ItsTimeIsOver));
    }

    /// ClearQuarantine: nothing to do is no error.
    pub(crate) fn clear_quarantine(&mut self, node: NodeId) -> Result<Reply, Refused> {
        if self.state.quarantine_of(node).is_some() {
            self.end_quarantine(node, say!(ItWasCleared));
        }
        Ok(Reply::Done)
    }

    fn end_quarantine(&mut self, node: NodeId, why: Message) {
        self.change_node(node, |runtime| {
            runtime.quarantine = None;
            runtime.unclean.clear();
        });
        let text = say!(QuarantineEnds { node: name_of_node(self.state, node), why });
        self.record_node(Level::Information, node, "policies 13.6", text, Vec::new());
    }
}

impl State {
    pub fn quarantine_of(&self, node: NodeId) -> Option<Quarantine> {
        self.runtime.nodes.get(&node)?.quarantine
    }

    /// Refuses ERROR_CLUSTER_NODE_QUARANTINED 5985, and an unknown node.
    pub(super) fn check_not_quarantined(&self, node: NodeId) -> Result<(), Refused> {
        let Some(runtime) = self.runtime.nodes.get(&node) else { return Err(no_such_node(node)) };
        let how_long = match runtime.quarantine {
            None => return Ok(()),
            Some(Quarantine::UntilCleared) => say!(UntilItIsCleared),
            Some(Quarantine::Until(at)) => say!(ForAnotherSeconds { seconds: at.since_ms(self.time).div_ceil(1_000) }),
        };
        let name = name_of_node(self, node);
        let message = say!(NodeMayNotJoinYet { node: name, how_long });
        let next = crate::next_command::about_node("clear-quarantine", &name);
        Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_QUARANTINED, message).next(next))
    }

    /// Why no node can be quarantined now: the end of a sentence.
    fn cannot_quarantine(&self) -> Option<Message> {
        let nodes = &self.runtime.nodes;
        if nodes.values().all(|node| node.incarnation.is_none()) {
            return Some(say!(NobodyElseIsThere));
        }
        let limit = (nodes.len() / ONE_IN).max(1);
        let now = nodes.values().filter(|node| node.quarantine.is_some()).count();
        (now >= limit)
            .then(|| say!(TooManyQuarantined { quarantined: now, nodes: counted(nodes.len(), Counted::Node) }))
    }
}

//! Decides whether a weight moves the addresses in keepalived.
//!
//! There, a weight competes with the differences between priorities. In the cluster, the smallest penalty outranks any
//! preference. So a weight may become a penalty only if it changes the winner of keepalived's election.

use crate::keepalived::config::OWNER_PRIORITY;

/// A node in the election, as far as one check is concerned.
pub(super) struct Candidate {
    pub priority: i32,
    /// The sum of the positive weights of all checks, which the node gains while they pass.
    pub bonus: i32,
    /// What the node loses when this check fails.
    pub loss: i32,
    pub preempts: bool,
}

impl Candidate {
    fn effective_priority(&self, loss: i32) -> i32 {
        match self.priority {
            OWNER_PRIORITY => OWNER_PRIORITY,
            priority => (priority + self.bonus - loss).clamp(1, OWNER_PRIORITY - 1),
        }
    }

    /// Returns whether a healthy `other` takes over when the check fails here. A tie is not enough.
    fn yields_to(&self, other: &Candidate) -> bool {
        other.preempts && other.effective_priority(0) > self.effective_priority(self.loss)
    }
}

pub(super) enum Effect {
    /// A node on which the check fails yields to every healthy one.
    Moves,
    /// The weight becomes a penalty, with this reservation.
    MayMove(&'static str),
    /// The master stays, for this reason.
    Stays(&'static str),
}

/// `candidates` is not empty, and has the highest priority first.
pub(super) fn effect(candidates: &[Candidate]) -> Effect {
    let (master, backups) = (&candidates[0], &candidates[1..]);
    // With a single file, the other nodes are taken to be like this one.
    let is_preempted = if backups.is_empty() { master.preempts } else { backups.iter().any(|backup| backup.preempts) };
    let yields_to_all = |(index, node): (usize, &Candidate)| {
        candidates.iter().enumerate().all(|(other, candidate)| other == index || node.yields_to(candidate))
    };
    if master.priority == OWNER_PRIORITY {
        Effect::Stays("keepalived ignores weights at priority 255")
    } else if !is_preempted {
        Effect::Stays("with nopreempt, no node takes over from one whose priority falls")
    } else if backups.is_empty() {
        Effect::MayMove("the weight is assumed to exceed the lead over the other nodes; give the files of all nodes")
    } else if !backups.iter().any(|backup| master.yields_to(backup)) {
        Effect::Stays("the weight alone is too small to change the master")
    } else if candidates.iter().enumerate().all(yields_to_all) {
        Effect::Moves
    } else {
        Effect::MayMove("any healthy node takes over, whereas keepalived's priorities or nopreempt allow only some")
    }
}

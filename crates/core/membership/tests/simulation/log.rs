//! A model of the replicated log, reduced to what leases depend on: persisted terms, one leader per term elected by a
//! quorum, entries stored by a quorum, and entries of deposed leaders that the next one may or may not inherit.
//!
//! It provides Raft's guarantees and nothing more. The simulation chooses arbitrarily who is elected and when.

use crate::random::Random;
use membership::input::{Member, MembersView, OwnLease};
use model::{Incarnation, NodeId};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Command {
    /// A leader's first entry of its term.
    OwnTerm(u64),
    Join(NodeId, Incarnation),
    /// Removal after waiting for the lease to expire.
    Down(NodeId, Incarnation),
    /// Removal after the host's own release message.
    Released(NodeId, Incarnation),
    Voters(Vec<NodeId>),
    Lease(u64),
    /// Start and end of the period in which the incarnation is granted [`LONG_MS`], each with the number of the
    /// hand-over.
    HandOver(NodeId, Incarnation, u32),
    HandedOver(NodeId, Incarnation, u32),
}

/// Factor by which a lease between two sites is longer.
const CROSS_SITE_FACTOR: u64 = 3;

/// H, the lease length during a hand-over.
pub(crate) const LONG_MS: u64 = 6_000;

#[derive(Clone, Copy)]
struct HandOver {
    number: u32,
    /// Real time of the entry that started the hand-over, and of the one that ended it.
    started_at: u64,
    ended: Option<u64>,
}

/// One node's persistent part of the log, which survives its process.
#[derive(Clone, Default)]
pub(crate) struct Disk {
    pub(crate) term: u64,
    /// Number of stored entries, all of which are committed.
    pub(crate) stored: usize,
    pub(crate) applied: usize,
}

/// A leader's term and its uncommitted proposals, in order.
pub(crate) struct Leader {
    pub(crate) term: u64,
    pub(crate) own_term_committed: bool,
    pub(crate) proposals: Vec<Command>,
}

/// A proposal from a leader that may since have been deposed, with the nodes that received it.
struct Orphan {
    term: u64,
    command: Command,
    holders: BTreeSet<NodeId>,
}

#[derive(Default)]
pub(crate) struct Log {
    pub(crate) committed: Vec<(Command, u64)>,
    /// Index and voters of each change.
    pub(crate) voter_changes: Vec<(usize, Vec<NodeId>)>,
    pub(crate) highest_term: u64,
    /// The latest term with a committed entry of its own. Anything that leaders of lower terms still append is on a
    /// dead branch.
    settled_term: u64,
    orphans: Vec<Orphan>,
}

/// The applied state after a number of entries.
#[derive(Clone, Default)]
pub(crate) struct Applied {
    pub(crate) active: BTreeMap<NodeId, Option<Incarnation>>,
    pub(crate) voters: Vec<NodeId>,
    /// Lease lengths with the real time of their entry, newest last.
    leases: Vec<(u64, u64)>,
    hand_overs: BTreeMap<NodeId, HandOver>,
    pub(crate) own_terms: BTreeSet<u64>,
    /// Set if an ended incarnation may join again. The lease rules must hold even then.
    rejoins: bool,
    pub(crate) ended: BTreeMap<NodeId, Incarnation>,
}

const MS: u64 = 1_000_000;

impl Applied {
    pub(crate) fn new(voters: Vec<NodeId>, members: &[NodeId], lease_ms: u64, rejoins: bool) -> Applied {
        Applied {
            active: members.iter().map(|node| (*node, None)).collect(),
            voters,
            leases: vec![(lease_ms, 0)],
            hand_overs: BTreeMap::new(),
            own_terms: BTreeSet::new(),
            rejoins,
            ended: BTreeMap::new(),
        }
    }

    pub(crate) fn apply(&mut self, command: &Command, time: u64) {
        match command {
            Command::OwnTerm(term) => {
                self.own_terms.insert(*term);
            }
            Command::Join(node, incarnation) => {
                if self.rejoins || self.ended.get(node) != Some(incarnation) {
                    let active = self.active.entry(*node).or_default();
                    *active = active.or(Some(*incarnation));
                }
            }
            Command::Down(node, incarnation) | Command::Released(node, incarnation) => {
                let active = self.active.entry(*node).or_default();
                if *active == Some(*incarnation) {
                    *active = None;
                    self.hand_overs.remove(node);
                    self.ended.insert(*node, *incarnation);
                }
            }
            Command::Voters(voters) => self.voters = voters.clone(),
            Command::Lease(lease_ms) => self.leases.push((*lease_ms, time)),
            Command::HandOver(node, incarnation, number) => {
                let newer = self.hand_overs.get(node).is_none_or(|last| last.number < *number);
                if newer && self.active.get(node) == Some(&Some(*incarnation)) {
                    self.hand_overs.insert(*node, HandOver { number: *number, started_at: time, ended: None });
                }
            }
            Command::HandedOver(node, incarnation, number) => {
                let active = self.active.get(node) == Some(&Some(*incarnation));
                let last = self.hand_overs.get_mut(node).filter(|last| active && last.number == *number);
                if let Some(last) = last {
                    last.ended = last.ended.or(Some(time));
                }
            }
        }
    }

    pub(crate) fn lease_ms(&self) -> u64 {
        self.leases.last().expect("there is a first").0
    }

    /// Builds the view for node `me`. With `has_two_sites`, odd and even nodes are far from each other.
    pub(crate) fn members_view(&self, me: NodeId, has_two_sites: bool, time: u64) -> MembersView {
        let (lease_ms, factor) = (self.lease_ms(), if has_two_sites { CROSS_SITE_FACTOR } else { 1 });
        let may_still_run = |pair: &&[(u64, u64)]| pair[1].1 + 2 * factor * pair[0].0 * MS > time;
        let ended = self.leases.windows(2).filter(may_still_run).map(|pair| pair[0].0);
        let is_far = |node: &&NodeId| has_two_sites && node.0 % 2 != me.0 % 2;
        MembersView {
            members: self.active.iter().map(|(node, active)| Member { node: *node, active: *active }).collect(),
            delay_ms: lease_ms / 4,
            lease_ms,
            distant: self.active.keys().filter(is_far).map(|node| (*node, factor * lease_ms)).collect(),
            longest_lease_ms: factor * ended.chain([lease_ms]).max().expect("there is one"),
            own_leases: self.own_leases(time),
            ..MembersView::default()
        }
    }

    /// A hand-over ends by itself after 2 H, and is forgotten 2 H after its end (leases 17).
    fn own_leases(&self, time: u64) -> Vec<OwnLease> {
        let twice = 2 * LONG_MS * MS;
        let own = self.hand_overs.iter().filter_map(|(node, HandOver { number, started_at, ended })| {
            let ended = ended.unwrap_or(u64::MAX).min(started_at + twice);
            let lease_ms = if time < ended { LONG_MS } else { self.lease_ms() };
            let own = OwnLease { node: *node, hand_over: *number, lease_ms, longest_lease_ms: LONG_MS };
            (time < ended + twice).then_some(own)
        });
        own.collect()
    }
}

pub(crate) fn quorum(voters: &[NodeId]) -> usize {
    voters.len() / 2 + 1
}

impl Log {
    /// Records that the leader of `term` sent this command to `holders`.
    pub(crate) fn orphan(&mut self, term: u64, command: Command, holders: BTreeSet<NodeId>) {
        if term >= self.settled_term {
            self.orphans.push(Orphan { term, command, holders });
        }
    }

    /// Sometimes returns the entries that the new leader received from the latest deposed leader that reached it. All
    /// other entries of earlier terms are lost when its own entry commits.
    pub(crate) fn inherit(&mut self, node: NodeId, term: u64, random: &mut Random) -> Vec<Command> {
        let candidates = self.orphans.iter().filter(|orphan| orphan.term < term && orphan.holders.contains(&node));
        let inherited = match candidates.map(|orphan| orphan.term).max() {
            Some(latest) if random.chance(60) => self
                .orphans
                .iter()
                .filter(|orphan| orphan.term == latest)
                .take_while(|orphan| orphan.holders.contains(&node))
                .map(|orphan| orphan.command.clone())
                .collect(),
            _ => Vec::new(),
        };
        self.orphans.retain(|orphan| orphan.term >= term);
        self.settled_term = self.settled_term.max(term);
        inherited
    }

    pub(crate) fn commit(&mut self, command: Command, time: u64, term: u64) {
        if let Some(position) = self.orphans.iter().position(|orphan| orphan.term == term && orphan.command == command)
        {
            self.orphans.remove(position);
        }
        if let Command::Voters(voters) = &command {
            self.voter_changes.push((self.committed.len(), voters.clone()));
        }
        self.committed.push((command, time));
    }
}

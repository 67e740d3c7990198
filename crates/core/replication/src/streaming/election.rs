//! Finds the replica that has every acknowledged commit, and promotes the role's owner once it has them too.

use super::{Action, Primary, Quorum, Record, Status, Wal};
use crate::{Candidacy, Facts, Node, Obstacle};
use std::collections::BTreeSet;

/// An owner that lacks more of the log than this gives the role to a better replica instead of catching up.
const CATCH_UP_BYTES_MAX: u64 = 16 << 20;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Election {
    Blocked(Obstacle),
    /// These running replicas have yet to report their positions.
    Waiting(BTreeSet<Node>),
    /// There has never been a primary, and no replica has data.
    AllEmpty,
    /// This replica has every acknowledged commit.
    Decided(Node),
}

impl Record {
    /// Returns the log of a replica that has detached in this term.
    pub fn detached_wal(&self, node: Node) -> Option<&Wal> {
        let counts = !self.replicas.get(&node)?.is_set_aside && self.accepted.is_none_or(|only| only == node);
        self.reported_wal(node).filter(|wal| counts && self.is_ours(wal))
    }

    /// Like [`Record::detached_wal`], whichever database it is of.
    pub fn reported_wal(&self, node: Node) -> Option<&Wal> {
        match &self.replicas.get(&node)?.report.status {
            Status::Detached { term, wal } if *term == self.term => Some(wal),
            _ => None,
        }
    }

    fn is_closed(&self, node: Node) -> bool {
        self.replicas[&node].report.details.is_closed
    }

    fn is_ours(&self, wal: &Wal) -> bool {
        self.system.is_none_or(|system| system == wal.system) && (!self.is_forced || wal.end.timeline <= self.timeline)
    }

    pub fn most_advanced(&self) -> Option<(Node, &Wal)> {
        // What only a primary that has resigned has was never acknowledged, and it may be unable to send it.
        let others = self.nodes(|node, _| Some(node) != self.resigned && self.detached_wal(node).is_some());
        let is_needed =
            |node: &&Node| others.contains(node) || !self.quorums.iter().all(|it| it.is_covered_by(&others));
        let detached =
            self.replicas.keys().filter(is_needed).filter_map(|node| Some((*node, self.detached_wal(*node)?)));
        detached.max_by_key(|(node, wal)| (wal.end, !self.is_closed(*node)))
    }

    pub fn election(&self) -> Election {
        let answered = self.nodes(|node, _| self.detached_wal(node).is_some());
        let running = self.nodes(|_, replica| replica.attempt.is_some());
        let awaited = self.nodes(|node, replica| match replica.report.status {
            _ if replica.is_set_aside => false,
            Status::Empty => false,
            Status::Detached { term, .. } => term != self.term,
            _ => running.contains(&node),
        });
        let (reachable, is_first) = (&answered | &awaited, self.quorums.is_empty());
        let uncovered = self.quorums.iter().filter(|quorum| !quorum.is_covered_by(&reachable));
        let missing: BTreeSet<Node> = uncovered
            .flat_map(|it| it.members().filter(|node| !reachable.contains(node) || it.lost.contains(node)))
            .collect();
        let systems: BTreeSet<u64> =
            answered.iter().filter_map(|node| Some(self.detached_wal(*node)?.system)).collect();
        let is_complete = if is_first {
            awaited.is_empty()
        } else {
            self.quorums.iter().all(|quorum| quorum.is_covered_by(&answered))
        };
        match self.most_advanced() {
            _ if !missing.is_empty() => Election::Blocked(Obstacle::MissingReplicas(missing)),
            _ if is_first && running.len() < self.replicas.len() => {
                Election::Blocked(Obstacle::UnseenReplicas(self.nodes(|node, _| !running.contains(&node))))
            }
            _ if systems.len() > 1 => Election::Blocked(Obstacle::DifferentDatabases),
            // Either it was promoted by hand, or forced quorum has set the record back. Only an administrator knows.
            Some((_, wal)) if !is_first && wal.end.timeline > self.timeline => {
                Election::Blocked(Obstacle::DifferentDatabases)
            }
            _ if running.len() <= self.policy.minimum => Election::Blocked(Obstacle::TooFewStandbys),
            Some((best, _)) if is_complete => Election::Decided(best),
            None if is_complete && is_first => Election::AllEmpty,
            _ => Election::Waiting(awaited),
        }
    }

    /// Returns whether the node's site had the primary, which has no confirmed successor, and the other sites may lack
    /// its commits.
    pub fn needs_site_of_last_primary(&self, node: Node) -> bool {
        let elsewhere = self.nodes(|other, _| self.home.sites.are_apart(node, other));
        let is_needed = |quorum: &Quorum| !elsewhere.contains(&quorum.primary) && !quorum.is_covered_by(&elsewhere);
        self.serving().is_none() && !elsewhere.is_empty() && self.quorums.iter().any(is_needed)
    }

    pub(crate) fn candidacy(&self, node: Node) -> Candidacy {
        let is_faulty = self.fault(node).is_some() || self.resigned == Some(node);
        match (self.candidacy_by_log(node), &self.primary) {
            (Candidacy::Best, Some(primary)) if is_faulty && primary.node != node => {
                Candidacy::Impossible(Obstacle::Faulty)
            }
            (Candidacy::Best, None) if is_faulty => Candidacy::LastResort(Obstacle::Faulty),
            (candidacy, _) => candidacy,
        }
    }

    fn candidacy_by_log(&self, node: Node) -> Candidacy {
        if let Some(primary) = &self.primary {
            return match self.lag_bytes(node) {
                _ if primary.node == node => Candidacy::Best,
                None => Candidacy::Impossible(Obstacle::NotStreaming),
                Some(_) if self.is_lagging(node) => Candidacy::Impossible(Obstacle::Lagging),
                Some(_) => Candidacy::Best,
            };
        }
        let (source, best) = match self.election() {
            Election::Blocked(obstacle) => return Candidacy::Impossible(obstacle),
            Election::Waiting(_) | Election::AllEmpty => return Candidacy::Best,
            Election::Decided(best) => (best, self.detached_wal(best).expect("it has answered")),
        };
        match (self.detached_wal(node), self.replicas.get(&node).map(|replica| &replica.report.status)) {
            (Some(own), _) if !self.can_reach(own, best) => Candidacy::Impossible(Obstacle::NoUsableData),
            (Some(own), _) if own.end < best.end && self.is_closed(source) => {
                Candidacy::Impossible(Obstacle::BehindClosedReplica(source))
            }
            (Some(own), _) if own.end < best.end && self.has_stalled() => {
                Candidacy::LastResort(Obstacle::CannotCatchUp)
            }
            (Some(own), _) if best.end.lsn > own.end.lsn.saturating_add(CATCH_UP_BYTES_MAX) => {
                Candidacy::LastResort(Obstacle::FarBehind)
            }
            // The others are about to answer.
            (Some(_), _) | (None, Some(Status::Standby { .. } | Status::Demoted { .. })) => Candidacy::Best,
            (None, Some(Status::Detached { term, .. })) if *term != self.term => Candidacy::Best,
            _ => Candidacy::Impossible(Obstacle::NoUsableData),
        }
    }

    fn has_stalled(&self) -> bool {
        self.replicas.values().any(|replica| replica.report.details.stalled_in == Some(self.term))
    }

    /// Returns the replicas that have the whole log, if the owner of the role has tried in vain to fetch it.
    pub fn unreachable_sources(&self, owner: Node) -> BTreeSet<Node> {
        let is_stuck = self.candidacy_by_log(owner) == Candidacy::LastResort(Obstacle::CannotCatchUp);
        let end = self.most_advanced().map(|(_, wal)| wal.end);
        self.nodes(|node, _| is_stuck && self.detached_wal(node).map(|wal| wal.end) == end)
    }

    /// Catching up needs the credentials that the first primary creates.
    fn can_reach(&self, own: &Wal, best: &Wal) -> bool {
        own.end == best.end || self.timeline > 0 && best.continues(own)
    }

    /// Returns what the candidate has to do before it can be promoted.
    pub(super) fn preparation(&self, node: Node) -> Option<Action> {
        match self.election() {
            Election::AllEmpty => Some(Action::Initialize),
            Election::Decided(source) => {
                let (own, best) = (self.detached_wal(node)?, self.detached_wal(source)?);
                (own.end < best.end && self.can_reach(own, best) && !self.is_closed(source))
                    .then_some(Action::CatchUp { source, until: best.end })
            }
            _ => None,
        }
    }

    pub(super) fn promote_if_safe(&mut self, node: Node, facts: &Facts) {
        let Election::Decided(best) = self.election() else { return };
        let best_end = self.detached_wal(best).map(|wal| wal.end);
        let Some(wal) = self.detached_wal(node).filter(|own| Some(own.end) == best_end).cloned() else { return };
        let standbys = self.nodes(|other, replica| match &replica.report.status {
            _ if other == node => false,
            Status::Detached { wal: theirs, .. } => wal.continues(theirs),
            status => matches!(status, Status::Standby { .. } | Status::Demoted { .. }),
        });
        self.add_quorum(self.next_quorum(node, &standbys));
        let in_use = self.replicas.values().filter_map(|replica| replica.report.started_at).chain([wal.end]);
        let latest = in_use.map(|position| position.timeline).fold(self.timeline, u32::max);
        // A promotion would empty the unlogged tables of an adopted database.
        let keeps_timeline =
            self.timeline == 0 && latest == wal.end.timeline && self.replicas[&node].report.details.is_cleanly_stopped;
        self.timeline = if keeps_timeline { latest } else { latest.saturating_add(1) };
        if self.is_forced && facts.tracks_forced_promotions {
            self.forced_timeline = self.timeline;
        }
        (self.system, self.is_forced, self.resigned) = (Some(wal.system), false, None);
        self.primary =
            Some(Primary { node, promoted_at: wal.end, status: None, is_confirmed: false, is_demoting: false });
    }
}

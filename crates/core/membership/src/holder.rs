//! The node's own side of the lease: NoLease (or Inherited, if a previous program held one), then Held or Expired,
//! then Ended, which is final (leases, "States").
//!
//! Out of scope: who grants. A grant is validated only against what this incarnation itself sent.

use crate::injected_faults::injected;
use crate::machine::Config;
use crate::message::{Grant, Heartbeat, LeaseLeft, PROBE};
use crate::timing::{
    HEARTBEAT_SPACING_MS, MAX_LEASE_MS, RENEWAL_RETRY_DIVISOR, relay_timeout_ms, renewal_after_grant_ms,
    renewal_delay_ms,
};
use model::{BootTime, Incarnation};
use std::collections::VecDeque;

/// Number of sent heartbeats to remember. With the shortest delay and the longest lease that the properties allow, one
/// lease spans 120 of them, and unanswered ones are sent at most four times as often. A grant for an older one would
/// have expired anyway.
const SENT_HISTORY_MAX: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum State {
    NoLease,
    /// The previous program held a lease, and the host keeps running until `until`. This program holds nothing yet
    /// (leases 15).
    Inherited {
        until: BootTime,
    },
    Held {
        until: BootTime,
        /// Commit index of the first grant since the node last had no lease. Nothing may start until it is applied
        /// (leases 7). Never decreases.
        index: u64,
    },
    /// The lease ended at `since`, and the resources are frozen. A grant may still revive it (leases 27).
    Expired {
        since: BootTime,
        index: u64,
    },
    Ended,
}

struct SentHeartbeat {
    number: u64,
    at: BootTime,
    /// The limit that this heartbeat announced: no lease from it, or from an earlier one, may run past it (leases 17).
    latest_end: BootTime,
}

pub(crate) struct Holder {
    incarnation: Incarnation,
    state: State,
    /// The most recent heartbeats, oldest first.
    sent: VecDeque<SentHeartbeat>,
    /// The latest lease end sent to the host, which may keep its resources running until then.
    host_until: BootTime,
    /// Set while the host has been asked to adopt an earlier end: the latest end sent to it since that request.
    until_since_cut: Option<BootTime>,
    /// End of the lease from the newest grant alone.
    newest_until: BootTime,
    last_number: u64,
    /// The highest heartbeat number that got a grant.
    granted_number: u64,
    /// Length of the lease from that grant. The leader's state may have a different L than this node's.
    granted_ms: Option<u64>,
    /// Commit index of that grant, and the time at which its heartbeat was sent.
    confirmed: Option<(u64, BootTime)>,
    next_heartbeat: BootTime,
    /// Set if the last renewal was relayed by a voter, or batched with relayed ones (leases 26).
    is_relayed: bool,
    /// Set once the applied state has shown this incarnation as active.
    seen_active: bool,
    /// One lease after the join. Without a first grant by then, the incarnation probes (leases 30).
    first_grant_due: BootTime,
    is_isolated: bool,
    /// Arrival time of the last grant, even an empty or a late one (leases 30).
    answered_at: Option<BootTime>,
    /// Test-only fault: the lease is counted from the arrival of the grant.
    #[cfg(feature = "fault-injection")]
    lease_from_receipt: bool,
    /// Test-only fault: a long lease that is still running is not announced after a hand-over.
    #[cfg(feature = "fault-injection")]
    forget_long_lease: bool,
    /// Test-only fault: grants up to this number are accepted and counted from their arrival.
    #[cfg(feature = "fault-injection")]
    accept_unsent_up_to: Option<u64>,
}

impl Holder {
    pub(crate) fn new(config: &Config) -> Holder {
        Holder {
            incarnation: config.incarnation,
            state: config.lease_before.map_or(State::NoLease, |until| State::Inherited { until }),
            sent: VecDeque::new(),
            host_until: config.lease_before.unwrap_or(BootTime(0)),
            until_since_cut: None,
            newest_until: BootTime(0),
            last_number: config.sent_before,
            granted_number: config.sent_before,
            granted_ms: None,
            confirmed: None,
            next_heartbeat: config.started,
            is_relayed: false,
            seen_active: false,
            first_grant_due: BootTime(u64::MAX),
            is_isolated: false,
            answered_at: None,
            #[cfg(feature = "fault-injection")]
            lease_from_receipt: config.faults.lease_from_receipt,
            #[cfg(feature = "fault-injection")]
            forget_long_lease: config.faults.forget_long_lease,
            #[cfg(feature = "fault-injection")]
            accept_unsent_up_to: config.faults.accept_predecessors_grant.then_some(config.sent_before),
        }
    }

    pub(crate) fn last_number(&self) -> u64 {
        self.last_number
    }

    /// Returns whether the last heartbeat got a grant, which shows that a leader is responding.
    pub(crate) fn is_last_granted(&self) -> bool {
        self.granted_number == self.last_number && !self.is_expired() && !self.is_isolated
    }

    fn is_expired(&self) -> bool {
        matches!(self.state, State::Expired { .. })
    }

    pub(crate) fn is_isolated(&self) -> bool {
        self.is_isolated
    }

    /// Returns whether heartbeats must not ask for a lease, because no grant could arrive or none would be given.
    fn must_probe(&self, now: BootTime, delay_ms: u64) -> bool {
        let is_overdue = self.is_expired() || self.state == State::NoLease && now >= self.first_grant_due;
        self.is_isolated || is_overdue && self.answered_at.is_none_or(|at| now >= at.plus_ms(delay_ms))
    }

    /// Returns whether this incarnation still needs a leader's answer before it may join (leases 10).
    pub(crate) fn awaits_first_answer(&self) -> bool {
        self.state == State::NoLease && !self.seen_active && self.answered_at.is_none()
    }

    /// Returns whether the last renewal was relayed by a voter.
    pub(crate) fn is_relayed(&self) -> bool {
        self.is_relayed
    }

    pub(crate) fn lease(&self) -> Option<(BootTime, u64)> {
        match self.state {
            State::Held { until, index } => Some((until, index)),
            State::NoLease | State::Inherited { .. } | State::Expired { .. } | State::Ended => None,
        }
    }

    pub(crate) fn confirmed(&self) -> Option<(u64, BootTime)> {
        self.confirmed
    }

    pub(crate) fn incarnation(&self) -> Incarnation {
        self.incarnation
    }

    fn has_ended(&self) -> bool {
        self.state == State::Ended
    }

    /// Returns true exactly once, when the incarnation ends for lack of a lease. Must be called before any other input
    /// is handled, so that a grant that waited in the socket while this node was stalled cannot revive it.
    pub(crate) fn handle_time(&mut self, now: BootTime, freeze_timeout_ms: u64) -> bool {
        if let State::Held { until, index } = self.state
            && now >= until
        {
            self.state = State::Expired { since: until, index };
        }
        let has_ended = self.deadline(freeze_timeout_ms).is_some_and(|deadline| now >= deadline);
        if has_ended {
            self.state = State::Ended;
        }
        has_ended
    }

    /// Returns the time at which the state changes unless a grant arrives.
    fn deadline(&self, freeze_timeout_ms: u64) -> Option<BootTime> {
        match self.state {
            State::Held { until, .. } | State::Inherited { until } => Some(until),
            State::Expired { since, .. } => Some(since.plus_ms(freeze_timeout_ms)),
            State::NoLease | State::Ended => None,
        }
    }

    /// Returns true exactly once, when the applied state no longer shows this incarnation as active or isolated
    /// after it did before.
    pub(crate) fn handle_active(&mut self, now: BootTime, active: bool, is_isolated: bool, lease_ms: u64) -> bool {
        let was_isolated = std::mem::replace(&mut self.is_isolated, is_isolated);
        if active && !self.seen_active {
            self.first_grant_due = now.plus_ms(lease_ms);
        }
        if active && !self.seen_active || is_isolated != was_isolated {
            self.seen_active = true;
            self.send_soon(now);
        }
        let removed = self.seen_active && !active && !is_isolated && !self.has_ended();
        if removed {
            self.state = State::Ended;
        }
        removed
    }

    /// Ends the incarnation. Returns false if it had ended already.
    pub(crate) fn end(&mut self) -> bool {
        std::mem::replace(&mut self.state, State::Ended) != State::Ended
    }

    /// Lets a lease that still seems to hold expire now, and returns its index. Grants that are on their way are void.
    pub(crate) fn expire(&mut self, now: BootTime) -> Option<u64> {
        let (_, index) = self.lease()?;
        self.state = State::Expired { since: now, index };
        self.sent.clear();
        Some(index)
    }

    /// Schedules a heartbeat as early as allowed, because a leader may now be able to grant it.
    pub(crate) fn send_soon(&mut self, now: BootTime) {
        let earliest = match self.sent.back() {
            Some(sent) => sent.at.plus_ms(HEARTBEAT_SPACING_MS).max(now),
            None => now,
        };
        self.next_heartbeat = self.next_heartbeat.min(earliest);
    }

    /// Returns the heartbeat that is due, if any. `now` is its send time, from which its lease will run (leases 1).
    ///
    /// `handed_over` is the number of a completed hand-over and the longest lease that may be granted since.
    /// `is_relayed` is set if the heartbeat goes through a voter.
    pub(crate) fn take_heartbeat(
        &mut self,
        now: BootTime,
        term: u64,
        delay_ms: u64,
        handed_over: Option<(u32, u64)>,
        is_relayed: bool,
    ) -> Option<Heartbeat> {
        // An ended incarnation sends no renewals: only its silence lets the leader's bound expire.
        if self.has_ended() || now < self.next_heartbeat {
            return None;
        }
        if self.must_probe(now, delay_ms) {
            self.is_relayed = false;
            self.next_heartbeat = now.plus_ms(self.interval_ms(delay_ms));
            return Some(Heartbeat { incarnation: self.incarnation, number: PROBE, sent: now, term, left: None });
        }
        self.last_number = self.last_number.saturating_add(1);
        if self.sent.len() == SENT_HISTORY_MAX {
            self.sent.pop_front();
        }
        let left =
            handed_over.map(|(hand_over, lease_ms)| LeaseLeft { hand_over, ms: self.left_ms(now).max(lease_ms) });
        let latest_end = left.map_or(BootTime(u64::MAX), |left| now.plus_ms(left.ms));
        self.sent.push_back(SentHeartbeat { number: self.last_number, at: now, latest_end });
        self.is_relayed = is_relayed;
        self.next_heartbeat = now.plus_ms(self.interval_ms(delay_ms));
        Some(Heartbeat { incarnation: self.incarnation, number: self.last_number, sent: now, term, left })
    }

    fn left_ms(&self, now: BootTime) -> u64 {
        if injected!(self.forget_long_lease) { 0 } else { self.host_until.since_ns(now).div_ceil(1_000_000) }
    }

    fn interval_ms(&self, delay_ms: u64) -> u64 {
        match self.state {
            // A relayed renewal waits to be batched with the others.
            State::Held { .. } if self.is_relayed => relay_timeout_ms(renewal_delay_ms(delay_ms, self.granted_ms)),
            State::Held { .. } | State::Expired { .. } => {
                renewal_delay_ms(delay_ms, self.granted_ms) / RENEWAL_RETRY_DIVISOR
            }
            State::NoLease | State::Inherited { .. } | State::Ended => delay_ms,
        }
    }

    /// Applies a grant. Returns the new lease if it changed.
    pub(crate) fn handle_grant(&mut self, now: BootTime, grant: &Grant, delay_ms: u64) -> Option<(BootTime, u64)> {
        if self.has_ended() || grant.incarnation != self.incarnation {
            return None;
        }
        if self.must_probe(now, delay_ms) && !self.is_isolated {
            self.send_soon(now.plus_ms(1));
        }
        self.answered_at = Some(now);
        if grant.number == PROBE {
            return None;
        }
        let is_unsent = injected!(self.accept_unsent_up_to.is_some_and(|last| grant.number <= last));
        let (number, sent, latest_end) = if is_unsent {
            (grant.number, now, BootTime(u64::MAX))
        } else {
            let position = self.sent.binary_search_by_key(&grant.number, |sent| sent.number).ok()?;
            let sent = self.sent.get(position).filter(|sent| sent.at == grant.sent)?;
            // A late grant may date from a time when the lease was longer, so cap it at the limits announced since.
            let announced_end = self.sent.range(position..).map(|later| later.latest_end).min()?;
            (sent.number, sent.at, announced_end)
        };
        let counted_from = if injected!(self.lease_from_receipt) { now } else { sent };
        let granted_until = counted_from.plus_ms(grant.lease_ms.min(MAX_LEASE_MS)).min(latest_end);
        if granted_until <= now {
            return None;
        }
        if number > self.granted_number {
            self.granted_number = number;
            // Use the effective length, which is less than the leader's if this lease was capped.
            self.granted_ms = Some(granted_until.since_ns(counted_from) / 1_000_000);
            self.newest_until = granted_until;
            self.confirmed = Some((grant.commit_index, sent));
            self.schedule_next_renewal(now, sent, delay_ms);
        }
        let (until, index) = match self.state {
            // No removal fits between two leases that overlap (leases C7), so the index stays. A node with a slow disk
            // would never reach the newest one while clients write.
            State::Held { until, index } => (until.max(granted_until), index),
            State::Expired { since, index } => (since.max(granted_until), index.max(grant.commit_index)),
            State::NoLease | State::Inherited { .. } | State::Ended => (granted_until, grant.commit_index),
        };
        let next = State::Held { until, index };
        (next != self.state).then(|| {
            self.state = next;
            self.host_until = self.host_until.max(until);
            self.until_since_cut = self.until_since_cut.map(|since| since.max(until));
            (until, index)
        })
    }

    /// Shortens the lease after a hand-over by dropping the rest of the long lease. Returns the new lease if the host
    /// must now be asked to adopt it. `lease_ms` is the longest lease that may be granted since the hand-over.
    pub(crate) fn cut(&mut self, now: BootTime, lease_ms: u64) -> Option<(BootTime, u64)> {
        let State::Held { index, .. } = self.state else { return None };
        let until = self.newest_until;
        let is_worthwhile = self.host_until > until.plus_ms(lease_ms);
        if self.until_since_cut.is_some() || !is_worthwhile || until <= now || injected!(self.forget_long_lease) {
            return None;
        }
        self.state = State::Held { until, index };
        self.until_since_cut = Some(until);
        Some((until, index))
    }

    /// Records that the host has adopted `until`. It may have missed a later end that was sent in the meantime, so the
    /// current lease is returned to be sent again.
    pub(crate) fn handle_cut(&mut self, until: BootTime) -> Option<(BootTime, u64)> {
        self.host_until = until.max(self.until_since_cut.take()?);
        self.lease()
    }

    /// Reschedules after the newest heartbeat got a grant: the next is due a full delay after it, and well before the
    /// lease ends.
    fn schedule_next_renewal(&mut self, now: BootTime, granted_sent: BootTime, delay_ms: u64) {
        if self.granted_number != self.last_number {
            return;
        }
        let delay_ms = renewal_delay_ms(delay_ms, self.granted_ms);
        self.next_heartbeat = match self.is_relayed {
            // All nodes get their grants together, and so they renew together.
            true => now.plus_ms(renewal_after_grant_ms(delay_ms)),
            false => self.next_heartbeat.max(granted_sent.plus_ms(delay_ms)),
        };
    }

    pub(crate) fn next_wake(&self, freeze_timeout_ms: u64) -> Option<BootTime> {
        let heartbeat = (!self.has_ended()).then_some(self.next_heartbeat);
        heartbeat.into_iter().chain(self.deadline(freeze_timeout_ms)).min()
    }
}

//! The node's own side of the lease: NoLease (or Inherited, where another program held one), then Held, then Ended, which has no
//! exit (leases, "States").
//!
//! Never here: who grants. A grant is judged only by what this incarnation itself sent.

use crate::machine::Config;
use crate::message::{Grant, Heartbeat, LeaseLeft};
use crate::timing::{
    HEARTBEAT_SPACING_MS, MAX_LEASE_MS, RENEWAL_RETRY_DIVISOR, relay_timeout_ms, renewal_after_grant_ms,
    renewal_delay_ms,
};
use model::{BootTime, Incarnation};
use std::collections::VecDeque;

/// Heartbeats remembered. At the shortest delay and the longest lease that the properties allow, 120 of them fall within
/// one lease, and unanswered ones come at most four times as often; a grant for an older one would be over anyway.
const SENT_HISTORY_MAX: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum State {
    NoLease,
    /// A program before this one held a lease, and the host goes on until then; this one holds nothing yet (leases 15).
    Inherited {
        until: BootTime,
    },
    Held {
        until: BootTime,
        /// Start nothing before this is applied (leases 7). Never goes back.
        index: u64,
    },
    Ended,
}

struct SentHeartbeat {
    number: u64,
    at: BootTime,
    /// What this heartbeat said: no lease from it, or from an earlier one, runs longer (leases 17).
    latest_end: BootTime,
}

pub(crate) struct Holder {
    incarnation: Incarnation,
    state: State,
    /// The newest heartbeats, the oldest first.
    sent: VecDeque<SentHeartbeat>,
    /// The latest end that the host was told: it may run what it runs until then.
    host_until: BootTime,
    /// The host was asked to take an earlier one, and this is the latest that it was told since.
    until_since_cut: Option<BootTime>,
    /// The lease from the newest grant alone.
    newest_until: BootTime,
    last_number: u64,
    /// The highest number that was answered.
    granted_number: u64,
    /// How long a lease the grant for it gave: the leader's state may have another L than this node's.
    granted_ms: Option<u64>,
    /// Its commit index, and when that heartbeat was sent.
    confirmed: Option<(u64, BootTime)>,
    next_heartbeat: BootTime,
    /// The last renewal went by way of a voter, or with those that did (leases 26).
    is_relayed: bool,
    /// The applied state called this incarnation active.
    seen_active: bool,
    /// Test-only fault: the lease counts from the grant's arrival.
    lease_from_receipt: bool,
    /// Test-only fault: a long lease that still runs is not told after a hand-over.
    forget_long_lease: bool,
    /// Test-only fault: grants up to this number are taken, and counted from their arrival.
    accept_unsent_up_to: Option<u64>,
}

impl Holder {
    pub(crate) fn new(config: &Config) -> Holder {
        let faults = &config.faults;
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
            lease_from_receipt: faults.lease_from_receipt,
            forget_long_lease: faults.forget_long_lease,
            accept_unsent_up_to: faults.accept_predecessors_grant.then_some(config.sent_before),
        }
    }

    pub(crate) fn last_number(&self) -> u64 {
        self.last_number
    }

    /// Somebody leads who answers.
    pub(crate) fn is_last_granted(&self) -> bool {
        self.granted_number == self.last_number
    }

    /// The last renewal went by way of a voter.
    pub(crate) fn is_relayed(&self) -> bool {
        self.is_relayed
    }

    pub(crate) fn lease(&self) -> Option<(BootTime, u64)> {
        match self.state {
            State::Held { until, index } => Some((until, index)),
            State::NoLease | State::Inherited { .. } | State::Ended => None,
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

    /// True exactly once: the lease's end has come. Asked before anything else is handled, so that a grant that waited in
    /// the socket while this node stood still cannot bring the incarnation back.
    pub(crate) fn handle_time(&mut self, now: BootTime) -> bool {
        match self.state {
            State::Held { until, .. } | State::Inherited { until } if now >= until => {
                self.state = State::Ended;
                true
            }
            _ => false,
        }
    }

    /// True exactly once: the applied state called this incarnation active and no longer does.
    pub(crate) fn handle_active(&mut self, now: BootTime, active: bool) -> bool {
        if active && !self.seen_active {
            self.seen_active = true;
            self.send_soon(now);
        }
        let removed = self.seen_active && !active && !self.has_ended();
        if removed {
            self.state = State::Ended;
        }
        removed
    }

    /// A heartbeat as soon as may be: somebody is there who could answer it.
    pub(crate) fn send_soon(&mut self, now: BootTime) {
        let earliest = match self.sent.back() {
            Some(sent) => sent.at.plus_ms(HEARTBEAT_SPACING_MS).max(now),
            None => now,
        };
        self.next_heartbeat = self.next_heartbeat.min(earliest);
    }

    /// The heartbeat that is due, if one is. `now` is its sending time, from which its lease will run (leases 1). `handed_over`: the
    /// number of a hand-over that is over, and the longest lease that may be granted since. `is_relayed`: by way of a voter.
    pub(crate) fn take_heartbeat(
        &mut self,
        now: BootTime,
        term: u64,
        delay_ms: u64,
        handed_over: Option<(u32, u64)>,
        is_relayed: bool,
    ) -> Option<Heartbeat> {
        // An ended incarnation asks for nothing: only its silence lets the leader's bound pass.
        if self.has_ended() || now < self.next_heartbeat {
            return None;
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
        if self.forget_long_lease { 0 } else { self.host_until.since_ns(now).div_ceil(1_000_000) }
    }

    fn interval_ms(&self, delay_ms: u64) -> u64 {
        match self.state {
            // It waits for the others.
            State::Held { .. } if self.is_relayed => relay_timeout_ms(renewal_delay_ms(delay_ms, self.granted_ms)),
            State::Held { .. } => renewal_delay_ms(delay_ms, self.granted_ms) / RENEWAL_RETRY_DIVISOR,
            State::NoLease | State::Inherited { .. } | State::Ended => delay_ms,
        }
    }

    /// The lease as it stands now, if the grant changed it.
    pub(crate) fn handle_grant(&mut self, now: BootTime, grant: &Grant, delay_ms: u64) -> Option<(BootTime, u64)> {
        if self.has_ended() || grant.incarnation != self.incarnation {
            return None;
        }
        let (number, sent, latest_end) = if self.accept_unsent_up_to.is_some_and(|last| grant.number <= last) {
            (grant.number, now, BootTime(u64::MAX))
        } else {
            let position = self.sent.binary_search_by_key(&grant.number, |sent| sent.number).ok()?;
            let sent = self.sent.get(position).filter(|sent| sent.at == grant.sent)?;
            // A grant may be late, and of a time when it was longer.
            let announced_end = self.sent.range(position..).map(|later| later.latest_end).min()?;
            (sent.number, sent.at, announced_end)
        };
        let counted_from = if self.lease_from_receipt { now } else { sent };
        let granted_until = counted_from.plus_ms(grant.lease_ms.min(MAX_LEASE_MS)).min(latest_end);
        if granted_until <= now {
            return None;
        }
        if number > self.granted_number {
            self.granted_number = number;
            // Not what the leader's state says, where this lease is cut short.
            self.granted_ms = Some(granted_until.since_ns(counted_from) / 1_000_000);
            self.newest_until = granted_until;
            self.confirmed = Some((grant.commit_index, sent));
            self.schedule_next_renewal(now, sent, delay_ms);
        }
        let (until, index) = match self.state {
            State::Held { until, index } => (until.max(granted_until), index.max(grant.commit_index)),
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

    /// After a hand-over: the lease without what is left of the long one, once the host has to be asked to follow. `lease_ms`: the longest
    /// that may be granted since.
    pub(crate) fn cut(&mut self, now: BootTime, lease_ms: u64) -> Option<(BootTime, u64)> {
        let State::Held { index, .. } = self.state else { return None };
        let until = self.newest_until;
        let is_worthwhile = self.host_until > until.plus_ms(lease_ms);
        if self.until_since_cut.is_some() || !is_worthwhile || until <= now || self.forget_long_lease {
            return None;
        }
        self.state = State::Held { until, index };
        self.until_since_cut = Some(until);
        Some((until, index))
    }

    /// The host has taken that end. It may have overlooked a later one that was told meanwhile: the lease is given back to be told again.
    pub(crate) fn handle_cut(&mut self, until: BootTime) -> Option<(BootTime, u64)> {
        self.host_until = until.max(self.until_since_cut.take()?);
        self.lease()
    }

    /// The newest heartbeat was answered: the next is due a whole delay after it, and well before the lease's end.
    fn schedule_next_renewal(&mut self, now: BootTime, granted_sent: BootTime, delay_ms: u64) {
        if self.granted_number != self.last_number {
            return;
        }
        let delay_ms = renewal_delay_ms(delay_ms, self.granted_ms);
        self.next_heartbeat = match self.is_relayed {
            // All are answered together, and so renew together.
            true => now.plus_ms(renewal_after_grant_ms(delay_ms)),
            false => self.next_heartbeat.max(granted_sent.plus_ms(delay_ms)),
        };
    }

    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        match self.state {
            State::NoLease => Some(self.next_heartbeat),
            State::Held { until, .. } | State::Inherited { until } => Some(self.next_heartbeat.min(until)),
            State::Ended => None,
        }
    }
}

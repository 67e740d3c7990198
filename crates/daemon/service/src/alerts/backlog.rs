//! Queue of the events that an alert has yet to deliver, with rate limiting and retries. Events go out in order; at the
//! rate limit only the newest is sent. Does no I/O: the caller supplies the time.

use api::alert::WINDOW_MS;
use cluster_state::State;
use cluster_state::outcome::Event;
use model::{BootTime, WallTime};
use std::collections::VecDeque;

/// Delays between delivery attempts. When they are used up, the event is dropped.
const RETRY_DELAYS_MS: [u64; 6] = [5_000, 15_000, 60_000, 120_000, 300_000, 600_000];

#[derive(Debug)]
pub struct Backlog {
    /// Sequence number of the last event that was inspected.
    seen: u64,
    waiting: VecDeque<Event>,
    /// Number of failed attempts for the next event.
    tries: usize,
    not_before: BootTime,
}

/// A delivery that is due now.
#[derive(Clone, PartialEq, Debug)]
pub struct DueDelivery {
    pub event: Event,
    /// Number of earlier events that are skipped.
    pub skipped: u64,
    /// Number of attempts, including this one.
    pub tries: u32,
    /// True if a failure of this attempt will not be retried.
    pub is_last_try: bool,
}

impl Backlog {
    /// `last_delivered` is the last event that this or an earlier leader delivered. If it is `None`, the backlog starts
    /// with the next event.
    pub fn new(last_delivered: Option<u64>, state: &State) -> Backlog {
        let newest = state.last_event();
        let seen = last_delivered.map_or(newest, |last_delivered| last_delivered.min(newest));
        Backlog { seen, waiting: VecDeque::new(), tries: 0, not_before: BootTime(0) }
    }

    pub fn enqueue_new_events(&mut self, state: &State, filter: impl Fn(&Event) -> bool) {
        if state.last_event() > self.seen {
            let new_events = state.events_after(self.seen, usize::MAX);
            self.seen = state.last_event();
            self.waiting.extend(new_events.into_iter().filter(filter));
            let surplus = self.waiting.len().saturating_sub(cluster_state::outcome::EVENTS_MAX);
            self.waiting.drain(..surplus);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Returns the delivery that is due, if any. `recent` has the times of the latest deliveries. The last free slot in
    /// the rate-limit window goes to the newest event and skips the rest, so that a rate-limited recipient still learns
    /// the outcome.
    pub fn next(&self, now: BootTime, wall: WallTime, recent: &[WallTime], rate_limit: usize) -> Option<DueDelivery> {
        // Ignore times in the future, so that a clock that was set back delays nothing.
        let is_recent = |at: &&WallTime| at.0 <= wall.0 && wall.0 - at.0 < WINDOW_MS;
        let free = rate_limit.saturating_sub(recent.iter().filter(is_recent).count());
        let (event, skipped) = match free {
            _ if now < self.not_before => return None,
            0 => return None,
            1 => (self.waiting.back()?, self.waiting.len() as u64 - 1),
            _ => (self.waiting.front()?, 0),
        };
        let is_last_try = self.tries >= RETRY_DELAYS_MS.len();
        Some(DueDelivery { event: event.clone(), skipped, tries: self.tries as u32 + 1, is_last_try })
    }

    /// Removes `event` and all earlier events, and resets the retry state.
    pub fn complete(&mut self, event: u64) {
        self.waiting.retain(|waiting| waiting.sequence > event);
        (self.tries, self.not_before) = (0, BootTime(0));
    }

    pub fn schedule_retry(&mut self, now: BootTime) {
        let delay_ms = RETRY_DELAYS_MS[self.tries.min(RETRY_DELAYS_MS.len() - 1)];
        (self.tries, self.not_before) = (self.tries + 1, now.plus_ms(delay_ms));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster_state::command::{ClusterCommand, Command};
    use model::health::HealthFault;
    use state_fixture::{apply_ok, joined};

    const AT: WallTime = WallTime(10 * WINDOW_MS);

    fn add_events(state: &mut State, number: usize) {
        for _ in 0..number {
            let id = state.last_event().to_string();
            let fault = HealthFault { id, ..HealthFault::default() };
            apply_ok(state, Command::Cluster(ClusterCommand::AddHealthFault(fault)));
        }
    }

    /// Delivers everything that is due. Returns each sequence number with the number of events skipped before it.
    fn deliver_all(backlog: &mut Backlog, recent: &mut Vec<WallTime>, wall: WallTime) -> Vec<(u64, u64)> {
        let mut delivered = Vec::new();
        while let Some(next) = backlog.next(BootTime(0), wall, recent, 3) {
            backlog.complete(next.event.sequence);
            recent.push(wall);
            delivered.push((next.event.sequence, next.skipped));
        }
        delivered
    }

    #[test]
    fn rate_limit_skips_to_the_newest_event() {
        let mut state = joined(1);
        let first = state.last_event();
        let (mut backlog, mut recent) = (Backlog::new(Some(first), &state), Vec::new());
        add_events(&mut state, 10);
        backlog.enqueue_new_events(&state, |_| true);
        assert_eq!(deliver_all(&mut backlog, &mut recent, AT), [(first + 1, 0), (first + 2, 0), (first + 10, 7)]);
        add_events(&mut state, 2);
        backlog.enqueue_new_events(&state, |_| true);
        let later = |ms| WallTime(AT.0 + ms);
        assert_eq!(deliver_all(&mut backlog, &mut recent, later(WINDOW_MS - 1)), []);
        assert_eq!(deliver_all(&mut backlog, &mut recent, later(WINDOW_MS)), [(first + 11, 0), (first + 12, 0)]);
    }

    #[test]
    fn new_leader_resumes_after_the_last_delivered_event() {
        let mut state = joined(1);
        let delivered = state.last_event();
        add_events(&mut state, 3);
        let next = |delivered| {
            let mut backlog = Backlog::new(delivered, &state);
            backlog.enqueue_new_events(&state, |event| event.sequence % 2 == 0);
            backlog.next(BootTime(0), AT, &[], 3).map(|next| next.event.sequence)
        };
        assert_eq!(next(Some(delivered)), (delivered + 1..=delivered + 3).find(|sequence| sequence % 2 == 0));
        assert_eq!(next(None), None, "what was before is no news");
        assert_eq!(next(Some(u64::MAX)), None);
    }

    #[test]
    fn failed_delivery_backs_off_then_gives_up() {
        let mut state = joined(1);
        let mut backlog = Backlog::new(Some(state.last_event()), &state);
        add_events(&mut state, 1);
        backlog.enqueue_new_events(&state, |_| true);
        let mut now = BootTime(0);
        for (tries, delay_ms) in (1..).zip(RETRY_DELAYS_MS) {
            let next = backlog.next(now, AT, &[], 3).expect("it is time");
            assert_eq!((next.tries, next.is_last_try), (tries, false));
            backlog.schedule_retry(now);
            assert_eq!(backlog.next(now.plus_ms(delay_ms - 1), AT, &[], 3), None);
            now = now.plus_ms(delay_ms);
        }
        assert!(backlog.next(now, AT, &[], 3).is_some_and(|next| next.is_last_try));
    }
}

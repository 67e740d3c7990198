//! Request deduplication (policies 20): a retried request gets its cached reply and is not executed again.
//!
//! The newest requests keep their full replies. The requests of the last few minutes also keep
//! their result codes, in periods that expire as a whole. That outlasts the automatic retries of clients. A later retry
//! carries its age and is refused.

use crate::command::Entry;
use crate::outcome::Reply;
use crate::state::{REPLIES_MAX, State};
use imbl::{OrdMap, Vector};
use model::{ClusterTime, Guid, Refused, RequestId, Win32Code, message};

/// Number of retained periods, including the current one.
const PERIODS_MAX: usize = 4;
/// Length of a period. Three periods are seven times the default retry time of a client (30 s).
const PERIOD_MS: u64 = 75_000;

/// Result codes of the requests of the last few minutes.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct RecentOutcomes {
    /// Retained periods, oldest first. None is empty.
    pub periods: Vector<Period>,
    /// Results of requests that completed before this time may have been dropped.
    pub forgotten_until: ClusterTime,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Period {
    pub since: ClusterTime,
    /// Result code by request id: 0 (done), ERROR_IO_PENDING, ERROR_RESOURCE_PROPERTIES_STORED, or the code of a
    /// refusal. Ids are stored as bytes to save space, because this map dominates the state of a busy cluster.
    pub outcomes: OrdMap<Guid, Win32Code>,
}

/// Size limits of the deduplication cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DedupLimits {
    /// Maximum number of requests that keep their full reply.
    pub full_replies: usize,
    /// Maximum number of results in one period. A full period ends early, so that a flood of requests cannot exhaust
    /// memory.
    pub outcomes_per_period: usize,
}

impl Default for DedupLimits {
    fn default() -> DedupLimits {
        DedupLimits { full_replies: REPLIES_MAX, outcomes_per_period: 250_000 }
    }
}

impl State {
    /// Overrides the limits, for the short runs of the simulator. They are not part of a snapshot: set them again after
    /// each restore.
    #[doc(hidden)]
    pub fn set_dedup_limits(&mut self, limits: DedupLimits) {
        self.dedup_limits = limits;
    }

    /// Returns the cached reply for a duplicate request, a refusal for a retry that is too old to look up, or `None`
    /// for a new request.
    pub(crate) fn cached_reply(&self, entry: &Entry) -> Option<Result<Reply, Refused>> {
        let request = entry.request?;
        if let Some(reply) = self.replies.get(&request) {
            return Some(reply.clone());
        }
        let id = Guid(request.0.to_be_bytes());
        if let Some(outcome) = self.recent_outcomes.periods.iter().find_map(|period| period.outcomes.get(&id)) {
            return Some(reply_from_code(*outcome));
        }
        let first_sent_at = ClusterTime(self.time.0.saturating_sub(entry.request_age_ms));
        (entry.request_age_ms > 0 && first_sent_at < self.recent_outcomes.forgotten_until).then(|| {
            let message = message!(RequestTooOld { seconds: entry.request_age_ms / 1_000 });
            Err(Refused::new(Win32Code::ERROR_TIMEOUT, message).next("quorate events"))
        })
    }

    pub(crate) fn cache_reply(&mut self, request: RequestId, reply: Result<Reply, Refused>) {
        self.record_outcome(request, &reply);
        self.replies.insert(request, reply);
        self.reply_order.push_back(request);
        while self.reply_order.len() > self.dedup_limits.full_replies {
            let oldest = self.reply_order.pop_front();
            oldest.and_then(|oldest| self.replies.remove(&oldest));
        }
    }

    fn record_outcome(&mut self, request: RequestId, reply: &Result<Reply, Refused>) {
        let (now, capacity) = (self.time, self.dedup_limits.outcomes_per_period);
        let recent = &mut self.recent_outcomes;
        let is_open = |period: &Period| now.since_ms(period.since) < PERIOD_MS && period.outcomes.len() < capacity;
        if !recent.periods.last().is_some_and(is_open) {
            recent.periods.push_back(Period { since: now, outcomes: OrdMap::new() });
        }
        if recent.periods.len() > PERIODS_MAX {
            recent.periods.pop_front();
            recent.forgotten_until = recent.periods[0].since;
        }
        if let Some(period) = recent.periods.back_mut() {
            period
                .outcomes
                .insert(Guid(request.0.to_be_bytes()), reply.as_ref().map_or_else(|refused| refused.code, reply_code));
        }
    }
}

pub(crate) fn reply_code(reply: &Reply) -> Win32Code {
    match reply {
        Reply::Done => Win32Code::ERROR_SUCCESS,
        Reply::Pending => Win32Code::ERROR_IO_PENDING,
        Reply::Stored => Win32Code::ERROR_RESOURCE_PROPERTIES_STORED,
    }
}

fn reply_from_code(outcome: Win32Code) -> Result<Reply, Refused> {
    match outcome {
        Win32Code::ERROR_SUCCESS => Ok(Reply::Done),
        Win32Code::ERROR_IO_PENDING => Ok(Reply::Pending),
        Win32Code::ERROR_RESOURCE_PROPERTIES_STORED => Ok(Reply::Stored),
        code => {
            let message = message!(ReasonIsForgotten);
            Err(Refused::new(code, message).next("quorate events"))
        }
    }
}

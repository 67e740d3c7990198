//! Answered requests (policies 20): one that is asked again is answered again, and not done again.
//!
//! The newest keep their whole answers. From functional level 2 on, the requests of the last minutes keep in brief what became of
//! them, in periods that are forgotten as a whole. That is longer than clients ask again by themselves; one that asks again later still says
//! since when, and is refused.

use crate::command::Entry;
use crate::outcome::Reply;
use crate::state::{ANSWERS_KEPT, State};
use imbl::{OrdMap, Vector};
use model::{ClusterTime, Guid, Refused, RequestId, Version, Win32Code, say};

/// Periods that are remembered, with the one that goes on.
const PERIODS: usize = 4;
/// Three of them are seven times as long as a client asks again unless it is told otherwise (30 s).
const PERIOD_MS: u64 = 75_000;

/// What became of the requests of the last minutes.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Remembered {
    /// Oldest first, none of them empty.
    pub periods: Vector<Period>,
    /// Of the requests that were answered before, some are forgotten.
    pub forgotten_until: ClusterTime,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Period {
    pub since: ClusterTime,
    /// By request id: 0 done, ERROR_IO_PENDING, ERROR_RESOURCE_PROPERTIES_STORED, else refused. Bytes, because this is most of what
    /// the state of a busy cluster remembers.
    pub outcomes: OrdMap<Guid, Win32Code>,
}

/// How many requests are remembered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct AnswersKept {
    /// With their whole answers.
    pub whole: usize,
    /// In one period: one that is full ends early, so that a flood of requests does not fill the memory.
    pub in_a_period: usize,
}

impl Default for AnswersKept {
    fn default() -> AnswersKept {
        AnswersKept { whole: ANSWERS_KEPT, in_a_period: 250_000 }
    }
}

impl State {
    /// For a simulator whose runs are short. No part of an image: to be said again to every state that comes from one.
    #[doc(hidden)]
    pub fn keep_answers(&mut self, kept: AnswersKept) {
        self.answers_kept = kept;
    }

    /// The answer to a request that was answered before, or was asked too long ago to know.
    pub(crate) fn answer_again(&self, entry: &Entry) -> Option<Result<Reply, Refused>> {
        let request = entry.request?;
        if let Some(answer) = self.answers.get(&request) {
            return Some(answer.clone());
        }
        if self.config.cluster.version < Version::SECOND {
            return None;
        }
        let id = Guid(request.0.to_be_bytes());
        if let Some(outcome) = self.remembered.periods.iter().find_map(|period| period.outcomes.get(&id)) {
            return Some(from_brief(*outcome));
        }
        let asked = ClusterTime(self.time.0.saturating_sub(entry.asked_ms_ago));
        (entry.asked_ms_ago > 0 && asked < self.remembered.forgotten_until).then(|| {
            let message = say!(RequestTooOld { seconds: entry.asked_ms_ago / 1_000 });
            Err(Refused::new(Win32Code::ERROR_TIMEOUT, message).next("quorate events"))
        })
    }

    pub(crate) fn remember_answer(&mut self, request: RequestId, answer: Result<Reply, Refused>) {
        if self.config.cluster.version >= Version::SECOND {
            self.remember_in_brief(request, &answer);
        }
        self.answers.insert(request, answer);
        self.answered.push_back(request);
        while self.answered.len() > self.answers_kept.whole {
            let oldest = self.answered.pop_front();
            oldest.and_then(|oldest| self.answers.remove(&oldest));
        }
    }

    fn remember_in_brief(&mut self, request: RequestId, answer: &Result<Reply, Refused>) {
        let (now, full) = (self.time, self.answers_kept.in_a_period);
        let remembered = &mut self.remembered;
        if remembered.periods.is_empty() && !self.answered.is_empty() {
            // Until now the cluster ran at a level that forgot them earlier.
            remembered.forgotten_until = now;
        }
        let goes_on = |period: &Period| now.since_ms(period.since) < PERIOD_MS && period.outcomes.len() < full;
        if !remembered.periods.last().is_some_and(goes_on) {
            remembered.periods.push_back(Period { since: now, outcomes: OrdMap::new() });
        }
        if remembered.periods.len() > PERIODS {
            remembered.periods.pop_front();
            remembered.forgotten_until = remembered.periods[0].since;
        }
        if let Some(period) = remembered.periods.back_mut() {
            period.outcomes.insert(Guid(request.0.to_be_bytes()), in_brief(answer));
        }
    }
}

fn in_brief(answer: &Result<Reply, Refused>) -> Win32Code {
    match answer {
        Ok(Reply::Done) => Win32Code::ERROR_SUCCESS,
        Ok(Reply::Pending) => Win32Code::ERROR_IO_PENDING,
        Ok(Reply::Stored) => Win32Code::ERROR_RESOURCE_PROPERTIES_STORED,
        Err(refusal) => refusal.code,
    }
}

fn from_brief(outcome: Win32Code) -> Result<Reply, Refused> {
    match outcome {
        Win32Code::ERROR_SUCCESS => Ok(Reply::Done),
        Win32Code::ERROR_IO_PENDING => Ok(Reply::Pending),
        Win32Code::ERROR_RESOURCE_PROPERTIES_STORED => Ok(Reply::Stored),
        code => {
            let message = say!(ReasonIsForgotten);
            Err(Refused::new(code, message).next("quorate events"))
        }
    }
}

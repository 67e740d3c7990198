//! The port of a machine on which a load balancer asks where an address is: only the owner answers, and only while the address is online. Clouds do
//! so, because they do not hear who announces an address.

use crate::probe::ProbeAnswers;
use crate::start::Start;
use crate::{Context, Failure};
use model::Win32Code;
use std::collections::VecDeque;
use std::time::{Duration, Instant};

pub(crate) const PROBE_PORT: &str = "ProbePort";
pub(crate) const PROBE_THRESHOLD: &str = "ProbeFailureThreshold";

/// No load balancer is known that asks more often; several that ask one after the other seem to.
const PERIOD_MIN: Duration = Duration::from_secs(5);
/// The longest of so many pauses between probes is taken for the period.
const PAUSES_KEPT: usize = 8;

pub(crate) struct Probed {
    port: u16,
    answers: Box<dyn ProbeAnswers>,
    pace: Pace,
}

impl Probed {
    /// The port, and how many probes may be missing.
    pub(crate) fn settings(start: &Start) -> (u16, u32) {
        (u16::try_from(start.dword(PROBE_PORT, 0)).unwrap_or(0), start.dword(PROBE_THRESHOLD, 0))
    }

    /// `None` when no port is set.
    pub(crate) fn open(context: &Context) -> Option<Probed> {
        let (port, threshold) = Probed::settings(&context.start);
        let pace = Pace { threshold, last: None, pauses: VecDeque::new() };
        (port != 0).then(|| Probed { port, answers: context.probes().answer(port), pace })
    }

    pub(crate) fn description(&self) -> String {
        match self.answers.problem() {
            None => format!("load balancers are answered on port {}", self.port),
            Some(why) => format!("load balancers are not answered on port {}: {why}", self.port),
        }
    }

    /// Ends when too many probes are missing.
    pub(crate) async fn failure(&mut self) -> Failure {
        loop {
            let patience = self.pace.patience(Instant::now());
            if self.answers.answered_within(patience.unwrap_or(Duration::MAX)).await {
                self.pace.note(Instant::now());
            } else if patience.is_some() {
                let message = format!(
                    "the load balancer has missed {} probes of port {} ({PROBE_THRESHOLD})",
                    self.pace.threshold, self.port
                );
                return Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message);
            }
        }
    }
}

/// How often a load balancer asks, and so how long a silence is too long.
struct Pace {
    /// 0: however long.
    threshold: u32,
    last: Option<Instant>,
    pauses: VecDeque<Duration>,
}

impl Pace {
    fn note(&mut self, now: Instant) {
        if let Some(last) = self.last.replace(now) {
            self.pauses.push_back(now - last);
            if self.pauses.len() > PAUSES_KEPT {
                self.pauses.pop_front();
            }
        }
    }

    /// `None` while nothing can be missing: there were not two probes yet.
    fn patience(&self, now: Instant) -> Option<Duration> {
        let (period, last) = (self.pauses.iter().max()?, self.last?);
        let limit = (*period).max(PERIOD_MIN).saturating_mul(self.threshold.saturating_add(1));
        (self.threshold > 0).then(|| limit.saturating_sub(now - last))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silence_is_too_long_after_so_many_periods() {
        let begun = Instant::now();
        let at = |seconds| begun + Duration::from_secs(seconds);
        let mut pace = Pace { threshold: 2, last: None, pauses: VecDeque::new() };
        let left = |pace: &Pace, now| pace.patience(at(now)).map(|left| left.as_secs());
        assert_eq!(left(&pace, 1_000), None, "there was no probe yet");
        pace.note(at(1_000));
        assert_eq!(left(&pace, 2_000), None, "perhaps there will be no other probe");
        pace.note(at(1_010));
        // Another one of the same load balancer.
        pace.note(at(1_011));
        assert_eq!([1_011, 1_021, 1_040, 1_041, 1_099].map(|now| left(&pace, now)), [30, 20, 1, 0, 0].map(Some));
        pace.threshold = 0;
        assert_eq!(left(&pace, 1_099), None);
    }
}

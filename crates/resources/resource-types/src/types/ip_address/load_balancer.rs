//! The probe port through which a load balancer finds the owner of an address. Only the owner accepts probes, and only
//! while the address is online. Clouds need this because they ignore address announcements.

use crate::context::probe::ProbeResponder;
use crate::{Context, Failure};
use resource_schema::Start;
use resource_schema::types::ip_address::{PROBE_PORT, PROBE_THRESHOLD};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Lower bound for the estimated probe period. No known load balancer probes more often, but several that take turns
/// can appear to.
const PERIOD_MIN: Duration = Duration::from_secs(5);
/// The probe period is estimated as the longest of this many recent intervals.
const INTERVAL_HISTORY: usize = 8;

pub(crate) struct LoadBalancerProbes {
    port: u16,
    responder: Box<dyn ProbeResponder>,
    timing: ProbeTiming,
}

impl LoadBalancerProbes {
    /// Returns the probe port and the number of probes that may be missed.
    pub(crate) fn settings(start: &Start) -> (u16, u32) {
        (u16::try_from(start.dword(PROBE_PORT, 0)).unwrap_or(0), start.dword(PROBE_THRESHOLD, 0))
    }

    /// Starts accepting probes. Returns `None` if no port is set.
    pub(crate) fn open(context: &Context) -> Option<LoadBalancerProbes> {
        let (port, threshold) = LoadBalancerProbes::settings(&context.start);
        let timing = ProbeTiming { threshold, last: None, intervals: VecDeque::new() };
        (port != 0).then(|| LoadBalancerProbes { port, responder: context.probes().listen(port), timing })
    }

    pub(crate) fn description(&self) -> String {
        match self.responder.problem() {
            None => format!("answering load balancer probes on port {}", self.port),
            Some(why) => format!("not answering load balancer probes on port {}: {why}", self.port),
        }
    }

    /// Resolves when too many probes have been missed.
    pub(crate) async fn watch_failure(&mut self) -> Failure {
        loop {
            let timeout = self.timing.time_left(Instant::now());
            if self.responder.wait_for_probe(timeout.unwrap_or(Duration::MAX)).await {
                self.timing.record(Instant::now());
            } else if timeout.is_some() {
                let message = format!(
                    "the load balancer has missed {} probes of port {} ({PROBE_THRESHOLD})",
                    self.timing.threshold, self.port
                );
                return Failure::failed(message);
            }
        }
    }
}

/// Estimates a load balancer's probe period, and from it the longest acceptable gap.
struct ProbeTiming {
    /// Number of probes that may be missed, or 0 for no limit.
    threshold: u32,
    last: Option<Instant>,
    intervals: VecDeque<Duration>,
}

impl ProbeTiming {
    fn record(&mut self, now: Instant) {
        if let Some(last) = self.last.replace(now) {
            self.intervals.push_back(now - last);
            if self.intervals.len() > INTERVAL_HISTORY {
                self.intervals.pop_front();
            }
        }
    }

    /// Returns the time left until too many probes are missed. `None` if there is no threshold, or before the second
    /// probe.
    fn time_left(&self, now: Instant) -> Option<Duration> {
        let (period, last) = (self.intervals.iter().max()?, self.last?);
        let limit = (*period).max(PERIOD_MIN).saturating_mul(self.threshold.saturating_add(1));
        (self.threshold > 0).then(|| limit.saturating_sub(now - last))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probe_deadline_follows_period_and_threshold() {
        let started_at = Instant::now();
        let at = |seconds| started_at + Duration::from_secs(seconds);
        let mut timing = ProbeTiming { threshold: 2, last: None, intervals: VecDeque::new() };
        let left = |timing: &ProbeTiming, now| timing.time_left(at(now)).map(|left| left.as_secs());
        assert_eq!(left(&timing, 1_000), None, "there was no probe yet");
        timing.record(at(1_000));
        assert_eq!(left(&timing, 2_000), None, "perhaps there will be no other probe");
        timing.record(at(1_010));
        // A second prober of the same load balancer.
        timing.record(at(1_011));
        assert_eq!([1_011, 1_021, 1_040, 1_041, 1_099].map(|now| left(&timing, now)), [30, 20, 1, 0, 0].map(Some));
        timing.threshold = 0;
        assert_eq!(left(&timing, 1_099), None);
    }
}

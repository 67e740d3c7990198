//! Measures the latency of the witness from the leader's reads. The lease length is adjusted to it (witness 12).

use cluster_state::config::WITNESS_LATENCY_MS_MAX;
use consensus::io::{WitnessCall, WitnessRequest, WitnessResponse};
use model::{BootTime, VoterId};
use std::collections::VecDeque;

/// Latencies are rounded up to a multiple of this. The default lease tolerates any lower latency.
const STEP_MS: u32 = 100;
/// Number of recent reads whose maximum is used. An idle leader reads once a minute.
const SAMPLES: usize = 10;

#[derive(Default)]
pub(crate) struct WitnessLatency {
    /// The witness that was read last.
    witness: Option<VoterId>,
    reading_since: Option<BootTime>,
    samples_ms: VecDeque<u32>,
}

impl WitnessLatency {
    pub(crate) fn record_call(&mut self, now: BootTime, call: &WitnessCall) {
        if call.request != WitnessRequest::Read {
            return;
        }
        if self.witness.and_then(VoterId::witness_place) != call.witness.witness_place() {
            self.samples_ms.clear();
        }
        (self.witness, self.reading_since) = (Some(call.witness), Some(now));
    }

    pub(crate) fn record_response(&mut self, now: BootTime, witness: VoterId, response: WitnessResponse) {
        let since = self.reading_since.take_if(|_| self.witness == Some(witness));
        if let (Some(since), WitnessResponse::Found { .. }) = (since, response) {
            self.samples_ms.push_front(u32::try_from(now.since_ns(since) / 1_000_000).unwrap_or(u32::MAX));
            self.samples_ms.truncate(SAMPLES);
        }
    }

    /// Returns the latency that should replace `stored_ms` while `witness` votes. It rises at once, but falls only when
    /// the measured latency has at least halved, so that the lease length does not flap.
    pub(crate) fn desired_ms(&self, witness: Option<VoterId>, stored_ms: u32) -> u32 {
        if witness.is_none() {
            return 0;
        }
        let slowest_ms = self.samples_ms.iter().copied().max().filter(|_| self.witness == witness);
        let Some(slowest_ms) = slowest_ms.map(|ms| ms.min(WITNESS_LATENCY_MS_MAX)) else { return stored_ms };
        let measured_ms = if slowest_ms < STEP_MS { 0 } else { slowest_ms.next_multiple_of(STEP_MS) };
        let has_fallen = self.samples_ms.len() == SAMPLES && slowest_ms <= stored_ms / 2;
        if measured_ms > stored_ms || has_fallen { measured_ms } else { stored_ms }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use consensus::io::Record;

    /// Returns the latency that replaces `stored_ms` after reads with the given durations.
    fn desired_ms(stored_ms: u32, reads_ms: &[u64]) -> u32 {
        let (witness, mut latency) = (VoterId::witness(1, 1), WitnessLatency::default());
        for ms in reads_ms {
            latency.record_call(BootTime(0), &WitnessCall { witness, request: WitnessRequest::Read });
            let found = WitnessResponse::Found { version: 1, record: Record::default() };
            latency.record_response(BootTime(0).plus_ms(*ms), witness, found);
        }
        assert_eq!(latency.desired_ms(None, stored_ms), 0, "no witness votes");
        latency.desired_ms(Some(witness), stored_ms)
    }

    #[test]
    fn latency_rises_immediately() {
        assert_eq!(desired_ms(0, &[5, 99]), 0);
        assert_eq!(desired_ms(0, &[5, 170, 5]), 200);
        assert_eq!(desired_ms(200, &[9_000]), WITNESS_LATENCY_MS_MAX);
    }

    #[test]
    fn latency_falls_only_after_consistently_fast_reads() {
        assert_eq!(desired_ms(600, &[]), 600);
        assert_eq!(desired_ms(600, &[20; SAMPLES - 1]), 600);
        assert_eq!(desired_ms(600, &[400; SAMPLES]), 600);
        assert_eq!(desired_ms(600, &[250; SAMPLES]), 300);
        assert_eq!(desired_ms(600, &[20; SAMPLES]), 0);
    }
}

//! When a workload or an address last showed a sign of life, and when its last outage ended.

/// A longer silence is an outage. Signs of life come every 10 to 50 ms, but a busy machine delays them.
const OUTAGE_NS: u64 = 500_000_000;

#[derive(Clone, Copy, Default)]
pub struct Activity {
    pub last_ns: u64,
    pub resumed_ns: u64,
}

impl Activity {
    pub fn record(&mut self, time_ns: u64) {
        if time_ns > self.last_ns + OUTAGE_NS {
            self.resumed_ns = time_ns;
        }
        self.last_ns = self.last_ns.max(time_ns);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outage_ends_with_the_first_sign_of_life() {
        let mut activity = Activity::default();
        for time_ms in [1_000, 1_010, 4_000, 3_990, 4_400] {
            activity.record(time_ms * 1_000_000);
        }
        assert_eq!((activity.resumed_ns, activity.last_ns), (4_000_000_000, 4_400_000_000));
    }
}

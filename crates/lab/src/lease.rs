//! How long the leases of a tested cluster are.

/// The product's default of one second does not survive a busy machine without real-time priority, so tests choose a longer one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lease {
    /// 30 s, for tests in which no lease is meant to expire.
    Long,
    /// 3 s, for tests that wait for a lease to expire.
    Short,
}

impl Lease {
    /// The default of `SameSubnetDelay`.
    const HEARTBEAT_MS: u64 = 250;

    pub fn ms(self) -> u64 {
        match self {
            Lease::Long => 30_000,
            Lease::Short => 3_000,
        }
    }

    /// The argument of `quorate cluster set`. Set it once, in a new cluster: a shorter lease counts only after twice the longer one.
    pub fn property(self) -> String {
        format!("SameSubnetThreshold={}", self.ms() / Lease::HEARTBEAT_MS)
    }
}

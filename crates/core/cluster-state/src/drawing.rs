//! Numbers that look like chance and are the same on every node: FNV-1a over the facts that they follow from, then the finishing steps of
//! splitmix64, because FNV alone leaves the order of small numbers visible.

#[derive(Clone, Copy)]
pub(crate) struct Drawing(u64);

impl Drawing {
    pub fn new(facts: &[u8]) -> Drawing {
        Drawing(0xcbf2_9ce4_8422_2325).and(facts)
    }

    pub fn and(self, facts: &[u8]) -> Drawing {
        Drawing(facts.iter().fold(self.0, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3)))
    }

    /// Without the finishing steps.
    pub fn hash(self) -> u64 {
        self.0
    }

    pub fn number(self) -> u64 {
        let mut number = self.0;
        number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        number ^ (number >> 31)
    }
}

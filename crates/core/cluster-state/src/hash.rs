//! A deterministic hash for pseudo-random choices that must be equal on every node: FNV-1a followed by the splitmix64
//! finalizer, because FNV alone preserves too much of the order of small inputs.

#[derive(Clone, Copy)]
pub(crate) struct StableHash(u64);

impl StableHash {
    pub fn new(bytes: &[u8]) -> StableHash {
        StableHash(0xcbf2_9ce4_8422_2325).update(bytes)
    }

    pub fn update(self, bytes: &[u8]) -> StableHash {
        StableHash(bytes.iter().fold(self.0, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3)))
    }

    /// Returns the raw FNV-1a hash, without the finalizer.
    pub fn raw(self) -> u64 {
        self.0
    }

    pub fn finish(self) -> u64 {
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}

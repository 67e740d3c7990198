//! The mark file, which records how far the journal was acknowledged. It distinguishes a lost journal tail from one
//! that was never acknowledged.
//!
//! It is overwritten after each sync of the journal, and left for the kernel to flush. After a kill it is exact. After
//! a power loss it may be a few seconds behind, and the `acknowledged` fields of the journal's records (`record`) are
//! the only evidence for that period.

use crate::directory::{Directory, RandomAccessFile};
use crate::error::StorageError;

pub(crate) const NAME: &str = "mark";
const MAGIC: u32 = 0x6b72_6d51;
/// Distance between the two slots, which are written alternately and lie in different sectors.
const SLOT_SPACING: u64 = 4096;
const SLOT_BYTES: usize = 40;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Mark {
    generation: u64,
    /// Every record up to this sequence number is on disk.
    pub(crate) acknowledged: u64,
    /// The first sequence number of the journal's oldest segment.
    pub(crate) oldest: u64,
}

pub(crate) struct MarkFile<F> {
    file: F,
    checksum_seed: u32,
    pub(crate) mark: Mark,
}

impl<F: RandomAccessFile> MarkFile<F> {
    pub(crate) fn create(
        directory: &impl Directory<File = F>,
        checksum_seed: u32,
    ) -> Result<MarkFile<F>, StorageError> {
        let mut mark = MarkFile {
            file: directory.create(NAME)?,
            checksum_seed,
            mark: Mark { generation: 0, acknowledged: 0, oldest: 1 },
        };
        mark.write(0, 1)?;
        mark.write(0, 1)?;
        mark.sync()?;
        Ok(mark)
    }

    pub(crate) fn open(directory: &impl Directory<File = F>, checksum_seed: u32) -> Result<MarkFile<F>, StorageError> {
        let damaged = |detail: &str| StorageError::damaged(directory.path_of(NAME), detail);
        if !directory.list()?.iter().any(|name| name == NAME) {
            return Err(damaged("it is missing"));
        }
        let file = directory.open(NAME)?;
        let contents = file.read_all()?;
        let slot = |number: u64| {
            let start = (number * SLOT_SPACING) as usize;
            let slot = decode(contents.get(start..start + SLOT_BYTES)?, checksum_seed)?;
            // Even generations belong in the first slot, odd ones in the second.
            (slot.generation % 2 == number).then_some(slot)
        };
        // A slot lies within one sector, which a disk writes atomically, so both slots must be valid.
        match (slot(0), slot(1)) {
            (Some(even), Some(odd)) => {
                let mark = if even.generation > odd.generation { even } else { odd };
                Ok(MarkFile { file, checksum_seed, mark })
            }
            _ => Err(damaged("its checksum is wrong")),
        }
    }

    pub(crate) fn write(&mut self, acknowledged: u64, oldest: u64) -> Result<(), StorageError> {
        self.mark = Mark { generation: self.mark.generation + 1, acknowledged, oldest };
        self.file.write_at(&encode(&self.mark, self.checksum_seed), self.mark.generation % 2 * SLOT_SPACING)
    }

    /// Rewrites and syncs both slots, because what was read may have existed only in the page cache.
    pub(crate) fn rewrite(&mut self, acknowledged: u64) -> Result<(), StorageError> {
        self.write(acknowledged, self.mark.oldest)?;
        self.write(acknowledged, self.mark.oldest)?;
        self.sync()
    }

    pub(crate) fn sync(&self) -> Result<(), StorageError> {
        self.file.sync()
    }
}

fn encode(mark: &Mark, checksum_seed: u32) -> [u8; SLOT_BYTES] {
    let mut slot = [0; SLOT_BYTES];
    slot[0..4].copy_from_slice(&MAGIC.to_le_bytes());
    slot[8..16].copy_from_slice(&mark.generation.to_le_bytes());
    slot[16..24].copy_from_slice(&mark.acknowledged.to_le_bytes());
    slot[24..32].copy_from_slice(&mark.oldest.to_le_bytes());
    let checksum = checksum(&slot, checksum_seed);
    slot[32..36].copy_from_slice(&checksum.to_le_bytes());
    slot
}

fn checksum(slot: &[u8], checksum_seed: u32) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(checksum_seed);
    hasher.update(&slot[..32]);
    hasher.finalize()
}

fn decode(slot: &[u8], checksum_seed: u32) -> Option<Mark> {
    let number = |at: usize| Some(u64::from_le_bytes(slot.get(at..at + 8)?.try_into().ok()?));
    let mark = Mark { generation: number(8)?, acknowledged: number(16)?, oldest: number(24)? };
    (encode(&mark, checksum_seed) == *slot).then_some(mark)
}

//! Disk witness: a dedicated disk that all nodes are connected to. A witness has one block on it, which the disk
//! compares with the previous version and overwrites in one atomic step. Only the latest version is kept.

use crate::encoding::{Owner, encode, parse};
use crate::{WitnessStore, WitnessStoreError};
use block_device::Blocks;
use block_device::witness_blocks::owner_label;
use consensus::io::{LogEnd, Record};
use model::Guid;
use std::sync::Arc;

/// Number of blocks for witnesses. A new witness reuses the block of the one from this many terms earlier.
const BLOCKS: u32 = 1024;

#[derive(Clone, Debug)]
pub struct SharedDisk {
    blocks: Arc<dyn Blocks>,
    /// Contents of the first block of a disk that belongs to this cluster.
    mark: String,
    owner: Owner,
}

/// Contents of this witness's block.
struct BlockContents {
    text: String,
    /// The version and record, unless the block is empty or belongs to another witness.
    own: Option<(u64, Record)>,
}

impl SharedDisk {
    /// Creates the store. `claimed_by` identifies the owner of the disk ([`mark`]); the other arguments are as in
    /// [`crate::FileShare::new`].
    pub fn new(blocks: Arc<dyn Blocks>, claimed_by: &str, cluster: Guid, number: u32) -> SharedDisk {
        SharedDisk { blocks, mark: owner_label(claimed_by), owner: Owner { cluster, number } }
    }

    /// Returns this witness's block, which comes after the mark. A witness number consists of a store number and a
    /// term; incrementing either selects another block.
    fn block(&self) -> u64 {
        let number = self.owner.number;
        u64::from(1 + ((number >> 16) + (number & 0xFFFF)) % BLOCKS)
    }

    fn read_block(&self) -> Result<BlockContents, WitnessStoreError> {
        let bytes = self.blocks.read(self.block()).map_err(store_error)?;
        let damaged = |detail: String| WitnessStoreError::new(format!("the witness's record on the disk {detail}"));
        let text = String::from_utf8(bytes).map_err(|_| damaged("is not valid text".into()))?;
        if text.is_empty() {
            return Ok(BlockContents { text, own: None });
        }
        let (owner, version, record) = parse(&text).map_err(|error| damaged(error.to_string()))?;
        Ok(BlockContents { text, own: (owner == self.owner).then_some((version, record)) })
    }

    /// Checks the mark, so that nothing is written to a disk that has since been reused for something else.
    fn check_mark(&self) -> Result<(), WitnessStoreError> {
        match self.blocks.read(0).map_err(store_error)? == self.mark.as_bytes() {
            true => Ok(()),
            false => Err(WitnessStoreError::new("the disk no longer belongs to the witness")),
        }
    }
}

fn store_error(error: std::io::Error) -> WitnessStoreError {
    WitnessStoreError::new(error.to_string())
}

impl WitnessStore for SharedDisk {
    fn read(&mut self) -> Result<Option<(u64, Record)>, WitnessStoreError> {
        self.read_block().map(|contents| contents.own)
    }

    fn write(&mut self, version: u64, before: Record, record: Record) -> Result<bool, WitnessStoreError> {
        let contents = self.read_block()?;
        match contents.own {
            None if version == 1 => self.check_mark()?,
            None => return Err(WitnessStoreError::new("the witness no longer has a record on the disk")),
            Some((latest, _)) if latest + 1 < version => {
                return Err(WitnessStoreError::new("an older copy of the witness's record is on the disk"));
            }
            Some(latest) if latest != (version - 1, before) => return Ok(false),
            Some(_) => {}
        }
        self.blocks.replace(self.block(), &contents.text, &encode(self.owner, version, record)).map_err(store_error)
    }

    /// Writes the advance as the next version, which takes no extra space here. Losing the race is fine: a node that
    /// has just replaced the record has done more than advance it.
    fn advance(&mut self, committed: LogEnd) -> Result<(), WitnessStoreError> {
        match self.read()? {
            Some((version, record)) if record.advanced_to(committed) != record => {
                self.write(version + 1, record, record.advanced_to(committed)).map(drop)
            }
            _ => Ok(()),
        }
    }

    /// Only checks the mark, which was written with the same command that replaces records.
    fn check_exclusive_create(&mut self) -> Result<(), WitnessStoreError> {
        self.check_mark()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Result;

    #[derive(Debug)]
    struct NoDisk;

    impl Blocks for NoDisk {
        fn read(&self, _block: u64) -> Result<Vec<u8>> {
            Ok(Vec::new())
        }

        fn replace(&self, _block: u64, _before: &str, _after: &str) -> Result<bool> {
            Ok(true)
        }
    }

    #[test]
    fn new_witness_uses_a_different_block() {
        let block = |store_number: u32, term: u32| {
            SharedDisk::new(Arc::new(NoDisk), "", Guid::default(), store_number << 16 | term).block()
        };
        let blocks = [block(1, 7), block(1, 8), block(2, 8), block(2, 9)];
        assert!(blocks.is_sorted_by(|a, b| a < b) && blocks[0] > 0, "{blocks:?}");
        assert_eq!(block(1, 7), block(1, 7 + BLOCKS));
    }

    #[test]
    fn foreign_disk_is_not_written() {
        let mut store = SharedDisk::new(Arc::new(NoDisk), "me", Guid::default(), 1);
        assert!(store.write(1, Record::default(), Record::default()).is_err());
    }
}

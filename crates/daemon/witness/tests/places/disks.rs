//! Disks for the tests: a simulated one and, if WITNESS_DISK is set, that real disk, accessed through DISK_PROGRAM. The
//! real disk's contents are destroyed.

use crate::TestBackend;
use crate::kinds::Kind;
use block_device::witness_blocks::owner_label;
use block_device::{Blocks, DiskOperation, SubprocessBlocks};
use std::collections::BTreeMap;
use std::io::{Error, Result};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use witness::{SharedDisk, WitnessStore};

/// Owner named in the disk's mark.
const OWNER: &str = "tests";

/// A disk that becomes unreachable when this value is dropped.
pub struct Disk(Arc<RecordingBlocks>);

impl Disk {
    pub fn all() -> Vec<Disk> {
        let real = std::env::var("WITNESS_DISK").ok().map(|disk| {
            let command = |order: &DiskOperation| {
                let mut command = Command::new(std::env::var_os("DISK_PROGRAM").expect("it asks the disk"));
                command.arg("resource-disk").args(order.to_args());
                Ok(command)
            };
            Box::new(SubprocessBlocks { disk, command }) as Box<dyn Blocks>
        });
        let simulated: Box<dyn Blocks> = Box::new(SimulatedBlocks::default());
        std::iter::once(simulated).chain(real).map(Disk::without_witnesses).collect()
    }

    fn without_witnesses(blocks: Box<dyn Blocks>) -> Disk {
        for block in 0..4 {
            let before = String::from_utf8(blocks.read(block).unwrap()).unwrap();
            let after = if block == 0 { owner_label(OWNER) } else { String::new() };
            assert!(blocks.replace(block, &before, &after).unwrap());
        }
        Disk(Arc::new(RecordingBlocks { blocks, written: Mutex::default(), is_lost: AtomicBool::default() }))
    }
}

impl TestBackend for Disk {
    fn store(&self, number: u32) -> Box<dyn WitnessStore + Send> {
        Box::new(SharedDisk::new(self.0.clone(), OWNER, Kind::CLUSTER, number))
    }

    /// Restores the previous contents of the block that was written last.
    fn delete(&self, _number: u32, _version: u64) {
        let (block, before, after) = self.0.written.lock().unwrap().pop().expect("something was written");
        assert!(self.0.blocks.replace(block, &after, &before).unwrap());
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        self.0.is_lost.store(true, Ordering::Relaxed);
    }
}

#[derive(Debug)]
struct RecordingBlocks {
    blocks: Box<dyn Blocks>,
    /// Each write, as block, old contents and new contents.
    written: Mutex<Vec<(u64, String, String)>>,
    is_lost: AtomicBool,
}

impl RecordingBlocks {
    fn check(&self) -> Result<()> {
        if self.is_lost.load(Ordering::Relaxed) { Err(Error::other("the disk quorate-test is gone")) } else { Ok(()) }
    }
}

impl Blocks for RecordingBlocks {
    fn read(&self, block: u64) -> Result<Vec<u8>> {
        self.check()?;
        self.blocks.read(block)
    }

    fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool> {
        self.check()?;
        let is_replaced = self.blocks.replace(block, before, after)?;
        if is_replaced {
            self.written.lock().unwrap().push((block, before.into(), after.into()));
        }
        Ok(is_replaced)
    }
}

#[derive(Default, Debug)]
struct SimulatedBlocks(Mutex<BTreeMap<u64, String>>);

impl Blocks for SimulatedBlocks {
    fn read(&self, block: u64) -> Result<Vec<u8>> {
        Ok(self.0.lock().unwrap().get(&block).cloned().unwrap_or_default().into_bytes())
    }

    fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool> {
        let mut blocks = self.0.lock().unwrap();
        let current = blocks.entry(block).or_default();
        let is_same = current == before;
        if is_same {
            after.clone_into(current);
        }
        Ok(is_same)
    }
}

//! Single-block access to a SCSI disk: READ (16) and the atomic COMPARE AND WRITE (SBC-4 5.3, 5.16).

use crate::device::{Access, Device};
use crate::ioctl::{scsi_read, scsi_write};
use crate::reservation::DeviceError;
use crate::{Disk, Machine};
use std::io;

const READ_16: u8 = 0x88;
const COMPARE_AND_WRITE: u8 = 0x89;

pub(crate) struct BlockDevice {
    device: Device,
    block_bytes: usize,
}

impl BlockDevice {
    pub(crate) fn open(machine: &Machine, disk: &Disk) -> Result<BlockDevice, DeviceError> {
        Ok(BlockDevice { device: Device::open(disk, Access::Shared)?, block_bytes: machine.block_bytes(disk) })
    }

    /// Reads a block and strips its trailing zeros.
    pub(crate) fn read(&self, block: u64) -> Result<Vec<u8>, DeviceError> {
        let mut data = vec![0; self.block_bytes];
        self.device.scsi(scsi_read, &command(READ_16, block), &mut data)?;
        data.truncate(data.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1));
        Ok(data)
    }

    /// Atomically writes `after` if the block contains `before`. Returns false if it contains something else.
    pub(crate) fn compare_and_write(&self, block: u64, before: &str, after: &str) -> Result<bool, DeviceError> {
        if before.len().max(after.len()) > self.block_bytes {
            return Err(DeviceError::Io(io::Error::other("the data does not fit in one block")));
        }
        let mut data = vec![0; 2 * self.block_bytes];
        data[..before.len()].copy_from_slice(before.as_bytes());
        data[self.block_bytes..][..after.len()].copy_from_slice(after.as_bytes());
        self.device.scsi(scsi_write, &command(COMPARE_AND_WRITE, block), &mut data)
    }

    /// Like `compare_and_write`, but also returns true if the block already contains `after`: the response to an
    /// earlier try may have been lost.
    pub(crate) fn replace(&self, block: u64, before: &str, after: &str) -> Result<bool, DeviceError> {
        Ok(self.compare_and_write(block, before, after)? || self.read(block)? == after.as_bytes())
    }
}

/// Builds the command descriptor block for one block. Both commands have the length at the same offset.
fn command(opcode: u8, block: u64) -> [u8; 16] {
    let mut command = [0; 16];
    command[0] = opcode;
    command[2..10].copy_from_slice(&block.to_be_bytes());
    command[13] = 1;
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_addresses_one_block() {
        let expected = [0x89, 0, 0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 1, 0, 0];
        assert_eq!(command(COMPARE_AND_WRITE, 0x102), expected);
    }
}

//! An open SCSI or NVMe block device, and its implementation of [`Reservations`].

use crate::ioctl::{self, ScsiStatus};
use crate::reservation::{DeviceError, ReservationState, Reservations};
use crate::{Disk, Key};
use rustix::fs::{Mode, OFlags, open};
use rustix::io::Errno;
use std::fs::File;
use std::io;

/// Number of tries per command. The first responses may only report that another node has changed something (unit
/// attention).
const TRIES_MAX: usize = 5;
/// SCSI status codes (SAM-5 5.3).
const GOOD: u8 = 0;
const CHECK_CONDITION: u8 = 2;
const RESERVATION_CONFLICT: u8 = 0x18;
/// Sense keys (SPC-4 4.5.6).
const ILLEGAL_REQUEST: u8 = 5;
const MISCOMPARE: u8 = 0xE;
/// The PERSISTENT RESERVE IN opcode, followed by its service actions.
const RESERVE_IN: u8 = 0x5E;
const READ_KEYS: u8 = 0;
const READ_RESERVATION: u8 = 1;
/// Buffer size for READ KEYS: more than enough for all nodes with several paths each.
const KEYS_BYTES: usize = 8 + 8 * 1_000;
/// Mask for NVMe status codes that drops the retry bits, followed by the codes.
const NVME_STATUS: i32 = 0x7FF;
const NVME_INVALID_OPCODE: i32 = 0x1;
const NVME_OTHER_HOST_IDS: i32 = 0x18;
const NVME_CONFLICT: i32 = 0x83;

pub(crate) struct Device {
    file: File,
    /// The NVMe namespace id; `None` for SCSI.
    namespace: Option<u32>,
}

/// [`ioctl::scsi_read`] or [`ioctl::scsi_write`].
pub(crate) type ScsiCall = fn(&File, &[u8], &mut [u8]) -> io::Result<ScsiStatus>;

/// Open mode of a device. Mounted file systems, swap, LVM and RAID hold a disk or one of its partitions exclusively, in
/// any mount namespace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Access {
    Shared,
    /// Fails with [`Errno::BUSY`] if anything else holds the disk.
    Exclusive,
}

impl Device {
    pub(crate) fn open(disk: &Disk, access: Access) -> io::Result<Device> {
        let exclusive = if access == Access::Exclusive { OFlags::EXCL } else { OFlags::empty() };
        let flags = OFlags::RDONLY | OFlags::CLOEXEC | OFlags::NONBLOCK | exclusive;
        let file = File::from(open(disk.path(), flags, Mode::empty())?);
        Ok(Device { file, namespace: disk.namespace })
    }

    pub(crate) fn reread_partitions(&self) {
        // A failure is harmless if the disk has no partitions or they have not changed.
        let _ = ioctl::reread_partitions(&self.file);
    }

    /// Executes a SCSI command, with retries. Returns false on a miscompare.
    pub(crate) fn scsi(&self, call: ScsiCall, command: &[u8], data: &mut [u8]) -> Result<bool, DeviceError> {
        let mut last = None;
        for _ in 0..TRIES_MAX {
            match call(&self.file, command, data).map_err(ioctl_error)? {
                ScsiStatus { status: GOOD, host_status: 0, .. } => return Ok(true),
                ScsiStatus { status: CHECK_CONDITION, sense_key: MISCOMPARE, .. } => return Ok(false),
                ScsiStatus { status: CHECK_CONDITION, sense_key: ILLEGAL_REQUEST, .. } => {
                    return Err(DeviceError::Unsupported);
                }
                ScsiStatus { status: RESERVATION_CONFLICT, .. } => return Err(DeviceError::Conflict),
                other => last = Some(other),
            }
        }
        Err(DeviceError::Io(io::Error::other(format!("the disk does not answer: {last:?}"))))
    }

    /// Executes PERSISTENT RESERVE IN and returns the valid part of the buffer, without the header.
    fn reserve_in<'a>(&self, service_action: u8, buffer: &'a mut [u8]) -> Result<&'a [u8], DeviceError> {
        let [high, low] = (buffer.len() as u16).to_be_bytes();
        let command = [RESERVE_IN, service_action, 0, 0, 0, 0, 0, high, low, 0];
        if !self.scsi(ioctl::scsi_read, &command, buffer)? {
            return Err(DeviceError::Io(io::Error::other("the disk reported a miscompare for a read command")));
        }
        let (header, rest) = buffer.split_at(8);
        let length = u32::from_be_bytes([header[4], header[5], header[6], header[7]]) as usize;
        Ok(&rest[..length.min(rest.len())])
    }

    fn read_scsi(&self) -> Result<ReservationState, DeviceError> {
        let keys = parse_keys(self.reserve_in(READ_KEYS, &mut [0; KEYS_BYTES])?);
        let holder = parse_keys(self.reserve_in(READ_RESERVATION, &mut [0; 32])?).first().copied();
        Ok(ReservationState { keys, holder })
    }

    fn read_nvme(&self, namespace: u32) -> Result<ReservationState, DeviceError> {
        let mut buffer = [0; 16_384];
        for extended in [true, false] {
            match ioctl::nvme_report(&self.file, namespace, extended, &mut buffer).map_err(ioctl_error)? & NVME_STATUS {
                0 => return Ok(parse_nvme_report(&buffer, extended)),
                NVME_OTHER_HOST_IDS => {}
                NVME_INVALID_OPCODE => return Err(DeviceError::Unsupported),
                status => return Err(status_error(status)),
            }
        }
        Err(DeviceError::Unsupported)
    }
}

impl Reservations for Device {
    fn read(&mut self) -> Result<ReservationState, DeviceError> {
        match self.namespace {
            Some(namespace) => self.read_nvme(namespace),
            None => self.read_scsi(),
        }
    }

    fn register(&mut self, own: Key) -> Result<(), DeviceError> {
        match with_retries(|| ioctl::register(&self.file, own, false)) {
            // NVMe: this node has already registered a different key, so replace it.
            Err(DeviceError::Conflict) => with_retries(|| ioctl::register(&self.file, own, true)),
            other => other,
        }
    }

    fn unregister(&mut self, own: Key) -> Result<(), DeviceError> {
        match self.namespace {
            Some(namespace) => with_retries(|| ioctl::nvme_unregister(&self.file, namespace, own)),
            None => with_retries(|| ioctl::unregister(&self.file, own)),
        }
    }

    fn reserve(&mut self, own: Key) -> Result<(), DeviceError> {
        with_retries(|| ioctl::reserve(&self.file, own))
    }

    fn preempt(&mut self, own: Key, other: Key) -> Result<(), DeviceError> {
        with_retries(|| ioctl::preempt_and_abort(&self.file, own, other))
    }

    fn clear(&mut self, own: Key) -> Result<(), DeviceError> {
        with_retries(|| ioctl::clear(&self.file, own))
    }
}

fn with_retries(mut call: impl FnMut() -> io::Result<i32>) -> Result<(), DeviceError> {
    let mut status = 0;
    for _ in 0..TRIES_MAX {
        status = call().map_err(ioctl_error)?;
        if status == 0 {
            return Ok(());
        }
        // The kernel passes on the disk's status. For SCSI it is in the lowest byte.
        if status & 0xFF == i32::from(RESERVATION_CONFLICT) || status & NVME_STATUS == NVME_CONFLICT {
            return Err(DeviceError::Conflict);
        }
    }
    Err(status_error(status))
}

fn status_error(status: i32) -> DeviceError {
    DeviceError::Io(io::Error::other(format!("the disk returned status {status:#x}")))
}

fn ioctl_error(error: io::Error) -> DeviceError {
    match Errno::from_io_error(&error) {
        Some(Errno::OPNOTSUPP | Errno::NOTTY | Errno::INVAL) => DeviceError::Unsupported,
        _ => DeviceError::Io(error),
    }
}

fn parse_keys(bytes: &[u8]) -> Vec<Key> {
    bytes.as_chunks().0.iter().map(|key| Key(u64::from_be_bytes(*key))).collect()
}

/// Parses an NVMe reservation report: a header, then one entry per registered host with a flag for the holder. The
/// extended format has longer host ids and different offsets.
fn parse_nvme_report(report: &[u8], extended: bool) -> ReservationState {
    let (header, size, key_offset) = if extended { (64, 64, 8) } else { (24, 24, 16) };
    let count = usize::from(u16::from_le_bytes([report[5], report[6]]));
    let mut registered = ReservationState::default();
    for host in report[header..].chunks_exact(size).take(count) {
        let Some((key, _)) = host[key_offset..].split_first_chunk() else { break };
        let key = Key(u64::from_le_bytes(*key));
        registered.keys.push(key);
        if host[2] & 1 == 1 {
            registered.holder = Some(key);
        }
    }
    registered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nvme_report_yields_keys_and_holder() {
        for (extended, size, key_offset) in [(false, 24, 16), (true, 64, 8)] {
            let mut report = vec![0; 4_096];
            report[5] = 2;
            let header = if extended { 64 } else { 24 };
            for (number, key) in [0x11_u64, 0x22].into_iter().enumerate() {
                let at = header + number * size;
                report[at + 2] = u8::from(key == 0x22);
                report[at + key_offset..at + key_offset + 8].copy_from_slice(&key.to_le_bytes());
            }
            let expected = ReservationState { keys: vec![Key(0x11), Key(0x22)], holder: Some(Key(0x22)) };
            assert_eq!(parse_nvme_report(&report, extended), expected, "extended: {extended}");
        }
    }

    #[test]
    fn conflicts_are_detected_and_unit_attentions_retried() {
        for conflict in [0x18, 0x4083] {
            assert!(matches!(with_retries(|| Ok(conflict)), Err(DeviceError::Conflict)));
        }
        let mut statuses = [0x0800_0002, 0].into_iter();
        assert!(with_retries(|| Ok(statuses.next().unwrap_or(1))).is_ok());
        assert!(matches!(with_retries(|| Ok(2)), Err(DeviceError::Io(_))));
        assert!(matches!(with_retries(|| Err(Errno::OPNOTSUPP.into())), Err(DeviceError::Unsupported)));
    }
}

//! An open SCSI or NVMe block device, and its implementation of [`Reservations`].

use crate::reservation::{DeviceError, ReservationState, Reservations};
use crate::scsi_status::{ScsiOutcome, ScsiStatus};
use crate::{Disk, Key, ioctl};
use rustix::fs::{Mode, OFlags, open};
use rustix::io::Errno;
use std::fs::File;
use std::io;

/// Number of tries per command. The first responses may only report that something has changed (unit attention), such
/// as the reservation, the size or the state of a controller.
const TRIES_MAX: usize = 10;
/// The PERSISTENT RESERVE IN opcode, followed by its service actions.
const RESERVE_IN: u8 = 0x5E;
const READ_KEYS: u8 = 0;
const READ_RESERVATION: u8 = 1;
const REPORT_CAPABILITIES: u8 = 2;
/// The PERSISTENT RESERVE OUT opcode, followed by its service actions.
const RESERVE_OUT: u8 = 0x5F;
const REGISTER: u8 = 0;
const RESERVE: u8 = 1;
const CLEAR: u8 = 3;
const PREEMPT_AND_ABORT: u8 = 5;
const REGISTER_AND_IGNORE_KEY: u8 = 6;
/// The type of the reservation. SCSI numbers the types differently from `linux/pr.h`.
const WRITE_EXCLUSIVE_REGISTRANTS_ONLY: u8 = 5;
/// Buffer size for READ KEYS: more than enough for all nodes with several paths each.
const KEYS_BYTES: usize = 8 + 8 * 1_000;
/// Mask for NVMe status codes that drops the retry bits, followed by the codes.
const NVME_STATUS: i32 = 0x7FF;
const NVME_INVALID_OPCODE: i32 = 0x1;
const NVME_OTHER_HOST_IDS: i32 = 0x18;
const NVME_CONFLICT: i32 = 0x83;
/// Namespace not ready, and asymmetric access in transition.
const NVME_BUSY: [i32; 2] = [0x82, 0x303];
/// Newer kernels report a conflict with the SCSI status for it.
const KERNEL_CONFLICT: i32 = 0x18;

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
        Ok(Device { namespace: disk.namespace, ..Device::open_by_name(&disk.name, access)? })
    }

    /// Opens a partition or a stacked device.
    pub(crate) fn open_by_name(name: &str, access: Access) -> io::Result<Device> {
        let exclusive = if access == Access::Exclusive { OFlags::EXCL } else { OFlags::empty() };
        let flags = OFlags::RDONLY | OFlags::CLOEXEC | OFlags::NONBLOCK | exclusive;
        Ok(Device { file: File::from(open(format!("/dev/{name}"), flags, Mode::empty())?), namespace: None })
    }

    /// Makes the kernel forget what it has read of the disk, which another node may have changed since.
    pub(crate) fn invalidate(&self) -> io::Result<()> {
        ioctl::drop_cache(&self.file)?;
        // A failure is harmless: the device can have no partitions, or they are in use and so have not changed.
        let _ = ioctl::reread_partitions(&self.file);
        Ok(())
    }

    /// Executes a SCSI command. Returns false on a miscompare.
    pub(crate) fn scsi(&self, call: ScsiCall, command: &[u8], data: &mut [u8]) -> Result<bool, DeviceError> {
        let mut tries = 1;
        loop {
            let status = call(&self.file, command, data).map_err(ioctl_error)?;
            return match status.outcome() {
                ScsiOutcome::Good => Ok(true),
                ScsiOutcome::Miscompare => Ok(false),
                ScsiOutcome::UnitAttention if tries < TRIES_MAX => {
                    tries += 1;
                    continue;
                }
                ScsiOutcome::UnitAttention | ScsiOutcome::Busy => Err(DeviceError::Busy(status.to_string())),
                ScsiOutcome::Conflict => Err(DeviceError::Conflict),
                ScsiOutcome::Unsupported => Err(DeviceError::Unsupported),
                ScsiOutcome::Failed => Err(DeviceError::Io(io::Error::other(status.to_string()))),
            };
        }
    }

    /// Executes PERSISTENT RESERVE OUT. The kernel's calls for it do not return the sense data.
    fn reserve_out(&self, service_action: u8, own: Key, other: Key) -> Result<(), DeviceError> {
        let mut parameters = [0; 24];
        parameters[..8].copy_from_slice(&own.0.to_be_bytes());
        parameters[8..16].copy_from_slice(&other.0.to_be_bytes());
        // APTPL: the reservation survives a loss of power of the array.
        parameters[20] = matches!(service_action, REGISTER | REGISTER_AND_IGNORE_KEY).into();
        let has_type = matches!(service_action, RESERVE | PREEMPT_AND_ABORT);
        let reservation_type = if has_type { WRITE_EXCLUSIVE_REGISTRANTS_ONLY } else { 0 };
        let command = [RESERVE_OUT, service_action, reservation_type, 0, 0, 0, 0, 0, parameters.len() as u8, 0];
        self.scsi(ioctl::scsi_write, &command, &mut parameters).map(drop)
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

    /// Returns true if the disk says that it forgets its reservation at a loss of power. It refuses to register then.
    pub(crate) fn lacks_aptpl(&self) -> bool {
        let mut report = [0; 8];
        self.namespace.is_none()
            && self.reserve_in(REPORT_CAPABILITIES, &mut report).is_ok()
            && report[1] == 8
            && report[2] & 1 == 0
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
        if self.namespace.is_none() {
            return self.reserve_out(REGISTER_AND_IGNORE_KEY, Key(0), own);
        }
        match nvme_result(ioctl::register(&self.file, own, false)) {
            // This host has already registered a different key, so replace it.
            Err(DeviceError::Conflict) => nvme_result(ioctl::register(&self.file, own, true)),
            other => other,
        }
    }

    fn unregister(&mut self, own: Key) -> Result<(), DeviceError> {
        match self.namespace {
            Some(namespace) => nvme_result(ioctl::nvme_unregister(&self.file, namespace, own)),
            None => self.reserve_out(REGISTER, own, Key(0)),
        }
    }

    fn reserve(&mut self, own: Key) -> Result<(), DeviceError> {
        match self.namespace {
            Some(_) => nvme_result(ioctl::reserve(&self.file, own)),
            None => self.reserve_out(RESERVE, own, Key(0)),
        }
    }

    fn preempt(&mut self, own: Key, other: Key) -> Result<(), DeviceError> {
        match self.namespace {
            Some(_) => nvme_result(ioctl::preempt_and_abort(&self.file, own, other)),
            None => self.reserve_out(PREEMPT_AND_ABORT, own, other),
        }
    }

    fn clear(&mut self, own: Key) -> Result<(), DeviceError> {
        match self.namespace {
            Some(_) => nvme_result(ioctl::clear(&self.file, own)),
            None => self.reserve_out(CLEAR, own, Key(0)),
        }
    }
}

fn nvme_result(status: io::Result<i32>) -> Result<(), DeviceError> {
    match status.map_err(ioctl_error)? & NVME_STATUS {
        0 => Ok(()),
        KERNEL_CONFLICT | NVME_CONFLICT => Err(DeviceError::Conflict),
        status => Err(status_error(status)),
    }
}

fn status_error(status: i32) -> DeviceError {
    match NVME_BUSY.contains(&status) {
        true => DeviceError::Busy(format!("the disk is not ready (NVMe status {status:#x})")),
        false => DeviceError::Io(io::Error::other(format!("the disk returned status {status:#x}"))),
    }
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
    fn nvme_statuses_are_classified() {
        for conflict in [0x18, 0x4083] {
            assert!(matches!(nvme_result(Ok(conflict)), Err(DeviceError::Conflict)));
        }
        assert!(nvme_result(Ok(0)).is_ok());
        assert!(matches!(nvme_result(Ok(0x303)), Err(DeviceError::Busy(_))));
        assert!(matches!(nvme_result(Ok(2)), Err(DeviceError::Io(_))));
        assert!(matches!(nvme_result(Err(Errno::OPNOTSUPP.into())), Err(DeviceError::Unsupported)));
    }
}

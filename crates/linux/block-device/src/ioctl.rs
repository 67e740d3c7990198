//! Wrappers for the ioctls that no library covers safely: `linux/pr.h`, `scsi/sg.h`, `linux/nvme_ioctl.h`. Contains all
//! `unsafe` code of this crate.

#![allow(unsafe_code, reason = "see Cargo.toml")]

use crate::Key;
use crate::scsi_status::ScsiStatus;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

/// PR_WRITE_EXCLUSIVE_REG_ONLY.
const RESERVATION_TYPE: u32 = 3;
/// PR_FL_IGNORE_KEY.
const IGNORE_KEY: u32 = 1;
/// BLKRRPART of `linux/fs.h`.
const REREAD_PARTITIONS: u64 = 0x125F;
/// BLKFLSBUF of `linux/fs.h`.
const FLUSH_BUFFERS: u64 = 0x1261;
const SG_IO: u64 = 0x2285;
/// SG_DXFER_FROM_DEV.
const FROM_DEVICE: i32 = -3;
/// SG_DXFER_TO_DEV.
const TO_DEVICE: i32 = -2;
/// Command timeout, longer than a storage controller takes to fail over.
const TIMEOUT_MS: u32 = 30_000;

/// Layout of `struct pr_registration` and `struct pr_preempt`.
#[repr(C)]
struct TwoKeys {
    own: u64,
    other: u64,
    how: u32,
    flags: u32,
}

#[repr(C)]
struct OneKey {
    own: u64,
    how: u32,
    flags: u32,
}

/// `_IOW('p', number, T)`.
const fn write_request<T>(number: u64) -> u64 {
    1 << 30 | (size_of::<T>() as u64) << 16 | (b'p' as u64) << 8 | number
}

/// Issues an ioctl and returns the disk's status, or 0 on success.
///
/// # Safety
/// `request` must expect a `T`. Every pointer in `argument` must be valid for the length stored with it until this
/// function returns.
unsafe fn call<T>(device: &File, request: u64, argument: &mut T) -> io::Result<i32> {
    // SAFETY: guaranteed by the caller.
    let result = unsafe { libc::ioctl(device.as_raw_fd(), request as libc::Ioctl, &raw mut *argument) };
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

/// Registers `key` with an NVMe disk. `replaces` means that this host already has a key.
pub(crate) fn register(device: &File, key: Key, replaces: bool) -> io::Result<i32> {
    let mut argument = TwoKeys { own: replaces.into(), other: key.0, how: IGNORE_KEY, flags: 0 };
    // SAFETY: the argument matches `linux/pr.h` and contains no pointers.
    unsafe { call(device, write_request::<TwoKeys>(200), &mut argument) }
}

pub(crate) fn reserve(device: &File, key: Key) -> io::Result<i32> {
    let mut argument = OneKey { own: key.0, how: RESERVATION_TYPE, flags: 0 };
    // SAFETY: as above.
    unsafe { call(device, write_request::<OneKey>(201), &mut argument) }
}

pub(crate) fn preempt_and_abort(device: &File, own: Key, other: Key) -> io::Result<i32> {
    let mut argument = TwoKeys { own: own.0, other: other.0, how: RESERVATION_TYPE, flags: 0 };
    // SAFETY: as above.
    unsafe { call(device, write_request::<TwoKeys>(204), &mut argument) }
}

pub(crate) fn clear(device: &File, key: Key) -> io::Result<i32> {
    let mut argument = OneKey { own: key.0, how: 0, flags: 0 };
    // SAFETY: as above.
    unsafe { call(device, write_request::<OneKey>(205), &mut argument) }
}

/// Rereads the partition table, which another node may have changed.
pub(crate) fn reread_partitions(device: &File) -> io::Result<i32> {
    // SAFETY: the kernel ignores the argument.
    unsafe { call(device, REREAD_PARTITIONS, &mut 0_u64) }
}

/// Drops the cached blocks of a device, which another node may have overwritten.
pub(crate) fn drop_cache(device: &File) -> io::Result<i32> {
    // SAFETY: the kernel ignores the argument.
    unsafe { call(device, FLUSH_BUFFERS, &mut 0_u64) }
}

/// `struct sg_io_hdr`.
#[repr(C)]
struct ScsiCall {
    interface: i32,
    direction: i32,
    command_bytes: u8,
    sense_room: u8,
    pieces: u16,
    data_bytes: u32,
    data: *mut u8,
    command: *const u8,
    sense: *mut u8,
    timeout_ms: u32,
    flags: u32,
    pack_id: i32,
    user: *mut u8,
    status: u8,
    masked_status: u8,
    message_status: u8,
    sense_bytes: u8,
    host_status: u16,
    driver_status: u16,
    missing_bytes: i32,
    duration_ms: u32,
    info: u32,
}

/// Executes a SCSI command that transfers data from the disk into `buffer`.
pub(crate) fn scsi_read(device: &File, command: &[u8], buffer: &mut [u8]) -> io::Result<ScsiStatus> {
    scsi(device, command, FROM_DEVICE, buffer)
}

/// Executes a SCSI command that transfers `data` to the disk.
pub(crate) fn scsi_write(device: &File, command: &[u8], data: &mut [u8]) -> io::Result<ScsiStatus> {
    scsi(device, command, TO_DEVICE, data)
}

fn scsi(device: &File, command: &[u8], direction: i32, data: &mut [u8]) -> io::Result<ScsiStatus> {
    let mut sense = [0_u8; 32];
    let mut argument = ScsiCall {
        interface: i32::from(b'S'),
        direction,
        command_bytes: command.len() as u8,
        sense_room: sense.len() as u8,
        pieces: 0,
        data_bytes: data.len() as u32,
        data: data.as_mut_ptr(),
        command: command.as_ptr(),
        sense: sense.as_mut_ptr(),
        timeout_ms: TIMEOUT_MS,
        flags: 0,
        pack_id: 0,
        user: std::ptr::null_mut(),
        status: 0,
        masked_status: 0,
        message_status: 0,
        sense_bytes: 0,
        host_status: 0,
        driver_status: 0,
        missing_bytes: 0,
        duration_ms: 0,
        info: 0,
    };
    // SAFETY: the argument matches `scsi/sg.h`; its three pointers refer to live borrows and are passed with their
    // lengths.
    unsafe { call(device, SG_IO, &mut argument) }?;
    Ok(ScsiStatus::new(argument.status, argument.host_status, &sense))
}

/// `struct nvme_passthru_cmd`.
#[repr(C)]
#[derive(Default)]
struct NvmeCall {
    opcode: u8,
    flags: u8,
    reserved: u16,
    namespace: u32,
    words_2_3: [u32; 2],
    metadata: u64,
    data: u64,
    metadata_bytes: u32,
    data_bytes: u32,
    words_10_15: [u32; 6],
    timeout_ms: u32,
    result: u32,
}

/// Reads the NVMe reservation report into `buffer`, whose length must be a multiple of 4. `extended` selects the format
/// with long host ids.
pub(crate) fn nvme_report(device: &File, namespace: u32, extended: bool, buffer: &mut [u8]) -> io::Result<i32> {
    const RESERVATION_REPORT: u8 = 0x0E;
    let dwords = [buffer.len() as u32 / 4 - 1, extended.into()];
    nvme(device, namespace, RESERVATION_REPORT, dwords, buffer)
}

pub(crate) fn nvme_unregister(device: &File, namespace: u32, key: Key) -> io::Result<i32> {
    const RESERVATION_REGISTER: u8 = 0x0D;
    const UNREGISTER: u32 = 1;
    // The current key, followed by space for a new one.
    let mut keys = [0; 16];
    keys[..8].copy_from_slice(&key.0.to_le_bytes());
    nvme(device, namespace, RESERVATION_REGISTER, [UNREGISTER, 0], &mut keys)
}

/// Executes an NVMe I/O command. `dwords` are command dwords 10 and 11.
fn nvme(device: &File, namespace: u32, opcode: u8, dwords: [u32; 2], buffer: &mut [u8]) -> io::Result<i32> {
    // NVME_IOCTL_IO_CMD: _IOWR('N', 0x43, struct nvme_passthru_cmd).
    const REQUEST: u64 = 3 << 30 | (size_of::<NvmeCall>() as u64) << 16 | (b'N' as u64) << 8 | 0x43;
    let mut argument = NvmeCall {
        opcode,
        namespace,
        data: buffer.as_mut_ptr().expose_provenance() as u64,
        data_bytes: buffer.len() as u32,
        words_10_15: [dwords[0], dwords[1], 0, 0, 0, 0],
        timeout_ms: TIMEOUT_MS,
        ..NvmeCall::default()
    };
    // SAFETY: the argument matches `linux/nvme_ioctl.h`; its pointer refers to the borrowed buffer and is passed with
    // its length.
    unsafe { call(device, REQUEST, &mut argument) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values come from the kernel headers.
    #[test]
    fn struct_sizes_match_kernel_headers() {
        assert_eq!((size_of::<TwoKeys>(), size_of::<OneKey>(), size_of::<NvmeCall>()), (24, 16, 72));
        assert_eq!(write_request::<TwoKeys>(200), 0x4018_70C8);
        if cfg!(target_pointer_width = "64") {
            assert_eq!(size_of::<ScsiCall>(), 88);
        }
    }
}

//! The calls of the kernel that have no safe interface in a library: `linux/pr.h`, `scsi/sg.h`, `linux/nvme_ioctl.h`. All `unsafe` of this crate.

#![allow(unsafe_code, reason = "see Cargo.toml")]

use crate::Key;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

/// PR_WRITE_EXCLUSIVE_REG_ONLY.
const RESERVATION_TYPE: u32 = 3;
/// PR_FL_IGNORE_KEY.
const IGNORE_KEY: u32 = 1;
/// BLKRRPART of `linux/fs.h`.
const REREAD_PARTITIONS: u64 = 0x125F;
const SG_IO: u64 = 0x2285;
/// SG_DXFER_FROM_DEV.
const FROM_DEVICE: i32 = -3;
/// SG_DXFER_TO_DEV.
const TO_DEVICE: i32 = -2;
/// Longer than a controller takes to fail over.
const TIMEOUT_MS: u32 = 30_000;

/// What the kernel is told of a key, another one, and how.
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

/// A status of the disk, or 0.
///
/// # Safety
/// The kernel has to take a `T` with this request; every address in it has to be that of as many bytes as stand beside it, which live until this
/// returns.
unsafe fn call<T>(device: &File, request: u64, argument: &mut T) -> io::Result<i32> {
    // SAFETY: the caller's promise.
    let result = unsafe { libc::ioctl(device.as_raw_fd(), request as libc::Ioctl, &raw mut *argument) };
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

/// `replaces`: this path has a key already. NVMe has to be told, SCSI is not interested.
pub(crate) fn register(device: &File, key: Key, replaces: bool) -> io::Result<i32> {
    let mut argument = TwoKeys { own: replaces.into(), other: key.0, how: IGNORE_KEY, flags: 0 };
    // SAFETY: as `linux/pr.h` declares it, without addresses.
    unsafe { call(device, write_request::<TwoKeys>(200), &mut argument) }
}

/// Of SCSI: the kernel has NVMe replace the key by 0.
pub(crate) fn unregister(device: &File, key: Key) -> io::Result<i32> {
    let mut argument = TwoKeys { own: key.0, other: 0, how: 0, flags: 0 };
    // SAFETY: as above.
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

/// Another node may have changed them.
pub(crate) fn reread_partitions(device: &File) -> io::Result<i32> {
    // SAFETY: the kernel does not look at the argument.
    unsafe { call(device, REREAD_PARTITIONS, &mut 0_u64) }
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

/// How a SCSI command ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ScsiStatus {
    pub(crate) status: u8,
    /// The way to the disk is broken unless it is 0.
    pub(crate) host_status: u16,
    /// Why, if the disk says so.
    pub(crate) sense_key: u8,
}

/// Has the disk write into the buffer.
pub(crate) fn scsi_read(device: &File, command: &[u8], buffer: &mut [u8]) -> io::Result<ScsiStatus> {
    scsi(device, command, FROM_DEVICE, buffer)
}

/// Has the disk read the data.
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
    // SAFETY: as `scsi/sg.h` declares it; the three addresses are those of the borrowed bytes, with their lengths.
    unsafe { call(device, SG_IO, &mut argument) }?;
    // SPC-4 4.5: the two forms have it in different places.
    let sense_key = if sense[0] & 0x7E == 0x72 { sense[1] } else { sense[2] } & 0xF;
    Ok(ScsiStatus { status: argument.status, host_status: argument.host_status, sense_key })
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

/// Has the disk write its reservation report into the buffer, whose length is a multiple of 4. `extended`: with long ids of hosts.
pub(crate) fn nvme_report(device: &File, namespace: u32, extended: bool, buffer: &mut [u8]) -> io::Result<i32> {
    const RESERVATION_REPORT: u8 = 0x0E;
    let dwords = [buffer.len() as u32 / 4 - 1, extended.into()];
    nvme(device, namespace, RESERVATION_REPORT, dwords, buffer)
}

pub(crate) fn nvme_unregister(device: &File, namespace: u32, key: Key) -> io::Result<i32> {
    const RESERVATION_REGISTER: u8 = 0x0D;
    const UNREGISTER: u32 = 1;
    // The present key, and room for a new one.
    let mut keys = [0; 16];
    keys[..8].copy_from_slice(&key.0.to_le_bytes());
    nvme(device, namespace, RESERVATION_REGISTER, [UNREGISTER, 0], &mut keys)
}

/// `words`: the tenth and eleventh of the command.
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
    // SAFETY: as `linux/nvme_ioctl.h` declares it; the address is that of the borrowed buffer, with its length.
    unsafe { call(device, REQUEST, &mut argument) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As the headers of the kernel have them.
    #[test]
    fn struct_sizes_match_kernel_headers() {
        assert_eq!((size_of::<TwoKeys>(), size_of::<OneKey>(), size_of::<NvmeCall>()), (24, 16, 72));
        assert_eq!(write_request::<TwoKeys>(200), 0x4018_70C8);
        if cfg!(target_pointer_width = "64") {
            assert_eq!(size_of::<ScsiCall>(), 88);
        }
    }
}

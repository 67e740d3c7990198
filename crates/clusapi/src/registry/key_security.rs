//! Security descriptors of keys, stored and returned in self-relative form. They are not enforced: the cluster's access
//! list governs all keys (docs/c-differences.md).

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::marshal;
use crate::registry::key;
use crate::sys::*;
use bytes::Bytes;
use model::Win32Code;
use model::security::{self, DESCRIPTOR_BYTES_MAX, Descriptor, part};

/// Error for a buffer that is too small for the descriptor. WSFC's documentation names both this code and
/// ERROR_MORE_DATA.
const TOO_SMALL: Win32Code = Win32Code::ERROR_INSUFFICIENT_BUFFER;

/// The rights to, in order: read owner, group and DACL; change the DACL; change owner and group; access the SACL.
const READ_CONTROL: u32 = 0x2_0000;
const WRITE_DAC: u32 = 0x4_0000;
const WRITE_OWNER: u32 = 0x8_0000;
const ACCESS_SYSTEM_SECURITY: u32 = 0x100_0000;

const HEADER: usize = size_of::<SECURITY_DESCRIPTOR_RELATIVE>();
const SID_HEADER: usize = 8;
const ACL_HEADER: usize = 8;

exported! {
    /// Returns the requested parts in self-relative form. A null buffer queries the size.
    fn ClusterRegGetKeySecurity(
        hkey: HKEY,
        requestedinformation: u32,
        psecuritydescriptor: PSECURITY_DESCRIPTOR,
        lpcbsecuritydescriptor: *mut u32,
    ) -> long i32 {
        let key = key::get(hkey)?;
        let parts = check_parts(requestedinformation)?;
        check_not_null(lpcbsecuritydescriptor)?;
        if parts & !part::SACL != 0 {
            key.require(READ_CONTROL)?;
        }
        if parts & part::SACL != 0 {
            key.require(ACCESS_SYSTEM_SECURITY)?;
        }
        let stored = key.read()?.effective_security;
        let descriptor = Descriptor::parse(&stored)?;
        let selected = descriptor.select(parts);
        // If all parts are selected, return the bytes exactly as they were set.
        let bytes = if selected == descriptor { stored } else { selected.encode() };
        let capacity = std::mem::replace(&mut *lpcbsecuritydescriptor, marshal::len_u32(bytes.len())?) as usize;
        if psecuritydescriptor.is_null() {
            return Ok(());
        }
        if capacity < bytes.len() {
            return Err(Fail(TOO_SMALL));
        }
        std::ptr::copy_nonoverlapping(bytes.as_ptr(), psecuritydescriptor.cast(), bytes.len());
        Ok(())
    }

    /// Replaces the given parts of the key's effective descriptor. From then on the key has its own descriptor.
    fn ClusterRegSetKeySecurity | ClusterRegSetKeySecurityEx(
        hkey: HKEY,
        securityinformation: u32,
        psecuritydescriptor: PSECURITY_DESCRIPTOR,
    ) -> long i32 {
        let key = key::get(hkey)?;
        let parts = check_parts(securityinformation)?;
        key.cluster.access.require_full()?;
        for (mask, right) in
            [(part::DACL, WRITE_DAC), (part::OWNER | part::GROUP, WRITE_OWNER), (part::SACL, ACCESS_SYSTEM_SECURITY)]
        {
            if parts & mask != 0 {
                key.require(right)?;
            }
        }
        let bytes = read_descriptor(psecuritydescriptor.cast())?;
        let set = key.cluster.change(async |client| client.set_key_security(&key.path, Some(bytes), parts).await);
        key.check_deleted(set)
    }
}

fn check_parts(parts: u32) -> Win32Result<u32> {
    if parts == 0 || parts & !part::ALL != 0 { Err(INVALID) } else { Ok(parts) }
}

/// Copies a self-relative descriptor. Its length is not given, so it is taken to end with its last part.
///
/// # Safety
/// `at` is null or points to a complete descriptor.
unsafe fn read_descriptor(at: *const u8) -> Win32Result<Bytes> {
    check_not_null(at)?;
    // SAFETY: every descriptor starts with a header.
    let header = unsafe { &*at.cast::<[u8; HEADER]>() };
    let parts = security::offsets(header).ok_or(INVALID)?;
    let mut end = HEADER;
    for (part, offset) in parts {
        if offset == 0 {
            continue;
        }
        check_parameter((HEADER..DESCRIPTOR_BYTES_MAX).contains(&offset))?;
        // SAFETY: the part is at the offset in the header, and starts with its length.
        let length = unsafe {
            let start = at.add(offset);
            match part {
                part::OWNER | part::GROUP => SID_HEADER + 4 * usize::from(*start.add(1)),
                _ => ACL_HEADER.max(usize::from(u16::from_le_bytes([*start.add(2), *start.add(3)]))),
            }
        };
        end = end.max(offset + length);
    }
    // SAFETY: the descriptor extends to the end of its last part.
    Ok(Bytes::copy_from_slice(unsafe { std::slice::from_raw_parts(at, end) }))
}

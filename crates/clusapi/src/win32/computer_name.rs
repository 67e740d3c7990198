//! GetComputerName and GetComputerNameEx. A program with UseNetworkName gets the name of its group, unless it asks for
//! the physical one.

use crate::boundary::{Fail, INVALID, Win32Result, boolean};
use crate::ffi::marshal;
use crate::sys::{BOOL, PWSTR};
use model::{Win32Code, fold};
use std::env;
use std::ffi::{CStr, CString};
use std::ptr::{null, null_mut};

/// COMPUTER_NAME_FORMAT. Each format has a physical variant.
const NET_BIOS: i32 = 0;
const DNS_HOSTNAME: i32 = 1;
const DNS_DOMAIN: i32 = 2;
const DNS_FULLY_QUALIFIED: i32 = 3;
const PHYSICAL: i32 = 4;

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetComputerNameW(buffer: PWSTR, length: *mut u32) -> BOOL {
    const ERROR_BUFFER_OVERFLOW: Win32Code = Win32Code(111);
    // SAFETY: the caller guarantees that its pointers are valid.
    boolean(|| unsafe { write(&computer_name(NET_BIOS)?, buffer, length, ERROR_BUFFER_OVERFLOW) })
}

#[unsafe(no_mangle)]
pub unsafe extern "system" fn quorate_GetComputerNameExW(format: i32, buffer: PWSTR, length: *mut u32) -> BOOL {
    // SAFETY: the caller guarantees that its pointers are valid.
    boolean(|| unsafe { write(&computer_name(format)?, buffer, length, Win32Code::ERROR_MORE_DATA) })
}

/// The returned length includes the terminator only if the buffer is too small.
unsafe fn write(name: &str, buffer: PWSTR, length: *mut u32, too_small: Win32Code) -> Win32Result<bool> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let length = unsafe { length.as_mut() }.ok_or(INVALID)?;
    let needed = marshal::len_u32(name.encode_utf16().count() + 1)?;
    if buffer.is_null() || *length < needed {
        *length = needed;
        return Err(Fail(too_small));
    }
    // SAFETY: as above.
    unsafe { marshal::write_str(name, buffer, length) }.map(|()| true)
}

fn computer_name(format: i32) -> Win32Result<String> {
    let of_group = |variable| env::var(variable).ok().filter(|_| format & PHYSICAL == 0);
    let label = || physical_name().split('.').next().unwrap_or_default().to_owned();
    let full = || of_group("_CLUSTER_NETWORK_FQDN_").unwrap_or_else(|| qualified(physical_name()));
    Ok(match format & !PHYSICAL {
        NET_BIOS => of_group("_CLUSTER_NETWORK_NAME_").unwrap_or_else(label),
        DNS_HOSTNAME => of_group("_CLUSTER_NETWORK_HOSTNAME_").unwrap_or_else(label),
        DNS_DOMAIN => full().split_once('.').map_or("", |(_, domain)| domain).to_owned(),
        DNS_FULLY_QUALIFIED => full(),
        _ => return Err(INVALID),
    })
}

pub(crate) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// An application with UseNetworkName has a UTS namespace of its own, where only the name of its node is known.
fn physical_name() -> String {
    let host = host_name();
    let is_replaced = env::var("_CLUSTER_NETWORK_HOSTNAME_").is_ok_and(|name| fold::equals(&name, &host));
    env::var("QUORATE_NODE").ok().filter(|_| is_replaced).unwrap_or(host)
}

/// Adds the domain, if the resolver knows one.
fn qualified(name: String) -> String {
    let Some(query) = CString::new(name.as_str()).ok().filter(|_| !name.contains('.')) else { return name };
    // SAFETY: zeroes are valid hints, and the result is read only after a success and before it is freed.
    let canonical = unsafe {
        let (hints, mut found) = (libc::addrinfo { ai_flags: libc::AI_CANONNAME, ..std::mem::zeroed() }, null_mut());
        if libc::getaddrinfo(query.as_ptr(), null(), &raw const hints, &raw mut found) != 0 {
            return name;
        }
        let text = (*found).ai_canonname;
        let canonical = (!text.is_null()).then(|| CStr::from_ptr(text).to_string_lossy().into_owned());
        libc::freeaddrinfo(found);
        canonical
    };
    canonical.filter(|canonical| canonical.contains('.')).unwrap_or(name)
}

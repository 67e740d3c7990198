//! The timeout and the abilities of a watchdog device (`linux/watchdog.h`).

use std::fs::File;
use std::io::{Error, Result};
use std::os::fd::AsRawFd;

const WDIOC_SETTIMEOUT: libc::Ioctl = libc::_IOWR::<libc::c_int>(b'W' as u32, 6);
const WDIOC_GETTIMEOUT: libc::Ioctl = libc::_IOR::<libc::c_int>(b'W' as u32, 7);

const WDIOC_GETSUPPORT: libc::Ioctl = libc::_IOR::<Info>(b'W' as u32, 0);
const WDIOF_ALARMONLY: u32 = 0x0400;

/// `struct watchdog_info`
#[repr(C)]
#[derive(Default)]
pub struct Info {
    options: u32,
    firmware_version: u32,
    identity: [u8; 32],
}

impl Info {
    pub fn only_raises_an_alarm(&self) -> bool {
        self.options & WDIOF_ALARMONLY != 0
    }

    /// Returns the name that the driver gives itself.
    pub fn identity(&self) -> &[u8] {
        self.identity.split(|byte| *byte == 0).next().unwrap_or_default()
    }
}

pub fn info(device: &File) -> Result<Info> {
    let mut info = Info::default();
    // SAFETY: the request writes one `struct watchdog_info`, for which any bytes are valid.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    match unsafe { libc::ioctl(device.as_raw_fd(), WDIOC_GETSUPPORT, &raw mut info) } {
        -1 => Err(Error::last_os_error()),
        _ => Ok(info),
    }
}

/// Returns the timeout in seconds. Fails for a file that is no watchdog.
pub fn timeout(device: &File) -> Result<u32> {
    control(device, WDIOC_GETTIMEOUT, 0)
}

/// Asks for a timeout, which the driver may round.
pub fn set_timeout(device: &File, seconds: u32) -> Result<()> {
    control(device, WDIOC_SETTIMEOUT, seconds).map(drop)
}

fn control(device: &File, request: libc::Ioctl, mut value: u32) -> Result<u32> {
    // SAFETY: both requests read or write one `int`, and `value` outlives the call.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    match unsafe { libc::ioctl(device.as_raw_fd(), request, &raw mut value) } {
        -1 => Err(Error::last_os_error()),
        _ => Ok(value),
    }
}

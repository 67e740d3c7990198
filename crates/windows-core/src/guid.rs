//! The Win32 [`GUID`] type.

use crate::error::ERROR_INVALID_PARAMETER;
use crate::{Error, HRESULT, Result};
use core::fmt;
use std::io::Read;

/// A globally unique identifier, in the layout of the C interface.
#[repr(C)]
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct GUID {
    pub data1: u32,
    pub data2: u16,
    pub data3: u16,
    pub data4: [u8; 8],
}

impl GUID {
    /// Returns a random GUID, of version 4.
    pub fn new() -> Result<GUID> {
        let mut bytes = [0; 16];
        std::fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
        (bytes[6], bytes[8]) = (bytes[6] & 0x0F | 0x40, bytes[8] & 0x3F | 0x80);
        Ok(GUID::from_u128(u128::from_be_bytes(bytes)))
    }

    pub const fn zeroed() -> GUID {
        GUID::from_values(0, 0, 0, [0; 8])
    }

    pub const fn from_values(data1: u32, data2: u16, data3: u16, data4: [u8; 8]) -> GUID {
        GUID { data1, data2, data3, data4 }
    }

    pub const fn from_u128(uuid: u128) -> GUID {
        let bytes = uuid.to_be_bytes();
        let [a, b, c, d, e, f, g, h, data4 @ ..] = bytes;
        GUID {
            data1: u32::from_be_bytes([a, b, c, d]),
            data2: u16::from_be_bytes([e, f]),
            data3: u16::from_be_bytes([g, h]),
            data4,
        }
    }

    pub const fn to_u128(&self) -> u128 {
        ((self.data1 as u128) << 96)
            | ((self.data2 as u128) << 80)
            | ((self.data3 as u128) << 64)
            | u64::from_be_bytes(self.data4) as u128
    }
}

impl fmt::Debug for GUID {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [a, b, rest @ ..] = self.data4;
        write!(f, "{:08X}-{:04X}-{:04X}-{a:02X}{b:02X}-", self.data1, self.data2, self.data3)?;
        rest.iter().try_for_each(|byte| write!(f, "{byte:02X}"))
    }
}

impl From<u128> for GUID {
    fn from(uuid: u128) -> GUID {
        GUID::from_u128(uuid)
    }
}

impl From<GUID> for u128 {
    fn from(guid: GUID) -> u128 {
        guid.to_u128()
    }
}

/// Accepts what `Debug` prints, in either case.
impl TryFrom<&str> for GUID {
    type Error = Error;

    fn try_from(text: &str) -> Result<GUID> {
        let guid = u128::from_str_radix(&text.replace('-', ""), 16).ok().map(GUID::from_u128);
        guid.filter(|guid| format!("{guid:?}").eq_ignore_ascii_case(text))
            .ok_or_else(|| HRESULT::from_win32(ERROR_INVALID_PARAMETER).into())
    }
}

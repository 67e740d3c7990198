//! Raw pointers to NUL-terminated strings, and the literal macros `w!`, `s!` and `h!`.

use crate::HSTRING;
use std::string::{FromUtf8Error, FromUtf16Error};

macro_rules! pointers {
    ($($(#[$doc:meta])* $name:ident($pointer:ty) of $unit:ty, $null:expr;)*) => {$(
        $(#[$doc])*
        #[repr(transparent)]
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub struct $name(pub $pointer);

        impl $name {
            pub const fn from_raw(pointer: $pointer) -> $name {
                $name(pointer)
            }

            pub const fn null() -> $name {
                $name($null)
            }

            pub const fn as_ptr(&self) -> $pointer {
                self.0
            }

            pub const fn is_null(&self) -> bool {
                self.0.is_null()
            }

            /// Returns the length without the terminator.
            ///
            /// # Safety
            /// The pointer must refer to a NUL-terminated string.
            unsafe fn length(&self) -> usize {
                let mut length = 0;
                // SAFETY: every index up to and including that of the NUL is inside the string.
                while unsafe { *self.0.add(length) } != 0 {
                    length += 1;
                }
                length
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string that outlives the returned slice.
            unsafe fn units(&self) -> &[$unit] {
                // SAFETY: as above.
                unsafe { core::slice::from_raw_parts(self.0, self.length()) }
            }
        }

        impl Default for $name {
            fn default() -> $name {
                $name::null()
            }
        }
    )*};
}

pointers! {
    /// A pointer to a constant, NUL-terminated UTF-16 string.
    PCWSTR(*const u16) of u16, core::ptr::null();
    /// A pointer to a mutable, NUL-terminated UTF-16 string.
    PWSTR(*mut u16) of u16, core::ptr::null_mut();
    /// A pointer to a constant, NUL-terminated byte string.
    PCSTR(*const u8) of u8, core::ptr::null();
    /// A pointer to a mutable, NUL-terminated byte string.
    PSTR(*mut u8) of u8, core::ptr::null_mut();
}

macro_rules! wide {
    ($($name:ident)*) => {$(
        impl $name {
            /// Returns the UTF-16 code units without the terminator.
            ///
            /// # Safety
            /// The pointer must refer to a NUL-terminated string that outlives the returned slice.
            pub unsafe fn as_wide(&self) -> &[u16] {
                // SAFETY: as above.
                unsafe { self.units() }
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string.
            #[allow(clippy::inherent_to_string, clippy::wrong_self_convention, reason = "as windows-rs has it")]
            pub unsafe fn to_string(&self) -> Result<String, FromUtf16Error> {
                // SAFETY: as above.
                String::from_utf16(unsafe { self.units() })
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string.
            pub unsafe fn to_hstring(&self) -> HSTRING {
                // SAFETY: as above.
                HSTRING::from_wide(unsafe { self.units() })
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string.
            pub unsafe fn len(&self) -> usize {
                // SAFETY: as above.
                unsafe { self.length() }
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string.
            pub unsafe fn is_empty(&self) -> bool {
                // SAFETY: as above.
                unsafe { self.length() == 0 }
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string until the returned value has been formatted.
            pub unsafe fn display(&self) -> impl core::fmt::Display {
                // SAFETY: as above.
                String::from_utf16_lossy(unsafe { self.units() })
            }
        }
    )*};
}

wide!(PCWSTR PWSTR);

impl AsRef<PCWSTR> for PCWSTR {
    fn as_ref(&self) -> &PCWSTR {
        self
    }
}

macro_rules! narrow {
    ($($name:ident)*) => {$(
        impl $name {
            /// Returns the bytes without the terminator.
            ///
            /// # Safety
            /// The pointer must refer to a NUL-terminated string that outlives the returned slice.
            pub unsafe fn as_bytes(&self) -> &[u8] {
                // SAFETY: as above.
                unsafe { self.units() }
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string.
            #[allow(clippy::inherent_to_string, clippy::wrong_self_convention, reason = "as windows-rs has it")]
            pub unsafe fn to_string(&self) -> Result<String, FromUtf8Error> {
                // SAFETY: as above.
                String::from_utf8(unsafe { self.units() }.to_vec())
            }

            /// # Safety
            /// The pointer must refer to a NUL-terminated string until the returned value has been formatted.
            pub unsafe fn display(&self) -> impl core::fmt::Display {
                // SAFETY: as above.
                String::from_utf8_lossy(unsafe { self.units() })
            }
        }
    )*};
}

narrow!(PCSTR PSTR);

/// Converts a string literal to a [`PCWSTR`].
#[macro_export]
macro_rules! w {
    ($text:literal) => {{
        const TEXT: &[u16; $crate::imp::utf16_length($text) + 1] = &$crate::imp::utf16_z($text);
        $crate::PCWSTR::from_raw(TEXT.as_ptr())
    }};
}

/// Converts a string literal to a [`PCSTR`].
#[macro_export]
macro_rules! s {
    ($text:literal) => {{
        const TEXT: &[u8; $text.len() + 1] = &$crate::imp::ascii_z($text);
        $crate::PCSTR::from_raw(TEXT.as_ptr())
    }};
}

/// Converts a string literal to a `&'static` [`HSTRING`].
#[macro_export]
macro_rules! h {
    ($text:literal) => {{
        const UNITS: &[u16; $crate::imp::utf16_length($text) + 1] = &$crate::imp::utf16_z($text);
        static TEXT: $crate::HSTRING = $crate::HSTRING::from_terminated(UNITS);
        &TEXT
    }};
}

/// Decodes the UTF-8 character at `at`. Returns its code point and its length in bytes.
const fn decode(text: &[u8], at: usize) -> (u32, usize) {
    let lead = text[at];
    let (mut character, length) = match lead {
        0..0x80 => (lead as u32, 1),
        0x80..0xE0 => (lead as u32 & 0x1F, 2),
        0xE0..0xF0 => (lead as u32 & 0x0F, 3),
        _ => (lead as u32 & 0x07, 4),
    };
    let mut next = 1;
    while next < length {
        character = character << 6 | (text[at + next] as u32 & 0x3F);
        next += 1;
    }
    (character, length)
}

/// Returns the length of `text` in UTF-16 code units, without a terminator.
pub const fn utf16_length(text: &str) -> usize {
    let (text, mut at, mut units) = (text.as_bytes(), 0, 0);
    while at < text.len() {
        let (character, length) = decode(text, at);
        units += if character >= 0x1_0000 { 2 } else { 1 };
        at += length;
    }
    units
}

/// Encodes `text` as NUL-terminated UTF-16. `N` is the length including the terminator.
pub const fn utf16_z<const N: usize>(text: &str) -> [u16; N] {
    let (text, mut at, mut unit, mut units) = (text.as_bytes(), 0, 0, [0; N]);
    while at < text.len() {
        let (character, length) = decode(text, at);
        if character >= 0x1_0000 {
            units[unit] = (0xD800 + ((character - 0x1_0000) >> 10)) as u16;
            unit += 1;
            units[unit] = (0xDC00 + ((character - 0x1_0000) & 0x3FF)) as u16;
        } else {
            units[unit] = character as u16;
        }
        unit += 1;
        at += length;
    }
    assert!(unit + 1 == N);
    units
}

/// Copies `text` into a NUL-terminated array. `N` is the length including the terminator.
pub const fn ascii_z<const N: usize>(text: &str) -> [u8; N] {
    let (text, mut at, mut bytes) = (text.as_bytes(), 0, [0; N]);
    while at < text.len() {
        bytes[at] = text[at];
        at += 1;
    }
    bytes
}

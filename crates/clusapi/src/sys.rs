//! The C-side declarations, generated from the Windows metadata: types, constants, and a function pointer type for each
//! function.

#![allow(
    non_camel_case_types,
    non_snake_case,
    non_upper_case_globals,
    clippy::all,
    reason = "generated, with the names of WSFC"
)]

/// Converts an ASCII literal to a NUL-terminated UTF-16 constant.
macro_rules! w {
    ($text:literal) => {{
        const TEXT: &[u16; $text.len() + 1] = &wide($text);
        TEXT.as_ptr()
    }};
}

macro_rules! s {
    ($text:literal) => {
        concat!($text, "\0").as_ptr()
    };
}

const fn wide<const N: usize>(text: &str) -> [u16; N] {
    let (text, mut at, mut units) = (text.as_bytes(), 0, [0; N]);
    while at < text.len() {
        assert!(text[at].is_ascii());
        units[at] = text[at] as u16;
        at += 1;
    }
    units
}

/// A NUL-terminated byte string.
pub type PCSTR = *const u8;

impl Default for GUID {
    fn default() -> GUID {
        GUID::from_u128(0)
    }
}

include!(concat!(env!("OUT_DIR"), "/sys.rs"));

//! A replacement for `windows-core` on systems other than Windows: UTF-16 strings, errors, results and parameter
//! conversions.
//!
//! The generated bindings refer to it as `windows_core`, and programs as `windows::core`. The real crate compiles here
//! too, but it measures wide strings with libc, which assumes four-byte characters, and it has no last error. This
//! crate has the names and signatures of versions 0.59 to 0.62, as far as failover clustering programs use them.
//!
//! Out of scope: behaviour. The last error comes from the C library (`clusapi`), which must be linked.
//!
//! Start reading at [`PCWSTR`] and [`Error`].

#![cfg(not(windows))]
// The names follow windows-rs.
#![allow(clippy::upper_case_acronyms)]

mod boolean;
mod error;
mod guid;
mod hresult;
mod hstring;
mod link;
mod owned;
mod param;
mod strings;

pub use boolean::BOOL;
pub use error::Error;
pub use guid::GUID;
pub use hresult::HRESULT;
pub use hstring::HSTRING;
pub use owned::{Free, Owned};
pub use param::{Param, ParamValue};
pub use strings::{PCSTR, PCWSTR, PSTR, PWSTR};

/// The result of functions that fail with an [`Error`].
pub type Result<T> = core::result::Result<T, Error>;

/// Implementation details of this crate's macros.
#[doc(hidden)]
pub mod imp {
    pub use crate::strings::{ascii_z, utf16_length, utf16_z};
}

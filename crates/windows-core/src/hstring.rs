//! The owned UTF-16 string type [`HSTRING`].

use crate::PCWSTR;
use core::fmt;
use core::ops::Deref;
use std::borrow::Cow;
use std::ffi::{OsStr, OsString};
use std::path::Path;

/// An owned UTF-16 string that is always NUL-terminated.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HSTRING(Cow<'static, [u16]>);

impl HSTRING {
    pub const fn new() -> HSTRING {
        HSTRING(Cow::Borrowed(&[0]))
    }

    /// Wraps a static string, which must be NUL-terminated. Used by the `h!` macro.
    #[doc(hidden)]
    pub const fn from_terminated(text: &'static [u16]) -> HSTRING {
        assert!(!text.is_empty() && text[text.len() - 1] == 0);
        HSTRING(Cow::Borrowed(text))
    }

    pub fn from_wide(text: &[u16]) -> HSTRING {
        HSTRING(text.iter().copied().chain([0]).collect())
    }

    pub fn as_ptr(&self) -> *const u16 {
        self.0.as_ptr()
    }

    pub fn to_os_string(&self) -> OsString {
        self.to_string_lossy().into()
    }

    fn has_text(&self, text: &OsStr) -> bool {
        text.to_str().is_some_and(|text| self.iter().copied().eq(text.encode_utf16()))
    }

    pub fn to_string_lossy(&self) -> String {
        String::from_utf16_lossy(self)
    }
}

impl Default for HSTRING {
    fn default() -> HSTRING {
        HSTRING::new()
    }
}

impl Deref for HSTRING {
    type Target = [u16];

    fn deref(&self) -> &[u16] {
        &self.0[..self.0.len() - 1]
    }
}

macro_rules! comparisons {
    ($($text:ty),*) => {$(
        comparisons!(@pair HSTRING, $text);
        comparisons!(@pair HSTRING, &$text);
        comparisons!(@pair &HSTRING, $text);
    )*};
    (@pair $wide:ty, $text:ty) => {
        impl PartialEq<$text> for $wide {
            fn eq(&self, other: &$text) -> bool {
                self.has_text(OsStr::new(other))
            }
        }

        impl PartialEq<$wide> for $text {
            fn eq(&self, other: &$wide) -> bool {
                other.has_text(OsStr::new(self))
            }
        }
    };
}

comparisons!(str, String, OsStr, OsString);

impl fmt::Display for HSTRING {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_string_lossy())
    }
}

impl fmt::Debug for HSTRING {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.to_string_lossy())
    }
}

/// Bytes of a path that are not UTF-8 become U+FFFD.
macro_rules! conversions {
    ($($text:ty),*) => {$(
        impl From<$text> for HSTRING {
            fn from(text: $text) -> HSTRING {
                HSTRING(OsStr::new(&text).to_string_lossy().encode_utf16().chain([0]).collect())
            }
        }
    )*};
}

conversions!(&str, String, &String, &OsStr, OsString, &OsString, &Path);

impl From<&HSTRING> for OsString {
    fn from(text: &HSTRING) -> OsString {
        text.to_os_string()
    }
}

impl From<HSTRING> for OsString {
    fn from(text: HSTRING) -> OsString {
        text.to_os_string()
    }
}

impl From<&HSTRING> for PCWSTR {
    fn from(text: &HSTRING) -> PCWSTR {
        PCWSTR(text.as_ptr())
    }
}

impl TryFrom<&HSTRING> for String {
    type Error = std::string::FromUtf16Error;

    fn try_from(text: &HSTRING) -> Result<String, Self::Error> {
        String::from_utf16(text)
    }
}

impl TryFrom<HSTRING> for String {
    type Error = std::string::FromUtf16Error;

    fn try_from(text: HSTRING) -> Result<String, Self::Error> {
        String::try_from(&text)
    }
}

//! The Win32 [`BOOL`] type.

use crate::{Error, Result};

/// A Win32 boolean: 0 is false, and any other value is true.
#[repr(transparent)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[must_use]
pub struct BOOL(pub i32);

impl BOOL {
    pub fn as_bool(self) -> bool {
        self.0 != 0
    }

    /// Converts to a [`Result`]. False becomes the calling thread's last error.
    pub fn ok(self) -> Result<()> {
        if self.as_bool() { Ok(()) } else { Err(Error::from_thread()) }
    }

    /// Asserts that the value is true.
    ///
    /// # Panics
    /// Panics with the thread's last error if the value is false.
    #[track_caller]
    pub fn unwrap(self) {
        self.ok().unwrap();
    }

    /// Asserts that the value is true.
    ///
    /// # Panics
    /// Panics with `message` and the thread's last error if the value is false.
    #[track_caller]
    pub fn expect(self, message: &str) {
        self.ok().expect(message);
    }
}

impl From<bool> for BOOL {
    fn from(value: bool) -> BOOL {
        BOOL(i32::from(value))
    }
}

impl From<BOOL> for bool {
    fn from(value: BOOL) -> bool {
        value.as_bool()
    }
}

impl PartialEq<bool> for BOOL {
    fn eq(&self, other: &bool) -> bool {
        self.as_bool() == *other
    }
}

impl core::ops::Not for BOOL {
    type Output = BOOL;

    fn not(self) -> BOOL {
        BOOL::from(!self.as_bool())
    }
}

impl From<&bool> for BOOL {
    fn from(value: &bool) -> BOOL {
        BOOL::from(*value)
    }
}

impl From<&BOOL> for bool {
    fn from(value: &BOOL) -> bool {
        value.as_bool()
    }
}

impl PartialEq<BOOL> for bool {
    fn eq(&self, other: &BOOL) -> bool {
        other == self
    }
}

//! Values that are freed on drop.

use core::ops::{Deref, DerefMut};

/// A value, such as a handle, that must be freed explicitly.
pub trait Free {
    /// Frees the value.
    ///
    /// # Safety
    /// The value must be valid, and must not be used afterwards.
    unsafe fn free(&mut self);
}

/// Owns a value and frees it on drop.
#[repr(transparent)]
#[derive(Debug, PartialEq, Eq, Default)]
pub struct Owned<T: Free>(T);

impl<T: Free> Owned<T> {
    /// Takes ownership of `value`.
    ///
    /// # Safety
    /// Nothing else may free the value.
    pub unsafe fn new(value: T) -> Owned<T> {
        Owned(value)
    }
}

impl<T: Free> Drop for Owned<T> {
    fn drop(&mut self) {
        // SAFETY: the caller of `new` guaranteed that nothing else frees the value.
        unsafe { self.0.free() };
    }
}

impl<T: Free> Deref for Owned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Free> DerefMut for Owned<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

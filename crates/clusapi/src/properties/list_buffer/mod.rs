//! Property lists as callers hand them over, and as they want them back.

#[cfg(test)]
pub mod guarded;
#[cfg(test)]
mod malformed_tests;

use crate::boundary::{Fail, Win32Result};
use crate::ffi::marshal;
use crate::sys::CLUSTER_PROPERTY_FORMAT;
use core::ffi::c_void;
use model::Win32Code;
use model::property_list::{ListError, ListErrorKind, PropertyValue, RawProperties, RawProperty, RawValue};

/// The bytes of a list; none of null.
///
/// # Safety
/// Null, or so many bytes.
pub unsafe fn input_bytes<'a>(list: *const c_void, size: u32) -> Option<&'a [u8]> {
    // SAFETY: as above.
    (!list.is_null()).then(|| unsafe { std::slice::from_raw_parts(list.cast(), size as usize) })
}

/// The properties that a caller wants to have set. One that says it is longer than its buffer is ERROR_INSUFFICIENT_BUFFER.
pub fn parse_input(list: &[u8]) -> Win32Result<Vec<RawProperty<'_>>> {
    let code = |error: ListError| {
        Fail(match error.kind {
            ListErrorKind::Truncated => Win32Code::ERROR_INSUFFICIENT_BUFFER,
            ListErrorKind::MissingName => Win32Code::ERROR_INVALID_PARAMETER,
            ListErrorKind::Other => Win32Code::ERROR_INVALID_DATA,
        })
    };
    RawProperties::new(list).map_err(code)?.collect::<Result<_, _>>().map_err(code)
}

/// A value, if it is of this format and has data.
pub fn decode_as(value: &RawValue<'_>, format: CLUSTER_PROPERTY_FORMAT) -> Option<PropertyValue> {
    let value = value.read().ok().filter(|_| value.format().map(i32::from) == Some(format))?;
    (!matches!(value, PropertyValue::Empty(_))).then_some(value)
}

/// Gives a number to a caller who may not want it.
///
/// # Safety
/// Null, or a place for a number of the value's format.
pub unsafe fn put_number<T>(value: &PropertyValue, out: *mut T) {
    let data = value.data();
    assert_eq!(data.len(), size_of::<T>(), "{value:?}");
    if !out.is_null() {
        // SAFETY: as above. Numbers of C, and FILETIME, are their bytes.
        unsafe { std::ptr::copy_nonoverlapping(data.as_ptr(), out.cast(), data.len()) };
    }
}

/// The caller's buffer for a list, and the places for its two sizes.
pub struct OutputBuffer {
    buffer: *mut u8,
    capacity: usize,
    /// Of the list; 0 unless it is there.
    returned: *mut u32,
    /// What it takes; 0 unless the buffer is too small.
    required: *mut u32,
}

impl OutputBuffer {
    /// Tells two zeros, for whatever happens before there is a list.
    ///
    /// # Safety
    /// Each is null or points at what it says, until the list is written.
    pub unsafe fn new<T>(buffer: *mut T, capacity: u32, returned: *mut u32, required: *mut u32) -> OutputBuffer {
        // SAFETY: as above.
        unsafe {
            marshal::put(returned, 0);
            marshal::put(required, 0);
        }
        let capacity = if buffer.is_null() { 0 } else { capacity as usize };
        OutputBuffer { buffer: buffer.cast(), capacity, returned, required }
    }

    /// All of it, or nothing.
    pub fn write(self, list: &[u8]) -> Win32Result<()> {
        if self.returned.is_null() || self.required.is_null() {
            return Err(Fail(Win32Code::ERROR_BAD_ARGUMENTS));
        }
        let size = marshal::len_u32(list.len())?;
        // SAFETY: what was promised when this was made; not more is written than fits.
        unsafe {
            if list.len() > self.capacity {
                self.required.write(size);
                return Err(Fail(Win32Code::ERROR_MORE_DATA));
            }
            std::ptr::copy_nonoverlapping(list.as_ptr(), self.buffer, list.len());
            self.returned.write(size);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::property_list::{ListedProperty, encode_property_list};

    #[test]
    fn list_is_written_whole_or_not_at_all() {
        let write = |capacity: u32| {
            let (mut buffer, mut returned, mut required) = ([9_u8; 8], 7, 7);
            // SAFETY: the buffer has room for more than any capacity below.
            let output =
                unsafe { OutputBuffer::new(buffer.as_mut_ptr(), capacity, &raw mut returned, &raw mut required) };
            let result = output.write(&[1, 2, 3, 4]);
            (result, buffer[..5].to_vec(), returned, required)
        };
        let more = Err(Fail(Win32Code::ERROR_MORE_DATA));
        assert_eq!(write(4), (Ok(()), vec![1, 2, 3, 4, 9], 4, 0));
        assert_eq!(write(3), (more, vec![9; 5], 0, 4));
        let (mut returned, mut required) = (7, 7);
        // SAFETY: null, or a place for a number.
        unsafe {
            let nowhere = std::ptr::null_mut::<u8>();
            assert_eq!(OutputBuffer::new(nowhere, 99, &raw mut returned, &raw mut required).write(&[1]), more);
            assert_eq!((returned, required), (0, 1));
            let refused = Err(Fail(Win32Code::ERROR_BAD_ARGUMENTS));
            assert_eq!(OutputBuffer::new(nowhere, 0, &raw mut returned, std::ptr::null_mut()).write(&[1]), refused);
            assert_eq!(input_bytes(std::ptr::null(), 9), None);
        }
    }

    #[test]
    fn malformed_lists_map_to_error_codes() {
        let property = ListedProperty { name: "A".into(), values: vec![PropertyValue::Dword(1)] };
        let list = encode_property_list(&[property]).to_vec();
        assert_eq!(parse_input(&list).map(|properties| properties.len()), Ok(1));
        let code = |list: &[u8]| parse_input(list).map(|_| ()).map_err(|Fail(code)| code);
        for length in 0..list.len() {
            assert_eq!(code(&list[..length]), Err(Win32Code::ERROR_INSUFFICIENT_BUFFER), "{length}");
        }
        let changed = |at: usize| {
            let mut list = list.clone();
            list[at] ^= 1;
            list
        };
        assert_eq!(code(&changed(4)), Err(Win32Code::ERROR_INVALID_PARAMETER));
        assert_eq!(code(&changed(14)), Err(Win32Code::ERROR_INVALID_DATA), "the name's NUL");
    }
}

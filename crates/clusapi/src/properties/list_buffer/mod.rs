//! The caller's input and output buffers for property lists.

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

/// Returns the caller's list as a slice, or `None` for null.
///
/// # Safety
/// `list` is null or valid for `size` bytes.
pub unsafe fn input_bytes<'a>(list: *const c_void, size: u32) -> Option<&'a [u8]> {
    // SAFETY: as above.
    (!list.is_null()).then(|| unsafe { std::slice::from_raw_parts(list.cast(), size as usize) })
}

/// Parses the properties that a caller wants to set. A list that extends past its buffer yields
/// ERROR_INSUFFICIENT_BUFFER.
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

/// Decodes a value if it has this format and is not empty.
pub fn decode_as(value: &RawValue<'_>, format: CLUSTER_PROPERTY_FORMAT) -> Option<PropertyValue> {
    let value = value.read().ok().filter(|_| value.format().map(i32::from) == Some(format))?;
    (!matches!(value, PropertyValue::Empty(_))).then_some(value)
}

/// Writes a numeric value to `out`, unless `out` is null.
///
/// # Safety
/// `out` is null or valid for a number of the value's format.
pub unsafe fn put_number<T>(value: &PropertyValue, out: *mut T) {
    let data = value.data();
    assert_eq!(data.len(), size_of::<T>(), "{value:?}");
    if !out.is_null() {
        // SAFETY: as above. C integers and FILETIME are plain bytes.
        unsafe { std::ptr::copy_nonoverlapping(data.as_ptr(), out.cast(), data.len()) };
    }
}

/// The caller's output buffer for a list, and the pointers for its two sizes.
pub struct OutputBuffer {
    buffer: *mut u8,
    capacity: usize,
    /// Receives the size of the list; 0 unless the list was written.
    returned: *mut u32,
    /// Receives the required size; 0 unless the buffer is too small.
    required: *mut u32,
}

impl OutputBuffer {
    /// Zeroes both sizes, so that they are defined if the call fails early.
    ///
    /// # Safety
    /// Each pointer is null or stays valid until the list is written.
    pub unsafe fn new<T>(buffer: *mut T, capacity: u32, returned: *mut u32, required: *mut u32) -> OutputBuffer {
        // SAFETY: as above.
        unsafe {
            marshal::put(returned, 0);
            marshal::put(required, 0);
        }
        let capacity = if buffer.is_null() { 0 } else { capacity as usize };
        OutputBuffer { buffer: buffer.cast(), capacity, returned, required }
    }

    /// Writes the whole list, or nothing if it does not fit.
    pub fn write(self, list: &[u8]) -> Win32Result<()> {
        if self.returned.is_null() || self.required.is_null() {
            return Err(Fail(Win32Code::ERROR_BAD_ARGUMENTS));
        }
        let size = marshal::len_u32(list.len())?;
        // SAFETY: guaranteed by the contract of `new`; the write stays within the buffer.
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
            // SAFETY: the buffer is larger than any capacity below.
            let output =
                unsafe { OutputBuffer::new(buffer.as_mut_ptr(), capacity, &raw mut returned, &raw mut required) };
            let result = output.write(&[1, 2, 3, 4]);
            (result, buffer[..5].to_vec(), returned, required)
        };
        let more = Err(Fail(Win32Code::ERROR_MORE_DATA));
        assert_eq!(write(4), (Ok(()), vec![1, 2, 3, 4, 9], 4, 0));
        assert_eq!(write(3), (more, vec![9; 5], 0, 4));
        let (mut returned, mut required) = (7, 7);
        // SAFETY: each pointer is null or valid.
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

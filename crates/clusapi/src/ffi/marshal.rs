//! Texts and buffers that cross the boundary.

use crate::boundary::{Fail, Win32Result};
use core::ffi::c_void;
use model::Win32Code;

/// A text that the caller gives; null is ERROR_INVALID_PARAMETER.
///
/// # Safety
/// Null, or a text that ends in a NUL.
pub unsafe fn read_str(text: *const u16) -> Win32Result<String> {
    // SAFETY: as above.
    unsafe { read_opt_str(text) }?.ok_or(Fail(Win32Code::ERROR_INVALID_PARAMETER))
}

/// As [`read`], where null means something.
///
/// # Safety
/// Null, or a text that ends in a NUL.
pub unsafe fn read_opt_str(text: *const u16) -> Win32Result<Option<String>> {
    // SAFETY: as above.
    let units = unsafe { wide_slice(text) };
    let text = units.map(String::from_utf16).transpose();
    text.map_err(|_| Fail(Win32Code::ERROR_INVALID_PARAMETER))
}

/// The characters of a text, without its NUL; none of null.
///
/// # Safety
/// Null, or a text that ends in a NUL.
pub unsafe fn wide_slice<'a>(text: *const u16) -> Option<&'a [u16]> {
    if text.is_null() {
        return None;
    }
    let mut length = 0;
    // SAFETY: every place up to the NUL is in the text.
    unsafe {
        while *text.add(length) != 0 {
            length += 1;
        }
        Some(std::slice::from_raw_parts(text, length))
    }
}

/// Gives a text to a caller who says in `length` how many characters fit, with the terminator, and learns there how many there are, without it.
/// A null buffer asks for the length alone, and is answered with success. What does not fit is cut, and ERROR_MORE_DATA.
///
/// # Safety
/// Each is null or points at what it says.
pub unsafe fn write_str(text: &str, buffer: *mut u16, length: *mut u32) -> Win32Result<()> {
    if length.is_null() {
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    }
    let units: Vec<u16> = text.encode_utf16().collect();
    // SAFETY: as above; not more is written than fits.
    unsafe {
        let capacity = *length as usize;
        *length = len_u32(units.len())?;
        if buffer.is_null() {
            return Ok(());
        }
        let is_complete = units.len() < capacity;
        let copied = units.len().min(capacity.saturating_sub(1));
        if capacity > 0 {
            std::ptr::copy_nonoverlapping(units.as_ptr(), buffer, copied);
            *buffer.add(copied) = 0;
        }
        if is_complete { Ok(()) } else { Err(Fail(Win32Code::ERROR_MORE_DATA)) }
    }
}

/// As [`write`], where the caller need not want it: null for both is no error.
///
/// # Safety
/// Each is null or points at what it says.
pub unsafe fn write_opt_str(text: &str, buffer: *mut u16, length: *mut u32) -> Win32Result<()> {
    if buffer.is_null() && length.is_null() {
        return Ok(());
    }
    // SAFETY: as above.
    unsafe { write_str(text, buffer, length) }
}

/// Gives texts to a caller that counts the terminator also in the lengths that it gets: all of them, or none and ERROR_MORE_DATA when one does not
/// fit. It gets every length in either case. A null buffer asks for the length alone.
///
/// # Safety
/// Each is null or points at what it says.
pub unsafe fn write_strs<const N: usize>(texts: [(&str, *mut u16, *mut u32); N]) -> Win32Result<()> {
    if texts.iter().any(|(_, _, length)| length.is_null()) {
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    }
    let texts = texts.map(|(text, buffer, length)| (to_wide(text), buffer, length));
    // SAFETY: as above.
    let fits = texts.each_ref().map(|(units, buffer, length)| unsafe {
        let capacity = length.read() as usize;
        buffer.is_null() || units.len() <= capacity
    });
    for (units, _, length) in &texts {
        // SAFETY: as above.
        unsafe { length.write(len_u32(units.len())?) };
    }
    if fits.contains(&false) {
        return Err(Fail(Win32Code::ERROR_MORE_DATA));
    }
    for (units, buffer, _) in texts.iter().filter(|(_, buffer, _)| !buffer.is_null()) {
        // SAFETY: as above; it fits.
        unsafe { std::ptr::copy_nonoverlapping(units.as_ptr(), *buffer, units.len()) };
    }
    Ok(())
}

/// Gives one number to a caller who may not want it.
///
/// # Safety
/// Null, or it points at a place for it.
pub unsafe fn put<T>(out: *mut T, value: T) {
    if !out.is_null() {
        // SAFETY: as above.
        unsafe { out.write(value) };
    }
}

/// As [`put`], where the caller has to want it.
///
/// # Safety
/// Null, or it points at a place for it.
pub unsafe fn put_required<T>(out: *mut T, value: T) -> Win32Result<()> {
    if out.is_null() {
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    }
    // SAFETY: as above.
    unsafe { out.write(value) };
    Ok(())
}

/// Memory for a caller, which frees it with LocalFree. Freed when it never does.
pub struct LocalMem(*mut c_void);

impl LocalMem {
    /// A copy; also of nothing, so that null is never an answer.
    pub fn copy(bytes: &[u8]) -> Win32Result<LocalMem> {
        // SAFETY: the C library's allocator takes every size, and what it gives has room for all.
        unsafe {
            let memory = libc::malloc(bytes.len().max(1));
            if memory.is_null() {
                return Err(Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY));
            }
            std::ptr::copy_nonoverlapping(bytes.as_ptr(), memory.cast(), bytes.len());
            Ok(LocalMem(memory))
        }
    }

    pub fn text(text: &str) -> Win32Result<LocalMem> {
        LocalMem::copy(&wide_bytes(text))
    }

    /// From now on it is the caller's.
    pub fn into_raw<T>(self) -> *mut T {
        std::mem::ManuallyDrop::new(self).0.cast()
    }
}

impl Drop for LocalMem {
    fn drop(&mut self) {
        // SAFETY: it is of this allocator, and nobody else has it.
        unsafe { libc::free(self.0) };
    }
}

/// Gives a copy to a caller who may not want it.
///
/// # Safety
/// Null, or it points at a place for a pointer.
pub unsafe fn put_copy<T>(out: *mut *mut T, bytes: &[u8]) -> Win32Result<()> {
    if !out.is_null() {
        let copy = LocalMem::copy(bytes)?;
        // SAFETY: as above.
        unsafe { out.write(copy.into_raw()) };
    }
    Ok(())
}

/// Gives memory to a caller who may not want it, and frees what was in the place.
///
/// # Safety
/// Null, or it points at null or at memory that LocalFree frees.
pub unsafe fn replace<T>(out: *mut *mut T, new: LocalMem) {
    if !out.is_null() {
        // SAFETY: as above.
        unsafe { libc::free(out.replace(new.into_raw()).cast()) };
    }
}

/// A text as C has it, with its NUL.
pub fn to_wide(text: &str) -> Vec<u16> {
    text.encode_utf16().chain([0]).collect()
}

/// [`units`] as bytes.
pub fn wide_bytes(text: &str) -> Vec<u8> {
    text.encode_utf16().chain([0]).flat_map(u16::to_le_bytes).collect()
}

/// MULTI_SZ as bytes: each with its NUL, and one more.
pub fn multi_sz_bytes<T: AsRef<str>>(texts: impl IntoIterator<Item = T>) -> Vec<u8> {
    texts.into_iter().flat_map(|text| wide_bytes(text.as_ref())).chain([0, 0]).collect()
}

/// A length as C counts.
pub fn len_u32(length: usize) -> Win32Result<u32> {
    u32::try_from(length).map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MORE: Win32Result<()> = Err(Fail(Win32Code::ERROR_MORE_DATA));

    fn written(text: &str, capacity: u32) -> (Win32Result<()>, Vec<u16>, u32) {
        let (mut buffer, mut length) = ([0xFFFF_u16; 8], capacity);
        // SAFETY: the buffer has room for more than any capacity below.
        let result = unsafe { write_str(text, buffer.as_mut_ptr(), &raw mut length) };
        (result, buffer[..capacity as usize + 1].to_vec(), length)
    }

    #[test]
    fn write_respects_capacity() {
        assert_eq!(written("Web", 4), (Ok(()), vec![87, 101, 98, 0, 0xFFFF], 3));
        assert_eq!(written("Web", 5).0, Ok(()));
        assert_eq!(written("Web", 3), (MORE, vec![87, 101, 0, 0xFFFF], 3));
        assert_eq!(written("Web", 1), (MORE, vec![0, 0xFFFF], 3));
        assert_eq!(written("Web", 0), (MORE, vec![0xFFFF], 3));
        assert_eq!(written("", 1), (Ok(()), vec![0, 0xFFFF], 0));
        // A character of two units counts as two.
        assert_eq!(written("\u{1F980}", 3).2, 2);
    }

    #[test]
    fn null_buffer_queries_length() {
        let mut length = 0;
        // SAFETY: null buffers.
        unsafe {
            assert_eq!(write_str("Web", std::ptr::null_mut(), &raw mut length), Ok(()));
            assert_eq!(length, 3);
            let refused = Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
            assert_eq!(write_str("Web", std::ptr::null_mut(), std::ptr::null_mut()), refused);
            assert_eq!(write_opt_str("Web", std::ptr::null_mut(), std::ptr::null_mut()), Ok(()));
            let mut buffer = [0; 4];
            assert_eq!(write_opt_str("Web", buffer.as_mut_ptr(), std::ptr::null_mut()), refused);
        }
    }

    #[test]
    fn copies_go_to_optional_outputs() {
        let mut out = std::ptr::null_mut::<u16>();
        // SAFETY: the place holds null or what it was given.
        unsafe {
            assert_eq!(put_copy(&raw mut out, &wide_bytes("Web")), Ok(()));
            assert_eq!(read_str(out), Ok("Web".to_owned()));
            replace(&raw mut out, LocalMem::text("").expect("memory"));
            assert_eq!(read_str(out), Ok(String::new()));
            libc::free(out.cast());
            assert_eq!(put_copy(std::ptr::null_mut::<*mut u16>(), &[1]), Ok(()));
            replace(std::ptr::null_mut::<*mut u16>(), LocalMem::text("").expect("memory"));
        }
    }

    #[test]
    fn strings_are_written_all_or_nothing() {
        let untouched = [0xFFFF_u16; 6];
        for (capacities, expected) in
            [([4, 5], Ok(())), ([9, 9], Ok(())), ([3, 9], MORE), ([9, 4], MORE), ([0, 0], MORE)]
        {
            let (mut first, mut second, mut lengths) = (untouched, untouched, capacities);
            let [one, two] = lengths.each_mut().map(|length| &raw mut *length);
            // SAFETY: the buffers have room for both texts.
            let result = unsafe { write_strs([("Web", first.as_mut_ptr(), one), ("Shop", second.as_mut_ptr(), two)]) };
            assert_eq!((result, lengths), (expected, [4, 5]), "{capacities:?}");
            let written = ([87, 101, 98, 0, 0xFFFF, 0xFFFF], [83, 104, 111, 112, 0, 0xFFFF]);
            assert_eq!((first, second), if result.is_ok() { written } else { (untouched, untouched) });
        }
        let (mut length, mut buffer) = (0, untouched);
        let null = std::ptr::null_mut();
        // SAFETY: null buffers, and one that is not to be written.
        unsafe {
            assert_eq!(write_strs([("Web", null, &raw mut length)]), Ok(()));
            assert_eq!(length, 4);
            let refused =
                write_strs([("Web", buffer.as_mut_ptr(), &raw mut length), ("Shop", null, std::ptr::null_mut())]);
            assert_eq!(refused, Err(Fail(Win32Code::ERROR_INVALID_PARAMETER)));
        }
        assert_eq!((length, buffer), (4, untouched));
    }

    #[test]
    fn null_and_invalid_utf16_are_rejected() {
        let refused = Fail(Win32Code::ERROR_INVALID_PARAMETER);
        // SAFETY: null, or ended by NUL.
        unsafe {
            assert_eq!(read_str(std::ptr::null()), Err(refused));
            assert_eq!(read_opt_str(std::ptr::null()), Ok(None));
            assert_eq!(read_str([0xD800_u16, 0].as_ptr()), Err(refused));
            assert_eq!(read_str([87_u16, 0].as_ptr()), Ok("W".to_owned()));
        }
    }
}

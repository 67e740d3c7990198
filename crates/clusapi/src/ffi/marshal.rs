//! Marshals UTF-16 strings, output parameters and caller-owned memory across the C boundary.

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null, check_parameter};
use core::ffi::c_void;
use model::Win32Code;

pub use model::value_list::wide as wide_bytes;

/// Reads a string argument. Null yields ERROR_INVALID_PARAMETER.
///
/// # Safety
/// `text` is null or NUL-terminated.
pub unsafe fn read_str(text: *const u16) -> Win32Result<String> {
    // SAFETY: as above.
    unsafe { read_opt_str(text) }?.ok_or(INVALID)
}

/// Like [`read_str`], but null yields `None`.
///
/// # Safety
/// `text` is null or NUL-terminated.
pub unsafe fn read_opt_str(text: *const u16) -> Win32Result<Option<String>> {
    // SAFETY: as above.
    let units = unsafe { wide_slice(text) };
    units.map(String::from_utf16).transpose().map_err(|_| INVALID)
}

/// Returns the UTF-16 units of a string without its NUL, or `None` for null.
///
/// # Safety
/// `text` is null or NUL-terminated.
pub unsafe fn wide_slice<'a>(text: *const u16) -> Option<&'a [u16]> {
    if text.is_null() {
        return None;
    }
    let mut length = 0;
    // SAFETY: every unit up to the NUL is part of the string.
    unsafe {
        while *text.add(length) != 0 {
            length += 1;
        }
        Some(std::slice::from_raw_parts(text, length))
    }
}

/// Returns the caller's array as a slice. Null yields ERROR_INVALID_PARAMETER unless the count is 0.
///
/// # Safety
/// `items` is null or valid for `count` elements.
pub unsafe fn read_array<'a, T>(items: *const T, count: u32) -> Win32Result<&'a [T]> {
    match (items.is_null(), count) {
        (_, 0) => Ok(&[]),
        (true, _) => Err(INVALID),
        // SAFETY: as above.
        (false, count) => Ok(unsafe { std::slice::from_raw_parts(items, count as usize) }),
    }
}

/// Writes a string to the caller's buffer. On entry `length` is the capacity in characters, including the NUL; on
/// return it is the string's length, excluding it. A null buffer queries the length and succeeds. A string that does
/// not fit is truncated and yields ERROR_MORE_DATA.
///
/// # Safety
/// Each pointer is null or valid.
pub unsafe fn write_str(text: &str, buffer: *mut u16, length: *mut u32) -> Win32Result<()> {
    check_not_null(length)?;
    let units: Vec<u16> = text.encode_utf16().collect();
    // SAFETY: as above; the write stays within the buffer.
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

/// Like [`write_str`] for an optional output: both pointers may be null.
///
/// # Safety
/// Each pointer is null or valid.
pub unsafe fn write_opt_str(text: &str, buffer: *mut u16, length: *mut u32) -> Win32Result<()> {
    if buffer.is_null() && length.is_null() {
        return Ok(());
    }
    // SAFETY: as above.
    unsafe { write_str(text, buffer, length) }
}

/// Writes several strings, or none of them and ERROR_MORE_DATA if one does not fit. All lengths are returned either
/// way, and they include the NUL. A null buffer queries only the length.
///
/// # Safety
/// Each pointer is null or valid.
pub unsafe fn write_strs<const N: usize>(texts: [(&str, *mut u16, *mut u32); N]) -> Win32Result<()> {
    check_parameter(texts.iter().all(|(_, _, length)| !length.is_null()))?;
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
        // SAFETY: as above; the string fits.
        unsafe { std::ptr::copy_nonoverlapping(units.as_ptr(), *buffer, units.len()) };
    }
    Ok(())
}

/// Writes data to the caller's buffer. On entry `size` is the capacity in bytes; on return it is the size of the data.
/// A null buffer queries the size and succeeds, and then `size` may be null too. A buffer that is too small is left
/// untouched and yields ERROR_MORE_DATA.
///
/// # Safety
/// Each pointer is null or valid.
pub unsafe fn write_bytes(bytes: &[u8], buffer: *mut u8, size: *mut u32) -> Win32Result<()> {
    if size.is_null() {
        return check_parameter(buffer.is_null());
    }
    // SAFETY: as above; the write stays within the buffer.
    unsafe {
        let capacity = size.replace(len_u32(bytes.len())?) as usize;
        if buffer.is_null() {
            return Ok(());
        }
        if bytes.len() > capacity {
            return Err(Fail(Win32Code::ERROR_MORE_DATA));
        }
        std::ptr::copy_nonoverlapping(bytes.as_ptr(), buffer, bytes.len());
    }
    Ok(())
}

/// Writes an optional output parameter.
///
/// # Safety
/// `out` is null or valid for writes.
pub unsafe fn put<T>(out: *mut T, value: T) {
    if !out.is_null() {
        // SAFETY: as above.
        unsafe { out.write(value) };
    }
}

/// Like [`put`], but null yields ERROR_INVALID_PARAMETER.
///
/// # Safety
/// `out` is null or valid for writes.
pub unsafe fn put_required<T>(out: *mut T, value: T) -> Win32Result<()> {
    check_not_null(out)?;
    // SAFETY: as above.
    unsafe { out.write(value) };
    Ok(())
}

/// Memory that the caller will free with LocalFree. It is freed on drop unless it was handed over.
pub struct LocalMem(*mut c_void);

impl LocalMem {
    /// Allocates a copy. Even an empty copy has a non-null pointer.
    pub fn copy(bytes: &[u8]) -> Win32Result<LocalMem> {
        // SAFETY: `malloc` accepts any size, and the allocation holds all the bytes.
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

    /// Transfers ownership to the caller.
    pub fn into_raw<T>(self) -> *mut T {
        std::mem::ManuallyDrop::new(self).0.cast()
    }
}

impl Drop for LocalMem {
    fn drop(&mut self) {
        // SAFETY: the memory came from `malloc`, and this is its only owner.
        unsafe { libc::free(self.0) };
    }
}

/// Writes an allocated copy to an optional output parameter.
///
/// # Safety
/// `out` is null or valid for writes.
pub unsafe fn put_copy<T>(out: *mut *mut T, bytes: &[u8]) -> Win32Result<()> {
    if !out.is_null() {
        let copy = LocalMem::copy(bytes)?;
        // SAFETY: as above.
        unsafe { out.write(copy.into_raw()) };
    }
    Ok(())
}

/// Stores `new` in an optional output parameter and frees its previous value.
///
/// # Safety
/// `out` is null, or points to null or to memory that LocalFree can free.
pub unsafe fn replace<T>(out: *mut *mut T, new: LocalMem) {
    if !out.is_null() {
        // SAFETY: as above.
        unsafe { libc::free(out.replace(new.into_raw()).cast()) };
    }
}

/// Encodes a string as NUL-terminated UTF-16.
pub fn to_wide(text: &str) -> Vec<u16> {
    text.encode_utf16().chain([0]).collect()
}

/// Decodes a MULTI_SZ, up to its first empty string or its end.
pub fn read_multi_sz(units: &[u16]) -> Win32Result<Vec<String>> {
    let texts = units.split(|unit| *unit == 0).take_while(|text| !text.is_empty());
    texts.map(|text| String::from_utf16(text).map_err(|_| INVALID)).collect()
}

/// Encodes a MULTI_SZ: NUL-terminated strings followed by one more NUL.
pub fn multi_sz_bytes<T: AsRef<str>>(texts: impl IntoIterator<Item = T>) -> Vec<u8> {
    texts.into_iter().flat_map(|text| wide_bytes(text.as_ref())).chain([0, 0]).collect()
}

/// Converts a length to a DWORD.
pub fn len_u32(length: usize) -> Win32Result<u32> {
    u32::try_from(length).map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MORE: Win32Result<()> = Err(Fail(Win32Code::ERROR_MORE_DATA));

    fn written(text: &str, capacity: u32) -> (Win32Result<()>, Vec<u16>, u32) {
        let (mut buffer, mut length) = ([0xFFFF_u16; 8], capacity);
        // SAFETY: the buffer is larger than any capacity below.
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
        // A surrogate pair counts as two characters.
        assert_eq!(written("\u{1F980}", 3).2, 2);
    }

    #[test]
    fn null_buffer_queries_length() {
        let mut length = 0;
        // SAFETY: each pointer is null or valid.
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
        // SAFETY: the output holds null or memory from these functions.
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
            // SAFETY: the buffers are large enough for both strings.
            let result = unsafe { write_strs([("Web", first.as_mut_ptr(), one), ("Shop", second.as_mut_ptr(), two)]) };
            assert_eq!((result, lengths), (expected, [4, 5]), "{capacities:?}");
            let written = ([87, 101, 98, 0, 0xFFFF, 0xFFFF], [83, 104, 111, 112, 0, 0xFFFF]);
            assert_eq!((first, second), if result.is_ok() { written } else { (untouched, untouched) });
        }
        let (mut length, mut buffer) = (0, untouched);
        let null = std::ptr::null_mut();
        // SAFETY: the buffers are null, except one that must stay unwritten.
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
        // SAFETY: each pointer is null or a NUL-terminated string.
        unsafe {
            assert_eq!(read_str(std::ptr::null()), Err(refused));
            assert_eq!(read_opt_str(std::ptr::null()), Ok(None));
            assert_eq!(read_str([0xD800_u16, 0].as_ptr()), Err(refused));
            assert_eq!(read_str([87_u16, 0].as_ptr()), Ok("W".to_owned()));
        }
    }
}

//! The ResUtilGet*Property functions, which read a property list value by value. Each validates the value and advances
//! the caller's cursor to the next property. Nothing changes if the value is rejected.

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::file_time::ticks;
use crate::ffi::marshal;
use crate::properties::list_buffer::{decode_as, input_bytes, put_number};
use crate::properties::property_table::range::{Range, number};
use crate::sys::*;
use model::Win32Code;
use model::property_list::{PropertyValue, raw_values};

exported! {
    /// Reads a DWORD within the limits. If both limits are 0, any value is accepted.
    fn ResUtilGetDwordProperty(
        pdwoutvalue: *mut u32,
        pvaluestruct: *const CLUSPROP_DWORD,
        _dwoldvalue: u32,
        dwminimum: u32,
        dwmaximum: u32,
        pppropertylist: *mut *mut u8,
        pcbpropertylistsize: *mut u32,
    ) -> code u32 {
        let cursor = Cursor::new(pvaluestruct, CLUSPROP_FORMAT_DWORD, pppropertylist, pcbpropertylistsize)?;
        cursor.put_number(Range::new(dwminimum, dwmaximum), pdwoutvalue)?;
        cursor.advance()
    }

    /// Like [`ResUtilGetDwordProperty`] for a LONG.
    fn ResUtilGetLongProperty(
        ploutvalue: *mut i32,
        pvaluestruct: *const CLUSPROP_LONG,
        _loldvalue: i32,
        lminimum: i32,
        lmaximum: i32,
        pppropertylist: *mut *mut u8,
        pcbpropertylistsize: *mut u32,
    ) -> code u32 {
        let cursor = Cursor::new(pvaluestruct, CLUSPROP_FORMAT_LONG, pppropertylist, pcbpropertylistsize)?;
        cursor.put_number(Range::new(lminimum, lmaximum), ploutvalue)?;
        cursor.advance()
    }

    /// Like [`ResUtilGetDwordProperty`] for a FILETIME.
    fn ResUtilGetFileTimeProperty(
        pftoutvalue: *mut FILETIME,
        pvaluestruct: *const CLUSPROP_FILETIME,
        _ftoldvalue: FILETIME,
        ftminimum: FILETIME,
        ftmaximum: FILETIME,
        pppropertylist: *mut *mut u8,
        pcbpropertylistsize: *mut u32,
    ) -> code u32 {
        let cursor = Cursor::new(pvaluestruct, CLUSPROP_FORMAT_FILETIME, pppropertylist, pcbpropertylistsize)?;
        cursor.put_number(Range::new(ticks(ftminimum), ticks(ftmaximum)), pftoutvalue)?;
        cursor.advance()
    }

    /// Reads a string. If it differs from the old value, frees the output string and replaces it.
    fn ResUtilGetSzProperty(
        ppszoutvalue: *mut PWSTR,
        pvaluestruct: *const CLUSPROP_SZ,
        pszoldvalue: PCWSTR,
        pppropertylist: *mut *mut u8,
        pcbpropertylistsize: *mut u32,
    ) -> code u32 {
        let cursor = Cursor::new(pvaluestruct, CLUSPROP_FORMAT_SZ, pppropertylist, pcbpropertylistsize)?;
        let (new, old) = (cursor.value.data(), marshal::wide_slice(pszoldvalue).unwrap_or_default());
        if !old.iter().chain(&[0]).flat_map(|unit| unit.to_le_bytes()).eq(new.iter().copied()) {
            marshal::replace(ppszoutvalue, marshal::LocalMem::copy(&new)?);
        }
        cursor.advance()
    }

    /// Like [`ResUtilGetSzProperty`] for a MULTI_SZ.
    fn ResUtilGetMultiSzProperty(
        ppszoutvalue: *mut PWSTR,
        pcboutvaluesize: *mut u32,
        pvaluestruct: *const CLUSPROP_SZ,
        pszoldvalue: PCWSTR,
        cboldvaluesize: u32,
        pppropertylist: *mut *mut u8,
        pcbpropertylistsize: *mut u32,
    ) -> code u32 {
        let cursor = Cursor::new(pvaluestruct, CLUSPROP_FORMAT_MULTI_SZ, pppropertylist, pcbpropertylistsize)?;
        cursor.replace(ppszoutvalue, pcboutvaluesize, pszoldvalue.cast(), cboldvaluesize)?;
        cursor.advance()
    }

    /// Like [`ResUtilGetSzProperty`] for binary data.
    fn ResUtilGetBinaryProperty(
        ppboutvalue: *mut *mut u8,
        pcboutvaluesize: *mut u32,
        pvaluestruct: *const CLUSPROP_BINARY,
        pboldvalue: *const u8,
        cboldvaluesize: u32,
        pppropertylist: *mut *mut u8,
        pcbpropertylistsize: *mut u32,
    ) -> code u32 {
        let cursor = Cursor::new(pvaluestruct, CLUSPROP_FORMAT_BINARY, pppropertylist, pcbpropertylistsize)?;
        cursor.replace(ppboutvalue, pcboutvaluesize, pboldvalue, cboldvaluesize)?;
        cursor.advance()
    }
}

/// The value at the caller's position in a list, and the distance to the next property.
struct Cursor {
    value: PropertyValue,
    list: *mut *mut u8,
    size: *mut u32,
    /// Bytes from the current position to the next property.
    length: u32,
}

impl Cursor {
    /// Reads the value. It must lie within the rest of the list, and is read only through the list pointer. A value
    /// that extends past the end yields ERROR_INVALID_DATA.
    ///
    /// # Safety
    /// Each pointer is null or valid. The same applies to the other methods.
    unsafe fn new<T>(
        value: *const T,
        format: CLUSTER_PROPERTY_FORMAT,
        list: *mut *mut u8,
        size: *mut u32,
    ) -> Win32Result<Cursor> {
        check_parameter(!value.is_null() && !list.is_null() && !size.is_null())?;
        // SAFETY: as above.
        let (start, left) = unsafe { (*list, *size as usize) };
        check_not_null(start)?;
        // SAFETY: as above.
        let rest = unsafe { std::slice::from_raw_parts(start, left) };
        let before = value.addr().checked_sub(start.addr()).ok_or(INVALID)?;
        let rest = rest.get(before..).ok_or(INVALID)?;
        let (values, length) = raw_values(rest).map_err(|_| Fail(Win32Code::ERROR_INVALID_DATA))?;
        let value = values.first().and_then(|value| decode_as(value, format)).ok_or(INVALID)?;
        Ok(Cursor { value, list, size, length: marshal::len_u32(before + length)? })
    }

    /// Writes out the number if it is within `range`.
    unsafe fn put_number<T>(&self, range: Range, out: *mut T) -> Win32Result<()> {
        number(&self.value, false).filter(|number| range.contains(*number)).ok_or(INVALID)?;
        // SAFETY: as above.
        unsafe { put_number(&self.value, out) };
        Ok(())
    }

    /// Replaces the output if the value differs from the old one.
    unsafe fn replace<T>(&self, out: *mut *mut T, size: *mut u32, old: *const u8, old_size: u32) -> Win32Result<()> {
        let new = self.value.data();
        // SAFETY: as above.
        unsafe {
            if input_bytes(old.cast(), old_size).unwrap_or_default() != &new[..] {
                marshal::replace(out, marshal::LocalMem::copy(&new)?);
                marshal::put(size, marshal::len_u32(new.len())?);
            }
        }
        Ok(())
    }

    /// Advances the caller's cursor to the next property.
    unsafe fn advance(self) -> Win32Result<()> {
        // SAFETY: the new position is within the list or at its end.
        unsafe {
            *self.list = (*self.list).add(self.length as usize);
            *self.size -= self.length;
        }
        Ok(())
    }
}

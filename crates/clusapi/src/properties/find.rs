//! The ResUtilFind*Property functions. They use the first value of the first property with the name, and return copies
//! that the caller frees with LocalFree.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::marshal;
use crate::properties::expand_sz::expand;
use crate::properties::list_buffer::{decode_as, input_bytes, put_number};
use crate::sys::*;
use core::ffi::c_void;
use model::Win32Code;
use model::fold;
use model::property_list::{PropertyValue, RawProperties};

exported! {
    fn ResUtilFindBinaryProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pbpropertyvalue: *mut *mut u8,
        pcbpropertyvaluesize: *mut u32,
    ) -> code u32 {
        let data = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_BINARY)?.data();
        marshal::put_copy(pbpropertyvalue, &data)?;
        marshal::put(pcbpropertyvaluesize, marshal::len_u32(data.len())?);
        Ok(())
    }

    /// Finds a MULTI_SZ. The size is in bytes and includes both trailing NULs.
    fn ResUtilFindMultiSzProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pszpropertyvalue: *mut PWSTR,
        pcbpropertyvaluesize: *mut u32,
    ) -> code u32 {
        let data = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_MULTI_SZ)?.data();
        marshal::put_copy(pszpropertyvalue, &data)?;
        marshal::put(pcbpropertyvaluesize, marshal::len_u32(data.len())?);
        Ok(())
    }

    fn ResUtilFindSzProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pszpropertyvalue: *mut PWSTR,
    ) -> code u32 {
        let value = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_SZ)?;
        marshal::put_copy(pszpropertyvalue, &value.data())
    }

    /// Finds an EXPAND_SZ and returns it unexpanded.
    fn ResUtilFindExpandSzProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pszpropertyvalue: *mut PWSTR,
    ) -> code u32 {
        let value = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_EXPAND_SZ)?;
        marshal::put_copy(pszpropertyvalue, &value.data())
    }

    /// Finds an EXPAND_SZ and expands it from this process's environment.
    fn ResUtilFindExpandedSzProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pszpropertyvalue: *mut PWSTR,
    ) -> code u32 {
        match find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_EXPAND_SZ)? {
            PropertyValue::ExpandSz(value) => marshal::put_copy(pszpropertyvalue, &marshal::wide_bytes(&expand(&value))),
            _ => Err(INVALID_DATA),
        }
    }

    fn ResUtilFindDwordProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pdwpropertyvalue: *mut u32,
    ) -> code u32 {
        let value = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_DWORD)?;
        put_number(&value, pdwpropertyvalue);
        Ok(())
    }

    fn ResUtilFindLongProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        plpropertyvalue: *mut i32,
    ) -> code u32 {
        let value = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_LONG)?;
        put_number(&value, plpropertyvalue);
        Ok(())
    }

    fn ResUtilFindULargeIntegerProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        plpropertyvalue: *mut u64,
    ) -> code u32 {
        let value = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_ULARGE_INTEGER)?;
        put_number(&value, plpropertyvalue);
        Ok(())
    }

    fn ResUtilFindFileTimeProperty(
        ppropertylist: *const c_void,
        cbpropertylistsize: u32,
        pszpropertyname: PCWSTR,
        pftpropertyvalue: *mut FILETIME,
    ) -> code u32 {
        let value = find(ppropertylist, cbpropertylistsize, pszpropertyname, CLUSPROP_FORMAT_FILETIME)?;
        put_number(&value, pftpropertyvalue);
        Ok(())
    }
}

const INVALID_DATA: Fail = Fail(Win32Code::ERROR_INVALID_DATA);

/// Finds a property's value. Malformed data after the property is ignored. A different format or an empty value yields
/// ERROR_INVALID_DATA.
unsafe fn find(
    list: *const c_void,
    size: u32,
    name: PCWSTR,
    format: CLUSTER_PROPERTY_FORMAT,
) -> Win32Result<PropertyValue> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let (list, name) = unsafe { (input_bytes(list, size).ok_or(INVALID_DATA)?, marshal::read_str(name)?) };
    for property in RawProperties::new(list).map_err(|_| INVALID_DATA)? {
        let property = property.map_err(|_| INVALID_DATA)?;
        if !fold::equals(&property.name, &name) {
            continue;
        }
        return decode_as(&property.values[0], format).ok_or(INVALID_DATA);
    }
    Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND))
}

//! Resutils helpers with which resource libraries read and write single registry values. A null name means the default
//! value. Results are copies that the caller frees with LocalFree. The output pointer of a setter must hold null or an
//! earlier copy, which is freed.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::marshal::{self, read_array};
use crate::properties::expand_sz::expand;
use crate::registry::key::{self, OpenKey};
use crate::registry::value::{decode, encode};
use crate::sys::*;
use model::property_list::PropertyValue;
use model::{Value, Win32Code};

exported! {
    fn ResUtilDupString(pszinstring: PCWSTR) -> pointer PWSTR {
        let Some(characters) = marshal::wide_slice(pszinstring) else { return Ok(std::ptr::null_mut()) };
        let bytes: Vec<u8> = characters.iter().chain(&[0]).flat_map(|unit| unit.to_le_bytes()).collect();
        Ok(marshal::LocalMem::copy(&bytes)?.into_raw())
    }

    fn ResUtilGetBinaryValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        ppboutvalue: *mut *mut u8,
        pcboutvaluesize: *mut u32,
    ) -> code u32 {
        match read(hkeyclusterkey, pszvaluename)? {
            Value::Binary(bytes) if !ppboutvalue.is_null() => {
                marshal::put_copy(ppboutvalue, &bytes)?;
                marshal::put(pcboutvaluesize, marshal::len_u32(bytes.len())?);
                Ok(())
            }
            _ => Err(INVALID),
        }
    }

    /// Reads a DWORD, or returns the given default if the value does not exist.
    fn ResUtilGetDwordValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        pdwoutvalue: *mut u32,
        dwdefaultvalue: u32,
    ) -> code u32 {
        match or_default(read(hkeyclusterkey, pszvaluename), Value::Dword(dwdefaultvalue))? {
            Value::Dword(number) => marshal::put_required(pdwoutvalue, number),
            _ => Err(INVALID),
        }
    }

    /// Like [`ResUtilGetDwordValue`] for a QWORD. A stored DWORD is accepted too.
    fn ResUtilGetQwordValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        pqwoutvalue: *mut u64,
        qwdefaultvalue: u64,
    ) -> code u32 {
        match or_default(read(hkeyclusterkey, pszvaluename), Value::Qword(qwdefaultvalue))? {
            Value::Qword(number) => marshal::put_required(pqwoutvalue, number),
            Value::Dword(number) => marshal::put_required(pqwoutvalue, number.into()),
            _ => Err(INVALID),
        }
    }

    /// Reads a string of any type unchanged: references are not expanded, and a MULTI_SZ ends with an extra NUL.
    fn ResUtilGetSzValue(hkeyclusterkey: HKEY, pszvaluename: PCWSTR) -> pointer PWSTR {
        match read(hkeyclusterkey, pszvaluename)? {
            value @ (Value::Sz(_) | Value::ExpandSz(_) | Value::MultiSz(_)) => {
                Ok(marshal::LocalMem::copy(&encode(&value))?.into_raw())
            }
            _ => Err(INVALID),
        }
    }

    /// Writes binary data, unless the same data is already stored.
    fn ResUtilSetBinaryValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        pbnewvalue: *const u8,
        cbnewvaluesize: u32,
        ppboutvalue: *mut *mut u8,
        pcboutvaluesize: *mut u32,
    ) -> code u32 {
        let value = || decode(REG_BINARY, read_array(pbnewvalue, cbnewvaluesize)?);
        set(hkeyclusterkey, pszvaluename, value, ppboutvalue, pcboutvaluesize)
    }

    fn ResUtilSetSzValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        psznewvalue: PCWSTR,
        ppszoutstring: *mut PWSTR,
    ) -> code u32 {
        let value = || marshal::read_str(psznewvalue).map(Value::Sz);
        set(hkeyclusterkey, pszvaluename, value, ppszoutstring, std::ptr::null_mut())
    }

    /// Writes an EXPAND_SZ. The returned copy is expanded from this process's environment.
    fn ResUtilSetExpandSzValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        psznewvalue: PCWSTR,
        ppszoutstring: *mut PWSTR,
    ) -> code u32 {
        let value = || marshal::read_str(psznewvalue).map(Value::ExpandSz);
        set(hkeyclusterkey, pszvaluename, value, ppszoutstring, std::ptr::null_mut())
    }

    /// Writes a MULTI_SZ. The size is in bytes and includes both trailing NULs.
    fn ResUtilSetMultiSzValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        psznewvalue: PCWSTR,
        cbnewvaluesize: u32,
        ppszoutvalue: *mut PWSTR,
        pcboutvaluesize: *mut u32,
    ) -> code u32 {
        let value = || match PropertyValue::from_data(MULTI_SZ, read_array(psznewvalue.cast(), cbnewvaluesize)?) {
            Ok(PropertyValue::MultiSz(texts)) => Ok(Value::MultiSz(texts)),
            _ => Err(INVALID),
        };
        set(hkeyclusterkey, pszvaluename, value, ppszoutvalue, pcboutvaluesize)
    }

    fn ResUtilSetDwordValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        dwnewvalue: u32,
        pdwoutvalue: *mut u32,
    ) -> code u32 {
        set(hkeyclusterkey, pszvaluename, || Ok(Value::Dword(dwnewvalue)), NO_COPY, std::ptr::null_mut())?;
        marshal::put(pdwoutvalue, dwnewvalue);
        Ok(())
    }

    fn ResUtilSetQwordValue(
        hkeyclusterkey: HKEY,
        pszvaluename: PCWSTR,
        qwnewvalue: u64,
        pqwoutvalue: *mut u64,
    ) -> code u32 {
        set(hkeyclusterkey, pszvaluename, || Ok(Value::Qword(qwnewvalue)), NO_COPY, std::ptr::null_mut())?;
        marshal::put(pqwoutvalue, qwnewvalue);
        Ok(())
    }

    /// Writes a value of any type. The flags are ignored.
    fn ResUtilSetValueEx(
        hkeyclusterkey: HKEY,
        valuename: PCWSTR,
        valuetype: u32,
        valuedata: *const u8,
        valuesize: u32,
        _flags: u32,
    ) -> code u32 {
        let value = || decode(valuetype, read_array(valuedata, valuesize)?);
        set(hkeyclusterkey, valuename, value, NO_COPY, std::ptr::null_mut())
    }
}

const MULTI_SZ: u16 = CLUSPROP_FORMAT_MULTI_SZ as u16;
const NO_COPY: *mut *mut u8 = std::ptr::null_mut();

unsafe fn read(key: HKEY, name: PCWSTR) -> Win32Result<Value> {
    let key = key::get_with(key, KEY_QUERY_VALUE)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_opt_str(name) }?.unwrap_or_default();
    key.value(&name)
}

fn or_default(found: Win32Result<Value>, default: Value) -> Win32Result<Value> {
    match found {
        Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND)) => Ok(default),
        found => found,
    }
}

/// Writes a value and optionally returns a copy and its size. The copy is allocated before anything is written.
unsafe fn set<T>(
    key: HKEY,
    name: PCWSTR,
    value: impl FnOnce() -> Win32Result<Value>,
    out: *mut *mut T,
    size: *mut u32,
) -> Win32Result<()> {
    let key = key::get_with(key, KEY_SET_VALUE)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_opt_str(name) }?.unwrap_or_default();
    let value = value()?;
    let data = match &value {
        Value::ExpandSz(text) => marshal::wide_bytes(&expand(text)),
        value => encode(value),
    };
    let (copy, count) = (marshal::LocalMem::copy(&data)?, marshal::len_u32(data.len())?);
    if !is_already_stored(&key, &name, &value) {
        key.set_value(&name, value)?;
    }
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe {
        marshal::replace(out, copy);
        marshal::put(size, count);
    }
    Ok(())
}

/// Returns true if the same binary value is already stored. Other types are not checked, because writing them costs no
/// more than the query.
fn is_already_stored(key: &OpenKey, name: &str, value: &Value) -> bool {
    let current = || key.cluster.query(async |client| client.value(&key.path, name).await);
    matches!(value, Value::Binary(_)) && current().as_ref() == Ok(value)
}

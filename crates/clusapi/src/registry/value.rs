//! Registry values: read, write, enumerate, and conversion to and from bytes.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::{handle, marshal};
use crate::registry::key::get_with;
use crate::session::Cluster;
use crate::sys::*;
use bytes::Bytes;
use model::{Value, Win32Code};

exported! {
    /// Sets a value. A null name means the default value.
    fn ClusterRegSetValue | ClusterRegSetValueEx(
        hkey: HKEY,
        lpszvaluename: PCWSTR,
        dwtype: u32,
        lpdata: *const u8,
        cbdata: u32,
    ) -> code u32 {
        let key = get_with(hkey, KEY_SET_VALUE)?;
        let name = marshal::read_opt_str(lpszvaluename)?.unwrap_or_default();
        let value = decode(dwtype, marshal::read_array(lpdata, cbdata)?)?;
        key.set_value(&name, value)
    }

    fn ClusterRegDeleteValue | ClusterRegDeleteValueEx(hkey: HKEY, lpszvaluename: PCWSTR) -> code u32 {
        let key = get_with(hkey, KEY_SET_VALUE)?;
        let name = marshal::read_opt_str(lpszvaluename)?.unwrap_or_default();
        key.check_deleted(key.cluster.change(async |client| client.delete_existing_value(&key.path, &name).await))
    }

    /// Only makes a round trip to the cluster, because every write is already on the disks of a quorum when it returns.
    /// The flags must be 0.
    fn ClusterRegSyncDatabase(hcluster: HCLUSTER, flags: u32) -> long i32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        check_parameter(flags == 0)?;
        cluster.query(async |client| client.cluster().await).map(|_| ())
    }

    /// Returns a value's type and data. A null data buffer queries the size.
    fn ClusterRegQueryValue(
        hkey: HKEY,
        lpszvaluename: PCWSTR,
        lpdwvaluetype: *mut u32,
        lpdata: *mut u8,
        lpcbdata: *mut u32,
    ) -> long i32 {
        let key = get_with(hkey, KEY_QUERY_VALUE)?;
        let name = marshal::read_opt_str(lpszvaluename)?.unwrap_or_default();
        let value = key.value(&name)?;
        marshal::put(lpdwvaluetype, value.type_number());
        marshal::write_bytes(&encode(&value), lpdata, lpcbdata)
    }

    /// Returns the name, type and data of one value.
    fn ClusterRegEnumValue(
        hkey: HKEY,
        dwindex: u32,
        lpszvaluename: PWSTR,
        lpcchvaluename: *mut u32,
        lpdwtype: *mut u32,
        lpdata: *mut u8,
        lpcbdata: *mut u32,
    ) -> code u32 {
        let key = get_with(hkey, KEY_QUERY_VALUE)?;
        let found = key.read()?;
        let (name, value) = found.values.get(dwindex as usize).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
        marshal::put(lpdwtype, value.type_number());
        // Return both sizes, even if the name does not fit.
        let named = marshal::write_str(name, lpszvaluename, lpcchvaluename);
        marshal::write_bytes(&encode(value), lpdata, lpcbdata)?;
        named
    }
}

/// Encodes a value: strings as NUL-terminated UTF-16, numbers as little-endian.
pub fn encode(value: &Value) -> Vec<u8> {
    match value {
        Value::Sz(content) | Value::ExpandSz(content) => marshal::wide_bytes(content),
        Value::Binary(bytes) => bytes.to_vec(),
        Value::Dword(number) => number.to_le_bytes().to_vec(),
        Value::Qword(number) => number.to_le_bytes().to_vec(),
        Value::MultiSz(list) => marshal::multi_sz_bytes(list),
    }
}

/// Decodes a value of the given type. Types that the database does not support and invalid data yield
/// ERROR_INVALID_PARAMETER.
pub fn decode(kind: REG_VALUE_TYPE, bytes: &[u8]) -> Win32Result<Value> {
    Ok(match kind {
        REG_SZ => Value::Sz(decode_text(bytes)?),
        REG_EXPAND_SZ => Value::ExpandSz(decode_text(bytes)?),
        REG_BINARY => Value::Binary(Bytes::copy_from_slice(bytes)),
        REG_DWORD => Value::Dword(u32::from_le_bytes(bytes.try_into().map_err(|_| INVALID)?)),
        REG_QWORD => Value::Qword(u64::from_le_bytes(bytes.try_into().map_err(|_| INVALID)?)),
        REG_MULTI_SZ => Value::MultiSz(marshal::read_multi_sz(&units(bytes)?)?),
        _ => return Err(INVALID),
    })
}

/// Decodes a string up to its NUL, or to the end if it has none.
fn decode_text(bytes: &[u8]) -> Win32Result<String> {
    let units = units(bytes)?;
    let text = units.split(|unit| *unit == 0).next().unwrap_or_default();
    String::from_utf16(text).map_err(|_| INVALID)
}

fn units(bytes: &[u8]) -> Win32Result<Vec<u16>> {
    let (units, []) = bytes.as_chunks::<2>() else { return Err(INVALID) };
    Ok(units.iter().map(|unit| u16::from_le_bytes(*unit)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_round_trip() {
        for value in [
            Value::Sz("Größe".into()),
            Value::ExpandSz(String::new()),
            Value::Binary(Bytes::from_static(&[1, 2, 3])),
            Value::Dword(0x0102_0304),
            Value::Qword(u64::MAX),
            Value::MultiSz(vec!["a".into(), "bc".into()]),
            Value::MultiSz(Vec::new()),
        ] {
            let bytes = encode(&value);
            assert_eq!(bytes.len(), value.size());
            assert_eq!(decode(value.type_number(), &bytes), Ok(value));
        }
    }

    #[test]
    fn invalid_data_for_type_is_rejected() {
        let refused = Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        for (kind, bytes) in [(REG_DWORD, &[1, 2, 3][..]), (REG_QWORD, &[0; 4]), (REG_SZ, &[65]), (REG_SZ, &[0, 0xD8])]
        {
            assert_eq!(decode(kind, bytes), refused);
        }
        for kind in [REG_NONE, REG_DWORD_BIG_ENDIAN, 99] {
            assert_eq!(decode(kind, &[0; 4]), refused);
        }
        assert_eq!(decode(REG_SZ, &[65, 0]), Ok(Value::Sz("A".into())), "a terminator that is missing is not missed");
    }
}

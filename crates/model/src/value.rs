//! Typed values of registry keys and properties.

use bytes::Bytes;

/// A registry value with its type. `REG_NONE` is refused, as version-3 servers do ([MS-CMRP]).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    Sz(String),
    ExpandSz(String),
    Binary(Bytes),
    Dword(u32),
    MultiSz(Vec<String>),
    Qword(u64),
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::Sz(text.to_owned())
    }
}

impl From<u32> for Value {
    fn from(number: u32) -> Value {
        Value::Dword(number)
    }
}

impl Value {
    /// Returns the strings in the value: one, those of a list, or none.
    pub fn texts(&self) -> &[String] {
        match self {
            Value::Sz(text) | Value::ExpandSz(text) => std::slice::from_ref(text),
            Value::MultiSz(list) => list,
            _ => &[],
        }
    }

    pub fn texts_mut(&mut self) -> &mut [String] {
        match self {
            Value::Sz(text) | Value::ExpandSz(text) => std::slice::from_mut(text),
            Value::MultiSz(list) => list,
            _ => &mut [],
        }
    }

    /// The REG_* number.
    pub fn type_number(&self) -> u32 {
        match self {
            Value::Sz(_) => 1,
            Value::ExpandSz(_) => 2,
            Value::Binary(_) => 3,
            Value::Dword(_) => 4,
            Value::MultiSz(_) => 7,
            Value::Qword(_) => 11,
        }
    }

    /// The REG_* name.
    pub fn type_name(&self) -> &'static str {
        match self {
            Value::Sz(_) => "SZ",
            Value::ExpandSz(_) => "EXPAND_SZ",
            Value::Binary(_) => "BINARY",
            Value::Dword(_) => "DWORD",
            Value::MultiSz(_) => "MULTI_SZ",
            Value::Qword(_) => "QWORD",
        }
    }

    /// Returns the size of the data in WSFC's encoding (UTF-16 with NULs), to which the 1 MiB limit applies.
    pub fn size(&self) -> usize {
        let utf16 = |s: &str| (if s.is_ascii() { s.len() } else { s.encode_utf16().count() } + 1) * 2;
        match self {
            Value::Sz(s) | Value::ExpandSz(s) => utf16(s),
            Value::Binary(b) => b.len(),
            Value::Dword(_) => 4,
            Value::MultiSz(list) => list.iter().map(|s| utf16(s)).sum::<usize>() + 2,
            Value::Qword(_) => 8,
        }
    }
}

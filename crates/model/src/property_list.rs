//! Codec for the binary property lists of the WSFC API: a count, then each property's name, values and end mark.
//! Little-endian, with UTF-16 strings, and every element aligned to four bytes.
//!
//! The decoder accepts untrusted input: it never panics or recurses, and its time and memory are bounded by the length
//! of the input.

#[cfg(test)]
mod tests;

use crate::code::Win32Code;
use crate::property::Syntax;
use crate::refusal::Refusal;
use crate::value::Value;
use bytes::{BufMut, Bytes, BytesMut};

/// CLUSPROP_SYNTAX_NAME.
const NAME: u32 = 0x0004_0003;
/// CLUSPROP_SYNTAX_ENDMARK.
const END_MARK: u32 = 0;
/// CLUSPROP_TYPE_LIST_VALUE, in the high word of a value's syntax.
const LIST_VALUE: u16 = 1;

/// A property with its values: one, or for EXPAND_SZ the raw and the expanded text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedProperty {
    pub name: String,
    /// Never empty.
    pub values: Vec<PropertyValue>,
}

impl ListedProperty {
    /// Creates a property from a hive value.
    pub fn new(name: impl Into<String>, value: &Value, syntax: Syntax) -> ListedProperty {
        ListedProperty { name: name.into(), values: vec![PropertyValue::from_value(value, syntax)] }
    }
}

/// One value of a property list; a variant per format (CLUSPROP_FORMAT).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PropertyValue {
    Binary(Bytes),
    Dword(u32),
    Sz(String),
    ExpandSz(String),
    MultiSz(Vec<String>),
    Ularge(u64),
    Long(i32),
    /// The expansion that follows an EXPAND_SZ; clients do not send it.
    ExpandedSz(String),
    SecurityDescriptor(Bytes),
    Large(i64),
    Word(u16),
    FileTime(u64),
    /// A value of this format without data, which requests a reset to the default. Not used for BINARY and
    /// SECURITY_DESCRIPTOR, where empty data is a valid value.
    Empty(u16),
}

impl PropertyValue {
    /// Converts a hive value to the format of `syntax`. A value of another type keeps the format of its own type, so
    /// that the list shows what is stored.
    pub fn from_value(value: &Value, syntax: Syntax) -> PropertyValue {
        match (value, syntax) {
            (Value::Qword(number), Syntax::FileTime) => PropertyValue::FileTime(*number),
            (Value::Binary(data), Syntax::SecurityDescriptor) => PropertyValue::SecurityDescriptor(data.clone()),
            (Value::Sz(text), _) => PropertyValue::Sz(text.clone()),
            (Value::ExpandSz(text), _) => PropertyValue::ExpandSz(text.clone()),
            (Value::Binary(data), _) => PropertyValue::Binary(data.clone()),
            (Value::Dword(number), _) => PropertyValue::Dword(*number),
            (Value::MultiSz(list), _) => PropertyValue::MultiSz(list.clone()),
            (Value::Qword(number), _) => PropertyValue::Ularge(*number),
        }
    }

    /// Converts to a hive value (property-list, "Format to registry type"). Returns `None` for a request to reset to
    /// the default. A negative LONG or LARGE_INTEGER keeps its bits, and a WORD becomes a DWORD.
    pub fn to_value(&self) -> Option<Value> {
        Some(match self {
            PropertyValue::Binary(data) | PropertyValue::SecurityDescriptor(data) => Value::Binary(data.clone()),
            PropertyValue::Dword(number) => Value::Dword(*number),
            PropertyValue::Long(number) => Value::Dword(number.cast_unsigned()),
            PropertyValue::Word(number) => Value::Dword(u32::from(*number)),
            PropertyValue::Sz(text) | PropertyValue::ExpandedSz(text) => Value::Sz(text.clone()),
            PropertyValue::ExpandSz(text) => Value::ExpandSz(text.clone()),
            PropertyValue::MultiSz(list) => Value::MultiSz(list.clone()),
            PropertyValue::Ularge(number) | PropertyValue::FileTime(number) => Value::Qword(*number),
            PropertyValue::Large(number) => Value::Qword(number.cast_unsigned()),
            PropertyValue::Empty(_) => return None,
        })
    }

    /// Decodes a value from its data and its format number (CLUSPROP_FORMAT).
    pub fn from_data(format: u16, data: &[u8]) -> Result<PropertyValue, ListError> {
        Reader { data, at: 0 }.value(format, data)
    }

    /// Returns the data of the value as it is encoded in a list.
    pub fn data(&self) -> Bytes {
        let mut data = BytesMut::new();
        put_data(&mut data, self);
        data.freeze()
    }

    /// Returns the format number (CLUSPROP_FORMAT).
    pub fn format_number(&self) -> u16 {
        match self {
            PropertyValue::Binary(_) => 1,
            PropertyValue::Dword(_) => 2,
            PropertyValue::Sz(_) => 3,
            PropertyValue::ExpandSz(_) => 4,
            PropertyValue::MultiSz(_) => 5,
            PropertyValue::Ularge(_) => 6,
            PropertyValue::Long(_) => 7,
            PropertyValue::ExpandedSz(_) => 8,
            PropertyValue::SecurityDescriptor(_) => 9,
            PropertyValue::Large(_) => 0xA,
            PropertyValue::Word(_) => 0xB,
            PropertyValue::FileTime(_) => 0xC,
            PropertyValue::Empty(format) => *format,
        }
    }
}

/// Encodes a property list.
///
/// In this format a string ends at its first NUL and a string list at its first empty string, so anything after those
/// is dropped. [`crate::property::check`] refuses such values before they are stored.
pub fn encode_property_list(properties: &[ListedProperty]) -> Bytes {
    // Enough capacity if all values are numbers.
    let capacity: usize = properties.iter().map(|property| 32 + 2 * property.name.len()).sum();
    let mut out = BytesMut::with_capacity(4 + capacity);
    out.put_u32_le(u32::try_from(properties.len()).expect("a list has fewer than 2^32 properties"));
    for property in properties {
        put_element(&mut out, NAME, |out| put_text(out, &property.name));
        for value in &property.values {
            let syntax = u32::from(LIST_VALUE) << 16 | u32::from(value.format_number());
            put_element(&mut out, syntax, |out| put_data(out, value));
        }
        out.put_u32_le(END_MARK);
    }
    out.freeze()
}

/// Writes syntax, length, data and padding.
fn put_element(out: &mut BytesMut, syntax: u32, put: impl FnOnce(&mut BytesMut)) {
    out.put_u32_le(syntax);
    let length_at = out.len();
    out.put_u32_le(0);
    put(out);
    let length = out.len() - length_at - 4;
    let written = u32::try_from(length).expect("an element has fewer than 2^32 bytes");
    out[length_at..length_at + 4].copy_from_slice(&written.to_le_bytes());
    out.put_bytes(0, length.next_multiple_of(4) - length);
}

fn put_data(out: &mut BytesMut, value: &PropertyValue) {
    match value {
        PropertyValue::Binary(data) | PropertyValue::SecurityDescriptor(data) => out.put_slice(data),
        PropertyValue::Dword(number) => out.put_u32_le(*number),
        PropertyValue::Long(number) => out.put_i32_le(*number),
        PropertyValue::Sz(text) | PropertyValue::ExpandSz(text) | PropertyValue::ExpandedSz(text) => {
            put_text(out, text)
        }
        PropertyValue::MultiSz(list) => {
            let texts = list.iter().take_while(|text| !text.is_empty() && !text.starts_with('\0'));
            let start = out.len();
            texts.for_each(|text| put_text(out, text));
            // An empty list also ends with two NULs.
            out.put_bytes(0, if out.len() == start { 4 } else { 2 });
        }
        PropertyValue::Ularge(number) | PropertyValue::FileTime(number) => out.put_u64_le(*number),
        PropertyValue::Large(number) => out.put_i64_le(*number),
        PropertyValue::Word(number) => out.put_u16_le(*number),
        PropertyValue::Empty(_) => {}
    }
}

fn put_text(out: &mut BytesMut, text: &str) {
    let text = text.split('\0').next().unwrap_or_default();
    text.encode_utf16().for_each(|unit| out.put_u16_le(unit));
    out.put_u16_le(0);
}

/// Decodes a property list. Trailing bytes are ignored, because callers pass whole buffers.
///
/// Fails with ERROR_INVALID_DATA for an unknown syntax, a length beyond the end, or a string that is unterminated or
/// not UTF-16.
pub fn decode_property_list(data: &[u8]) -> Result<Vec<ListedProperty>, Refusal> {
    // Do not preallocate from the untrusted count. Each decoded property consumes at least twelve bytes of input.
    let mut properties = Vec::new();
    for property in RawProperties::new(data)? {
        let RawProperty { name, values } = property?;
        let values = values.iter().map(RawValue::read).collect::<Result<_, _>>()?;
        properties.push(ListedProperty { name, values });
    }
    Ok(properties)
}

/// Reason why a property list could not be decoded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ListErrorKind {
    /// The list extends beyond the end of the input.
    Truncated,
    /// A property does not start with its name.
    MissingName,
    Other,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ListError {
    pub kind: ListErrorKind,
    at: usize,
    why: &'static str,
}

impl From<ListError> for Refusal {
    fn from(ListError { at, why, .. }: ListError) -> Refusal {
        let message = format!("The property list cannot be read at byte {at}: {why}");
        Refusal::new(Win32Code::ERROR_INVALID_DATA, message)
    }
}

/// A property whose values are not decoded yet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RawProperty<'a> {
    pub name: String,
    /// Never empty.
    pub values: Vec<RawValue<'a>>,
}

/// An undecoded value of any syntax, including user-defined ones.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RawValue<'a> {
    pub syntax: u32,
    pub data: &'a [u8],
    at: usize,
}

impl RawValue<'_> {
    /// Returns the format number (CLUSPROP_FORMAT), or `None` if the element is not a list value.
    pub fn format(&self) -> Option<u16> {
        (self.syntax >> 16 == u32::from(LIST_VALUE)).then_some(self.syntax as u16)
    }

    pub fn read(&self) -> Result<PropertyValue, ListError> {
        let reader = Reader { data: self.data, at: self.at };
        let format = self.format().ok_or_else(|| reader.error(UNKNOWN_SYNTAX))?;
        reader.value(format, self.data)
    }
}

/// Iterator over the properties of a list. Stops after the first error.
pub struct RawProperties<'a> {
    reader: Reader<'a>,
    remaining: u32,
}

impl<'a> RawProperties<'a> {
    pub fn new(data: &'a [u8]) -> Result<RawProperties<'a>, ListError> {
        let mut reader = Reader { data, at: 0 };
        let remaining = reader.dword()?;
        Ok(RawProperties { reader, remaining })
    }

    /// Returns the number of bytes read so far.
    pub fn position(&self) -> usize {
        self.reader.at
    }
}

impl<'a> Iterator for RawProperties<'a> {
    type Item = Result<RawProperty<'a>, ListError>;

    fn next(&mut self) -> Option<Result<RawProperty<'a>, ListError>> {
        self.remaining = self.remaining.checked_sub(1)?;
        let property = self.reader.property();
        if property.is_err() {
            self.remaining = 0;
        }
        Some(property)
    }
}

/// Reads the values at the start of `data` up to an end mark. Returns them with the number of bytes consumed, including
/// the end mark.
pub fn raw_values(data: &[u8]) -> Result<(Vec<RawValue<'_>>, usize), ListError> {
    let mut reader = Reader { data, at: 0 };
    let values = reader.values()?;
    Ok((values, reader.at))
}

const UNKNOWN_SYNTAX: &str = "a value has an unknown syntax";

struct Reader<'a> {
    data: &'a [u8],
    at: usize,
}

impl<'a> Reader<'a> {
    fn dword(&mut self) -> Result<u32, ListError> {
        let bytes = self.take(4)?;
        Ok(u32::from_le_bytes(bytes.try_into().expect("four bytes were taken")))
    }

    /// Reads the length, data and padding that follow a syntax.
    fn element(&mut self) -> Result<&'a [u8], ListError> {
        let length = self.dword()? as usize;
        let data = self.take(length)?;
        self.take(length.next_multiple_of(4) - length)?;
        Ok(data)
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], ListError> {
        let rest = &self.data[self.at..];
        let truncated = ListError { kind: ListErrorKind::Truncated, at: self.at, why: "it is cut short" };
        let taken = rest.get(..length).ok_or(truncated)?;
        self.at += length;
        Ok(taken)
    }

    fn property(&mut self) -> Result<RawProperty<'a>, ListError> {
        if self.dword()? != NAME {
            return Err(ListError { kind: ListErrorKind::MissingName, ..self.error("a property's name was expected") });
        }
        let name = self.element()?;
        let name = self.text(name)?;
        let values = self.values()?;
        if values.is_empty() {
            return Err(self.error("a property has no value"));
        }
        Ok(RawProperty { name, values })
    }

    fn values(&mut self) -> Result<Vec<RawValue<'a>>, ListError> {
        let mut values = Vec::new();
        loop {
            let at = self.at;
            match self.dword()? {
                END_MARK => return Ok(values),
                NAME => return Err(self.error("a property does not end")),
                syntax => values.push(RawValue { syntax, data: self.element()?, at }),
            }
        }
    }

    fn value(&self, format: u16, data: &[u8]) -> Result<PropertyValue, ListError> {
        let number = |length: usize| -> Result<u64, ListError> {
            if data.len() != length {
                return Err(self.error("a number has a wrong length"));
            }
            let mut bytes = [0; 8];
            bytes[..length].copy_from_slice(data);
            Ok(u64::from_le_bytes(bytes))
        };
        Ok(match format {
            1 => PropertyValue::Binary(Bytes::copy_from_slice(data)),
            9 => PropertyValue::SecurityDescriptor(Bytes::copy_from_slice(data)),
            2..=0xC if data.is_empty() => PropertyValue::Empty(format),
            2 => PropertyValue::Dword(number(4)? as u32),
            3 => PropertyValue::Sz(self.text(data)?),
            4 => PropertyValue::ExpandSz(self.text(data)?),
            5 => PropertyValue::MultiSz(self.texts(data)?),
            6 => PropertyValue::Ularge(number(8)?),
            7 => PropertyValue::Long((number(4)? as u32).cast_signed()),
            8 => PropertyValue::ExpandedSz(self.text(data)?),
            0xA => PropertyValue::Large(number(8)?.cast_signed()),
            0xB => PropertyValue::Word(number(2)? as u16),
            0xC => PropertyValue::FileTime(number(8)?),
            _ => return Err(self.error(UNKNOWN_SYNTAX)),
        })
    }

    /// Decodes a string whose only NUL is its terminator.
    fn text(&self, data: &[u8]) -> Result<String, ListError> {
        let text = self.utf16(data)?;
        match text.find('\0') {
            Some(nul) if nul + 1 == text.len() => Ok(text[..nul].to_owned()),
            _ => Err(self.error("a text does not end with its NUL")),
        }
    }

    /// Decodes a MULTI_SZ: non-empty NUL-terminated strings, then one more NUL. An empty list may have one NUL or two.
    fn texts(&self, data: &[u8]) -> Result<Vec<String>, ListError> {
        let text = self.utf16(data)?;
        if text == "\0" || text == "\0\0" {
            return Ok(Vec::new());
        }
        let Some(texts) = text.strip_suffix("\0\0") else {
            return Err(self.error("a list of texts does not end with its NULs"));
        };
        if texts.split('\0').any(str::is_empty) {
            return Err(self.error("a list of texts contains an empty one"));
        }
        Ok(texts.split('\0').map(str::to_owned).collect())
    }

    fn utf16(&self, data: &[u8]) -> Result<String, ListError> {
        let (pairs, []) = data.as_chunks::<2>() else {
            return Err(self.error("a text has an odd number of bytes"));
        };
        let units = pairs.iter().map(|pair| u16::from_le_bytes(*pair));
        char::decode_utf16(units).collect::<Result<String, _>>().map_err(|_| self.error("a text is not UTF-16"))
    }

    fn error(&self, why: &'static str) -> ListError {
        ListError { kind: ListErrorKind::Other, at: self.at, why }
    }
}

//! Encodes WSFC's value lists, and the strings in the buffers of control codes.

/// CLUSPROP_SYNTAX_ENDMARK.
const END_MARK: [u8; 4] = [0; 4];

/// Encodes a value list from the syntax and the data of each value.
pub fn encode_value_list(values: impl IntoIterator<Item = (u32, Vec<u8>)>) -> Vec<u8> {
    let mut list = Vec::new();
    for (syntax, data) in values {
        list.extend(dwords(&[syntax, data.len() as u32]));
        list.extend(data);
        list.resize(list.len().next_multiple_of(4), 0);
    }
    list.extend(END_MARK);
    list
}

pub fn dwords(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

/// Encodes a NUL-terminated UTF-16 string.
pub fn wide(text: &str) -> Vec<u8> {
    text.encode_utf16().chain([0]).flat_map(u16::to_le_bytes).collect()
}

/// Encodes a `WCHAR[units]` member. Longer text is truncated to leave room for the NUL.
pub fn wide_array(text: &str, units: usize) -> Vec<u8> {
    let text = text.encode_utf16().take(units.saturating_sub(1));
    text.chain(std::iter::repeat(0)).take(units).flat_map(u16::to_le_bytes).collect()
}

/// Decodes a UTF-16 string up to its NUL. Returns `None` if it has none, or is invalid.
pub fn read_wide(bytes: &[u8]) -> Option<String> {
    let (units, odd) = bytes.as_chunks::<2>();
    let units: Vec<u16> = units.iter().map(|unit| u16::from_le_bytes(*unit)).collect();
    let end = units.iter().position(|unit| *unit == 0).filter(|_| odd.is_empty())?;
    String::from_utf16(&units[..end]).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_padded_and_strings_terminated() {
        assert_eq!(encode_value_list([(7, wide("ab"))]), dwords(&[7, 6, 0x62_0061, 0, 0]));
        assert_eq!(wide_array("abc", 3), wide("ab"));
        assert_eq!(read_wide(&wide_array("ä", 260)).as_deref(), Some("ä"));
        assert_eq!([&[97, 0][..], &[0, 0, 0], &[0, 0xD8, 0, 0]].map(read_wide), [None, None, None]);
    }
}

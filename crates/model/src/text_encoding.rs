//! Decodes text files as editors save them: UTF-8 or UTF-16, with or without a byte-order mark.

use std::str::Utf8Error;

/// Decodes the content of a text file. Other encodings fail with an error that names the line, worded to follow the
/// name of the file.
pub fn saved_text(bytes: &[u8]) -> Result<String, String> {
    let utf_8 = |bytes: &[u8]| {
        std::str::from_utf8(bytes).map(str::to_owned).map_err(|error| describe_invalid_utf_8(bytes, error))
    };
    let utf_16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let (units, rest) = bytes.as_chunks::<2>();
        let text = String::from_utf16(&units.iter().map(|bytes| unit(*bytes)).collect::<Vec<_>>());
        text.ok()
            .filter(|_| rest.is_empty())
            .ok_or("is damaged: it starts as UTF-16 but is not valid UTF-16".to_owned())
    };
    match bytes {
        [0xEF, 0xBB, 0xBF, rest @ ..] => utf_8(rest),
        [0xFF, 0xFE, rest @ ..] => utf_16(rest, u16::from_le_bytes),
        [0xFE, 0xFF, rest @ ..] => utf_16(rest, u16::from_be_bytes),
        // Without a byte-order mark, a zero byte indicates UTF-16: every ASCII character has one there, and UTF-8 text
        // has none.
        [first, 0, ..] if *first != 0 => utf_16(bytes, u16::from_le_bytes),
        [0, second, ..] if *second != 0 => utf_16(bytes, u16::from_be_bytes),
        _ => utf_8(bytes),
    }
}

fn describe_invalid_utf_8(bytes: &[u8], error: Utf8Error) -> String {
    let valid = &bytes[..error.valid_up_to()];
    let line = valid.iter().filter(|byte| **byte == b'\n').count() + 1;
    let byte = bytes[error.valid_up_to()];
    format!(
        "is not UTF-8: line {line} has the byte {byte:#04x}, as files in Windows-1252 or ISO 8859-1 do; save it as \
         UTF-8"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf_8_and_utf_16_decode_alike() {
        let text = "[\"Größe\"]\r\n";
        let utf_16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<u8>>();
        let files = [
            text.as_bytes().to_vec(),
            [b"\xEF\xBB\xBF", text.as_bytes()].concat(),
            [b"\xFF\xFE".to_vec(), utf_16(u16::to_le_bytes)].concat(),
            [b"\xFE\xFF".to_vec(), utf_16(u16::to_be_bytes)].concat(),
            utf_16(u16::to_le_bytes),
            utf_16(u16::to_be_bytes),
        ];
        for file in files {
            assert_eq!(saved_text(&file).as_deref(), Ok(text));
        }
    }

    #[test]
    fn other_encodings_fail_with_the_line_number() {
        let why = saved_text(b"[\n\"Gr\xF6\xDFe\"]").expect_err("it is Windows-1252");
        assert!(why.contains("line 2") && why.contains("0xf6") && why.contains("Windows-1252"), "{why}");
        assert!(saved_text(b"\xFF\xFEx").is_err());
    }
}

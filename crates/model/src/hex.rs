//! Hexadecimal encoding and decoding.

/// Encodes bytes as lower-case digits.
pub fn to_hex(bytes: &[u8]) -> String {
    ::hex::encode(bytes)
}

/// Decodes digits of either case. Returns `None` for other characters or an odd number of digits.
pub fn from_hex(text: &str) -> Option<Vec<u8>> {
    ::hex::decode(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hex_round_trips() {
        let all: Vec<u8> = (0..=255).collect();
        assert!(to_hex(&all).starts_with("0001020304050607"));
        assert_eq!(from_hex(&to_hex(&all).to_uppercase()), Some(all));
        for invalid in ["a", "0g", " 00", "+1", "é1"] {
            assert_eq!(from_hex(invalid), None, "{invalid}");
        }
    }
}

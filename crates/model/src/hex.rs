//! Hexadecimal encoding and decoding.

pub fn to_hex(bytes: &[u8]) -> String {
    let digit = |nibble: u8| char::from_digit(nibble.into(), 16).expect("it is below 16");
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 15)]).collect()
}

/// Decodes digits of either case. Returns `None` for other characters or an odd number of digits.
pub fn from_hex(text: &str) -> Option<Vec<u8>> {
    let digits: Vec<u8> = text.chars().map(|c| c.to_digit(16).map(|digit| digit as u8)).collect::<Option<_>>()?;
    let (pairs, rest) = digits.as_chunks::<2>();
    rest.is_empty().then(|| pairs.iter().map(|[high, low]| high << 4 | low).collect())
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

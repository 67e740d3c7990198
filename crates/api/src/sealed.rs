//! Texts of the cluster database that only the cluster reads: what its vault has encrypted, in hexadecimal digits.

use model::{from_hex, to_hex};

/// The key container of a resource in which its private texts are encrypted.
pub const CONTAINER: &str = "Properties";
const PREFIX: &str = "sealed:";

pub fn to_text(sealed: &[u8]) -> String {
    format!("{PREFIX}{}", to_hex(sealed))
}

/// `None` for a text that was not encrypted.
pub fn from_text(text: &str) -> Option<Vec<u8>> {
    from_hex(text.strip_prefix(PREFIX)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sealed_text_is_distinguished_from_plain_text() {
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(from_text(&to_text(&all)), Some(all));
        assert_eq!(from_text("c2VhbGVk"), None);
        assert_eq!(from_text("sealed:zz"), None);
    }
}

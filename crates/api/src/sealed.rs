//! Text form of the secrets in the cluster database: encrypted by the cluster's vault, then hex-encoded with a prefix.
//! Only the cluster can decrypt them.

use model::{from_hex, to_hex};

/// Name of the key container with which a resource's secret properties are encrypted.
pub const CONTAINER: &str = "Properties";
const PREFIX: &str = "sealed:";

pub fn to_text(sealed: &[u8]) -> String {
    format!("{PREFIX}{}", to_hex(sealed))
}

/// Returns the ciphertext, or `None` if the text is not a sealed value.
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

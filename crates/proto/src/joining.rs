//! Join codes and the HMAC proofs based on them (docs/decisions/0006-joining.md).
//!
//! Authentication is mutual: a machine accepts a configuration only from a client that knows its code, and proves that
//! it knows the code too. The code itself is never sent.

use ring::hmac;
use std::fmt;

/// Length of a code. At 5 bits per character (RFC 4648, section 6) that is 80 bits, too many to brute-force from a
/// proof.
const CHARACTERS: usize = 16;
const GROUP: usize = 4;
const ALPHABET: &[u8; 32] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/// Length of either side's nonce.
pub const NONCE_BYTES: usize = 16;

/// Separate signature contexts, so that a proof cannot be reflected to its sender.
const CONFIGURE: &[u8] = b"quorate joining 1: configure";
const CONFIGURED: &[u8] = b"quorate joining 1: configured";
const KEYS: &[u8] = b"quorate joining 1: keys";

/// Maximum size of a message of this protocol in bytes. It is small because the sender is not authenticated yet.
pub const JOINING_BYTES_MAX: usize = 64 * 1024;

/// A join code, such as `K7QF-2MPA-XWZ3-LD5T`.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinCode([u8; CHARACTERS]);

/// Error from parsing text that is not 16 base32 characters (RFC 4648, section 6).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NotAJoinCode;

impl JoinCode {
    /// Builds a code from random bytes, one per character.
    pub fn from_random(bytes: [u8; CHARACTERS]) -> JoinCode {
        JoinCode(bytes.map(|byte| ALPHABET[usize::from(byte & 31)]))
    }

    /// Returns the client's proof that it knows the code, bound to these nonces and this configuration.
    pub fn prove(&self, transcript: &Said<'_>) -> Vec<u8> {
        self.sign(CONFIGURE, transcript)
    }

    /// Verifies a proof from [`JoinCode::prove`] in constant time.
    pub fn check(&self, transcript: &Said<'_>, proof: &[u8]) -> bool {
        self.verify(CONFIGURE, transcript, proof)
    }

    /// Returns the proof with which the machine confirms the client's request.
    pub fn prove_answer(&self, transcript: &Said<'_>) -> Vec<u8> {
        self.sign(CONFIGURED, transcript)
    }

    /// Verifies a proof from [`JoinCode::prove_answer`].
    pub fn check_answer(&self, transcript: &Said<'_>, proof: &[u8]) -> bool {
        self.verify(CONFIGURED, transcript, proof)
    }

    /// Returns the machine's proof for its public keys. The keys take the place of the configuration in the transcript.
    pub fn prove_keys(&self, transcript: &Said<'_>) -> Vec<u8> {
        self.sign(KEYS, transcript)
    }

    /// Verifies a proof from [`JoinCode::prove_keys`].
    pub fn check_keys(&self, transcript: &Said<'_>, proof: &[u8]) -> bool {
        self.verify(KEYS, transcript, proof)
    }

    fn sign(&self, context: &[u8], transcript: &Said<'_>) -> Vec<u8> {
        hmac::sign(&self.key(), &transcript.to_bytes(context)).as_ref().to_vec()
    }

    fn verify(&self, context: &[u8], transcript: &Said<'_>, proof: &[u8]) -> bool {
        hmac::verify(&self.key(), &transcript.to_bytes(context), proof).is_ok()
    }

    fn key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, &self.0)
    }
}

/// The transcript that a proof covers.
#[derive(Clone, Copy, Debug)]
pub struct Said<'a> {
    /// The machine's nonce.
    pub nonce: &'a [u8],
    pub client_nonce: &'a [u8],
    /// Empty if the client only checks the code.
    pub configuration: &'a [u8],
}

impl Said<'_> {
    /// Serializes the transcript. Each part is prefixed with its length, so that the encoding is unambiguous.
    fn to_bytes(self, context: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::new();
        for part in [context, self.nonce, self.client_nonce, self.configuration] {
            bytes.extend((part.len() as u64).to_be_bytes());
            bytes.extend(part);
        }
        bytes
    }
}

impl std::str::FromStr for JoinCode {
    type Err = NotAJoinCode;

    /// Parses a code in either case, with or without hyphens and spaces.
    fn from_str(text: &str) -> Result<JoinCode, NotAJoinCode> {
        let characters = text.bytes().filter(|byte| !matches!(byte, b'-' | b' ')).map(|byte| byte.to_ascii_uppercase());
        let characters: Vec<u8> = characters.take(CHARACTERS + 1).collect();
        let code: [u8; CHARACTERS] = characters.try_into().map_err(|_| NotAJoinCode)?;
        if code.iter().all(|byte| ALPHABET.contains(byte)) { Ok(JoinCode(code)) } else { Err(NotAJoinCode) }
    }
}

impl fmt::Display for JoinCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, group) in self.0.chunks(GROUP).enumerate() {
            let hyphen = if i == 0 { "" } else { "-" };
            write!(f, "{hyphen}{}", std::str::from_utf8(group).expect("the alphabet is ASCII"))?;
        }
        Ok(())
    }
}

/// Hides the code, so that logging a structure that contains one does not leak the secret.
impl fmt::Debug for JoinCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JoinCode(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn code(first: u8) -> JoinCode {
        let mut bytes = [7; CHARACTERS];
        bytes[0] = first;
        JoinCode::from_random(bytes)
    }

    #[test]
    fn code_parsing_ignores_case_and_separators() {
        let code = JoinCode::from_random(std::array::from_fn(|i| i as u8 * 17));
        let text = code.to_string();
        assert_eq!(text.len(), CHARACTERS + 3);
        for typed in [text.clone(), text.to_lowercase(), text.replace('-', ""), text.replace('-', " ")] {
            assert_eq!(typed.parse(), Ok(code.clone()), "{typed}");
        }
        for invalid in ["", "AAAA", "AAAA-AAAA-AAAA-AAA1", "AAAA-AAAA-AAAA-AAAAA", "ÄAAA-AAAA-AAAA-AAA"] {
            assert_eq!(invalid.parse::<JoinCode>(), Err(NotAJoinCode), "{invalid}");
        }
        assert_eq!(format!("{code:?}"), "JoinCode(..)");
    }

    #[test]
    fn proof_is_bound_to_code_transcript_and_context() {
        let transcript = Said { nonce: b"nonce", client_nonce: b"client", configuration: b"configuration" };
        let proof = code(1).prove(&transcript);
        assert!(code(1).check(&transcript, &proof));
        assert!(!code(2).check(&transcript, &proof));
        let other = Said { nonce: b"other", ..transcript };
        let shifted = Said { client_nonce: b"clientc", configuration: b"onfiguration", ..transcript };
        let empty = Said { configuration: b"", ..transcript };
        for invalid in [other, shifted, empty] {
            assert!(!code(1).check(&invalid, &proof), "{invalid:?}");
        }
        let answer = code(1).prove_answer(&transcript);
        assert!(code(1).check_answer(&transcript, &answer));
        assert!(!code(1).check_answer(&transcript, &proof) && !code(1).check(&transcript, &answer));
        let keys = code(1).prove_keys(&transcript);
        assert!(code(1).check_keys(&transcript, &keys) && !code(2).check_keys(&transcript, &keys));
        assert!(!code(1).check_keys(&transcript, &answer) && !code(1).check_answer(&transcript, &keys));
        assert!(!code(1).check(&transcript, &proof[..31]) && !code(1).check(&transcript, b""));
    }

    #[test]
    fn random_bytes_cover_the_alphabet() {
        let seen: std::collections::BTreeSet<u8> =
            (0..=255u8).flat_map(|byte| JoinCode::from_random([byte; CHARACTERS]).0).collect();
        assert_eq!(seen.len(), ALPHABET.len());
    }
}

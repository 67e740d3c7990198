//! Names of a node's nftables tables, eBPF programs and filters in the kernel.

use std::io;

/// Prefix of every eBPF program name.
const PROGRAM_PREFIX: &str = "qg";

/// Name of a node's gates: 12 lower-case hexadecimal digits, which the caller derives from the node's state directory.
/// Two nodes in one namespace therefore never touch each other's gates, and a later incarnation finds an earlier one's
/// leftovers without any stored record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GateName(String);

impl GateName {
    pub const LENGTH: usize = 12;

    /// Fails with `InvalidInput` unless `digits` is 12 lower-case hexadecimal digits.
    pub fn new(digits: &str) -> io::Result<GateName> {
        let lower_hex = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
        if digits.len() != GateName::LENGTH || !digits.bytes().all(lower_hex) {
            let message =
                format!("a gate name must be {} lower-case hexadecimal digits, not {digits:?}", GateName::LENGTH);
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        }
        Ok(GateName(digits.to_string()))
    }

    /// Returns the name of the nftables tables (`nft list tables`).
    pub fn table(&self) -> String {
        format!("quorate-{}", self.0)
    }

    /// Returns the tc handle that identifies this node's filters: the last eight digits as a non-zero number.
    pub fn filter_handle(&self) -> u32 {
        u32::from_str_radix(&self.0[GateName::LENGTH - 8..], 16).unwrap_or(0).max(1)
    }

    /// Returns the name of the programs and filters (`tc filter show dev eth0 ingress`), to which a letter for the
    /// direction is appended. The kernel keeps 15 characters.
    pub fn program(&self) -> String {
        format!("{PROGRAM_PREFIX}{}", self.0)
    }

    /// Returns whether `name` is the name of any node's gate program.
    pub fn is_program(name: &str) -> bool {
        let digits = name.strip_prefix(PROGRAM_PREFIX).and_then(|rest| rest.get(..GateName::LENGTH));
        digits.is_some_and(|digits| GateName::new(digits).is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_must_be_twelve_lower_case_hex_digits() {
        assert_eq!(GateName::new("0123456789af").expect("a name").table(), "quorate-0123456789af");
        assert!(GateName::new("0123456789af").expect("a name").program().len() < 15);
        for invalid in ["", "0123456789a", "0123456789aff", "0123456789aF", "0123456789ag", "../../../../"] {
            assert_eq!(GateName::new(invalid).expect_err("no name").kind(), io::ErrorKind::InvalidInput, "{invalid}");
        }
    }
}

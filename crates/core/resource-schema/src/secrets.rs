//! The secrets of one attempt, and the properties that have secrets or must not have any.

use crate::built_in::{find, implementation};
use crate::declarations::{Data, SecretPlace};
use model::secret::{self, MASK};

#[derive(Clone, PartialEq, Default, Debug)]
pub struct Secrets {
    pub values: Vec<String>,
    /// Why a secret is not available; empty if all are.
    pub error: String,
}

impl Secrets {
    /// Masks the secrets in a text. Output arrives line by line, so each line of a secret is masked on its own.
    pub fn redact(&self, text: &str) -> String {
        let lines = self.values.iter().flat_map(|value| value.lines()).map(str::trim).filter(|line| !line.is_empty());
        let mut found: Vec<(usize, &str)> = lines.flat_map(|line| text.match_indices(line)).collect();
        found.sort_unstable();
        let (mut redacted, mut end) = (String::new(), 0);
        for (start, secret) in found {
            if start >= end {
                redacted.extend([&text[end..start], MASK]);
            }
            end = end.max(start + secret.len());
        }
        redacted + &text[end..]
    }
}

/// Returns whether the text of a private property is a password, by the declaration of its type or else by its name.
pub fn is_password(type_name: &str, property: &str, text: &str) -> bool {
    let is_declared = implementation(type_name).is_some_and(|known| match known.safeguards.secrets.place {
        SecretPlace::Parameters => secret::may_be_password(property, text),
        place => place.includes(property),
    });
    (is_declared || secret::has_sensitive_name(property)) && secret::is_written_out(text)
}

/// Returns a secret as it is inserted into a property. In the XML of a domain it has to stay text.
pub fn escape_secret(type_name: &str, property: &str, secret: &str) -> String {
    let data = find(type_name).map(|known| known.safeguards.data);
    let is_xml = matches!(data, Some(Data::DomainImages(xml)) if xml.eq_ignore_ascii_case(property));
    let escaped = |c: char| if is_xml && "&<>'\"".contains(c) { format!("&#{};", u32::from(c)) } else { c.into() };
    secret.chars().map(escaped).collect()
}

pub fn is_command_line(type_name: &str, property: &str) -> bool {
    let names = find(type_name).map_or(&[][..], |known| known.safeguards.secrets.command_lines);
    names.iter().any(|name| name.eq_ignore_ascii_case(property))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_declared_or_guessed() {
        assert!(is_password("Power Agent", "options", "ip=a") && !is_password("Container", "Options", "ip=a"));
        assert!(is_password("ocf:heartbeat:db2", "dbpw", "x") && !is_password("Generic Script", "dbpw", "x"));
        assert!(is_password("Fax", "Password", "x") && !is_password("Fax", "User", "x"));
        assert!(!is_password("Physical Disk", "LuksPassphrase", "${secret:luks}"));
    }

    #[test]
    fn secret_stays_text_in_a_definition() {
        assert_eq!(escape_secret("Libvirt Domain", "DomainXml", "x' a='<"), "x&#39; a=&#39;&#60;");
        assert_eq!(escape_secret("Container", "Environment", "x' a='<"), "x' a='<");
    }

    #[test]
    fn overlapping_and_multi_line_secrets_are_masked() {
        let secrets =
            Secrets { values: ["abc", "bcde", "first\n\nsecret\n"].map(String::from).into(), error: String::new() };
        assert_eq!(secrets.redact("xabcdey secret ü"), "x(secret)y (secret) ü");
    }
}

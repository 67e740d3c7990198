//! Validation of object names (policies 24.3). Uniqueness is checked in `cluster-state`.

use crate::code::Win32Code;
use crate::message;
use crate::message::{Message, Refused};

/// A DNS label has at most 63 characters (MAX_CLUSTERNAME_LENGTH).
const LABEL_CHARS_MAX: usize = 63;

/// Maximum size of a resource type's name, in bytes of UTF-16.
const RESOURCE_TYPE_BYTES_MAX: usize = 514;

/// Checks that the name is a DNS label. Fails with ERROR_INVALID_NAME, or RPC_S_STRING_TOO_LONG beyond 63 characters.
pub fn check_cluster_name(name: &str) -> Result<(), Refused> {
    check_label("cluster", name)
}

/// Checks that the name is a DNS label. Fails with ERROR_INVALID_NAME, or RPC_S_STRING_TOO_LONG beyond 63 characters.
pub fn check_node_name(name: &str) -> Result<(), Refused> {
    check_label("node", name)
}

/// Accepts any Unicode text without NUL that has a non-blank character. Fails with ERROR_INVALID_NAME.
pub fn check_group_name(name: &str) -> Result<(), Refused> {
    check_not_blank("group", name, BLANK)
}

/// Applies the rule for group names. Fails with ERROR_INVALID_NAME.
pub fn check_resource_name(name: &str) -> Result<(), Refused> {
    check_not_blank("resource", name, BLANK)
}

/// Applies the rule for group names. Fails with ERROR_INVALID_NAME.
pub fn check_group_set_name(name: &str) -> Result<(), Refused> {
    check_not_blank("group set", name, BLANK)
}

/// Accepts any text without NUL that has a character other than a space. Fails with ERROR_INVALID_NAME.
pub fn check_network_name(name: &str) -> Result<(), Refused> {
    check_not_blank("network", name, &[' ', '\0'])
}

/// Applies the rule for group names, forbids a leading backslash because the name is also a key name, and allows at
/// most 514 bytes of UTF-16. Fails with ERROR_INVALID_NAME or RPC_S_STRING_TOO_LONG.
pub fn check_resource_type_name(name: &str) -> Result<(), Refused> {
    check_not_blank("resource type", name, BLANK)?;
    if name.starts_with('\\') {
        return Err(invalid("resource type", name, message!(ItStartsWithBackslash)));
    }
    let bytes = name.encode_utf16().count() * 2;
    if bytes > RESOURCE_TYPE_BYTES_MAX {
        let message = message!(TypeNameIsTooLong { limit: RESOURCE_TYPE_BYTES_MAX, name: shorten(name), bytes });
        return Err(Refused::new(Win32Code::RPC_S_STRING_TOO_LONG, message));
    }
    Ok(())
}

/// Checks a name that may be used as a key name: the rule for group names, and no backslash. Fails with
/// ERROR_INVALID_NAME.
pub fn check_key_name(kind: &str, name: &str) -> Result<(), Refused> {
    check_not_blank(kind, name, BLANK)?;
    match name.contains('\\') {
        true => Err(invalid(kind, name, message!(ItHasBackslash))),
        false => Ok(()),
    }
}

/// A name must not consist only of these characters.
const BLANK: &[char] = &[' ', '\t', '\r', '\n', '\0'];

fn check_not_blank(kind: &str, name: &str, blank: &[char]) -> Result<(), Refused> {
    if name.chars().all(|c| blank.contains(&c)) {
        return Err(invalid(kind, name, message!(ItIsBlank)));
    }
    if name.contains('\0') {
        return Err(invalid(kind, name, message!(ItContainsNul)));
    }
    Ok(())
}

fn check_label(kind: &str, name: &str) -> Result<(), Refused> {
    let characters = name.chars().count();
    if characters > LABEL_CHARS_MAX {
        let message = message!(NameIsTooLong { kind, limit: LABEL_CHARS_MAX, name: shorten(name), characters });
        return Err(Refused::new(Win32Code::RPC_S_STRING_TOO_LONG, message));
    }
    if name.is_empty() {
        return Err(invalid(kind, name, message!(ItIsEmpty)));
    }
    if let Some(c) = name.chars().find(|c| !c.is_ascii_alphanumeric() && *c != '-') {
        return Err(invalid(kind, name, message!(ItHasCharacter { character: format!("{c:?}") })));
    }
    if name.starts_with('-') || name.ends_with('-') {
        return Err(invalid(kind, name, message!(ItHasHyphenAtItsEnd)));
    }
    Ok(())
}

fn invalid(kind: &str, name: &str, why: Message) -> Refused {
    let article = if kind.starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" };
    let message = message!(CannotName { name: shorten(name), object: format!("{article} {kind}"), why });
    Refused::new(Win32Code::ERROR_INVALID_NAME, message)
}

/// Prepares a name for quoting in a message: truncates it to 80 characters, and escapes control characters, which would
/// break the line.
pub fn shorten(name: &str) -> String {
    truncate(name, 80)
}

/// Truncates text to this many characters with an ellipsis, and escapes control characters.
pub fn truncate(text: &str, max_chars: usize) -> String {
    if text.len() <= max_chars && text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return text.to_owned();
    }
    let mut shown = String::new();
    for c in text.chars().take(max_chars) {
        match c.is_control() {
            true => shown.extend(c.escape_debug()),
            false => shown.push(c),
        }
    }
    if text.chars().nth(max_chars).is_some() {
        shown.push('…');
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shorten_truncates_and_escapes() {
        assert_eq!(shorten("a\\b \"Größe\""), "a\\b \"Größe\"");
        assert_eq!(shorten("a\nb\0"), "a\\nb\\0");
        assert_eq!(shorten(&"x".repeat(10_000)).chars().count(), 81);
    }

    fn code(result: Result<(), Refused>) -> u32 {
        result.err().map_or(0, |refusal| refusal.code.number())
    }

    #[test]
    fn cluster_and_node_names_are_dns_labels() {
        let longest = "a".repeat(63);
        for (name, expected) in [
            ("c1", 0),
            ("Cluster-1", 0),
            (longest.as_str(), 0),
            ("", 123),
            ("-a", 123),
            ("a-", 123),
            ("a.b", 123),
            ("a b", 123),
            ("ä", 123),
        ] {
            assert_eq!(code(check_cluster_name(name)), expected, "{name}");
            assert_eq!(code(check_node_name(name)), expected, "{name}");
        }
        assert_eq!(code(check_cluster_name(&"a".repeat(64))), 1743);
    }

    #[test]
    fn object_names_must_not_be_blank() {
        for name in ["Web", " Web server ", "Größe 網路 🙂", "a\\b\"c]", &"x".repeat(255)] {
            assert_eq!(code(check_group_name(name)), 0, "{name}");
            assert_eq!(code(check_resource_name(name)), 0, "{name}");
            assert_eq!(code(check_network_name(name)), 0, "{name}");
        }
        for name in ["", " ", "\t\r\n ", "\0"] {
            assert_eq!(code(check_group_name(name)), 123, "{name:?}");
            assert_eq!(code(check_resource_name(name)), 123, "{name:?}");
        }
        assert_eq!(code(check_network_name("\t")), 0);
        assert_eq!(code(check_network_name(" ")), 123);
    }

    #[test]
    fn resource_type_names_follow_key_name_rules() {
        assert_eq!(code(check_resource_type_name("Generic Application")), 0);
        assert_eq!(code(check_resource_type_name("\\x")), 123);
        assert_eq!(code(check_resource_type_name(&"é".repeat(257))), 0);
        assert_eq!(code(check_resource_type_name(&"é".repeat(258))), 1743);
    }

    #[test]
    fn refusal_truncates_long_names() {
        let refusal = check_cluster_name(&"a".repeat(100_000)).unwrap_err();
        assert!(refusal.message.to_string().len() < 300, "{}", refusal.message.to_string().len());
    }
}

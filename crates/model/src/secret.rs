//! References to secrets in properties, `${secret:NAME}`, and the passwords that are recognised by a property's name.

use crate::{Refusal, Value, Win32Code};

/// What is shown in place of a secret.
pub const MASK: &str = "(secret)";
pub const NAME_BYTES_MAX: usize = 128;
/// Half of what the kernel allows for one environment variable.
pub const VALUE_BYTES_MAX: usize = 64 * 1024;
const PREFIX: &str = "${secret:";
/// `apply` masks the command of a rolling update with these, so a change needs a new functional level.
const SENSITIVE_WORDS: &[&str] =
    &["password", "passwd", "passphrase", "secret", "token", "privatekey", "primarykey", "accesskey", "apikey"];

/// A name with one of these endings says something about a password, such as where it is.
const DESCRIPTIVE_ENDINGS: &[&str] = &[
    "count",
    "dir",
    "directory",
    "endpoint",
    "expiry",
    "file",
    "files",
    "folder",
    "interval",
    "izer",
    "length",
    "lifetime",
    "limit",
    "method",
    "mode",
    "name",
    "path",
    "policy",
    "script",
    "size",
    "timeout",
    "ttl",
    "type",
];

/// A name begins with a letter, so that a shell's `${secret:-default}` and `${secret:0:3}` are no references.
pub fn is_valid_name(name: &str) -> bool {
    name.len() <= NAME_BYTES_MAX
        && name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.bytes().all(|c| c.is_ascii_alphanumeric() || b"_-.".contains(&c))
}

pub fn reference(name: &str) -> String {
    format!("{PREFIX}{name}}}")
}

/// Returns the names of the secrets that a text refers to.
pub fn references(text: &str) -> impl Iterator<Item = &str> {
    text.split(PREFIX).skip(1).filter_map(split_name).map(|(name, _)| name)
}

fn split_name(after_prefix: &str) -> Option<(&str, &str)> {
    after_prefix.split_once('}').filter(|(name, _)| is_valid_name(name))
}

/// Replaces each reference with its value. A reference inside a value stays as it is.
pub fn expand<E>(text: &str, mut value_of: impl FnMut(&str) -> Result<String, E>) -> Result<String, E> {
    let mut parts = text.split(PREFIX);
    let mut expanded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match split_name(part) {
            Some((name, rest)) => expanded.extend([&value_of(name)?, rest]),
            None => expanded.extend([PREFIX, part]),
        }
    }
    Ok(expanded)
}

pub fn has_sensitive_name(name: &str) -> bool {
    let letters: String = name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect();
    SENSITIVE_WORDS.iter().any(|word| letters.contains(word))
}

/// Returns whether a text is a password, going by its name.
pub fn is_password(name: &str, text: &str) -> bool {
    is_written_out(text) && has_sensitive_name(name)
}

/// Like [`is_password`], for the parameter of another program, whose name may be abbreviated. It errs too often for
/// listings and exports, which scripts use.
pub fn may_be_password(name: &str, text: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let ends_with = |endings: &[&str]| endings.iter().any(|ending| name.ends_with(ending));
    let is_path = text.starts_with('/');
    let is_sensitive = has_sensitive_name(&name)
        || ends_with(&["pass", "pw", "pwd", "cookie", "community", "psk"])
        || ends_with(&["key", "auth", "credentials"]) && !is_path;
    let is_location = is_path && ends_with(&["file", "path", "script", "dir"]);
    is_sensitive && !is_location && !text.is_empty()
}

/// Returns false for a text that reveals nothing: an empty one, or a reference alone.
pub fn is_written_out(text: &str) -> bool {
    let is_reference = text.strip_prefix(PREFIX).and_then(split_name).is_some_and(|(_, rest)| rest.is_empty());
    !text.is_empty() && !is_reference
}

/// Splits a `NAME=VALUE` whose value is a password.
pub fn password_variable(item: &str) -> Option<(&str, &str)> {
    item.split_once('=').filter(|(name, value)| is_variable_name(name) && is_password(name, value))
}

pub fn is_variable_name(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_')
}

pub fn mask_variable(item: &str) -> String {
    password_variable(item).map_or_else(|| item.to_owned(), |(name, _)| format!("{name}={MASK}"))
}

/// Masks the passwords within a text: those of URLs, and the values of words such as `password=x` or `--token x`.
pub fn mask_embedded(text: &str) -> String {
    let is_separator = |c: char| c.is_whitespace() || "\"'\\".contains(c);
    let mut masked = String::with_capacity(text.len());
    let mut follows_option = false;
    for piece in text.split_inclusive(is_separator) {
        let word = piece.trim_end_matches(is_separator);
        let is_value = follows_option && !word.starts_with('-') && is_password("password", word);
        let is_option =
            word.starts_with('-') && !word.contains('=') && has_sensitive_name(word) && piece.ends_with(' ');
        // A quotation mark may stand between the option and its value.
        follows_option = is_option || follows_option && word.is_empty();
        let parameters = if is_value { MASK.to_owned() } else { mask_url(word) };
        for parameter in parameters.split_inclusive(['?', '&', ';']) {
            let assignment = parameter.trim_end_matches(['?', '&', ';']);
            masked.extend([&mask_assignment(assignment), &parameter[assignment.len()..]]);
        }
        masked.push_str(&piece[word.len()..]);
    }
    masked
}

fn mask_url(word: &str) -> String {
    let masked = || {
        let (before, host) = word.rsplit_once('@')?;
        // Go's driver for MySQL has no scheme.
        let is_dsn = host.starts_with("tcp(") || host.starts_with("unix(");
        let user_start = before.find("://").map(|at| at + "://".len()).or(is_dsn.then_some(0))?;
        let (user, password) = before.split_at(user_start + before[user_start..].find(':')? + 1);
        is_password("password", password).then(|| format!("{user}{MASK}@{host}"))
    };
    masked().unwrap_or_else(|| word.to_owned())
}

/// Also handles nested assignments, such as `DSN=password=x`.
fn mask_assignment(text: &str) -> String {
    let mut start = 0;
    for (at, _) in text.match_indices('=') {
        if !text[start..at].contains('/') && is_password(&text[start..at], &text[at + 1..]) {
            return format!("{}={MASK}", &text[..at]);
        }
        start = at + 1;
    }
    text.to_owned()
}

/// Returns a property's value for listings: without its strings, if they are passwords. Scripts use what is listed, so
/// this masks less than events and reports do.
pub fn masked(name: &str, value: &Value) -> Value {
    let (mut value, name) = (value.clone(), name.to_ascii_lowercase());
    let is_descriptive = DESCRIPTIVE_ENDINGS.iter().any(|ending| name.ends_with(ending)) || name.ends_with("tokenurl");
    let is_hidden = |text: &str| is_password(&name, text) && (!is_descriptive || mask_embedded(text) != text);
    value.texts_mut().iter_mut().filter(|text| is_hidden(text)).for_each(|text| *text = MASK.into());
    value
}

/// Refuses a value that somebody has copied from a listing in place of a password.
pub fn check_not_masked(name: &str, value: &Value) -> Result<(), Refusal> {
    if !value.texts().iter().any(|text| text == MASK || text.split_once('=').is_some_and(|(_, rest)| rest == MASK)) {
        return Ok(());
    }
    let message =
        format!("{name} cannot be {MASK}, which listings show in place of a password; give the password itself");
    Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate db get --help"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_well_formed_references_are_expanded() {
        let expanded = |text| expand(text, |name| Ok::<_, ()>(format!("<{name}${{secret:x}}>"))).unwrap();
        assert_eq!(expanded("a${secret:db.pw}b${secret:${secret:c}"), "a<db.pw${secret:x}>b${secret:<c${secret:x}>");
        for text in ["${secret:-default}", "${secret:0:3}", "${secret:}", "${secret:open", "$secret"] {
            assert_eq!((expanded(text).as_str(), references(text).count()), (text, 0));
        }
    }

    #[test]
    fn passwords_within_a_text_are_masked() {
        for (text, expected) in [
            (r#""URL=postgres://shop:a@b@db/shop", x"#, r#""URL=postgres://shop:(secret)@db/shop", x"#),
            ("DSN=user:pw@tcp(h)/db", "DSN=user:(secret)@tcp(h)/db"),
            ("app --password 'pw' --token --port 1", "app --password '(secret)' --token --port 1"),
            ("redis://:pw@cache", "redis://:(secret)@cache"),
            ("DSN=host=db password=x port=1", "DSN=host=db password=(secret) port=1"),
            ("curl --token=x https://h/?a=1&api_key=2&b", "curl --token=(secret) https://h/?a=1&api_key=(secret)&b"),
        ] {
            assert_eq!(mask_embedded(text), expected);
        }
        for text in ["https://ada@host:80/", "postgres://a:${secret:db}@h", "PASSWORD=${secret:db} ä\n"] {
            assert_eq!(mask_embedded(text), text);
        }
    }

    #[test]
    fn listed_value_is_true_or_cannot_be_stored() {
        for (name, text, is_listed) in [
            ("TokenFile", "/etc/token", true),
            ("password_dir", "keys", true),
            ("TokenUrl", "https://login/oauth", true),
            ("TokenUrl", "https://a:b@login/oauth", false),
            ("FileToken", "/abc", false),
            ("Password", "x", false),
        ] {
            let listed = masked(name, &text.into());
            assert_eq!(
                (listed == text.into(), check_not_masked(name, &listed).is_ok()),
                (is_listed, is_listed),
                "{name}"
            );
        }
        assert!(check_not_masked("Environment", &Value::MultiSz(vec![mask_variable("TOKEN=x")])).is_err());
    }

    #[test]
    fn references_are_no_passwords() {
        assert!(is_password("DB_Pass-word", "x") && is_password("token", "x${secret:a}"));
        assert!(!is_password("Password", "${secret:a}") && !is_password("User", "x"));
        assert_eq!(["API_KEY=a=b", "A=token"].map(mask_variable), ["API_KEY=(secret)", "A=token"]);
    }
}

//! Parses TSIG keys for DNS updates: the files written by BIND's `tsig-keygen` and `ddns-confgen` and by Knot's
//! `keymgr`, and the one-line form `hmac-sha256:NAME:SECRET` that `nsupdate` and `kdig` accept.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use client::DnsKey;

/// Algorithm that the tools assume if the key names none.
const DEFAULT_ALGORITHM: &str = "hmac-sha256";

/// Reason why a key file is invalid.
#[derive(thiserror::Error, Debug)]
pub(crate) enum KeyError {
    #[error("the file has no key in the format of `tsig-keygen NAME`")]
    UnknownFormat,
    #[error("the file has several keys; keep only the one to use")]
    SeveralKeys,
    #[error("the key's secret is not valid Base64")]
    InvalidSecret(#[source] base64::DecodeError),
    #[error("the key has no name or no secret")]
    Incomplete,
}

/// Parses a key file.
pub(crate) fn parse(text: &str) -> Result<DnsKey, KeyError> {
    let tokens = tokenize(text);
    let (name, algorithm, secret) = match tokens.as_slice() {
        [line] => parse_line(line)?,
        tokens => parse_statements(tokens)?,
    };
    let name = name.trim_end_matches('.').to_owned();
    let secret = BASE64_STANDARD.decode(&secret).map_err(KeyError::InvalidSecret)?;
    if name.is_empty() || secret.is_empty() {
        return Err(KeyError::Incomplete);
    }
    Ok(DnsKey { name, algorithm, secret })
}

/// Splits the text into tokens, dropping comments and punctuation.
fn tokenize(text: &str) -> Vec<String> {
    let mut rest = String::with_capacity(text.len());
    let mut text = text;
    while let Some((before, comment)) = text.split_once("/*") {
        rest.push_str(before);
        text = comment.split_once("*/").map_or("", |(_, after)| after);
    }
    rest.push_str(text);
    // A Base64 secret may contain slashes, but never a space before them.
    let line = |line: &'_ str| line.split('#').next().unwrap_or("").split(" //").next().unwrap_or("").to_owned();
    let lines = rest.lines().filter(|line| !line.trim_start().starts_with("//")).map(line);
    let is_separator = |c: char| c.is_whitespace() || matches!(c, '"' | '\'' | ';' | '{' | '}');
    lines
        .flat_map(|line| {
            line.split(is_separator).filter(|word| !word.is_empty()).map(str::to_owned).collect::<Vec<_>>()
        })
        .collect()
}

type KeyParts = (String, String, String);

fn parse_line(line: &str) -> Result<KeyParts, KeyError> {
    match line.split(':').collect::<Vec<_>>().as_slice() {
        [algorithm, name, secret] => Ok(((*name).into(), (*algorithm).into(), (*secret).into())),
        [name, secret] => Ok(((*name).into(), DEFAULT_ALGORITHM.into(), (*secret).into())),
        _ => Err(KeyError::UnknownFormat),
    }
}

/// Parses `key "NAME" { algorithm ...; secret ...; };` or its YAML equivalent.
fn parse_statements(tokens: &[String]) -> Result<KeyParts, KeyError> {
    let (mut name, mut algorithm, mut secret) = (String::new(), DEFAULT_ALGORITHM.to_owned(), None);
    let mut tokens = tokens.iter();
    while let Some(word) = tokens.next() {
        let mut value = || tokens.next().cloned().ok_or(KeyError::UnknownFormat);
        match word.trim_end_matches(':').to_ascii_lowercase().as_str() {
            // In YAML, `key` is followed by a list dash and then `id`.
            "key" | "id" => name = value()?,
            "algorithm" => algorithm = value()?,
            "secret" if secret.is_some() => return Err(KeyError::SeveralKeys),
            "secret" => secret = Some(value()?),
            _ => {}
        }
    }
    Ok((name, algorithm, secret.ok_or(KeyError::UnknownFormat)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &str = "3q2+7/8//w==";

    #[track_caller]
    fn check(text: &str, algorithm: &str) {
        let text = text.replace("SECRET", SECRET);
        let key = parse(&text).unwrap_or_else(|why| panic!("{why}: {text}"));
        assert_eq!((key.name.as_str(), key.algorithm.as_str()), ("quorate", algorithm), "{text}");
        assert_eq!(key.secret, [0xDE, 0xAD, 0xBE, 0xEF, 0xFF, 0x3F, 0xFF], "{text}");
    }

    #[test]
    fn parses_the_formats_of_bind_and_knot() {
        check("key \"quorate\" {\n\talgorithm hmac-sha512;\n\tsecret \"SECRET\";\n};\n", "hmac-sha512");
        let with_help = "# To activate this key, place the following in named.conf, and\n# in a separate keyfile\nkey \"quorate\" {\n\
                         \talgorithm hmac-sha256;\n\tsecret \"SECRET\"; // ours\n};\n\n# update-policy {\n#\tgrant quorate zonesub ANY;\n";
        check(with_help, "hmac-sha256");
        check("/* key \"old\" { secret \"eA==\"; }; */\nKEY quorate { Secret SECRET; };", "hmac-sha256");
        check(
            "# hmac-sha256:quorate:SECRET\nkey:\n  - id: quorate.\n    algorithm: hmac-sha384\n    secret: SECRET\n",
            "hmac-sha384",
        );
        check("hmac-sha256:quorate:SECRET\n", "hmac-sha256");
        check("quorate:SECRET", "hmac-sha256");
    }

    #[test]
    fn invalid_keys_are_refused_with_a_reason() {
        let why = |text: &str| parse(text).err().map(|error| error.to_string()).unwrap_or_default();
        let two = "key a { secret \"eA==\"; }; key b { secret \"eA==\"; };";
        assert!(why(two).contains("several"));
        for invalid in ["", "quorate", "zone example.org { type primary; };", "key a {", "key a { secret"] {
            assert!(why(invalid).contains("tsig-keygen"), "{invalid}: {}", why(invalid));
        }
        assert!(why("key a { secret \"not base64!\"; };").contains("Base64"));
        assert!(why("a:").contains("no secret"));
    }
}

//! Reads and writes cluster files, which list the services of a cluster and, for remote access, the user's token.
//!
//! The format has one entry per line, and `#` starts a comment:
//! - `HOST:PORT`, or the path of a socket: a service that is reached without encryption;
//! - `HOST:PORT KEY`: a node and the public key that identifies it;
//! - `token TOKEN`: the secret that authenticates the caller; or `token FILE`, naming the private key of a certificate.

use crate::connection::endpoint::{Target, parse_address};
use model::{PublicKey, Refusal, Win32Code, from_hex, shell_word, to_hex};
use std::fmt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// System-wide directory of cluster files, one per named cluster.
const SYSTEM_CLUSTERS_DIR: &str = "/etc/quorate/clusters";
const TOKEN: &str = "token";

/// Secret that grants access to the cluster: an Ed25519 private key whose public key the cluster stores.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Token(pub(crate) [u8; 32]);

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token")
    }
}

/// Address and credentials for connecting to a node over TLS.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RemoteNode {
    /// `host:port`
    pub(crate) address: String,
    pub(crate) key: PublicKey,
    pub(crate) token: Token,
}

/// An invalid line of a cluster file. `number` counts from 1.
#[derive(thiserror::Error, PartialEq, Eq, Debug)]
enum ParseError {
    #[error("line {number} has neither a token of 64 hexadecimal digits nor a file with an Ed25519 key")]
    InvalidToken { number: usize },
    #[error("line {number} names a node by its key, and no line has a token")]
    MissingToken { number: usize },
    #[error("'{line}' in line {number} is not a socket path, HOST:PORT or HOST:PORT KEY")]
    InvalidTarget { number: usize, line: String },
}

/// Returns the directories that hold cluster files, the user's own first.
pub(crate) fn cluster_dirs() -> Vec<PathBuf> {
    let user_dir = user_config_dir().map(|dir| dir.join("clusters"));
    user_dir.into_iter().chain([PathBuf::from(SYSTEM_CLUSTERS_DIR)]).collect()
}

/// Returns the user's configuration directory for Quorate.
pub(crate) fn user_config_dir() -> Option<PathBuf> {
    let absolute = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let config = absolute("XDG_CONFIG_HOME").or_else(|| absolute("HOME").map(|home| home.join(".config")))?;
    Some(config.join("quorate"))
}

/// Reads the services listed in a cluster file. Fails with ERROR_ACCESS_DENIED if the file has a token and is
/// accessible to other users.
pub(crate) fn read(file: &Path) -> Result<Vec<Target>, Refusal> {
    let refuse = |code, why: String| Refusal::new(code, format!("{}: {why}", file.display()));
    let unreadable = |error: std::io::Error| refuse(Win32Code::ERROR_FILE_NOT_FOUND, error.to_string());
    let bytes = std::fs::read(file).map_err(unreadable)?;
    let text =
        model::saved_text(&bytes).map_err(|why| refuse(Win32Code::ERROR_INVALID_DATA, format!("the file {why}")))?;
    let (targets, has_token) = parse(&text, file.parent().unwrap_or(Path::new(".")))
        .map_err(|why| refuse(Win32Code::ERROR_INVALID_DATA, why.to_string()))?;
    if has_token && std::fs::metadata(file).map_err(unreadable)?.mode() & 0o007 != 0 {
        let why = "the token in it gives access to the cluster, so other users must not be able to read it";
        let next = format!("chmod 600 {}", shell_word(&file.display().to_string()));
        return Err(refuse(Win32Code::ERROR_ACCESS_DENIED, why.into()).next(next));
    }
    Ok(targets)
}

/// Returns the listed services, and whether the text has a token. Key files are resolved relative to `dir`.
fn parse(text: &str, dir: &Path) -> Result<(Vec<Target>, bool), ParseError> {
    let lines = (1..).zip(text.lines().map(|line| line.split('#').next().unwrap_or_default().trim()));
    let lines: Vec<(usize, &str)> = lines.filter(|(_, line)| !line.is_empty()).collect();
    let mut token = None;
    let split_key =
        |line: &str| line.split_once(char::is_whitespace).map(|(first, rest)| (first.to_owned(), key(rest)));
    for (number, line) in &lines {
        if let Some((first, found)) = split_key(line)
            && first.eq_ignore_ascii_case(TOKEN)
        {
            let file = || tls::seed_of_pem(&std::fs::read(dir.join(line[TOKEN.len()..].trim())).ok()?);
            let seed = found.or_else(file);
            token = Some(Token(seed.ok_or(ParseError::InvalidToken { number: *number })?));
        }
    }
    let mut targets = Vec::new();
    for (number, line) in lines {
        match (split_key(line), token) {
            (Some((first, _)), _) if first.eq_ignore_ascii_case(TOKEN) => {}
            (Some((address, Some(key))), Some(token)) if matches!(parse_address(&address), Some(Target::Tcp(_))) => {
                targets.push(Target::Remote(RemoteNode { address, key, token }));
            }
            (Some((_, Some(_))), None) => {
                return Err(ParseError::MissingToken { number });
            }
            _ => targets
                .push(parse_address(line).ok_or_else(|| ParseError::InvalidTarget { number, line: line.to_owned() })?),
        }
    }
    Ok((targets, token.is_some()))
}

fn key(text: &str) -> Option<[u8; 32]> {
    from_hex(text.trim())?.try_into().ok()
}

/// Renders a cluster file, with `heading` as its first comment. Without a token, the file is a template for a user who
/// has a certificate.
pub(crate) fn write(heading: &str, token: Option<Token>, nodes: &[(String, PublicKey)]) -> String {
    let nodes: String = nodes.iter().map(|(address, key)| format!("{address} {}\n", to_hex(key))).collect();
    let token = match token {
        Some(token) => format!("# This is a secret: it gives access to the cluster.\n{TOKEN} {}", to_hex(&token.0)),
        None => format!("# The file with the key of the certificate:\n{TOKEN} key.pem"),
    };
    format!("# {heading}\n{token}\n{nodes}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    const ONE: Token = Token([1; 32]);

    #[test]
    fn file_round_trips_and_tolerates_manual_edits() {
        let text =
            write("Cluster lab, for ada", Some(ONE), &[("n1:3343".into(), [2; 32]), ("[::1]:3343".into(), [3; 32])]);
        let remote =
            |address: &str, key: u8| Target::Remote(RemoteNode { address: address.into(), key: [key; 32], token: ONE });
        let expected = Ok((vec![remote("n1:3343", 2), remote("[::1]:3343", 3)], true));
        assert_eq!(parse(&text, Path::new("/")), expected);
        let edited = text.to_uppercase().replace("N1", "n1").replace('\n', "  \r\n\r\n").replace(' ', "\t ");
        assert_eq!(parse(&edited, Path::new("/")), expected);
    }

    #[test]
    fn parse_error_names_the_line() {
        let digits = "01".repeat(32);
        for (text, line) in [
            (format!("token {digits}\n\nn1:3343 {}", &digits[2..]), "line 3"),
            (format!("token {}", &digits[1..]), "line 1"),
            (format!("# no token\nn1:3343 {digits}"), "line 2"),
            (format!("token {digits}\nn1 {digits}"), "line 2"),
            ("\nn1".to_owned(), "line 2"),
        ] {
            assert!(parse(&text, Path::new("/")).expect_err("refused").to_string().contains(line), "{text}");
        }
    }

    #[test]
    fn world_readable_token_is_refused() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("lab");
        std::fs::write(&file, write("lab", Some(ONE), &[("n1:3343".into(), [2; 32])])).expect("written");
        let with = |mode| {
            std::fs::set_permissions(&file, std::fs::Permissions::from_mode(mode)).expect("it is ours");
            read(&file).map(|targets| targets.len()).map_err(|refusal| refusal.code)
        };
        assert_eq!(with(0o640), Ok(1));
        assert_eq!(with(0o644), Err(Win32Code::ERROR_ACCESS_DENIED));
    }
}

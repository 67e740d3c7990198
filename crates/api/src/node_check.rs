//! Node checks as the cluster database stores them: a probe that every node runs, and the groups' references to it.

use http::Uri;
use model::hive::{Key, join};
use model::property::Range::Within;
use model::property::row::{SWITCH, dword, text};
use model::property::{self, Property};
use model::{Refused, Value};
use std::time::Duration;

/// Key with one subkey for each check.
pub const NODE_CHECKS: &str = "ClusterNodeChecks";
/// Group property: a list of [`CheckReference`]s.
pub const GROUP_CHECKS: &str = "NodeChecks";
/// Group property: the group stops on a forbidden owner even if there is no better node.
pub const STOP_WHEN_CHECKS_FAIL: &str = "StopWhenChecksFail";

pub const CHECKS_MAX: usize = 64;
pub const WEIGHT_MAX: u32 = 1_000;
/// Maximum length of the reason that is stored with a failure.
pub const REASON_CHARS_MAX: usize = 300;
const NAME_CHARS_MAX: usize = 64;
const TARGET_BYTES_MAX: usize = 16_384;
/// IFNAMSIZ without the terminator.
const INTERFACE_NAME_BYTES_MAX: usize = 15;
const DAY_MS: u64 = 86_400_000;

pub const COMMAND: Property = text("command", "a shell command that has to exit with status 0");
pub const HTTP: Property = text("http", "a URL that has to answer with a status from 200 to 299");
pub const TCP: Property = text("tcp", "HOST:PORT that has to accept a connection");
pub const PROCESS: Property = text("process", "the name of a process that has to be running");
pub const LINK: Property = text("link", "a network interface that has to be up and have a carrier");
pub const PING: Property = text("ping", "a host that has to answer a ping");
pub const USER: Property = text("user", "the user who runs the command");
pub const INTERVAL: Property = dword("interval", 1_000, Within(100, DAY_MS), "the time between probes").unit("ms");
pub const TIMEOUT: Property =
    dword("timeout", 2_000, Within(10, DAY_MS), "the time after which a probe has failed").unit("ms");
pub const RISE: Property = dword("rise", 2, Within(1, 1_000), "the successes in a row after which it passes again");
pub const FALL: Property = dword("fall", 2, Within(1, 1_000), "the failures in a row after which it fails");
pub const INVERT: Property = dword("invert", 0, SWITCH, "the check passes when its probe fails");

/// The settings of which a check has exactly one.
pub const PROBES: [Property; 6] = [COMMAND, HTTP, TCP, PROCESS, LINK, PING];
/// The values of a check's key. Files and the command line use the same names.
pub const SETTINGS: &[Property] =
    &[COMMAND, HTTP, TCP, PROCESS, LINK, PING, USER, INTERVAL, TIMEOUT, RISE, FALL, INVERT];

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeCheck {
    pub name: String,
    pub probe: Probe,
    pub interval: Duration,
    pub timeout: Duration,
    pub rise: u32,
    pub fall: u32,
    pub invert: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Probe {
    Command {
        line: String,
        user: String,
    },
    /// A TCP connection, followed by an HTTP GET if there is a path.
    Connect {
        host: String,
        port: u16,
        path: Option<String>,
    },
    Process(String),
    Link(String),
    Ping(String),
}

#[derive(Clone, PartialEq, Debug, thiserror::Error)]
pub enum InvalidCheck {
    #[error("its name must be 1 to {NAME_CHARS_MAX} letters, digits, dots, hyphens or underscores")]
    Name,
    #[error("it needs exactly one of command, http, tcp, process, link and ping")]
    ProbeCount,
    #[error("only a command has a user")]
    UserWithoutCommand,
    #[error("it has no setting {0:?}")]
    UnknownSetting(String),
    #[error("{}", .0.message)]
    Setting(Box<Refused>),
    #[error("{setting} must be {expected}")]
    Target { setting: &'static str, expected: &'static str },
}

/// Returns the path of a check's key.
pub fn path(name: &str) -> String {
    join(NODE_CHECKS, name)
}

pub fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.')
}

pub fn check_name(name: &str) -> Result<(), InvalidCheck> {
    let is_valid = (1..=NAME_CHARS_MAX).contains(&name.len()) && name.chars().all(is_name_char);
    if is_valid { Ok(()) } else { Err(InvalidCheck::Name) }
}

/// Returns the kind of a check's probe, and its target as it was written.
pub fn probe_setting(key: &Key) -> Result<(&'static str, &str), InvalidCheck> {
    let mut present = PROBES.into_iter().filter(|row| key.value(row.name).is_some());
    match (present.next(), present.next()) {
        (Some(row), None) => Ok((row.name, crate::stored::text(key, row.name).trim())),
        _ => Err(InvalidCheck::ProbeCount),
    }
}

impl NodeCheck {
    pub fn read(key: &Key) -> Result<NodeCheck, InvalidCheck> {
        check_name(key.name())?;
        for (name, value) in key.values() {
            let row = SETTINGS.iter().find(|row| row.name.eq_ignore_ascii_case(name));
            let row = row.ok_or_else(|| InvalidCheck::UnknownSetting(model::name::shorten(name)))?;
            property::check(row, value).map_err(|refused| InvalidCheck::Setting(Box::new(refused)))?;
        }
        let number = |row: Property| match key.value(row.name).unwrap_or(&property::default_value(&row)) {
            Value::Dword(number) => *number,
            _ => unreachable!("the types were checked above"),
        };
        let (kind, target) = probe_setting(key)?;
        Ok(NodeCheck {
            name: key.name().into(),
            probe: Probe::parse(kind, target, crate::stored::text(key, USER.name).trim())?,
            interval: Duration::from_millis(number(INTERVAL).into()),
            timeout: Duration::from_millis(number(TIMEOUT).into()),
            rise: number(RISE),
            fall: number(FALL),
            invert: number(INVERT) != 0,
        })
    }
}

impl Probe {
    /// Parses the target of the probe that `setting` names.
    pub fn parse(setting: &'static str, target: &str, user: &str) -> Result<Probe, InvalidCheck> {
        let expected = |expected| InvalidCheck::Target { setting, expected };
        let is_word = !target.contains(|c: char| c.is_whitespace() || c == '/');
        match setting {
            _ if target.is_empty() || target.len() > TARGET_BYTES_MAX || target.contains('\0') => {
                Err(expected("a text of 1 to 16,384 bytes"))
            }
            "command" => Ok(Probe::Command { line: target.into(), user: user.into() }),
            _ if !user.is_empty() => Err(InvalidCheck::UserWithoutCommand),
            "http" => parse_url(target, "http")
                .ok_or(expected("http://HOST[:PORT][/PATH]; for TLS or a login, use a command such as curl --fail")),
            "tcp" => {
                parse_url(&format!("tcp://{}", target.trim_start_matches("tcp://")), "tcp").ok_or(expected("HOST:PORT"))
            }
            "process" if target.contains('/') => Err(expected("a name without a directory, such as haproxy")),
            "process" => Ok(Probe::Process(target.into())),
            "link" if is_word && target.len() <= INTERFACE_NAME_BYTES_MAX => Ok(Probe::Link(target.into())),
            "link" => Err(expected("the name of an interface, such as eth0")),
            _ if is_word && !target.starts_with('-') => Ok(Probe::Ping(target.into())),
            _ => Err(expected("one host name or address")),
        }
    }
}

fn parse_url(text: &str, scheme: &str) -> Option<Probe> {
    let url: Uri = text.parse().ok()?;
    let (authority, host, is_http) = (url.authority()?.as_str(), url.host()?, scheme == "http");
    let port = if authority == host && is_http { 80 } else { url.port_u16()? };
    let path = url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()));
    let is_valid = url.scheme_str()?.eq_ignore_ascii_case(scheme)
        && !authority.contains('@')
        && !host.is_empty()
        && port != 0
        && (is_http || path == "/");
    is_valid.then(|| Probe::Connect { host: host.trim_matches(['[', ']']).into(), port, path: is_http.then_some(path) })
}

/// A group's use of a check, written `NAME` or `NAME:WEIGHT`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckReference {
    pub name: String,
    /// How much a failure lowers the node's rank; with `None` it forbids the node.
    pub weight: Option<u32>,
}

impl CheckReference {
    pub fn parse(text: &str) -> Option<CheckReference> {
        let (name, weight) = match text.split_once(':') {
            None => (text, None),
            Some((name, weight)) => {
                (name, Some(weight.trim().parse().ok().filter(|it| (1..=WEIGHT_MAX).contains(it))?))
            }
        };
        check_name(name.trim()).ok().map(|()| CheckReference { name: name.trim().into(), weight })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_give_host_port_and_path() {
        let connect = |host: &str, port, path: Option<&str>| {
            Ok(Probe::Connect { host: host.into(), port, path: path.map(Into::into) })
        };
        assert_eq!(Probe::parse("http", "HTTP://localhost", ""), connect("localhost", 80, Some("/")));
        assert_eq!(Probe::parse("http", "http://[::1]:81?a=b", ""), connect("::1", 81, Some("/?a=b")));
        assert_eq!(Probe::parse("tcp", "tcp://db:5432", ""), connect("db", 5432, None));
    }

    #[test]
    fn mistyped_targets_are_refused() {
        let http =
            ["https://a/", "a/health", "http://a:99999/", "http://a:/", "http://me@a:80/"].map(|url| ("http", url));
        let others =
            [("tcp", "a"), ("tcp", "a:1/b"), ("process", "/bin/a"), ("link", "../a"), ("ping", "-f"), ("command", "")];
        for (setting, target) in http.into_iter().chain(others) {
            assert!(Probe::parse(setting, target, "").is_err(), "{setting} {target}");
        }
    }

    #[test]
    fn reference_has_an_optional_weight_in_range() {
        assert_eq!(CheckReference::parse(" up : 20"), Some(CheckReference { name: "up".into(), weight: Some(20) }));
        for text in ["up:0", "up:1001", "up:-2", "up:", ":1", "a b"] {
            assert_eq!(CheckReference::parse(text), None, "{text}");
        }
    }
}

//! Alerts: which events are reported, and how. Each alert is a key below [`ALERTS`], written with ordinary registry
//! commands. This module is the typed view of such a key, for clients and for the service that delivers alerts.

mod choice;
mod delivery;

pub use choice::{Choice, Topic};
pub use delivery::Delivery;

use crate::command::BatchStep;
use model::hive::join;
use model::{ObjectKind, Value, fold, name};

/// Key with the definitions of the alerts, one subkey per alert name.
pub const ALERTS: &str = "Alerts";
/// Key with the delivery state, one subkey per alert name. Separate from [`ALERTS`], so that restoring a configuration
/// does not send old events again.
pub const DELIVERIES: &str = "AlertDeliveries";

/// Value of a key below [`DELIVERIES`]: the sequence number of the last event that was delivered or given up on.
pub const TOLD: &str = "Told";
/// Value of a key below [`DELIVERIES`]: the most recent deliveries, oldest first.
pub const LOG: &str = "Log";
/// Values of a key below [`DELIVERIES`]: events between these times, in milliseconds since 1970, are not delivered.
pub const SILENCED_FROM: &str = "SilencedFrom";
pub const SILENCED_UNTIL: &str = "SilencedUntil";
/// Value that requests a test message. The caller waits until the service has deleted it.
pub const TEST: &str = "Test";
/// Value of [`DELIVERIES`] itself: the incarnation of the service that is delivering alerts. Any other service waits
/// until that one has finished.
pub const SENDER: &str = "Teller";

/// Maximum number of deliveries in the log of one alert.
pub const DELIVERY_LOG_MAX: usize = 50;
/// Default for the maximum number of deliveries within [`WINDOW_MS`].
pub const DEFAULT_RATE_LIMIT: u32 = 10;
pub const WINDOW_MS: u64 = 600_000;

pub const ENABLED: &str = "Enabled";
pub const ON: &str = "On";
pub const ABOUT: &str = "About";
pub const RATE_LIMIT: &str = "AtMost";
pub const COMMAND: &str = "Command";
pub const USER: &str = "User";
pub const WEBHOOK: &str = "Webhook";
pub const HOST: &str = "Host";
const SECRET: &str = "Secret";
pub const TEXT_ONLY: &str = "TextOnly";
pub const MAIL: &str = "Mail";

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Alert {
    pub name: String,
    pub enabled: bool,
    /// An event triggers the alert if it matches any of these.
    pub on: Vec<Choice>,
    /// Restricts the alert to events about these objects; empty for all objects.
    pub about: Vec<About>,
    /// Rate limit: the maximum number of deliveries within [`WINDOW_MS`].
    pub at_most: u32,
    pub way: Way,
}

/// An object that an alert is restricted to. Identified by id, so that it can be renamed. A group includes its
/// resources.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct About {
    pub kind: ObjectKind,
    pub id: String,
}

/// Delivery method of an alert.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Way {
    /// Runs a command line with `/bin/sh` on the node that delivers alerts. An empty `user` means the user of the
    /// service.
    Command {
        line: String,
        user: String,
    },
    /// Calls a webhook. The cluster encrypts `url` and `secret` ([`crate::sealed`]); `host` is the part of the URL that
    /// may be shown.
    Webhook {
        url: String,
        host: String,
        secret: String,
        text_only: bool,
    },
    Mail {
        to: Vec<String>,
    },
}

impl Way {
    /// Validates the delivery method. The error says why it cannot be used.
    pub fn check(&self) -> Result<(), String> {
        match self {
            Way::Command { line, .. } if line.trim().is_empty() || line.contains('\0') => {
                Err("The command of an alert must not be empty".into())
            }
            Way::Command { user, .. }
                if user.starts_with('-') || user.contains(|c: char| c.is_whitespace() || c == '\0') =>
            {
                Err(format!("{user:?} is not a valid user name"))
            }
            Way::Webhook { url, .. } if crate::sealed::from_text(url).is_none() => host_of(url).map(drop),
            Way::Mail { to } => match to.iter().find(|address| !is_mail_address(address)) {
                Some(address) => Err(format!("{address:?} is not a valid email address")),
                None if to.is_empty() => Err("An email alert needs at least one address".into()),
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

/// Returns the scheme and host of a URL. Only these may be shown, because the rest can contain credentials.
pub fn host_of(url: &str) -> Result<String, String> {
    let invalid = || format!("{:?} is not a URL that begins with http:// or https://", name::shorten(url));
    let (scheme, rest) = url.split_once("://").ok_or_else(invalid)?;
    let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
    let host = authority.rsplit('@').next().unwrap_or_default();
    let scheme = scheme.to_ascii_lowercase();
    let is_url = ["http", "https"].contains(&scheme.as_str()) && !host.is_empty();
    match is_url && !url.contains(|c: char| c.is_whitespace() || c.is_control()) {
        true => Ok(format!("{scheme}://{host}")),
        false => Err(invalid()),
    }
}

/// Returns whether `address` is safe to pass to a mail program, which must not read it as an option or as several
/// addresses.
fn is_mail_address(address: &str) -> bool {
    let is_forbidden = |c: char| c.is_whitespace() || c.is_control() || ",;<>()\"".contains(c);
    !address.is_empty() && !address.starts_with('-') && !address.contains(is_forbidden)
}

/// Provider of the health fault that reports a failed delivery.
pub const FAULT_PROVIDER: &str = model::health::ALERTS_PROVIDER;

pub fn fault_id(name: &str) -> String {
    format!("alert {}", name::truncate(name, 100))
}

/// Returns the path of the key that defines an alert.
pub fn path(name: &str) -> String {
    join(ALERTS, name)
}

/// Returns the path of the key with an alert's delivery state.
pub fn deliveries_path(name: &str) -> String {
    join(DELIVERIES, name)
}

impl Alert {
    /// Parses and validates an alert from the values of its key. Any user who may change the database can have written
    /// them.
    pub fn read(name: &str, values: impl Fn(&str) -> Option<Value>) -> Result<Alert, String> {
        let text = |name: &str| match values(name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => text,
            _ => String::new(),
        };
        let number = |name: &str| if let Some(Value::Dword(number)) = values(name) { Some(number) } else { None };
        let list = |name: &str| match values(name) {
            Some(Value::MultiSz(list)) => list,
            Some(Value::Sz(text)) if !text.is_empty() => text.split(',').map(|item| item.trim().to_owned()).collect(),
            _ => Vec::new(),
        };
        let way = match (text(COMMAND), text(WEBHOOK), list(MAIL)) {
            (line, ..) if !line.is_empty() => Way::Command { line, user: text(USER) },
            (_, url, _) if !url.is_empty() => {
                let (host, secret, text_only) = (text(HOST), text(SECRET), number(TEXT_ONLY) == Some(1));
                Way::Webhook { url, host, secret, text_only }
            }
            (_, _, to) if !to.is_empty() => Way::Mail { to },
            _ => return Err("it has neither a command nor a webhook nor an email address".into()),
        };
        way.check()?;
        let on: Vec<Choice> = list(ON).iter().map(|word| word.parse()).collect::<Result<_, _>>()?;
        Ok(Alert {
            name: name.into(),
            enabled: number(ENABLED) != Some(0),
            on: if on.is_empty() { vec![Choice::Warnings] } else { on },
            about: list(ABOUT).iter().map(|text| About::read(text)).collect::<Result<_, _>>()?,
            at_most: number(RATE_LIMIT).unwrap_or(DEFAULT_RATE_LIMIT).clamp(1, DELIVERY_LOG_MAX as u32),
            way,
        })
    }

    /// Returns the batch steps that write this alert to the batch's current key.
    pub fn steps(&self) -> Vec<BatchStep> {
        let (mut command, mut user, mut url, mut at, mut sealed, mut only, mut mail) = Default::default();
        match &self.way {
            Way::Command { line, user: of } => (command, user) = (sz(line), sz(of)),
            Way::Webhook { url: to, host, secret, text_only } => {
                (url, at, sealed, only) = (sz(to), sz(host), sz(secret), text_only.then_some(Value::Dword(1)));
            }
            Way::Mail { to } => mail = Some(Value::MultiSz(to.clone())),
        }
        let on = self.on.iter().map(ToString::to_string).collect();
        let about: Vec<String> = self.about.iter().map(About::to_text).collect();
        let values = [
            (ENABLED, Some(Value::Dword(self.enabled.into()))),
            (ON, Some(Value::MultiSz(on))),
            (ABOUT, (!about.is_empty()).then_some(Value::MultiSz(about))),
            (RATE_LIMIT, Some(Value::Dword(self.at_most))),
            (COMMAND, command),
            (USER, user),
            (WEBHOOK, url),
            (HOST, at),
            (SECRET, sealed),
            (TEXT_ONLY, only),
            (MAIL, mail),
        ];
        let step = |(name, value): (&str, Option<Value>)| match value {
            Some(value) => BatchStep::SetValue { name: name.into(), value },
            None => BatchStep::DeleteValue { name: name.into() },
        };
        values.into_iter().map(step).collect()
    }
}

fn sz(text: &str) -> Option<Value> {
    (!text.is_empty()).then(|| Value::Sz(text.into()))
}

impl About {
    fn to_text(&self) -> String {
        format!("{}:{}", self.kind.name(), self.id)
    }

    fn read(text: &str) -> Result<About, String> {
        let (kind, id) = text.split_once(':').ok_or_else(|| format!("{text:?} does not identify an object"))?;
        let kind = ObjectKind::ALL.into_iter().find(|known| fold::equals(known.name(), kind));
        Ok(About { kind: kind.ok_or_else(|| format!("{text:?} is not a known kind of object"))?, id: id.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn alert(way: Way) -> Alert {
        let about = vec![About { kind: ObjectKind::GroupSet, id: "7:1".into() }];
        let on = vec![Choice::Warnings, Choice::Topic(Topic::Failover), Choice::Sentence(193)];
        Alert { name: "ops".into(), enabled: true, on, about, at_most: 3, way }
    }

    /// Parses the alert from the values that these steps set.
    fn read(steps: &[BatchStep]) -> Result<Alert, String> {
        let value = |wanted: &str| {
            steps.iter().find_map(|step| match step {
                BatchStep::SetValue { name, value } if name == wanted => Some(value.clone()),
                _ => None,
            })
        };
        Alert::read("ops", value)
    }

    #[test]
    fn alert_round_trips() {
        let (url, host) = ("https://h/x".to_owned(), "https://h".to_owned());
        let methods = [
            Way::Command { line: "logger hello".into(), user: "nobody".into() },
            Way::Webhook { url, host, secret: "s".into(), text_only: true },
            Way::Mail { to: vec!["ada@example.org".into(), "root".into()] },
        ];
        for way in methods {
            assert_eq!(read(&alert(way.clone()).steps()), Ok(alert(way)));
        }
    }

    #[test]
    fn manually_written_values_are_parsed_or_rejected() {
        let set = |name: &str, text: &str| BatchStep::SetValue { name: name.into(), value: text.into() };
        let manual = read(&[set("Mail", "root, ada@example.org"), set("On", "Failover, 193")]).expect("an alert");
        assert_eq!(manual.on, [Choice::Topic(Topic::Failover), Choice::Sentence(193)]);
        assert_eq!((manual.enabled, manual.at_most), (true, DEFAULT_RATE_LIMIT));
        assert_eq!(read(&[set("Command", "true")]).map(|alert| alert.on), Ok(vec![Choice::Warnings]));
        assert!(read(&[]).is_err_and(|why| why.contains("neither a command")));
        assert!(read(&[set("Command", "true"), set("On", "failovr")]).is_err_and(|why| why.contains("failover")));
        assert!(read(&[set("Command", "true"), set("About", "x:1")]).is_err());
        assert!(read(&[set("Mail", "-oQ/tmp")]).is_err());
    }

    #[test]
    fn host_of_hides_credentials() {
        let shown = |url| host_of(url);
        assert_eq!(shown("https://hooks.example.org/services/T0/B0/secret"), Ok("https://hooks.example.org".into()));
        assert_eq!(shown("HTTP://me:word@10.0.0.1:80?token=x"), Ok("http://10.0.0.1:80".into()));
        for wrong in ["example.org", "ftp://example.org", "https://", "https:///x", "https://a b", "https://a\n"] {
            assert!(shown(wrong).is_err(), "{wrong:?}");
        }
    }
}

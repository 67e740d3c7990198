//! JSON output of `access list` and `access token`.

use client::{AccessEntry, AccessKind, AccountNames};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct AccessEntryView {
    /// The account's name on this machine, or its SID.
    pub(crate) account: String,
    pub(crate) sid: String,
    /// `allow` or `deny`.
    pub(crate) kind: &'static str,
    /// `read`, `change`, `full` or `none`.
    pub(crate) rights: String,
    /// When a token expires, or has expired.
    pub(crate) expires: Option<String>,
}

/// Output of `access token`.
#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct AccessTokenView {
    /// `key:NAME`.
    pub(crate) account: String,
    pub(crate) sid: String,
    /// Contents of the token file to save on the other machine.
    pub(crate) file: String,
    /// The secret alone, for the HTTP API; null with `--certificate`.
    pub(crate) bearer: Option<String>,
}

impl AccessEntryView {
    pub(crate) fn new(entry: &AccessEntry, names: &AccountNames, expires: Option<&model::WallTime>) -> AccessEntryView {
        AccessEntryView {
            account: names.of(&entry.sid),
            sid: entry.sid.to_string(),
            kind: match entry.kind {
                AccessKind::Allow => "allow",
                AccessKind::Deny => "deny",
            },
            rights: entry.rights.to_string(),
            expires: expires
                .and_then(|at| jiff::Timestamp::from_millisecond(at.0.try_into().ok()?).ok())
                .map(|at| format!("{at:.0}")),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct SecretView {
    pub(crate) name: String,
    /// RFC 3339, UTC.
    pub(crate) changed: String,
}

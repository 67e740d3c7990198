//! Access tokens as the cluster database stores them.

use model::security::sid::Account;
use model::{Hive, Value, WallTime};

/// Key that maps the name of each token to its public key.
pub const KEYS: &str = "Clients";
/// Key that maps the SID of a token to the time at which it expires, in milliseconds since 1970.
pub const EXPIRY: &str = "ClusterTokenExpiry";

pub fn has_expired(hive: &Hive, token: Account, now: WallTime) -> bool {
    let expiry = hive.key(EXPIRY).and_then(|key| key.value(&token.sid().to_string()));
    matches!(expiry, Some(Value::Qword(at)) if *at <= now.0)
}

//! Parses the resource limits of a process (setrlimit(2)): `nofile=65536`, `core=unlimited`, `memlock=1G:2G`.

use std::fmt;
use std::str::FromStr;

/// The names of the kernel's limits, as in limits.conf(5) and `docker run --ulimit`.
pub const LIMITS: [&str; 16] = [
    "as",
    "core",
    "cpu",
    "data",
    "fsize",
    "locks",
    "memlock",
    "msgqueue",
    "nice",
    "nofile",
    "nproc",
    "rss",
    "rtprio",
    "rttime",
    "sigpending",
    "stack",
];

/// One resource limit. `None` means unlimited.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ResourceLimit {
    /// One of [`LIMITS`].
    pub name: &'static str,
    /// The limit that the kernel enforces.
    pub soft: Option<u64>,
    /// The ceiling to which the program may raise the soft limit.
    pub hard: Option<u64>,
}

/// Error from parsing a resource limit.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LimitError {
    #[error("`{0}` is not NAME=VALUE")]
    Syntax(String),
    #[error("unknown limit `{0}`; the limits are {all}", all = LIMITS.join(", "))]
    Unknown(String),
    #[error("`{amount}` is not a valid value for {name}")]
    InvalidAmount { name: &'static str, amount: String },
    #[error("the soft limit of {name} cannot exceed its hard limit: `{value}`")]
    SoftAboveHard { name: &'static str, value: String },
}

impl FromStr for ResourceLimit {
    type Err = LimitError;

    fn from_str(text: &str) -> Result<ResourceLimit, LimitError> {
        let (name, value) = text.split_once('=').ok_or_else(|| LimitError::Syntax(text.to_owned()))?;
        let name = LIMITS
            .into_iter()
            .find(|known| known.eq_ignore_ascii_case(name.trim()))
            .ok_or_else(|| LimitError::Unknown(name.trim().to_owned()))?;
        let (soft, hard) = value.split_once(':').unwrap_or((value, value));
        let amount = |text: &str| {
            amount(text.trim()).ok_or_else(|| LimitError::InvalidAmount { name, amount: text.trim().to_owned() })
        };
        let (soft, hard) = (amount(soft)?, amount(hard)?);
        if soft.unwrap_or(u64::MAX) > hard.unwrap_or(u64::MAX) {
            return Err(LimitError::SoftAboveHard { name, value: value.to_owned() });
        }
        Ok(ResourceLimit { name, soft, hard })
    }
}

/// Parses a number with an optional K, M, G or T suffix. `Some(None)` means unlimited.
fn amount(text: &str) -> Option<Option<u64>> {
    if ["unlimited", "infinity", "-1"].iter().any(|word| word.eq_ignore_ascii_case(text)) {
        return Some(None);
    }
    let (digits, shift) = match text.char_indices().next_back()? {
        (end, 'k' | 'K') => (&text[..end], 10),
        (end, 'm' | 'M') => (&text[..end], 20),
        (end, 'g' | 'G') => (&text[..end], 30),
        (end, 't' | 'T') => (&text[..end], 40),
        _ => (text, 0),
    };
    digits.parse::<u64>().ok()?.checked_mul(1 << shift).map(Some)
}

impl fmt::Display for ResourceLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |amount: Option<u64>| amount.map_or("unlimited".to_owned(), |amount| amount.to_string());
        write!(f, "{}={}:{}", self.name, text(self.soft), text(self.hard))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_limits() {
        let read = |text: &str| text.parse::<ResourceLimit>().map(|limit| limit.to_string());
        assert_eq!(read("nofile=65536").as_deref(), Ok("nofile=65536:65536"));
        assert_eq!(read(" NoFile = 1024 : 4k ").as_deref(), Ok("nofile=1024:4096"));
        assert_eq!(read("core=unlimited").as_deref(), Ok("core=unlimited:unlimited"));
        assert_eq!(read("memlock=1G:infinity").as_deref(), Ok("memlock=1073741824:unlimited"));
        for text in
            ["nofile", "files=1", "nofile=", "nofile=k", "nofile=many", "nofile=2:1", "as=99999999999T", "core=-2"]
        {
            assert!(read(text).is_err(), "{text}");
        }
    }
}

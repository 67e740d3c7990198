//! DNS settings for registering Network Name resources, stored as private properties of the cluster.

use model::{Value, fold};

/// `HOST` or `HOST:PORT` of the server that accepts dynamic updates.
pub const ADDRESS: &str = "DnsServer";
pub const ZONE: &str = "DnsZone";
/// Name of the signing key. If it is not set, updates are unsigned.
pub const KEY_NAME: &str = "DnsKeyName";
pub const KEY_ALGORITHM: &str = "DnsKeyAlgorithm";
/// Secret of the signing key in hexadecimal, encrypted for the resource `Cluster Name` ([`crate::sealed`]).
pub const KEY_SECRET: &str = "DnsKeySecret";
/// If 1, every node writes the names to its /etc/hosts, and no DNS server is used.
pub const HOSTS_FILE: &str = "NamesInHostsFile";

/// All DNS properties.
pub const PROPERTIES: [&str; 6] = [ADDRESS, ZONE, KEY_NAME, KEY_ALGORITHM, KEY_SECRET, HOSTS_FILE];

/// The DNS settings as stored. Unset properties are empty strings.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NameServer {
    pub address: String,
    pub zone: String,
    pub key_name: String,
    pub key_algorithm: String,
    pub key_secret: String,
    pub hosts_file: bool,
}

impl NameServer {
    /// Reads the settings from the cluster's private properties, which may be in any order.
    pub fn read<'a>(properties: impl Iterator<Item = (&'a str, &'a Value)>) -> NameServer {
        let mut read = NameServer::default();
        for (name, value) in properties {
            let known = PROPERTIES.into_iter().find(|known| fold::equals(known, name));
            let text = match value {
                Value::Sz(text) | Value::ExpandSz(text) => text.trim().to_owned(),
                Value::Dword(number) => number.to_string(),
                _ => continue,
            };
            match known {
                Some(ADDRESS) => read.address = text,
                Some(ZONE) => read.zone = text.trim_end_matches('.').to_owned(),
                Some(KEY_NAME) => read.key_name = text,
                Some(KEY_ALGORITHM) => read.key_algorithm = text,
                Some(KEY_SECRET) => read.key_secret = text,
                Some(HOSTS_FILE) => read.hosts_file = text == "1",
                _ => {}
            }
        }
        read
    }

    /// Returns the domain for unqualified names; empty if no DNS server is used.
    pub fn domain(&self) -> &str {
        if self.hosts_file || self.address.is_empty() { "" } else { &self.zone }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn properties_are_case_insensitive_and_normalized() {
        let text = |text: &str| Value::Sz(text.into());
        let mut properties =
            vec![("dnsserver", text(" ns1 ")), ("DNSZONE", text("example.org.")), ("Other", text("x"))];
        let read =
            |properties: &[(&str, Value)]| NameServer::read(properties.iter().map(|(name, value)| (*name, value)));
        let server = read(&properties);
        assert_eq!((server.address.as_str(), server.domain()), ("ns1", "example.org"));
        properties.push(("NamesInHostsFile", Value::Dword(1)));
        assert_eq!(read(&properties).domain(), "");
        assert_eq!(read(&[]), NameServer::default());
    }
}

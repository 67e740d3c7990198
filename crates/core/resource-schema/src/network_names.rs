//! The host name that a program sees when it uses the network name of its group (UseNetworkName).

/// The names of a Network Name resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NetworkNames {
    pub name: String,
    /// The DNS label.
    pub host: String,
    /// The DNS domain; empty if there is none.
    pub domain: String,
}

impl NetworkNames {
    /// Reads the names from the private properties of a Network Name. Returns `None` if it has no name yet.
    pub fn read(property: impl Fn(&str) -> Option<String>) -> Option<NetworkNames> {
        let property = |name: &str| property(name).filter(|text| !text.is_empty());
        // Some users set a fully qualified name here.
        let split = |name: &str| {
            let (host, domain) = name.split_once('.').unwrap_or((name, ""));
            (host.to_owned(), domain.to_owned())
        };
        let name = property("Name").or_else(|| property("DnsName"))?;
        let (host, domain) = split(&property("DnsName").unwrap_or_else(|| name.clone()));
        let domain = property("DnsSuffix").unwrap_or(domain);
        Some(NetworkNames { name: split(&name).0, host, domain })
    }

    /// Uses `domain` if the names have none.
    #[must_use]
    pub fn with_default_domain(self, domain: &str) -> NetworkNames {
        if self.domain.is_empty() { NetworkNames { domain: domain.to_owned(), ..self } } else { self }
    }

    /// Returns the fully qualified name.
    pub fn fqdn(&self) -> String {
        if self.domain.is_empty() { self.host.clone() } else { format!("{}.{}", self.host, self.domain) }
    }

    /// Returns the environment variables for these names. The first four are WSFC's; Linux programs read the last.
    pub fn variables(&self) -> [(&'static str, String); 5] {
        let full = self.fqdn();
        [
            ("_CLUSTER_NETWORK_NAME_", self.name.clone()),
            ("_CLUSTER_NETWORK_HOSTNAME_", self.host.clone()),
            ("_CLUSTER_NETWORK_FQDN_", full),
            ("COMPUTERNAME", self.name.clone()),
            ("HOSTNAME", self.host.clone()),
        ]
    }
}

/// Splits a list of names, such as the value of the Aliases property.
pub fn aliases(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';')).filter(|alias| !alias.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn qualified_name_is_split_into_host_and_domain() {
        let names = |given: &'static [(&str, &str)]| {
            NetworkNames::read(|name| {
                given.iter().find(|(known, _)| *known == name).map(|(_, text)| (*text).to_owned())
            })
        };
        let shop = |host: &str, domain: &str| {
            Some(NetworkNames { name: "SHOP".into(), host: host.into(), domain: domain.into() })
        };
        assert_eq!(names(&[("Name", "SHOP")]), shop("SHOP", ""));
        assert_eq!(names(&[("Name", "SHOP.example.org"), ("DnsName", "")]), shop("SHOP", "example.org"));
        assert_eq!(names(&[("Name", "SHOP"), ("DnsName", "shop"), ("DnsSuffix", "x.org")]), shop("shop", "x.org"));
        assert_eq!(names(&[("Name", "SHOP"), ("DnsName", "shop.x.org")]), shop("shop", "x.org"));
        assert_eq!(names(&[("Name", ""), ("DnsName", "SHOP")]), shop("SHOP", ""));
        assert_eq!(names(&[("Name", ""), ("DnsName", "")]), None);
    }
}

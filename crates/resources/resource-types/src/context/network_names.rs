//! What a program sees as the name of its machine when it is to see the network name of its group.

/// Those of a Network Name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NetworkNames {
    pub name: String,
    /// The label in DNS.
    pub host: String,
    /// Empty when it is in none.
    pub domain: String,
}

impl NetworkNames {
    /// From the private properties of the Network Name; `None` while it has no name.
    pub fn read(property: impl Fn(&str) -> Option<String>) -> Option<NetworkNames> {
        let property = |name: &str| property(name).filter(|text| !text.is_empty());
        // Some write the whole name there.
        let split = |name: &str| {
            let (host, domain) = name.split_once('.').unwrap_or((name, ""));
            (host.to_owned(), domain.to_owned())
        };
        let name = property("Name")?;
        let (host, domain) = split(&property("DnsName").unwrap_or_else(|| name.clone()));
        let domain = property("DnsSuffix").unwrap_or(domain);
        Some(NetworkNames { name: split(&name).0, host, domain })
    }

    /// Those without a domain are in this one.
    #[must_use]
    pub fn with_default_domain(self, domain: &str) -> NetworkNames {
        if self.domain.is_empty() { NetworkNames { domain: domain.to_owned(), ..self } } else { self }
    }

    /// As clients find it in the DNS.
    pub fn fqdn(&self) -> String {
        if self.domain.is_empty() { self.host.clone() } else { format!("{}.{}", self.host, self.domain) }
    }

    /// The first four are those of WSFC, the last is what programs look for here.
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

/// The names that a text has which lists some, as that of the property Aliases.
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
        assert_eq!(names(&[("Name", ""), ("DnsName", "shop")]), None);
    }
}

//! Finds client rules that an adoption would widen. A replica listens on every address, so a rule that has admitted
//! nobody, because the server did not listen, would begin to.

use model::Subnet;
use std::net::IpAddr;

const LOOPBACK: [&str; 2] = ["127.0.0.0/8", "::1/128"];

/// Returns the first rule that may admit a client who could not connect before, and is outside `subnets`. What is not
/// understood may.
pub(crate) fn first_wider_rule(rules: &str, listen_addresses: &str, subnets: &[String]) -> Option<String> {
    let listens_on =
        |names: &[&str]| listen_addresses.split(',').any(|it| names.contains(&it.trim().trim_matches('"')));
    if listens_on(&["*", "0.0.0.0", "::"]) {
        return None;
    }
    // The permissions of its socket may have been all that kept the users of the machine out.
    let has_loopback = listens_on(&["localhost", "127.0.0.1", "::1"]);
    let asked_for = subnets.iter().map(String::as_str).chain(LOOPBACK.into_iter().filter(|_| has_loopback));
    let allowed = Vec::from_iter(asked_for.filter_map(|subnet| subnet.parse::<Subnet>().ok()));
    let is_allowed = |it: Subnet| allowed.iter().any(|outer| outer.prefix <= it.prefix && outer.contains(it.address));
    let is_narrow = |line: &str| match Vec::from_iter(line.replace(", ", ",").split_whitespace())[..] {
        [] | ["local", ..] | [_, _, _, _, "reject"] => true,
        [_, _, _, "samehost", ..] => has_loopback,
        [_, _, _, source, mask, ..] => parse_source(source, mask).is_some_and(is_allowed),
        _ => false,
    };
    let rules = rules.replace("\\\n", "");
    rules
        .lines()
        .map(|line| line.split('#').next().unwrap_or_default().trim())
        .find(|it| !is_narrow(it))
        .map(Into::into)
}

/// A rule has a prefix length, or a netmask as its next word.
fn parse_source(source: &str, mask: &str) -> Option<Subnet> {
    let with_mask = || {
        let (address, mask) = (source.parse().ok()?, mask.parse::<IpAddr>().ok()?);
        (0..=if mask.is_ipv4() { 32 } else { 128 })
            .map(|prefix| Subnet { address: mask, prefix })
            .find_map(|subnet| (subnet.mask() == mask).then_some(Subnet { address, ..subnet }))
    };
    source.parse().ok().or_else(with_mask)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_beyond_the_subnets_of_the_role_are_found() {
        let is_wider = |rule: &str| {
            first_wider_rule(&format!("# a\r\n{rule} # b\r\n"), "localhost", &["10.1.0.0/24".into()]).is_some()
        };
        for rule in [
            "local all all trust",
            "host all all ::1/128 trust",
            "hostssl a, b all \\\n 10.1.0.128/25 md5",
            "host all all 127.0.0.1 255.255.255.255 trust",
            "host all all all reject",
        ] {
            assert!(!is_wider(rule), "{rule}");
        }
        for source in
            ["all", "samenet", "0.0.0.0/0", "10.1.0.0/16", "10.1.1.0/24", "::/0", "10.1.0.0 255.0.0.0", "a.org"]
        {
            assert!(is_wider(&format!("host all all {source} trust")), "{source}");
        }
        assert!(is_wider("include other.conf"));
        let widens =
            |source, addresses| first_wider_rule(&format!("host all all {source} trust"), addresses, &[]).is_some();
        assert!(!widens("all", "localhost, *") && widens("all", "localhost,10.1.0.1") && widens("127.0.0.1/32", ""));
    }
}

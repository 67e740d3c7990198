//! Finds client rules that an adoption would widen. A replica listens on every address, so a rule that has admitted
//! nobody, because the server did not listen, would begin to.

use std::net::IpAddr;

/// An address, and the length of its prefix.
type Range = (IpAddr, u32);

const LOOPBACK: [&str; 2] = ["127.0.0.0/8", "::1/128"];

pub(crate) fn listens_everywhere(listen_addresses: &str) -> bool {
    listen_addresses.split(',').any(|address| matches!(address.trim().trim_matches('"'), "*" | "0.0.0.0" | "::"))
}

/// Returns the first rule that may admit a client from outside this machine and `subnets`. What is not understood may.
pub(crate) fn first_wider_rule(rules: &str, subnets: &[String]) -> Option<String> {
    let asked_for = subnets.iter().map(String::as_str).chain(LOOPBACK);
    let allowed = Vec::from_iter(asked_for.filter_map(|subnet| parse_range(subnet, "")));
    let is_narrow = |line: &str| match Vec::from_iter(line.replace(", ", ",").split_whitespace())[..] {
        [] | ["local", ..] | [_, _, _, "samehost", ..] | [_, _, _, _, "reject"] => true,
        [_, _, _, source, mask, ..] => {
            parse_range(source, mask).is_some_and(|range| allowed.iter().any(|outer| is_within(range, *outer)))
        }
        _ => false,
    };
    let rules = rules.replace("\\\n", "");
    rules
        .lines()
        .map(|line| line.split('#').next().unwrap_or_default().trim())
        .find(|it| !is_narrow(it))
        .map(Into::into)
}

fn parse_range(source: &str, mask: &str) -> Option<Range> {
    match source.split_once('/') {
        Some((address, prefix)) => Some((address.parse().ok()?, prefix.parse().ok()?)),
        None => Some((source.parse().ok()?, bits(mask.parse().ok()?).leading_ones())),
    }
}

fn bits(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => u128::from(address.to_bits()) << 96,
        IpAddr::V6(address) => address.to_bits(),
    }
}

fn is_within((inner, inner_prefix): Range, (outer, prefix): Range) -> bool {
    inner.is_ipv4() == outer.is_ipv4()
        && inner_prefix >= prefix
        && (bits(inner) ^ bits(outer)).leading_zeros() >= prefix
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_beyond_the_subnets_of_the_role_are_found() {
        let is_wider =
            |rule: &str| first_wider_rule(&format!("# a\r\n{rule} # b\r\n"), &["10.1.0.0/24".into()]).is_some();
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
        assert!(listens_everywhere("localhost, *") && !listens_everywhere("localhost,10.1.0.1"));
    }
}

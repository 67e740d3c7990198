//! The items of `virtual_ipaddress` and `virtual_routes`.

use super::{Mistake, value};
use crate::keepalived::syntax::Statement;
use crate::{Construct, Report};
use std::collections::BTreeMap;
use std::net::IpAddr;

pub(crate) struct Address {
    pub construct: Construct,
    pub ip: IpAddr,
    pub prefix: Option<u32>,
    pub device: Option<String>,
}

impl Address {
    pub(super) fn read(item: &Statement, report: &mut Report) -> Result<Address, Mistake> {
        let (mut address, mut device) = (None, None);
        let mut words = item.words();
        while let Some(word) = words.next() {
            let mut argument = || words.next().ok_or(Mistake::Missing("the value of the last option"));
            match word {
                "dev" => device = Some(value::interface(argument()?)?),
                "label" | "brd" | "broadcast" | "scope" | "preferred_lft" | "track_group" => {
                    if (word, argument()?) != ("scope", "global") {
                        report.approximate(&item.construct, format!("imported without `{word}`"));
                    }
                }
                "home" | "-nodad" | "nodad" | "mngtmpaddr" | "noprefixroute" | "autojoin" | "no_track" => {
                    report.approximate(&item.construct, format!("imported without `{word}`"));
                }
                "use_vmac" => report.refuse(&item.construct, "Quorate has no virtual MAC addresses"),
                _ if address.is_none() => address = Some(cidr(word)?),
                _ => return Err(Mistake::Option(word.to_owned())),
            }
        }
        let (ip, prefix) = address.ok_or(Mistake::Missing("the address"))?;
        if prefix == Some(0) {
            return Err(Mistake::invalid("0", "the prefix length of a subnet"));
        }
        if !is_unicast(ip, prefix) {
            return Err(Mistake::NotUnicast);
        }
        Ok(Address { construct: item.construct.clone(), ip, prefix, device })
    }

    /// Returns whether the same address may be in use on several links.
    pub(crate) fn is_link_local(&self) -> bool {
        matches!(self.ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
    }
}

fn is_unicast(ip: IpAddr, prefix: Option<u32>) -> bool {
    let is_reserved = match (ip, prefix) {
        // Smaller subnets have no network and broadcast addresses (RFC 3021).
        (IpAddr::V4(ip), Some(prefix @ ..=30)) => {
            let host_bits = u32::MAX >> prefix;
            [0, host_bits].contains(&(ip.to_bits() & host_bits))
        }
        (IpAddr::V4(ip), _) => ip.is_broadcast(),
        (IpAddr::V6(_), _) => false,
    };
    !(is_reserved || ip.is_unspecified() || ip.is_loopback() || ip.is_multicast())
}

fn cidr(text: &str) -> Result<(IpAddr, Option<u32>), Mistake> {
    let (ip, prefix) = text.split_once('/').map_or((text, None), |(ip, prefix)| (ip, Some(prefix)));
    let ip: IpAddr = ip.parse().ok().ok_or_else(|| Mistake::invalid(ip, "an IP address"))?;
    let prefix = prefix.map(|prefix| value::integer(prefix, 0..=if ip.is_ipv4() { 32 } else { 128 })).transpose()?;
    Ok((ip, prefix.map(i32::unsigned_abs)))
}

pub(crate) struct Route {
    pub construct: Construct,
    /// The parameters of ocf:heartbeat:Route, always with `destination`.
    pub parameters: BTreeMap<&'static str, String>,
}

impl Route {
    pub(super) fn read(item: &Statement, report: &mut Report) -> Result<Route, Mistake> {
        let mut parameters = BTreeMap::new();
        let mut words = item.words().filter(|word| !matches!(*word, "to" | "unicast" | "inet" | "inet6"));
        while let Some(word) = words.next() {
            let mut argument = || words.next().ok_or(Mistake::Missing("the value of the last option"));
            let (name, value) = match word {
                "via" | "gw" => ("gateway", cidr(argument()?)?.0.to_string()),
                "src" => ("source", cidr(argument()?)?.0.to_string()),
                "dev" | "oif" => ("device", value::interface(argument()?)?),
                "table" => ("table", argument()?.to_owned()),
                "metric" | "scope" | "proto" | "protocol" | "no_track" => {
                    if word != "no_track" {
                        argument()?;
                    }
                    report.approximate(&item.construct, format!("imported without `{word}`"));
                    continue;
                }
                "blackhole" | "unreachable" | "prohibit" | "throw" | "local" => {
                    return Err(Mistake::Option(word.into()));
                }
                _ if parameters.contains_key("destination") => return Err(Mistake::Option(word.into())),
                "default" | "default6" => ("destination", "default".into()),
                _ => ("destination", cidr(word).map(|_| word.to_owned())?),
            };
            parameters.insert(name, value);
        }
        let is_ipv6 = item.words().any(|word| word.contains(':') || matches!(word, "inet6" | "default6"));
        let destination = parameters.get_mut("destination").ok_or(Mistake::Missing("the destination"))?;
        // The agent takes the address family from the destination.
        if destination == "default" {
            *destination = if is_ipv6 { "::/0" } else { "0.0.0.0/0" }.into();
        }
        if !parameters.contains_key("gateway") && !parameters.contains_key("device") {
            return Err(Mistake::Missing("`via` or `dev`"));
        }
        Ok(Route { construct: item.construct.clone(), parameters })
    }
}

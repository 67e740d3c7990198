//! `Network Name`: a name by which clients find the group, registered with the addresses that it depends on. The core resource `Cluster Name` is of
//! this type.
//!
//! Online never waits for a name server. What could not be registered is told, and tried again; the name is online all the same.

use crate::built_in::{BuiltInType, ResourceClass};
use crate::description::Description;
use crate::leftover::{Leftover, LeftoverRule};
use crate::names::{ADDRESS_PROVIDERS, NameOrder, NamePlace, Registration};
use crate::network_names::aliases;
use crate::start::Start;
use crate::{Call, Context, Failure, ResourceType};
use model::property::Range::{Any, Within, WithinOr};
use model::property::row::{ALL_BITS, SWITCH, binary, dword, file_time, list, text};
use model::{ResourceId, Value, Win32Code};
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        dword("ADAware", ALL_BITS, WithinOr(0, 2, &[(ALL_BITS, "not set")]), "how the name is kept in the directory"),
        text(ALIASES, "further names, separated by commas"),
        text("CreatingDC", "directory server that made the computer object").read_only(),
        text("CryptoContainerGUID", "id of the key container").read_only(),
        text(DNS_NAME, "DNS label; while not set, Name"),
        list(DNS_RECORDS, "what is registered in the DNS: names, and addresses that have the name")
            .read_only()
            .since(2),
        text("DnsSuffix", "DNS domain").read_only(),
        dword(TTL, 1200, Any, "life of the host record").unit("s"),
        file_time("LastDNSUpdateTime", "last registration in DNS").read_only(),
        text(NAME, "the name").required(),
        text("ObjectGUID", "id of the computer object").read_only(),
        dword(REVERSE, 0, SWITCH, "also register reverse records"),
        dword(ALL_ADDRESSES, 0, SWITCH, "register the address of every provider, online or not"),
        dword("RemapPipeNames", 0, SWITCH, "map names of pipes to the name"),
        binary("ResourceData", "secret of the computer object").read_only(),
        dword("StatusDNS", ALL_BITS, Any, "code of the last registration in DNS").read_only(),
        dword("StatusKerberos", ALL_BITS, Any, "code of the last registration in the directory").read_only(),
        dword("StatusNetBIOS", ALL_BITS, Any, "code of the last NetBIOS registration").read_only(),
        dword(
            "TimerCallbackAdditionalThreshold",
            5,
            Within(0, 0x7FFF_FFFF),
            "time added to the timer of registrations",
        ),
        text("VcoContainer", "folder of the computer object in the directory").read_only(),
    ],
    required_class: Some(ResourceClass::Network),
    name_only: true,
    taken_at_once: &[ALIASES, TTL, REVERSE, ALL_ADDRESSES],
    controls: &[REGISTER_DNS_RECORDS],
    ..BuiltInType::new(NETWORK_NAME, "network-name", LeftoverRule::Always(Leftover::Nothing), || {
        Box::<NetworkName>::default()
    })
};

/// The name of the type.
pub const NETWORK_NAME: &str = "Network Name";
/// The property that says what has to be removed with the resource.
pub const DNS_RECORDS: &str = "DnsRecords";
/// CLUSCTL_RESOURCE_NETNAME_REGISTER_DNS_RECORDS
pub const REGISTER_DNS_RECORDS: u32 = 0x0100_0172;

const ALIASES: &str = "Aliases";
const ALL_ADDRESSES: &str = "RegisterAllProvidersIP";
const DNS_NAME: &str = "DnsName";
const NAME: &str = "Name";
const REVERSE: &str = "PublishPTRRecords";
const TTL: &str = "HostRecordTTL";

/// What is registered is looked after once a day, as in WSFC.
const DAILY: Duration = Duration::from_secs(24 * 3_600);
/// After a registration that failed, doubled with each further one.
const TRY_AGAIN_MIN: Duration = Duration::from_secs(15);
const TRY_AGAIN_MAX: Duration = Duration::from_secs(15 * 60);

#[derive(Default)]
struct NetworkName {
    /// As it was when it came online: another one is served from the next online on (policies 24.6).
    name: String,
    last: Option<Last>,
    /// What is registered.
    records: Vec<String>,
    /// What the cluster shows.
    told: String,
}

/// The latest registration.
struct Last {
    order: NameOrder,
    at: Instant,
    /// In a row.
    failures: u32,
}

impl Last {
    /// When the same is registered again, counted from then.
    fn pause(&self) -> Duration {
        match self.failures {
            0 => DAILY,
            failures => TRY_AGAIN_MIN.saturating_mul(1 << (failures - 1).min(10)).min(TRY_AGAIN_MAX),
        }
    }
}

/// A resource that serves an address, and the address as it is set.
type Provider = (ResourceId, Option<IpAddr>);

fn providers(start: &Start) -> Vec<Provider> {
    let provider = |line: &String| {
        let (id, address) = line.split_once(' ').unwrap_or((line, ""));
        Some((id.parse().ok()?, address.parse().ok()))
    };
    start.list(ADDRESS_PROVIDERS).iter().filter_map(provider).collect()
}

/// The name that clients look for: DnsName, or else Name.
fn main_name(start: &Start) -> &str {
    match start.text(DNS_NAME).trim() {
        "" => start.text(NAME).trim(),
        name => name,
    }
}

/// What is to be registered, or why nothing is.
fn order(start: &Start, name: &str, place: &NamePlace, served: Vec<IpAddr>) -> Result<NameOrder, String> {
    let all = providers(start);
    let mut addresses = served;
    if start.dword(ALL_ADDRESSES, 0) == 1 {
        addresses.extend(all.iter().filter_map(|(_, address)| *address));
    }
    addresses.sort();
    addresses.dedup();
    let (zone, settings) = match place {
        NamePlace::Unknown => return Err(String::new()),
        // Clients do not expect to find it.
        NamePlace::Nowhere if all.is_empty() || name.is_empty() => return Err(String::new()),
        NamePlace::Nowhere => return Err(format!("{name} is registered nowhere: quorate network dns set --help")),
        _ if name.is_empty() => return Err("it has no name yet".to_owned()),
        _ if all.is_empty() => return Err(format!("{name} depends on no address, so it is registered nowhere")),
        _ if addresses.is_empty() => return Err(format!("{name} waits for an address that is online")),
        NamePlace::HostsFile => return Err(format!("{name} is in /etc/hosts of the nodes")),
        NamePlace::Unusable(why) => return Err(format!("{name} is not registered in the DNS: {why}")),
        NamePlace::Zone { zone, settings } => (zone, *settings),
    };
    // One with a domain is whole.
    let whole = |name: &str| if name.contains('.') { name.to_owned() } else { format!("{name}.{zone}") };
    let mut names = vec![whole(name)];
    for alias in aliases(start.text(ALIASES)).map(whole) {
        if !names.iter().any(|known| known.eq_ignore_ascii_case(&alias)) {
            names.push(alias);
        }
    }
    let (ttl_s, reverse) = (start.dword(TTL, 1200), start.dword(REVERSE, 0) == 1);
    Ok(NameOrder { owner: start.resource, names, addresses, ttl_s, reverse, settings })
}

/// What is set of all that, whatever is online where.
fn settings(start: &Start) -> (Result<NameOrder, String>, Vec<Provider>) {
    let place = NamePlace::Zone { zone: String::new(), settings: 0 };
    (order(start, "name", &place, vec![Ipv4Addr::UNSPECIFIED.into()]), providers(start))
}

/// What the cluster is to show and keep of a registration.
fn description(order: &NameOrder, done: &Registration) -> Description {
    let domain = order.names[0].split_once('.').map_or("", |(_, domain)| domain);
    let mut properties = vec![(DNS_RECORDS, Value::MultiSz(done.records.clone()))];
    let status = |code: Win32Code| ("StatusDNS", Value::Dword(code.number()));
    let are = |names: &[String]| format!("{} {}", names.join(", "), if names.len() == 1 { "is" } else { "are" });
    let addresses: Vec<String> = order.addresses.iter().map(IpAddr::to_string).collect();
    let registered = format!("{} registered in the DNS with {}", are(&order.names), addresses.join(", "));
    match &done.failure {
        None => {
            properties.extend([
                ("DnsSuffix", Value::Sz(domain.to_owned())),
                ("LastDNSUpdateTime", Value::Qword(done.at)),
                status(Win32Code::ERROR_SUCCESS),
            ]);
            Description { properties, ..Description::good(registered) }
        }
        Some(failure) => {
            properties.push(status(failure.code));
            let text = match &done.missing[..] {
                [] => format!("{registered}, and the rest is tried again: {}", failure.message),
                missing => format!(
                    "{} not registered in the DNS with the present addresses, and that is tried again: {}",
                    are(missing),
                    failure.message
                ),
            };
            Description { text, code: failure.code, properties }
        }
    }
}

impl NetworkName {
    fn order(&self, context: &Context) -> Result<NameOrder, String> {
        let ids: Vec<ResourceId> = providers(&context.start).into_iter().map(|(id, _)| id).collect();
        let names = context.names();
        order(&context.start, &self.name, &names.place(), names.served(&ids))
    }

    /// Registers as often as there is a reason for it.
    async fn keep_registered(&mut self, context: &Context) -> Failure {
        loop {
            let changes = context.names().changes();
            let wait = match self.order(context) {
                Ok(order) => self.register(context, order).await,
                Err(why) => {
                    self.last = None;
                    // That names are registered nowhere is said when they come online, and later only when something else was said before.
                    let is_news = !self.told.is_empty() || context.names().place() != NamePlace::Nowhere;
                    if is_news && self.told != why {
                        context.describe_anew(&Description::good(why.clone()));
                        self.told = why;
                    }
                    DAILY
                }
            };
            context.names().changed(changes, wait).await;
        }
    }

    /// Answers when it has to be looked at again.
    async fn register(&mut self, context: &Context, order: NameOrder) -> Duration {
        let last = self.last.as_ref().filter(|last| last.order == order);
        if let Some(left) = last.and_then(|last| last.pause().checked_sub(last.at.elapsed())) {
            return left;
        }
        let before = last.map_or(0, |last| last.failures);
        let done = context.names().register(&order, &self.records).await;
        let description = description(&order, &done);
        context.describe_anew(&description);
        self.told = description.text;
        let failures = if done.failure.is_some() { before + 1 } else { 0 };
        self.records = done.records;
        let last = self.last.insert(Last { order, at: Instant::now(), failures });
        last.pause()
    }
}

impl ResourceType for NetworkName {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            main_name(&context.start).clone_into(&mut self.name);
            self.records = context.start.list(DNS_RECORDS).to_vec();
            Ok(())
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            // The rest is told when it is known.
            self.told = self.order(context).err().unwrap_or_default();
            context.describe(&self.told);
            Ok(())
        })
    }

    /// The name stays registered: the next owner has the same addresses, or registers its own.
    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn is_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {})
    }

    /// What only the cluster sets is no change.
    fn takes(&self, context: &Context, properties: &[(String, Value)]) -> bool {
        let new = Start { properties: properties.to_vec(), ..context.start.clone() };
        settings(&new) != settings(&context.start)
    }

    /// Never ends: a name that is not registered is online all the same.
    fn failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(Box::pin(self.keep_registered(context)))
    }

    fn control<'a>(&'a mut self, _context: &'a Context, _code: u32, _input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.last = None;
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Attempt, Epoch, GroupId, Guid};

    const ADDRESS: ResourceId = ResourceId(Guid([3; 16]));

    fn start(properties: &[(&str, Value)]) -> Start {
        Start {
            resource: ResourceId(Guid([1; 16])),
            resource_name: "Shop".to_owned(),
            type_name: NETWORK_NAME.to_owned(),
            group: GroupId(Guid([2; 16])),
            group_name: "Web".to_owned(),
            epoch: Epoch(1),
            attempt: Attempt(1),
            properties: properties.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect(),
            looks_alive_ms: 5_000,
            is_alive_ms: 60_000,
            pending_timeout_ms: 180_000,
            deadlock_timeout_ms: 300_000,
            separate_monitor: false,
            implementation: String::new(),
            level: 2,
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
        }
    }

    fn text(value: &str) -> Value {
        Value::Sz(value.to_owned())
    }

    fn two_addresses() -> (&'static str, Value) {
        let other = ResourceId(Guid([4; 16]));
        (ADDRESS_PROVIDERS, Value::MultiSz(vec![format!("{ADDRESS} 10.0.0.80"), format!("{other} 10.0.1.80")]))
    }

    fn ordered(properties: &[(&str, Value)], served: &[&str]) -> Result<(String, String), String> {
        let (start, place) = (start(properties), NamePlace::Zone { zone: "example.org".to_owned(), settings: 1 });
        let served = served.iter().map(|address| address.parse().unwrap()).collect();
        let order = order(&start, main_name(&start), &place, served)?;
        let addresses: Vec<String> = order.addresses.iter().map(IpAddr::to_string).collect();
        Ok((order.names.join(" "), addresses.join(" ")))
    }

    #[test]
    fn a_name_has_the_addresses_that_are_online_or_all_of_them() {
        let name = (NAME, text("SHOP"));
        let online = ordered(&[name.clone(), two_addresses()], &["10.0.0.80"]);
        assert_eq!(online, Ok(("SHOP.example.org".into(), "10.0.0.80".into())));
        let all = ordered(&[name.clone(), two_addresses(), (ALL_ADDRESSES, Value::Dword(1))], &["10.0.0.80"]);
        assert_eq!(all, Ok(("SHOP.example.org".into(), "10.0.0.80 10.0.1.80".into())));
        assert!(ordered(&[name.clone(), two_addresses()], &[]).unwrap_err().contains("waits for an address"));
        assert!(ordered(&[name], &[]).unwrap_err().contains("depends on no address"));
    }

    #[test]
    fn names_are_whole_and_each_is_there_once() {
        let names = |properties: &[(&str, Value)]| {
            let all = [&[two_addresses()], properties].concat();
            ordered(&all, &["10.0.0.80"]).map(|(names, _)| names)
        };
        assert_eq!(names(&[(NAME, text("SHOP")), (DNS_NAME, text("shop-1"))]), Ok("shop-1.example.org".into()));
        let aliases = (ALIASES, text("www, SHOP;app.example.org  www"));
        assert_eq!(
            names(&[(NAME, text("shop.example.org")), aliases]),
            Ok("shop.example.org www.example.org app.example.org".into())
        );
        assert_eq!(names(&[]), Err("it has no name yet".into()));
    }

    #[test]
    fn why_a_name_is_in_no_dns_is_said() {
        let start = start(&[(NAME, text("shop")), two_addresses()]);
        let why = |place: NamePlace| order(&start, "shop", &place, vec![[10, 0, 0, 80].into()]).unwrap_err();
        assert_eq!(why(NamePlace::Unknown), "");
        assert!(why(NamePlace::Nowhere).contains("quorate network dns set"));
        let alone = super::order(&self::start(&[]), "shop", &NamePlace::Nowhere, Vec::new());
        assert_eq!(alone, Err(String::new()), "clients do not expect to find it");
        assert_eq!(why(NamePlace::HostsFile), "shop is in /etc/hosts of the nodes");
        assert!(why(NamePlace::Unusable("its key is gone".into())).ends_with("its key is gone"));
    }

    #[test]
    fn a_failure_is_told_and_tried_again_at_growing_intervals() {
        let place = NamePlace::Zone { zone: "x.org".into(), settings: 1 };
        let order = order(&start(&[two_addresses()]), "shop", &place, vec![[10, 0, 0, 80].into()]).unwrap();
        let refused = Failure::new(Win32Code::DNS_ERROR_RCODE_REFUSED, "the server refuses it");
        let done = |missing: &[&str], failure: Option<&Failure>| {
            let missing: Vec<String> = missing.iter().map(|name| (*name).to_owned()).collect();
            description(&order, &Registration { records: Vec::new(), missing, failure: failure.cloned(), at: 5 })
        };
        let said = done(&["shop.x.org"], Some(&refused));
        assert!(said.text.starts_with("shop.x.org is not registered") && said.text.ends_with("the server refuses it"));
        assert_eq!(said.code, Win32Code::DNS_ERROR_RCODE_REFUSED);
        let without_reverse = done(&[], Some(&refused)).text;
        assert!(without_reverse.starts_with("shop.x.org is registered in the DNS with 10.0.0.80, and the rest"));
        assert!(!said.properties.iter().any(|(name, _)| *name == "LastDNSUpdateTime"));
        let good = done(&[], None);
        assert!(good.properties.contains(&("LastDNSUpdateTime", Value::Qword(5))), "{good:?}");
        let pause = |failures| Last { order: order.clone(), at: Instant::now(), failures }.pause().as_secs();
        assert_eq!([0, 1, 2, 3, 7, 100].map(pause), [86_400, 15, 30, 60, 900, 900]);
    }

    #[test]
    fn only_what_somebody_sets_is_a_change() {
        let of = |properties: &[(&str, Value)]| settings(&start(&[&[two_addresses()], properties].concat()));
        assert_eq!(of(&[("StatusDNS", Value::Dword(0))]), of(&[("StatusDNS", Value::Dword(5))]));
        assert_ne!(of(&[(TTL, Value::Dword(60))]), of(&[(TTL, Value::Dword(61))]));
        assert_ne!(of(&[(ALIASES, text("www"))]), of(&[]));
    }
}

//! `Network Name`: a name by which clients find the group, registered with the addresses that it depends on. The core
//! resource `Cluster Name` has this type.
//!
//! Coming online never waits for a name server. A failed registration is reported and retried, and the name stays
//! online regardless.

use crate::address_providers::{Provider, providers};
use crate::context::dns_names::{DnsRecordSpec, NameBackend, Registration};
use crate::context::status_update::StatusUpdate;
use crate::{Call, Context, Failure, ResourceType};
use model::{ResourceId, Value, Win32Code};
use resource_schema::types::network_name::{ALIASES, ALL_ADDRESSES, DNS_NAME, DNS_RECORDS, NAME, REVERSE, TTL};
use resource_schema::{Start, aliases};
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

/// Interval at which a successful registration is refreshed, as in WSFC.
const REFRESH_INTERVAL: Duration = Duration::from_secs(24 * 3_600);
/// Bounds of the retry delay after a failed registration. It doubles with each further failure.
const RETRY_DELAY_MIN: Duration = Duration::from_secs(15);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(15 * 60);

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<NetworkName>::default()
}

#[derive(Default)]
struct NetworkName {
    /// The name when the resource came online. A changed name takes effect at the next online (policies 24.6).
    name: String,
    last: Option<LastRegistration>,
    /// The records that are currently registered.
    records: Vec<String>,
    /// The status text that was last reported.
    reported_status: String,
}

/// The most recent registration.
struct LastRegistration {
    spec: DnsRecordSpec,
    at: Instant,
    /// Number of consecutive failures.
    failures: u32,
}

impl LastRegistration {
    /// Returns the time from this registration until it is repeated.
    fn next_delay(&self) -> Duration {
        match self.failures {
            0 => REFRESH_INTERVAL,
            failures => RETRY_DELAY_MIN.saturating_mul(1 << (failures - 1).min(10)).min(RETRY_DELAY_MAX),
        }
    }
}

/// Returns the name that clients look up: DnsName if it is set, otherwise Name.
fn primary_name(start: &Start) -> &str {
    match start.text(DNS_NAME).trim() {
        "" => start.text(NAME).trim(),
        name => name,
    }
}

/// The reason why a name has no records to register. Its text is the status of the resource.
#[derive(PartialEq, Eq, Debug, thiserror::Error)]
enum NoRecords {
    #[error("")]
    NothingToReport,
    #[error("it has no name yet")]
    Unnamed,
    #[error("{0} is registered nowhere: quorate network dns set --help")]
    NoBackend(String),
    #[error("{0} depends on no address, so it is registered nowhere")]
    NoProvider(String),
    #[error("{0} waits for an address that is online")]
    NoAddressOnline(String),
    #[error("{0} is in /etc/hosts of the nodes")]
    HostsFile(String),
    #[error("{name} is not registered in the DNS: {reason}")]
    UnusableServer { name: String, reason: String },
}

/// Returns the records to register.
fn spec(start: &Start, name: &str, backend: &NameBackend, served: Vec<IpAddr>) -> Result<DnsRecordSpec, NoRecords> {
    let all = providers(start);
    let mut addresses = served;
    if start.dword(ALL_ADDRESSES, 0) == 1 {
        addresses.extend(all.iter().filter_map(|(_, address)| *address));
    }
    addresses.sort();
    addresses.dedup();
    let (zone, settings) = match backend {
        NameBackend::Unknown => return Err(NoRecords::NothingToReport),
        // Clients do not expect to resolve such a name, so report nothing.
        NameBackend::Nowhere if all.is_empty() || name.is_empty() => return Err(NoRecords::NothingToReport),
        NameBackend::Nowhere => return Err(NoRecords::NoBackend(name.to_owned())),
        _ if name.is_empty() => return Err(NoRecords::Unnamed),
        _ if all.is_empty() => return Err(NoRecords::NoProvider(name.to_owned())),
        _ if addresses.is_empty() => return Err(NoRecords::NoAddressOnline(name.to_owned())),
        NameBackend::HostsFile => return Err(NoRecords::HostsFile(name.to_owned())),
        NameBackend::Unusable(why) => {
            return Err(NoRecords::UnusableServer { name: name.to_owned(), reason: why.clone() });
        }
        NameBackend::Zone { zone, settings } => (zone, *settings),
    };
    // A name that contains a dot is already fully qualified.
    let qualify = |name: &str| if name.contains('.') { name.to_owned() } else { format!("{name}.{zone}") };
    let mut names = vec![qualify(name)];
    for alias in aliases(start.text(ALIASES)).map(qualify) {
        if !names.iter().any(|known| known.eq_ignore_ascii_case(&alias)) {
            names.push(alias);
        }
    }
    let (ttl_s, reverse) = (start.dword(TTL, 1200), start.dword(REVERSE, 0) == 1);
    Ok(DnsRecordSpec { owner: start.resource, names, addresses, ttl_s, reverse, settings })
}

/// Returns the configured inputs of a registration, independent of which addresses are online. Used to detect changes.
fn settings(start: &Start) -> (Result<DnsRecordSpec, NoRecords>, Vec<Provider>) {
    let backend = NameBackend::Zone { zone: String::new(), settings: 0 };
    (spec(start, "name", &backend, vec![Ipv4Addr::UNSPECIFIED.into()]), providers(start))
}

/// Builds the status text and the properties that the cluster stores for a registration.
fn registration_status(spec: &DnsRecordSpec, result: &Registration) -> StatusUpdate {
    let domain = spec.names[0].split_once('.').map_or("", |(_, domain)| domain);
    let mut properties = vec![(DNS_RECORDS, Value::MultiSz(result.records.clone()))];
    let status = |code: Win32Code| ("StatusDNS", Value::Dword(code.number()));
    let are = |names: &[String]| format!("{} {}", names.join(", "), if names.len() == 1 { "is" } else { "are" });
    let addresses: Vec<String> = spec.addresses.iter().map(IpAddr::to_string).collect();
    let registered = format!("{} registered in the DNS with {}", are(&spec.names), addresses.join(", "));
    match &result.failure {
        None => {
            properties.extend([
                ("DnsSuffix", Value::Sz(domain.to_owned())),
                ("LastDNSUpdateTime", Value::Qword(result.at)),
                status(Win32Code::ERROR_SUCCESS),
            ]);
            StatusUpdate { properties, ..StatusUpdate::healthy(registered) }
        }
        Some(failure) => {
            properties.push(status(failure.code));
            let text = match &result.missing[..] {
                [] => format!("{registered}, and the rest will be retried: {}", failure.message),
                missing => format!(
                    "{} not registered in the DNS with the current addresses; this will be retried: {}",
                    are(missing),
                    failure.message
                ),
            };
            StatusUpdate { text, code: failure.code, properties }
        }
    }
}

impl NetworkName {
    fn current_spec(&self, context: &Context) -> Result<DnsRecordSpec, NoRecords> {
        let ids: Vec<ResourceId> = providers(&context.start).into_iter().map(|(id, _)| id).collect();
        let names = context.names();
        spec(&context.start, &self.name, &names.backend(), names.served(&ids))
    }

    /// Registers the name again whenever something changes or a refresh or retry is due. Never returns.
    async fn keep_registered(&mut self, context: &Context) -> Failure {
        loop {
            let changes = context.names().change_count();
            let wait = match self.current_spec(context) {
                Ok(spec) => self.register(context, spec).await,
                Err(reason) => {
                    let why = reason.to_string();
                    self.last = None;
                    // Having no backend is reported by `online`. Repeat it here only to replace a different status.
                    let should_report =
                        !self.reported_status.is_empty() || context.names().backend() != NameBackend::Nowhere;
                    if should_report && self.reported_status != why {
                        context.update_status(&StatusUpdate::healthy(why.clone()));
                        self.reported_status = why;
                    }
                    REFRESH_INTERVAL
                }
            };
            context.names().changed(changes, wait).await;
        }
    }

    /// Registers the records unless that was done recently. Returns the time until the next registration is due.
    async fn register(&mut self, context: &Context, spec: DnsRecordSpec) -> Duration {
        let last = self.last.as_ref().filter(|last| last.spec == spec);
        if let Some(left) = last.and_then(|last| last.next_delay().checked_sub(last.at.elapsed())) {
            return left;
        }
        let before = last.map_or(0, |last| last.failures);
        let result = context.names().register(&spec, &self.records).await;
        let status = registration_status(&spec, &result);
        context.update_status(&status);
        self.reported_status = status.text;
        let failures = if result.failure.is_some() { before + 1 } else { 0 };
        self.records = result.records;
        let last = self.last.insert(LastRegistration { spec, at: Instant::now(), failures });
        last.next_delay()
    }
}

impl ResourceType for NetworkName {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            primary_name(&context.start).clone_into(&mut self.name);
            self.records = context.start.list(DNS_RECORDS).to_vec();
            Ok(())
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            // The result of the registration is reported later, when it is known.
            self.reported_status =
                self.current_spec(context).err().map(|reason| reason.to_string()).unwrap_or_default();
            context.set_status(&self.reported_status);
            Ok(())
        })
    }

    /// Leaves the name registered: the next owner has the same addresses, or registers its own.
    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    /// Changes to properties that only the cluster sets do not count.
    fn can_reconfigure(&self, context: &Context, properties: &[(String, Value)]) -> bool {
        let new = Start { properties: properties.to_vec(), ..context.start.clone() };
        settings(&new) != settings(&context.start)
    }

    /// Never resolves: the name stays online even if it cannot be registered.
    fn watch_failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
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
    use resource_schema::types::network_name::NETWORK_NAME;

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
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
            freezable: false,
            is_takeover: false,
            is_first_start: false,
            survives_embedded_failure: false,
            agent_call: String::new(),
            priority: 0,
            secrets: Default::default(),
        }
    }

    fn text(value: &str) -> Value {
        Value::Sz(value.to_owned())
    }

    fn two_addresses() -> (&'static str, Value) {
        let other = ResourceId(Guid([4; 16]));
        (
            resource_schema::ADDRESS_PROVIDERS,
            Value::MultiSz(vec![format!("{ADDRESS} 10.0.0.80"), format!("{other} 10.0.1.80")]),
        )
    }

    fn names_and_addresses(properties: &[(&str, Value)], served: &[&str]) -> Result<(String, String), NoRecords> {
        let (start, backend) = (start(properties), NameBackend::Zone { zone: "example.org".to_owned(), settings: 1 });
        let served = served.iter().map(|address| address.parse().unwrap()).collect();
        let order = spec(&start, primary_name(&start), &backend, served)?;
        let addresses: Vec<String> = order.addresses.iter().map(IpAddr::to_string).collect();
        Ok((order.names.join(" "), addresses.join(" ")))
    }

    #[test]
    fn registers_online_addresses_or_all_of_them() {
        let name = (NAME, text("SHOP"));
        let online = names_and_addresses(&[name.clone(), two_addresses()], &["10.0.0.80"]);
        assert_eq!(online, Ok(("SHOP.example.org".into(), "10.0.0.80".into())));
        let all =
            names_and_addresses(&[name.clone(), two_addresses(), (ALL_ADDRESSES, Value::Dword(1))], &["10.0.0.80"]);
        assert_eq!(all, Ok(("SHOP.example.org".into(), "10.0.0.80 10.0.1.80".into())));
        assert!(
            names_and_addresses(&[name.clone(), two_addresses()], &[])
                .unwrap_err()
                .to_string()
                .contains("waits for an address")
        );
        assert!(names_and_addresses(&[name], &[]).unwrap_err().to_string().contains("depends on no address"));
    }

    #[test]
    fn names_are_qualified_and_deduplicated() {
        let names = |properties: &[(&str, Value)]| {
            let all = [&[two_addresses()], properties].concat();
            names_and_addresses(&all, &["10.0.0.80"]).map(|(names, _)| names)
        };
        assert_eq!(names(&[(NAME, text("SHOP")), (DNS_NAME, text("shop-1"))]), Ok("shop-1.example.org".into()));
        let aliases = (ALIASES, text("www, SHOP;app.example.org  www"));
        assert_eq!(
            names(&[(NAME, text("shop.example.org")), aliases]),
            Ok("shop.example.org www.example.org app.example.org".into())
        );
        assert_eq!(names(&[]), Err(NoRecords::Unnamed));
    }

    #[test]
    fn unregistered_name_reports_reason() {
        let start = start(&[(NAME, text("shop")), two_addresses()]);
        let why =
            |backend: NameBackend| spec(&start, "shop", &backend, vec![[10, 0, 0, 80].into()]).unwrap_err().to_string();
        assert_eq!(why(NameBackend::Unknown), "");
        assert!(why(NameBackend::Nowhere).contains("quorate network dns set"));
        let alone = super::spec(&self::start(&[]), "shop", &NameBackend::Nowhere, Vec::new());
        assert_eq!(alone, Err(NoRecords::NothingToReport), "clients do not expect to find it");
        assert_eq!(why(NameBackend::HostsFile), "shop is in /etc/hosts of the nodes");
        assert!(why(NameBackend::Unusable("its key is gone".into())).ends_with("its key is gone"));
    }

    #[test]
    fn failure_is_reported_and_retried_with_backoff() {
        let backend = NameBackend::Zone { zone: "x.org".into(), settings: 1 };
        let order = spec(&start(&[two_addresses()]), "shop", &backend, vec![[10, 0, 0, 80].into()]).unwrap();
        let refused = Failure::new(Win32Code::DNS_ERROR_RCODE_REFUSED, "the server refuses it");
        let result = |missing: &[&str], failure: Option<&Failure>| {
            let missing: Vec<String> = missing.iter().map(|name| (*name).to_owned()).collect();
            registration_status(
                &order,
                &Registration { records: Vec::new(), missing, failure: failure.cloned(), at: 5 },
            )
        };
        let failed_status = result(&["shop.x.org"], Some(&refused));
        assert!(
            failed_status.text.starts_with("shop.x.org is not registered")
                && failed_status.text.ends_with("the server refuses it")
        );
        assert_eq!(failed_status.code, Win32Code::DNS_ERROR_RCODE_REFUSED);
        let without_reverse = result(&[], Some(&refused)).text;
        assert!(without_reverse.starts_with("shop.x.org is registered in the DNS with 10.0.0.80, and the rest"));
        assert!(!failed_status.properties.iter().any(|(name, _)| *name == "LastDNSUpdateTime"));
        let good = result(&[], None);
        assert!(good.properties.contains(&("LastDNSUpdateTime", Value::Qword(5))), "{good:?}");
        let next_delay =
            |failures| LastRegistration { spec: order.clone(), at: Instant::now(), failures }.next_delay().as_secs();
        assert_eq!([0, 1, 2, 3, 7, 100].map(next_delay), [86_400, 15, 30, 60, 900, 900]);
    }

    #[test]
    fn only_configured_properties_count_as_changes() {
        let settings_for = |properties: &[(&str, Value)]| settings(&start(&[&[two_addresses()], properties].concat()));
        assert_eq!(settings_for(&[("StatusDNS", Value::Dword(0))]), settings_for(&[("StatusDNS", Value::Dword(5))]));
        assert_ne!(settings_for(&[(TTL, Value::Dword(60))]), settings_for(&[(TTL, Value::Dword(61))]));
        assert_ne!(settings_for(&[(ALIASES, text("www"))]), settings_for(&[]));
    }
}

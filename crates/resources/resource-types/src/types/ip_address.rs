//! `IP Address` and `IPv6 Address`: an address through which clients reach the group, and which moves with it
//! (properties, IP Address).

pub(crate) mod load_balancer;
mod routing;

use crate::context::address::{AddressLease, AddressSpec, DhcpLeaseInfo, DhcpLeaseSpec, NetworkChoice, ServedAddress};
use crate::context::status_update::StatusUpdate;
use crate::race::first_of;
use crate::{Call, Context, Failure, ResourceType};
use load_balancer::LoadBalancerProbes;
use model::{Value, Win32Code};
use resource_schema::Start;
use resource_schema::types::ip_address::{
    DHCP_ADDRESS, DHCP_MASK, DHCP_SERVER, LEASE_EXPIRES, LEASE_OBTAINED, ROUTED_BY,
};
use routing::{Daemon, Route};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Maximum number of DHCP leases to try if the offered address is already in use.
const LEASE_TRIES_MAX: usize = 2;

type AddressAndPrefix = (IpAddr, Option<u8>);
/// Reads the address and prefix from the properties. This is the only difference between the two types.
type ReadAddress = fn(&Start) -> Result<AddressAndPrefix, Failure>;

pub(super) fn create_ipv4() -> Box<dyn ResourceType> {
    Box::new(IpAddress::new(read_ipv4))
}

pub(super) fn create_ipv6() -> Box<dyn ResourceType> {
    Box::new(IpAddress::new(read_ipv6))
}

struct IpAddress {
    read: ReadAddress,
    source: Option<AddressSource>,
    served: Option<Box<dyn ServedAddress>>,
    /// The DHCP lease, if the address comes from a DHCP server.
    lease: Option<Box<dyn AddressLease>>,
    load_balancer: Option<LoadBalancerProbes>,
    route: Option<Route>,
}

/// The source of the address: static or DHCP.
#[derive(Clone, PartialEq, Eq, Debug)]
enum AddressSource {
    Static(AddressSpec),
    Dhcp(DhcpLeaseSpec),
}

impl IpAddress {
    fn new(read: ReadAddress) -> IpAddress {
        IpAddress { read, source: None, served: None, lease: None, load_balancer: None, route: None }
    }

    async fn serve(&mut self, context: &Context) -> Result<(), Failure> {
        match self.source.clone().expect("open comes before online") {
            AddressSource::Static(spec) => {
                let address = spec.address;
                let served = context.addresses().assign(spec).await?;
                if let Some(daemon) = read_daemon(&context.start)? {
                    self.route = Some(Route::announced(context, daemon, address).await?);
                }
                self.served = Some(served);
            }
            AddressSource::Dhcp(spec) => self.serve_lease(context, spec).await?,
        }
        self.load_balancer = LoadBalancerProbes::open(context);
        context.set_status(&self.description());
        if let Some(lease) = &self.lease {
            context.update_status(&lease_status(lease.as_ref(), self.description()));
        }
        Ok(())
    }

    async fn serve_lease(&mut self, context: &Context, mut spec: DhcpLeaseSpec) -> Result<(), Failure> {
        for number in 1.. {
            let mut lease = context.addresses().lease(spec.clone()).await?;
            let info = lease.info();
            let address = AddressSpec {
                address: info.address.into(),
                prefix: Some(info.prefix),
                network: NetworkChoice::Named(info.interface),
                // Trust the DHCP server about its own subnet.
                outside_subnet: true,
            };
            match context.addresses().assign(address).await {
                Ok(served) => {
                    self.served = Some(served);
                    self.lease = Some(lease);
                    return Ok(());
                }
                Err(failure) if failure.code == Win32Code::ERROR_CLUSTER_IPADDR_IN_USE => {
                    lease.decline().await;
                    (spec.previous, spec.stored) = (None, None);
                    if number == LEASE_TRIES_MAX {
                        return Err(failure);
                    }
                }
                Err(failure) => return Err(failure),
            }
        }
        unreachable!("numbers do not end")
    }

    fn description(&self) -> String {
        let served = self.served.as_ref().map_or_else(String::new, |served| served.description());
        let lease = self.lease.as_ref().map(|lease| format!("from the DHCP server {}", lease.info().server));
        let load_balancer = self.load_balancer.as_ref().map(LoadBalancerProbes::description);
        [Some(served), self.route.as_ref().map(Route::description), lease, load_balancer]
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
            .join(", ")
    }

    fn release(&mut self) {
        self.load_balancer = None;
        self.route = None;
        self.served = None;
        self.lease = None;
    }

    fn check(&self) -> Result<(), Failure> {
        match &self.served {
            Some(served) => served.check(),
            None => Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the address was not assigned")),
        }
    }
}

/// Keeps the DHCP lease renewed and reports each renewal. Returns when the lease is lost.
async fn maintain_lease(lease: &mut dyn AddressLease, context: &Context, text: String) -> Failure {
    loop {
        if let Err(failure) = lease.renewed().await {
            return failure;
        }
        context.update_status(&lease_status(lease, text.clone()));
    }
}

fn lease_status(lease: &dyn AddressLease, text: String) -> StatusUpdate {
    let info = lease.info();
    let mask = Ipv4Addr::from_bits(u32::MAX.checked_shl(32 - u32::from(info.prefix)).unwrap_or(0));
    let address = |address: Ipv4Addr| Value::Sz(address.to_string());
    let properties = vec![
        (DHCP_ADDRESS, address(info.address)),
        (DHCP_SERVER, address(info.server)),
        (DHCP_MASK, address(mask)),
        (LEASE_EXPIRES, Value::Qword(info.expires)),
        (LEASE_OBTAINED, Value::Qword(info.obtained)),
    ];
    StatusUpdate { properties, ..StatusUpdate::healthy(text) }
}

fn read_source(read: ReadAddress, start: &Start) -> Result<AddressSource, Failure> {
    read_daemon(start)?;
    if start.dword("EnableDhcp", 0) != 1 {
        return read_spec(read, start).map(AddressSource::Static);
    }
    let network = Some(start.text("Network").to_owned()).filter(|network| !network.is_empty());
    Ok(AddressSource::Dhcp(DhcpLeaseSpec {
        resource: start.resource,
        network,
        previous: start.text(DHCP_ADDRESS).parse().ok(),
        stored: stored_lease(start),
    }))
}

fn stored_lease(start: &Start) -> Option<DhcpLeaseInfo> {
    let address = |name: &str| start.text(name).parse::<Ipv4Addr>().ok();
    let time = |name: &str| if let Some(Value::Qword(time)) = start.property(name) { Some(*time) } else { None };
    Some(DhcpLeaseInfo {
        address: address(DHCP_ADDRESS)?,
        prefix: prefix_length(address(DHCP_MASK)?).ok()?,
        interface: String::new(),
        server: address(DHCP_SERVER)?,
        obtained: time(LEASE_OBTAINED)?,
        expires: time(LEASE_EXPIRES)?,
    })
}

fn read_spec(read: ReadAddress, start: &Start) -> Result<AddressSpec, Failure> {
    let (address, prefix) = read(start)?;
    if address.is_unspecified() || address.is_loopback() || address.is_multicast() {
        return Err(configuration_error(format!("Address is {address}, which no client can reach")));
    }
    prefix.map_or(Ok(()), |prefix| check_host_address(address, prefix))?;
    let network = match start.text("Network") {
        _ if read_daemon(start)?.is_some() => NetworkChoice::Loopback,
        "" => NetworkChoice::BySubnet,
        name => NetworkChoice::Named(name.to_owned()),
    };
    Ok(AddressSpec { address, prefix, network, outside_subnet: start.dword("OverrideAddressMatch", 0) == 1 })
}

/// Returns the name of the daemon that announces a routed address.
pub(crate) fn routing_daemon(start: &Start) -> Option<&'static str> {
    read_daemon(start).ok()?.map(Daemon::name)
}

fn read_daemon(start: &Start) -> Result<Option<Daemon>, Failure> {
    match start.text(ROUTED_BY) {
        "" => Ok(None),
        _ if start.dword("EnableDhcp", 0) == 1 => {
            Err(configuration_error("a routed address cannot come from DHCP".into()))
        }
        name => {
            let unknown = || configuration_error(format!("{ROUTED_BY} is `{name}`, which is neither bird nor frr"));
            Daemon::parse(name).ok_or_else(unknown).map(Some)
        }
    }
}

/// Refuses the first and the last address of an IPv4 subnet. Those of two addresses have neither (RFC 3021).
fn check_host_address(address: IpAddr, prefix: u8) -> Result<(), Failure> {
    let IpAddr::V4(v4) = address else { return Ok(()) };
    let host_bits = u32::MAX.checked_shr(prefix.into()).unwrap_or(0);
    let kind = match u32::from(v4) & host_bits {
        _ if v4.is_broadcast() => "broadcast",
        _ if prefix > 30 => return Ok(()),
        0 => "network",
        host if host == host_bits => "broadcast",
        _ => return Ok(()),
    };
    Err(configuration_error(format!(
        "Address is {address}, the {kind} address of its /{prefix} subnet, which no client can reach"
    )))
}

/// Checks the address and the mask, as far as they are set. Without a mask, that of one of `subnets` applies.
pub(crate) fn check_address(start: &Start, subnets: &[model::Subnet]) -> Result<(), Failure> {
    read_daemon(start)?;
    if !start.text("SubnetMask").is_empty() && start.dword("EnableDhcp", 0) == 0 {
        prefix_length(parse(start, "SubnetMask", "an IPv4 mask")?)?;
    }
    if start.text("Address").is_empty() || start.dword("EnableDhcp", 0) == 1 {
        return Ok(());
    }
    let is_ipv4 = start.type_name.eq_ignore_ascii_case(resource_schema::types::ip_address::IPV4_TYPE.name);
    let AddressSpec { address, prefix, .. } = read_spec(if is_ipv4 { read_ipv4 } else { read_ipv6 }, start)?;
    let own = subnets.iter().filter(|subnet| subnet.contains(address)).map(|subnet| subnet.prefix).max();
    check_host_address(address, prefix.or(own).unwrap_or(32))
}

fn read_ipv4(start: &Start) -> Result<AddressAndPrefix, Failure> {
    let address: Ipv4Addr = parse(start, "Address", "an IPv4 address")?;
    let prefix = match start.text("SubnetMask") {
        "" => None,
        _ => Some(prefix_length(parse(start, "SubnetMask", "an IPv4 mask")?)?),
    };
    Ok((address.into(), prefix))
}

fn read_ipv6(start: &Start) -> Result<AddressAndPrefix, Failure> {
    let address: Ipv6Addr = parse(start, "Address", "an IPv6 address")?;
    let prefix = match start.dword("PrefixLength", 0) {
        0 => None,
        bits @ 1..=128 => u8::try_from(bits).ok(),
        bits => return Err(configuration_error(format!("PrefixLength is {bits}, and an IPv6 address has 128 bits"))),
    };
    Ok((address.into(), prefix))
}

fn parse<T: std::str::FromStr>(start: &Start, property: &str, what: &str) -> Result<T, Failure> {
    match start.text(property) {
        "" => Err(configuration_error(format!("{property} is not set"))),
        text => {
            text.trim().parse().map_err(|_| configuration_error(format!("{property} is `{text}`, which is not {what}")))
        }
    }
}

/// Converts a contiguous netmask to a prefix length.
fn prefix_length(mask: Ipv4Addr) -> Result<u8, Failure> {
    let bits = u32::from(mask);
    if bits.leading_ones() + bits.trailing_zeros().min(32) < 32 || bits == 0 {
        return Err(configuration_error(format!("SubnetMask is {mask}, which is not a mask")));
    }
    Ok(bits.leading_ones() as u8)
}

fn configuration_error(message: String) -> Failure {
    Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message)
}

impl ResourceType for IpAddress {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.source = Some(read_source(self.read, &context.start)?);
            Ok(())
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.serve(context))
    }

    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.release();
            Ok(())
        })
    }

    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.release();
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { self.check() })
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { self.release() })
    }

    fn watch_failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        let text = self.description();
        let mut calls = vec![self.served.as_mut()?.lost(context)];
        if let Some(lease) = &mut self.lease {
            calls.push(Box::pin(maintain_lease(lease.as_mut(), context, text)));
        }
        if let Some(route) = &mut self.route {
            calls.push(Box::pin(route.watch_failure(context)));
        }
        if let Some(load_balancer) = &mut self.load_balancer {
            calls.push(Box::pin(load_balancer.watch_failure()));
        }
        Some(Box::pin(first_of(calls)))
    }

    fn can_reconfigure(&self, context: &Context, properties: &[(String, Value)]) -> bool {
        let new = Start { properties: properties.to_vec(), ..context.start.clone() };
        LoadBalancerProbes::settings(&new) != LoadBalancerProbes::settings(&context.start)
    }

    fn reconfigure<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            // Close the old port first, because the new one may be the same.
            self.load_balancer = None;
            self.load_balancer = LoadBalancerProbes::open(context);
            context.update_status(&StatusUpdate::healthy(self.description()));
            Ok(())
        })
    }

    fn control<'a>(&'a mut self, context: &'a Context, _code: u32, _input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            let text = self.description();
            let Some(lease) = &mut self.lease else {
                let message = "the address is not from a DHCP server";
                return Err(Failure::new(Win32Code::ERROR_INVALID_STATE, message));
            };
            lease.renew().await?;
            context.update_status(&lease_status(lease.as_ref(), text));
            Ok(())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Attempt, Epoch, GroupId, Guid, ResourceId};

    fn start(type_name: &str, properties: &[(&str, Value)]) -> Start {
        Start {
            resource: ResourceId(Guid([1; 16])),
            resource_name: "Address".to_owned(),
            type_name: type_name.to_owned(),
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

    #[track_caller]
    fn check(read: ReadAddress, properties: &[(&str, Value)], expected: Result<(&str, Option<u8>), &str>) {
        let spec = read_spec(read, &start("", properties));
        let short = spec.as_ref().map(|spec| (spec.address.to_string(), spec.prefix));
        match (short, expected) {
            (Ok((address, prefix)), Ok(expected_value)) => assert_eq!((address.as_str(), prefix), expected_value),
            (Err(failure), Err(expected_value)) => assert_eq!(failure.message, expected_value),
            (got, expected_value) => panic!("{got:?}, not {expected_value:?}"),
        }
    }

    #[test]
    fn reads_ipv4_properties() {
        let address = ("Address", text("10.77.0.100"));
        check(read_ipv4, std::slice::from_ref(&address), Ok(("10.77.0.100", None)));
        check(read_ipv4, &[address.clone(), ("SubnetMask", text("255.255.255.0"))], Ok(("10.77.0.100", Some(24))));
        check(read_ipv4, &[address.clone(), ("SubnetMask", text("255.255.255.255"))], Ok(("10.77.0.100", Some(32))));
        for mask in ["255.0.255.0", "0.0.0.0", "0.0.0.255"] {
            let message = format!("SubnetMask is {mask}, which is not a mask");
            check(read_ipv4, &[address.clone(), ("SubnetMask", text(mask))], Err(&message));
        }
        check(read_ipv4, &[], Err("Address is not set"));
        check(read_ipv4, &[("Address", text("fd00::1"))], Err("Address is `fd00::1`, which is not an IPv4 address"));
        check(read_ipv4, &[("Address", text("127.0.0.1"))], Err("Address is 127.0.0.1, which no client can reach"));
        check(read_ipv4, &[address, ("EnableDhcp", Value::Dword(0))], Ok(("10.77.0.100", None)));
    }

    #[test]
    fn dhcp_requests_previous_address() {
        let dhcp = [("EnableDhcp", Value::Dword(1)), ("Network", text("eth1")), (DHCP_ADDRESS, text("10.77.0.7"))];
        let start = start("", &dhcp);
        let (network, previous) = (Some("eth1".to_owned()), Some(Ipv4Addr::new(10, 77, 0, 7)));
        let spec = DhcpLeaseSpec { resource: start.resource, network, previous, stored: None };
        assert_eq!(read_source(read_ipv4, &start), Ok(AddressSource::Dhcp(spec)));
    }

    #[test]
    fn reads_ipv6_properties() {
        let address = ("Address", text("fd77::100"));
        check(read_ipv6, std::slice::from_ref(&address), Ok(("fd77::100", None)));
        check(read_ipv6, &[address.clone(), ("PrefixLength", Value::Dword(64))], Ok(("fd77::100", Some(64))));
        let long = [address, ("PrefixLength", Value::Dword(129))];
        check(read_ipv6, &long, Err("PrefixLength is 129, and an IPv6 address has 128 bits"));
    }

    #[test]
    fn network_is_named_or_chosen_by_subnet() {
        let spec =
            |name: &str| read_spec(read_ipv4, &start("", &[("Address", text("10.0.0.9")), ("Network", text(name))]));
        assert_eq!(spec("").unwrap().network, NetworkChoice::BySubnet);
        assert_eq!(spec("eth1").unwrap().network, NetworkChoice::Named("eth1".to_owned()));
    }
}

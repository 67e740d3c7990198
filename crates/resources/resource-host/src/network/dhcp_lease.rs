//! Obtains client addresses from DHCP servers and renews them in time. Requests run on a blocking thread, because a
//! reply may take seconds.

use crate::lease::clock::file_time;
use crate::network::addresses::{HostAddresses, find_interface, in_use, kernel_failure};
use ip_address::dhcp::{Client, DhcpLease, DhcpOutcome};
use ip_address::{Interface, Interfaces};
use model::{ResourceId, Win32Code};
use resource_types::{AddressLease, Call, DhcpLeaseInfo, DhcpLeaseSpec, Failure};
use std::io;
use std::net::IpAddr;
use std::time::{Duration, SystemTime};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

/// Minimum interval between two requests to a server that does not respond (RFC 2131 4.4.5).
const RETRY_INTERVAL_MIN: Duration = Duration::from_secs(60);
/// Time for which an unanswered request is remembered. Restarts within it wait only as long as a healthy server takes.
const NO_RESPONSE_MEMORY: Duration = Duration::from_secs(60);
/// Time until a lease that no server has confirmed is renewed.
const UNCONFIRMED_RENEWAL_S: u32 = 5;
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(10);
const FILE_TIME_UNITS_PER_S: u64 = 10_000_000;

struct LeasedAddress {
    interface: Interface,
    resource: ResourceId,
    granted: DhcpLease,
    obtained: SystemTime,
    renew_at: Instant,
    /// `None` for an infinite lease.
    expires_at: Option<Instant>,
}

/// Continues the stored lease, or obtains one from the first server that responds.
pub(crate) async fn obtain(host: &HostAddresses, request: DhcpLeaseSpec) -> Result<Box<dyn AddressLease>, Failure> {
    let interfaces = Interfaces::read().map_err(|error| kernel_failure("the interfaces cannot be read", &error))?;
    let interface = select_interface(&interfaces, request.network.as_deref(), &host.held())?.clone();
    if !interface.ready {
        let message = format!("the interface {} is down or has no carrier", interface.name);
        return Err(Failure::new(Win32Code::ERROR_NETWORK_NOT_AVAILABLE, message));
    }
    let (requested_at, wall_time) = (Instant::now(), SystemTime::now());
    let stored = request.stored.as_ref().and_then(|stored| remaining_lease(stored, &interface, wall_time));
    let silent_since = host.dhcp_timeouts.borrow_mut().remove(&interface.index);
    let was_silent = silent_since.is_some_and(|since| since.elapsed() < NO_RESPONSE_MEMORY);
    let obtain = move |client: &mut Client| {
        let Some(stored) = stored else { return client.obtain(request.previous, was_silent) };
        match client.confirm(&stored)? {
            // RFC 2131 3.7: without a server, the address may be used until its lease expires.
            DhcpOutcome::NoReply => Ok(DhcpOutcome::Leased(stored)),
            DhcpOutcome::Refused(_) => client.obtain(None, false),
            leased @ DhcpOutcome::Leased(_) => Ok(leased),
        }
    };
    let response = with_client(&interface, request.resource, obtain).await;
    let granted = match response.map_err(|error| kernel_failure("the DHCP request cannot be sent", &error))? {
        DhcpOutcome::Leased(granted) => granted,
        DhcpOutcome::Refused(reason) => return Err(refused(&interface, &reason)),
        DhcpOutcome::NoReply => {
            host.dhcp_timeouts.borrow_mut().insert(interface.index, Instant::now());
            let message = format!("no DHCP server on {} offers an address", interface.name);
            return Err(Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, message));
        }
    };
    // This happens with a server that identifies clients only by hardware address.
    if let Some(other) = interfaces.with_address(granted.address.into()) {
        let message = format!(
            "the DHCP server {} offers {}, which this machine already has on {}: the server ignores client identifiers",
            granted.server, granted.address, other.name
        );
        return Err(in_use(message));
    }
    let mut leased = LeasedAddress {
        interface,
        resource: request.resource,
        granted,
        obtained: wall_time,
        renew_at: requested_at,
        expires_at: None,
    };
    leased.update(granted, requested_at, wall_time);
    Ok(Box::new(leased))
}

/// Returns the rest of a stored lease, if it can be used on this interface without asking a server. Its times come from
/// the clock of another node, so a clock that is earlier than its start is not trusted.
fn remaining_lease(stored: &DhcpLeaseInfo, interface: &Interface, now: SystemTime) -> Option<DhcpLease> {
    let DhcpLeaseInfo { address, prefix, server, obtained, expires, .. } = *stored;
    let is_local = interface.subnets.iter().any(|subnet| subnet.contains(address.into()));
    if !is_local || !(obtained..expires).contains(&file_time(now + CLOCK_SKEW_MAX)) {
        return None;
    }
    let lease_s = u32::try_from((expires - file_time(now)) / FILE_TIME_UNITS_PER_S).ok();
    Some(DhcpLease { address, prefix, server, lease_s, renew_s: UNCONFIRMED_RENEWAL_S })
}

/// Selects the interface of the named network, or else the only one on which this machine has an IPv4 address.
fn select_interface<'a>(
    interfaces: &'a Interfaces,
    network: Option<&str>,
    held: &[IpAddr],
) -> Result<&'a Interface, Failure> {
    if let Some(network) = network {
        return find_interface(interfaces, network, held).ok_or_else(|| {
            let message = format!("this node has no network `{network}`: Network names an interface, or a subnet");
            Failure::new(Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND, message)
        });
    }
    let is_candidate = |interface: &&Interface| {
        let own = |address: IpAddr| address.is_ipv4() && !held.contains(&address);
        !interface.loopback && !interface.host_only && interface.subnets.iter().any(|subnet| own(subnet.address))
    };
    let candidates: Vec<&Interface> = interfaces.0.values().filter(is_candidate).collect();
    match candidates.as_slice() {
        [only] => Ok(only),
        _ => {
            let names: Vec<&str> = candidates.iter().map(|interface| interface.name.as_str()).collect();
            let message = format!("set Network to the network that the address is for: {}", names.join(", "));
            Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message))
        }
    }
}

async fn with_client<T: Send + 'static>(
    interface: &Interface,
    resource: ResourceId,
    operation: impl FnOnce(&mut Client) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let interface = interface.clone();
    let task = spawn_blocking(move || {
        let client = Client::open(&interface, resource.0.0)?;
        let no_hardware_address = || io::Error::other(format!("{} has no hardware address", interface.name));
        operation(&mut client.ok_or_else(no_hardware_address)?)
    });
    task.await.map_err(io::Error::other)?
}

fn refused(interface: &Interface, reason: &str) -> Failure {
    let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
    let message = format!("the DHCP server on {} revoked the address{reason}", interface.name);
    Failure::failed(message)
}

impl LeasedAddress {
    /// Stores a granted lease. Its times count from `requested_at`, because the server counts from then or slightly
    /// later.
    fn update(&mut self, granted: DhcpLease, requested_at: Instant, wall_time: SystemTime) {
        let after = |seconds: u32| requested_at + Duration::from_secs(seconds.into());
        (self.granted, self.obtained) = (granted, wall_time);
        (self.renew_at, self.expires_at) = (after(granted.renew_s), granted.lease_s.map(after));
    }

    /// Returns the time from which any server is asked (T2): seven eighths of the lease (RFC 2131 4.4.5).
    fn rebind_at(&self) -> Option<Instant> {
        Some(self.expires_at? - Duration::from_secs(self.granted.lease_s?.into()) / 8)
    }

    async fn try_renew(&mut self) -> Result<bool, Failure> {
        let (requested_at, wall_time, address) = (Instant::now(), SystemTime::now(), self.granted.address);
        let (lease, is_rebinding) = (self.granted, self.rebind_at().is_some_and(|at| at <= requested_at));
        let renew = move |client: &mut Client| if is_rebinding { client.rebind(&lease) } else { client.renew(&lease) };
        match with_client(&self.interface, self.resource, renew).await {
            Ok(DhcpOutcome::Leased(granted)) if granted.address == address => {
                self.update(granted, requested_at, wall_time);
                Ok(true)
            }
            Ok(DhcpOutcome::Leased(granted)) => {
                Err(refused(&self.interface, &format!("it offers {} instead", granted.address)))
            }
            Ok(DhcpOutcome::Refused(reason)) => Err(refused(&self.interface, &reason)),
            // There is time to retry until the lease expires.
            Ok(DhcpOutcome::NoReply) | Err(_) => Ok(false),
        }
    }

    async fn renew_when_due(&mut self) -> Result<(), Failure> {
        loop {
            sleep_until(self.expires_at.map_or(self.renew_at, |ends| ends.min(self.renew_at))).await;
            let left = self.expires_at.map(|ends| ends.saturating_duration_since(Instant::now()));
            if left.is_some_and(|left| left.is_zero()) {
                let message = format!(
                    "the lease of {} has expired: the DHCP server {} did not renew it",
                    self.granted.address, self.granted.server
                );
                return Err(Failure::failed(message));
            }
            let rebind_at = self.rebind_at().filter(|at| *at > Instant::now());
            if self.try_renew().await? {
                return Ok(());
            }
            let retry_at = Instant::now() + left.map_or(RETRY_INTERVAL_MIN, |left| (left / 2).max(RETRY_INTERVAL_MIN));
            self.renew_at = rebind_at.map_or(retry_at, |at| at.min(retry_at));
        }
    }
}

impl AddressLease for LeasedAddress {
    fn info(&self) -> DhcpLeaseInfo {
        let DhcpLease { address, prefix, server, lease_s, .. } = self.granted;
        let expires = lease_s.map(|seconds| self.obtained + Duration::from_secs(seconds.into()));
        let interface = self.interface.name.clone();
        let (obtained, expires) = (file_time(self.obtained), expires.map_or(u64::MAX, file_time));
        DhcpLeaseInfo { address, prefix, interface, server, obtained, expires }
    }

    fn renewed(&mut self) -> Call<'_, Result<(), Failure>> {
        Box::pin(self.renew_when_due())
    }

    fn renew(&mut self) -> Call<'_, Result<(), Failure>> {
        Box::pin(async {
            if self.try_renew().await? {
                return Ok(());
            }
            let message = format!("the DHCP server {} does not answer", self.granted.server);
            Err(Failure::new(Win32Code::ERROR_TIMEOUT, message))
        })
    }

    fn decline(&mut self) -> Call<'_, ()> {
        let granted = self.granted;
        Box::pin(async move {
            // A server that misses the message detects the conflict by itself.
            let _ = with_client(&self.interface, self.resource, move |client| client.decline(&granted)).await;
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interface(index: u32, subnets: &[&str], host_only: bool) -> Interface {
        let subnets = subnets.iter().map(|text| text.parse().unwrap()).collect();
        Interface {
            index,
            name: format!("eth{index}"),
            mac: None,
            ready: true,
            loopback: false,
            subnets,
            dynamic: Vec::new(),
            unusable: Vec::new(),
            host_only,
        }
    }

    #[test]
    fn stored_lease_is_used_only_in_its_subnet_and_its_time() {
        let at = |seconds: u64| SystemTime::UNIX_EPOCH + Duration::from_secs(seconds);
        let left = |subnet: &str, now: u64, expires: u64| {
            let (address, server, obtained) = ([10, 0, 0, 9].into(), [10, 0, 0, 2].into(), file_time(at(1_000)));
            let stored = DhcpLeaseInfo { address, prefix: 24, interface: String::new(), server, obtained, expires };
            remaining_lease(&stored, &interface(1, &[subnet], false), at(now)).map(|lease| lease.lease_s)
        };
        let end = file_time(at(2_000));
        assert_eq!(left("10.0.0.1/24", 1_400, end), Some(Some(600)));
        assert_eq!(left("10.0.0.1/24", 1_400, u64::MAX), Some(None));
        assert_eq!(left("10.0.1.1/24", 1_400, end), None);
        assert_eq!([0, 1_995, 3_000].map(|now| left("10.0.0.1/24", now, end)), [None; 3]);
    }

    #[test]
    fn network_must_be_named_if_there_are_several() {
        let machine = |interfaces: Vec<Interface>| {
            Interfaces(interfaces.into_iter().map(|interface| (interface.index, interface)).collect())
        };
        let name = |all: &Interfaces, network: Option<&str>, held: &[IpAddr]| {
            select_interface(all, network, held)
                .map(|interface| interface.name.clone())
                .map_err(|failure| failure.message)
        };
        let bridge = interface(3, &["10.88.0.1/16"], true);
        let one = machine(vec![interface(1, &["10.0.0.1/24"], false), interface(2, &["fd00::1/64"], false), bridge]);
        assert_eq!(name(&one, None, &[]), Ok("eth1".into()));
        let two = machine(vec![interface(1, &["10.0.0.1/24"], false), interface(2, &["10.0.1.1/24"], false)]);
        assert!(name(&two, None, &[]).unwrap_err().ends_with("eth1, eth2"));
        assert_eq!(name(&two, None, &[[10, 0, 1, 1].into()]), Ok("eth1".into()), "a client address is not its own");
        assert_eq!(name(&two, Some("10.0.1.0/24"), &[]), Ok("eth2".into()));
        assert_eq!(name(&two, Some("eth2"), &[]), Ok("eth2".into()));
        assert!(name(&two, Some("eth9"), &[]).is_err());
    }
}

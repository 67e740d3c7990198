//! Addresses from DHCP servers, renewed in time. A thread of its own asks them: an answer may take seconds.

use crate::addresses::{HostAddresses, in_use, kernel_failure, named};
use crate::clock::file_time;
use ip_address::dhcp::{Answer, Client, Given};
use ip_address::{Interface, Interfaces};
use model::{ResourceId, Win32Code};
use resource_types::{AddressLease, Call, Failure, LeaseFacts, LeaseOrder};
use std::io;
use std::net::IpAddr;
use std::time::{Duration, SystemTime};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

/// Between two questions to a server that does not answer, at least (RFC 2131 4.4.5).
const ASK_AGAIN_MIN: Duration = Duration::from_secs(60);
/// A silence counts for the restarts that follow it.
const SILENCE: Duration = Duration::from_secs(60);

struct Leased {
    interface: Interface,
    resource: ResourceId,
    given: Given,
    obtained: SystemTime,
    renew_at: Instant,
    /// `None`: it does not end.
    ends_at: Option<Instant>,
}

/// What the order asks for, from whatever server answers first.
pub(crate) async fn lease(host: &HostAddresses, order: LeaseOrder) -> Result<Box<dyn AddressLease>, Failure> {
    let all = Interfaces::read().map_err(|error| kernel_failure("the interfaces cannot be read", &error))?;
    let interface = choose(&all, order.network.as_deref(), &host.held())?.clone();
    if !interface.ready {
        let message = format!("the interface {} is down or has no carrier", interface.name);
        return Err(Failure::new(Win32Code::ERROR_NETWORK_NOT_AVAILABLE, message));
    }
    let (asked, begun) = (Instant::now(), SystemTime::now());
    let silent_since = host.silences.borrow_mut().remove(&interface.index);
    let was_silent = silent_since.is_some_and(|since| since.elapsed() < SILENCE);
    let answer = ask(&interface, order.resource, move |client| client.obtain(order.known, was_silent)).await;
    let given = match answer.map_err(|error| kernel_failure("no DHCP server can be asked", &error))? {
        Answer::Given(given) => given,
        Answer::Refused(why) => return Err(refused(&interface, &why)),
        Answer::Nothing => {
            host.silences.borrow_mut().insert(interface.index, Instant::now());
            let message = format!("no DHCP server on {} offers an address", interface.name);
            return Err(Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, message));
        }
    };
    // A server that knows machines by their cards alone.
    if let Some(other) = all.with_address(given.address.into()) {
        let message = format!(
            "the DHCP server {} gives {}, which this machine has already on {}: it does not know its clients by their identifiers",
            given.server, given.address, other.name
        );
        return Err(in_use(message));
    }
    let mut leased =
        Leased { interface, resource: order.resource, given, obtained: begun, renew_at: asked, ends_at: None };
    leased.take(given, asked, begun);
    Ok(Box::new(leased))
}

/// Which the order names, or the only one on which this machine has an IPv4 address.
fn choose<'a>(all: &'a Interfaces, network: Option<&str>, held: &[IpAddr]) -> Result<&'a Interface, Failure> {
    if let Some(network) = network {
        return named(all, network, held).ok_or_else(|| {
            let message = format!("this node has no network `{network}`: Network names an interface, or a subnet");
            Failure::new(Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND, message)
        });
    }
    let is_fit = |interface: &&Interface| {
        let own = |address: IpAddr| address.is_ipv4() && !held.contains(&address);
        !interface.loopback && !interface.inside && interface.subnets.iter().any(|subnet| own(subnet.address))
    };
    let fit: Vec<&Interface> = all.0.values().filter(is_fit).collect();
    match fit.as_slice() {
        [only] => Ok(only),
        _ => {
            let names: Vec<&str> = fit.iter().map(|interface| interface.name.as_str()).collect();
            let message = format!("Network has to say which network the address is for: {}", names.join(", "));
            Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message))
        }
    }
}

async fn ask<T: Send + 'static>(
    interface: &Interface,
    resource: ResourceId,
    question: impl FnOnce(&mut Client) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let interface = interface.clone();
    let asked = spawn_blocking(move || {
        let client = Client::open(&interface, resource.0.0)?;
        let without = || io::Error::other(format!("{} has no hardware address", interface.name));
        question(&mut client.ok_or_else(without)?)
    });
    asked.await.map_err(io::Error::other)?
}

fn refused(interface: &Interface, why: &str) -> Failure {
    let why = if why.is_empty() { String::new() } else { format!(": {why}") };
    let message = format!("the DHCP server on {} takes the address back{why}", interface.name);
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message)
}

impl Leased {
    /// `asked`: the server counts from then, or a little later.
    fn take(&mut self, given: Given, asked: Instant, begun: SystemTime) {
        let after = |seconds: u32| asked + Duration::from_secs(seconds.into());
        (self.given, self.obtained) = (given, begun);
        (self.renew_at, self.ends_at) = (after(given.renew_s), given.lease_s.map(after));
    }

    async fn ask_renewal(&mut self) -> Result<bool, Failure> {
        let (asked, begun, address) = (Instant::now(), SystemTime::now(), self.given.address);
        match ask(&self.interface, self.resource, move |client| client.renew(address)).await {
            Ok(Answer::Given(given)) if given.address == address => {
                self.take(given, asked, begun);
                Ok(true)
            }
            Ok(Answer::Given(given)) => Err(refused(&self.interface, &format!("it gives {} instead", given.address))),
            Ok(Answer::Refused(why)) => Err(refused(&self.interface, &why)),
            // Until the end there is time.
            Ok(Answer::Nothing) | Err(_) => Ok(false),
        }
    }

    async fn keep(&mut self) -> Result<(), Failure> {
        loop {
            sleep_until(self.ends_at.map_or(self.renew_at, |ends| ends.min(self.renew_at))).await;
            let left = self.ends_at.map(|ends| ends.saturating_duration_since(Instant::now()));
            if left.is_some_and(|left| left.is_zero()) {
                let message = format!(
                    "the lease of {} has ended: the DHCP server {} did not renew it",
                    self.given.address, self.given.server
                );
                return Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message));
            }
            if self.ask_renewal().await? {
                return Ok(());
            }
            self.renew_at = Instant::now() + left.map_or(ASK_AGAIN_MIN, |left| (left / 2).max(ASK_AGAIN_MIN));
        }
    }
}

impl AddressLease for Leased {
    fn facts(&self) -> LeaseFacts {
        let Given { address, prefix, server, lease_s, .. } = self.given;
        let expires = lease_s.map(|seconds| self.obtained + Duration::from_secs(seconds.into()));
        let interface = self.interface.name.clone();
        let (obtained, expires) = (file_time(self.obtained), expires.map_or(u64::MAX, file_time));
        LeaseFacts { address, prefix, interface, server, obtained, expires }
    }

    fn renewed(&mut self) -> Call<'_, Result<(), Failure>> {
        Box::pin(self.keep())
    }

    fn renew(&mut self) -> Call<'_, Result<(), Failure>> {
        Box::pin(async {
            if self.ask_renewal().await? {
                return Ok(());
            }
            let message = format!("the DHCP server {} does not answer", self.given.server);
            Err(Failure::new(Win32Code::ERROR_TIMEOUT, message))
        })
    }

    fn decline(&mut self) -> Call<'_, ()> {
        let given = self.given;
        Box::pin(async move {
            // A server that does not hear it finds out by itself.
            let _ = ask(&self.interface, self.resource, move |client| client.decline(&given)).await;
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interface(index: u32, subnets: &[&str], inside: bool) -> Interface {
        let subnets = subnets.iter().map(|text| text.parse().unwrap()).collect();
        Interface {
            index,
            name: format!("eth{index}"),
            hardware: None,
            ready: true,
            loopback: false,
            subnets,
            passing: Vec::new(),
            unfit: Vec::new(),
            inside,
        }
    }

    #[test]
    fn a_network_is_named_where_there_are_several() {
        let machine = |interfaces: Vec<Interface>| {
            Interfaces(interfaces.into_iter().map(|interface| (interface.index, interface)).collect())
        };
        let name = |all: &Interfaces, network: Option<&str>, held: &[IpAddr]| {
            choose(all, network, held).map(|interface| interface.name.clone()).map_err(|failure| failure.message)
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

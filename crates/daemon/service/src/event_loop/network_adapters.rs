//! Reports this machine's network adapters to the cluster, after the node has joined and whenever they change (policies
//! 16).
//!
//! [`watch`] follows the kernel's notifications; the event loop repeats the report until the state reflects it.

use crate::event_loop::EventLoop;
use crate::router::Router;
use crate::runtime::event::Event;
use cluster_state::State;
use cluster_state::command::{ADAPTERS_MAX, ADDRESSES_MAX, Adapter, MemberCommand};
use ip_address::watch::{Change, Watch};
use ip_address::{Interface, Interfaces, Subnet};
use model::{BootTime, NodeId};
use node::{Input, Now};
use std::collections::BTreeSet;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::pin::pin;
use std::time::Duration;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::time::{sleep, timeout};

/// Delay after a notification, so that a burst of changes is handled once.
const DEBOUNCE: Duration = Duration::from_millis(250);
/// Poll interval when the kernel's notifications are unavailable.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// Interval at which a report is repeated until the state reflects it; the log may have dropped it.
const RESEND_INTERVAL_MS: u64 = 200;

/// The last observed interfaces and the report derived from them.
#[derive(Default)]
pub struct AdapterReporter {
    observed: Option<Interfaces>,
    /// Report derived from `observed` and the state at that time.
    own: Option<Vec<Adapter>>,
    sent_at: Option<BootTime>,
}

/// Sends the adapters to the event loop now and after each change.
pub async fn watch(router: Router) {
    let mut last = None;
    match subscribe() {
        Ok((source, readable)) => loop {
            poll(&router, &mut last).await;
            let Ok(mut ready) = readable.readable().await else { return };
            // A lost carrier starts a failover, so it does not wait.
            if source.read().iter().flatten().any(|change| matches!(change, Change::Interface { ready: false, .. })) {
                poll(&router, &mut last).await;
            }
            sleep(DEBOUNCE).await;
            // The content is irrelevant: all adapters are read again.
            drop(source.read());
            ready.clear_ready();
        },
        Err(error) => {
            tracing::warn!("cannot subscribe to changes of network adapters: {error}");
            loop {
                poll(&router, &mut last).await;
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}

async fn poll(router: &Router, last: &mut Option<Interfaces>) {
    match observe(router, last.as_ref()).await {
        Ok(observed) if last.as_ref() == Some(&observed) => {}
        Ok(observed) => {
            router.events.send(Event::AdaptersChanged(observed.clone()));
            *last = Some(observed);
        }
        Err(error) => tracing::warn!("the network adapters of this machine cannot be read: {error}"),
    }
}

/// Reads the interfaces. A lost carrier is held back until a majority answers, or until the carrier has returned.
async fn observe(router: &Router, last: Option<&Interfaces>) -> io::Result<Interfaces> {
    let mut quorum = pin!(router.wait_for_quorum());
    loop {
        let observed = Interfaces::read()?;
        let was_ready = |index| last.and_then(|last| last.0.get(index)).is_some_and(|interface| interface.ready);
        if !observed.0.iter().any(|(index, interface)| !interface.ready && was_ready(index)) {
            return Ok(observed);
        }
        if timeout(DEBOUNCE, &mut quorum).await.is_ok() {
            return Interfaces::read();
        }
    }
}

fn subscribe() -> io::Result<(Watch, AsyncFd<OwnedFd>)> {
    let source = Watch::open()?;
    let readable = readable(source.as_fd().try_clone_to_owned()?)?;
    Ok((source, readable))
}

#[allow(deprecated, reason = "its replacement is unsafe for kinds of descriptor that may be closed; an OwnedFd is not")]
fn readable(descriptor: OwnedFd) -> io::Result<AsyncFd<OwnedFd>> {
    AsyncFd::with_interest(descriptor, Interest::READABLE)
}

impl EventLoop {
    pub(crate) fn handle_adapters_changed(&mut self, observed: Interfaces) {
        let adapters = &mut self.loop_state.adapters;
        (adapters.observed, adapters.own, adapters.sent_at) = (Some(observed), None, None);
    }

    /// Proposes the adapter report if this node is a member and the state does not reflect it yet.
    pub(crate) fn report_adapters(&mut self, now: Now) {
        let (state, me) = (self.node.state(), self.host.node());
        let Some(incarnation) = state.active_incarnation(me).filter(|_| self.node.is_member()) else { return };
        let reporter = &mut self.loop_state.adapters;
        let Some(observed) = &reporter.observed else { return };
        let reported = state.adapters_of(me);
        if reported.is_none() {
            reporter.own = None;
        }
        let own = reporter.own.get_or_insert_with(|| own_adapters(observed, state, me, self.peer_address.ip()));
        let is_due = reporter.sent_at.is_none_or(|sent_at| now.boot >= sent_at.plus_ms(RESEND_INTERVAL_MS));
        if reported != Some(&**own) && is_due {
            reporter.sent_at = Some(now.boot);
            let report = MemberCommand::Adapters { node: me, incarnation, adapters: own.clone() };
            self.node.handle(now, Input::Proposal(report.into()));
        }
    }
}

/// Returns the adapters to report: those with an address in a subnet, and those that the cluster already has for this
/// node. Client addresses are excluded, and the loopback counts only if the nodes communicate over it.
fn own_adapters(observed: &Interfaces, state: &State, me: NodeId, peer_address: IpAddr) -> Vec<Adapter> {
    let known: BTreeSet<&str> =
        state.config().interfaces_of_node(me).map(|interface| interface.adapter.as_str()).collect();
    let served = state.client_addresses();
    let adapters = observed.0.values().filter(|interface| !interface.host_only).map(|interface| {
        let own = interface.subnets.iter().filter(|own| {
            let usable = !interface.unusable.contains(&own.address) && !served.contains(&own.address);
            usable && can_reach_peers(interface, own, peer_address)
        });
        let addresses: Vec<Subnet> = own.copied().take(ADDRESSES_MAX).collect();
        Adapter {
            name: interface.name.clone(),
            id: interface.mac.filter(|_| !interface.loopback).map(format_mac_address).unwrap_or_default(),
            ready: interface.ready,
            dhcp: addresses.iter().any(|own| own.address.is_ipv4() && interface.dynamic.contains(&own.address)),
            addresses,
        }
    });
    let (in_networks, bare): (Vec<Adapter>, _) =
        adapters.partition(|adapter| !adapter.addresses.is_empty() || known.contains(adapter.name.as_str()));
    // A client address may name an interface that has no address of its own (policies 36.1).
    in_networks.into_iter().chain(bare.into_iter().filter(|adapter| !adapter.ready)).take(ADAPTERS_MAX).collect()
}

/// Returns whether other nodes could be reached through this address: it is not link-local and is not alone in its
/// subnet.
fn can_reach_peers(interface: &Interface, own: &Subnet, peer_address: IpAddr) -> bool {
    let (local, host_prefix) = match own.address {
        IpAddr::V4(address) => (address.is_link_local(), 32),
        IpAddr::V6(address) => (address.is_unicast_link_local(), 128),
    };
    match interface.loopback {
        true => own.contains(peer_address),
        false => own.address == peer_address || !(local || own.prefix == host_prefix),
    }
}

fn format_mac_address(bytes: [u8; 6]) -> String {
    bytes.map(|byte| format!("{byte:02x}")).join(":")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interface(index: u32, subnets: &[&str]) -> Interface {
        Interface {
            index,
            name: format!("eth{index}"),
            mac: Some([0x52, 0x54, 0, 0x12, 0x34, index as u8]),
            ready: true,
            loopback: false,
            subnets: subnets.iter().map(|text| text.parse().unwrap()).collect(),
            dynamic: Vec::new(),
            unusable: Vec::new(),
            host_only: false,
        }
    }

    /// Asserts which adapters are reported, and with which addresses.
    #[track_caller]
    fn check(observed: &[Interface], peer_address: &str, expected: &[&str]) {
        let observed = Interfaces(observed.iter().map(|interface| (interface.index, interface.clone())).collect());
        let reported = own_adapters(&observed, &State::empty(), NodeId(1), peer_address.parse().unwrap());
        let describe = |adapter: &Adapter| {
            let addresses: Vec<String> = adapter.addresses.iter().map(Subnet::to_string).collect();
            format!("{} {}{}", adapter.name, addresses.join(","), if adapter.dhcp { " dhcp" } else { "" })
        };
        assert_eq!(reported.iter().map(describe).collect::<Vec<String>>(), expected);
    }

    #[test]
    fn adapters_with_a_subnet_are_reported() {
        let lo = Interface { name: "lo".into(), loopback: true, ..interface(1, &["127.0.0.1/8", "::1/128"]) };
        let lan = interface(2, &["10.77.0.1/24", "fd77::1/64", "fe80::1/64"]);
        let unplugged = Interface { ready: false, ..interface(3, &["10.78.0.1/24"]) };
        let bare = interface(4, &["169.254.3.4/16", "192.0.2.1/32"]);
        let containers = Interface { host_only: true, ..interface(5, &["172.17.0.1/16"]) };
        let mut leased = interface(6, &["10.79.0.1/24", "fd79::1/64", "fd79::2/64"]);
        leased.dynamic = leased.subnets.iter().map(|own| own.address).collect();
        leased.unusable = vec![leased.subnets[2].address];
        let all = [lo, lan, unplugged, bare, containers, leased];
        let lan = ["eth2 10.77.0.1/24,fd77::1/64", "eth3 10.78.0.1/24", "eth6 10.79.0.1/24,fd79::1/64 dhcp"];
        check(&all, "0.0.0.0", &lan);
        check(&all, "127.0.0.1", &[&["lo 127.0.0.1/8"], &lan[..]].concat());
        check(&all, "192.0.2.1", &[lan[0], lan[1], "eth4 192.0.2.1/32", lan[2]]);
    }

    #[test]
    fn adapter_without_an_address_is_reported_while_it_has_no_carrier() {
        check(&[interface(1, &[]), Interface { ready: false, ..interface(2, &[]) }], "0.0.0.0", &["eth2 "]);
    }

    #[test]
    fn adapter_id_is_its_mac_address() {
        assert_eq!(format_mac_address([0x52, 0x54, 0, 0x12, 0x34, 0x0a]), "52:54:00:12:34:0a");
    }
}

//! Test fixture: a node with a gate owner and a service, and a client.

use crate::actor::{Actor, wait_until};
use crate::client::Traffic;
use crate::namespace::{NODE_LINK, connect_client, ip};
use crate::owner::boot_now;
use gate::Form;

pub const V4: &str = "10.9.0.100";
pub const V6: &str = "fd09::100";
pub const BOTH_ADDRESSES: [&str; 2] = [V4, V6];
pub const NAME: &str = "0a1b2c3d4e5f";

/// Open time for a gate that a test must see open and then shut. Long enough for a busy machine to check in between.
pub const LEASE_MS: u64 = 1_500;

/// Number of unanswered probe rounds that count as silence.
const SILENCE_PROBES: u64 = 60;

pub struct Fixture {
    pub client: Actor,
    pub owner: Actor,
    pub service: Actor,
}

impl Fixture {
    /// Creates the gate, with no address guarded.
    pub fn new(form: Form) -> Fixture {
        let client = connect_client();
        let mut fixture = Fixture { client, owner: Actor::start("owner"), service: Actor::start("service") };
        fixture.call_owner(&format!("create {form:?} {NAME}"));
        fixture
    }

    /// Creates the gate, then guards, adds and serves each address. The client probes them.
    pub fn serving(form: Form, addresses: &[&str]) -> Fixture {
        let mut fixture = Fixture::new(form);
        for address in addresses {
            fixture.call_owner(&format!("guard {address}"));
            fixture.serve(address);
        }
        fixture
    }

    pub fn serve(&mut self, address: &str) {
        add_address(address);
        self.listen_on(address);
    }

    /// Starts an echo service on a local address, and has the client probe it.
    pub fn listen_on(&mut self, address: &str) {
        self.service.call(&format!("echo {address}"));
        self.client.call(&format!("probe {address}"));
    }

    /// Sends a command to the owner and returns its reply. Panics if the command fails.
    pub fn call_owner(&mut self, line: &str) -> String {
        let reply = self.owner.call(line);
        reply.strip_prefix("ok").unwrap_or_else(|| panic!("{line}: {reply}")).trim().to_string()
    }

    /// Opens the gate for `ms` milliseconds and returns the deadline.
    pub fn open_ms(&mut self, ms: u64) -> u64 {
        self.call_owner(&format!("open_ms {ms}")).parse().expect("nanoseconds")
    }

    pub fn traffic(&mut self, address: &str) -> Traffic {
        Traffic::query(&mut self.client, address)
    }

    pub fn wait_until_served(&mut self, addresses: &[&str]) {
        self.client.call("reset");
        for address in addresses {
            wait_until(&format!("{address} is served"), || self.traffic(address).is_served());
        }
    }

    /// Asserts that the client receives nothing from the addresses during `SILENCE_PROBES` rounds.
    pub fn assert_silent(&mut self, addresses: &[&str]) {
        self.client.call("reset");
        for address in addresses {
            wait_until("probes are sent", || self.traffic(address).probes >= SILENCE_PROBES);
            let traffic = self.traffic(address);
            assert!(traffic.is_silent(), "{address} is to be shut: {traffic:?}");
        }
    }
}

pub fn add_address(address: &str) {
    let (prefix, flag) = if address.contains(':') { (64, " nodad") } else { (24, "") };
    ip(&format!("addr add {address}/{prefix} dev {NODE_LINK}{flag}"));
}

pub fn wait_until_boot(instant: u64) {
    wait_until("the clock goes on", || boot_now() >= instant);
}

//! Tests outside interference: other programs change the node's interfaces after its gate was created, or its clock is
//! shifted.

use crate::actor::Actor;
use crate::cases::kernel_is_at_least;
use crate::fixture::{BOTH_ADDRESSES, Fixture, LEASE_MS, NAME, wait_until_boot};
use crate::namespace::{CLIENT_LINK, NODE_LINK, connect_client, ip};
use gate::Form;
use rustix::process::Signal;
use std::process::{Command, Output};

const MS: u64 = 1_000_000;
/// More than the number of interfaces on the test node.
const RENEWALS: usize = 5;
/// Classic BPF that matches every packet. Given a class id, `tc(8)` treats a match as "accept".
const ACCEPT_ALL_BYTECODE: &str = "1,6 0 0 4294967295,";

fn tc(args: &str, extra_args: &[&str]) -> Output {
    Command::new("tc").args(args.split(' ')).args(extra_args).output().expect("tc(8) starts")
}

/// Adds an accept-all filter ahead of the gate, at the same priority, as another program might. Returns false if
/// `tc(8)` cannot.
fn add_accept_all_filter() -> bool {
    // The nftables form does not create this qdisc.
    tc(&format!("qdisc add dev {NODE_LINK} clsact"), &[]);
    ["ingress", "egress"].iter().all(|direction| {
        let args = format!("filter add dev {NODE_LINK} {direction} prio 1 protocol all bpf bytecode");
        tc(&args, &[ACCEPT_ALL_BYTECODE, "flowid", "1:1"]).status.success()
    })
}

fn remove_clsact() -> bool {
    tc(&format!("qdisc del dev {NODE_LINK} clsact"), &[]).status.success()
}

/// A filter that accepts a packet ends the chain, and within one priority the newest filter runs first.
pub fn later_filters_open_nothing(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    // Each renewal protects one more interface against later filters.
    let renewals: Vec<u64> = (0..RENEWALS).map(|_| fixture.open_ms(1000)).collect();
    fixture.wait_until_served(&BOTH_ADDRESSES);
    if !add_accept_all_filter() {
        return lab::skip("tc(8) puts no filters here");
    }
    if form == Form::Nftables || kernel_is_at_least((6, 6)) {
        fixture.owner.signal(Signal::STOP);
        wait_until_boot(renewals[RENEWALS - 1] + 30 * MS);
        fixture.assert_silent(&BOTH_ADDRESSES);
        fixture.owner.signal(Signal::CONT);
    }
    let disturbances: [fn() -> bool; 3] = [|| true, add_accept_all_filter, remove_clsact];
    for disturb in disturbances {
        assert!(disturb());
        // The next renewal repairs the gate, and the repair survives the owner.
        let deadline = fixture.open_ms(LEASE_MS);
        fixture.wait_until_served(&BOTH_ADDRESSES);
        fixture.owner.kill();
        wait_until_boot(deadline + 30 * MS);
        fixture.assert_silent(&BOTH_ADDRESSES);
        gate::remove_leftovers(&gate::GateName::new(NAME).expect("a name")).expect("remains can be removed");
        fixture.owner = Actor::start("owner");
        fixture.call_owner(&format!("create {form:?} {NAME}"));
        BOTH_ADDRESSES.iter().for_each(|address| drop(fixture.call_owner(&format!("guard {address}"))));
    }
}

/// The strict form filters only per interface, so it must attach to new ones.
pub fn new_interface_is_gated(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    fixture.open_ms(20_000);
    ip(&format!("link add later type veth peer name {CLIENT_LINK}"));
    fixture.open_ms(20_000);
    if form == Form::Strict {
        for direction in ["ingress", "egress"] {
            let filters = tc(&format!("filter show dev later {direction}"), &[]).stdout;
            assert!(
                String::from_utf8_lossy(&filters).contains(NAME),
                "{direction}: {}",
                String::from_utf8_lossy(&filters)
            );
        }
    }
    fixture.wait_until_served(&BOTH_ADDRESSES);
}

/// The deadline refers to the process's clock, but an eBPF program sees only the kernel's.
pub fn time_namespace_forces_nftables_fallback(form: Form) {
    let client = connect_client();
    let Some(mut owner) = Actor::start_in_time_namespace() else {
        return lab::skip("unshare(1) makes no time namespace");
    };
    if form == Form::Strict {
        let refusal = owner.call(&format!("create Strict {NAME}"));
        assert!(refusal.starts_with("error Unsupported") && refusal.contains("time namespace"), "{refusal}");
    }
    assert_eq!(owner.call(&format!("create best {NAME}")), "ok Nftables");
    let mut fixture = Fixture { client, owner, service: Actor::start("service") };
    for address in BOTH_ADDRESSES {
        fixture.call_owner(&format!("guard {address}"));
        fixture.serve(address);
    }
    fixture.open_ms(LEASE_MS);
    // The owner's clock is ahead, so its deadline is meaningless in this process.
    let opened_at = crate::owner::boot_now();
    fixture.wait_until_served(&BOTH_ADDRESSES);
    wait_until_boot(opened_at + (LEASE_MS + 100) * MS);
    fixture.assert_silent(&BOTH_ADDRESSES);
}

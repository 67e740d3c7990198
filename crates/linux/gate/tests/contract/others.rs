//! What others do to the interfaces of a node after its gates were made, and to its clock.

use crate::actor::Actor;
use crate::cases::kernel_is_at_least;
use crate::lab::{BOTH, LEASE_MS, Lab, NAME, wait_until_boot};
use crate::namespace::{CLIENT_LINK, NODE_LINK, cable, ip};
use gate::Form;
use rustix::process::Signal;
use std::process::{Command, Output};

const MS: u64 = 1_000_000;
/// More than a node of the lab has interfaces.
const RENEWALS: usize = 5;
/// Accepts each packet; of the class that it is given, `tc(8)` makes that it may pass.
const PASS: &str = "1,6 0 0 4294967295,";

fn tc(words: &str, more: &[&str]) -> Output {
    Command::new("tc").args(words.split(' ')).args(more).output().expect("tc(8) starts")
}

/// Puts a filter of the gate's own priority before it, as another program might; false where `tc(8)` cannot.
fn let_everything_pass() -> bool {
    // The nftables form has made no such queue.
    tc(&format!("qdisc add dev {NODE_LINK} clsact"), &[]);
    ["ingress", "egress"].iter().all(|at| {
        let words = format!("filter add dev {NODE_LINK} {at} prio 1 protocol all bpf bytecode");
        tc(&words, &[PASS, "flowid", "1:1"]).status.success()
    })
}

fn remove_the_queue() -> bool {
    tc(&format!("qdisc del dev {NODE_LINK} clsact"), &[]).status.success()
}

/// A filter that lets a packet pass ends the list, and of one priority the latest is asked first.
pub fn later_filters_open_nothing(form: Form) {
    let mut lab = Lab::serving(form, &BOTH);
    // With each of them another interface is guarded against later filters.
    let renewals: Vec<u64> = (0..RENEWALS).map(|_| lab.open_ms(1000)).collect();
    lab.wait_until_served(&BOTH);
    if !let_everything_pass() {
        return lab::skip("tc(8) puts no filters here");
    }
    if form == Form::Nftables || kernel_is_at_least((6, 6)) {
        lab.owner.signal(Signal::STOP);
        wait_until_boot(renewals[RENEWALS - 1] + 30 * MS);
        lab.assert_silent(&BOTH);
        lab.owner.signal(Signal::CONT);
    }
    let disturbances: [fn() -> bool; 3] = [|| true, let_everything_pass, remove_the_queue];
    for disturb in disturbances {
        assert!(disturb());
        // From the next renewal on it is as before, whatever becomes of the owner.
        let deadline = lab.open_ms(LEASE_MS);
        lab.wait_until_served(&BOTH);
        lab.owner.kill();
        wait_until_boot(deadline + 30 * MS);
        lab.assert_silent(&BOTH);
        gate::remove_remains(&gate::GateName::new(NAME).expect("a name")).expect("remains can be removed");
        lab.owner = Actor::start("owner");
        lab.own(&format!("create {form:?} {NAME}"));
        BOTH.iter().for_each(|address| drop(lab.own(&format!("guard {address}"))));
    }
}

/// The strict form has filters at single interfaces alone.
pub fn an_interface_that_appears_is_gated(form: Form) {
    let mut lab = Lab::serving(form, &BOTH);
    lab.open_ms(20_000);
    ip(&format!("link add later type veth peer name {CLIENT_LINK}"));
    lab.open_ms(20_000);
    if form == Form::Strict {
        for at in ["ingress", "egress"] {
            let filters = tc(&format!("filter show dev later {at}"), &[]).stdout;
            assert!(String::from_utf8_lossy(&filters).contains(NAME), "{at}: {}", String::from_utf8_lossy(&filters));
        }
    }
    lab.wait_until_served(&BOTH);
}

/// The deadline is one of this process's clock, and a program in the kernel knows only the kernel's.
pub fn in_a_time_namespace_the_other_form_is_taken(form: Form) {
    let client = cable();
    let Some(mut owner) = Actor::start_with_another_clock() else {
        return lab::skip("unshare(1) makes no time namespace");
    };
    if form == Form::Strict {
        let refusal = owner.ask(&format!("create Strict {NAME}"));
        assert!(refusal.starts_with("error Unsupported") && refusal.contains("time namespace"), "{refusal}");
    }
    assert_eq!(owner.ask(&format!("create best {NAME}")), "ok Nftables");
    let mut lab = Lab { client, owner, service: Actor::start("service") };
    for address in BOTH {
        lab.own(&format!("guard {address}"));
        lab.serve(address);
    }
    lab.open_ms(LEASE_MS);
    // The owner's clock is ahead, so its deadline means nothing here.
    let opened = crate::owner::boot_now();
    lab.wait_until_served(&BOTH);
    wait_until_boot(opened + (LEASE_MS + 100) * MS);
    lab.assert_silent(&BOTH);
}

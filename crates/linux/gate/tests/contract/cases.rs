//! Contract test cases, each run against both forms.

use crate::actor::{Actor, wait_until};
use crate::fixture::{BOTH_ADDRESSES, Fixture, LEASE_MS, NAME, V4, V6, add_address, wait_until_boot};
use crate::namespace::{NODE_LINK, NODE_V4, NODE_V6, connect_client, ip};
use crate::owner::boot_now;
use gate::{Form, GateName};
use rustix::process::Signal;
use std::io::ErrorKind;
use std::net::TcpListener;
use std::process::Command;

const SECOND_NAME: &str = "ffffffffffff";
const MS: u64 = 1_000_000;

pub fn address_is_shut_after_guard_and_open_after_renewal(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    fixture.assert_silent(&BOTH_ADDRESSES);
    fixture.open_ms(10_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    fixture.call_owner("shut_all");
    fixture.assert_silent(&BOTH_ADDRESSES);
    fixture.open_ms(10_000);
    fixture.assert_silent(&BOTH_ADDRESSES);
}

/// The only process that manages the gate is stopped, while the service and the client keep running.
pub fn gate_shuts_at_deadline_while_owner_is_stopped(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    for address in BOTH_ADDRESSES {
        fixture.service.call(&format!("send {address}"));
        fixture.service.call(&format!("announce {address}"));
    }
    let mut worst_ms = i64::MIN;
    for _ in 0..5 {
        let deadline = fixture.open_ms(LEASE_MS);
        fixture.owner.signal(Signal::STOP);
        wait_until("the owner is stopped", || fixture.owner.is_stopped());
        // Check that the gate is still open: the test would also pass if traffic ended much too early.
        wait_until_boot(deadline - LEASE_MS / 2 * MS);
        fixture.wait_until_served(&BOTH_ADDRESSES);
        wait_until_boot(deadline + 30 * MS);
        for address in BOTH_ADDRESSES {
            worst_ms = worst_ms.max((fixture.traffic(address).last_ns() as i64 - deadline as i64) / MS as i64);
        }
        fixture.assert_silent(&BOTH_ADDRESSES);
        fixture.owner.signal(Signal::CONT);
    }
    println!("\nmeasured: {form:?}: the last frame came {worst_ms} ms after the deadline, at worst of 5");
}

pub fn gate_stays_shut_after_owner_is_killed(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    let deadline = fixture.open_ms(LEASE_MS);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    fixture.owner.kill();
    wait_until_boot(deadline + 30 * MS);
    fixture.assert_silent(&BOTH_ADDRESSES);
    let refusal = Actor::start("owner").call(&format!("create {form:?} {NAME}"));
    assert!(refusal.starts_with("error AlreadyExists"), "{refusal}");
    fixture.assert_silent(&BOTH_ADDRESSES);
    let name = GateName::new(NAME).expect("a name");
    gate::remove_leftovers(&name).expect("remains can be removed");
    // The addresses are still on the machine, so only the gate was blocking them.
    fixture.wait_until_served(&BOTH_ADDRESSES);
    gate::remove_leftovers(&name).expect("nothing there is fine");
    fixture.owner = Actor::start("owner");
    fixture.call_owner(&format!("create {form:?} {NAME}"));
}

pub fn two_addresses_are_independent(form: Form) {
    let second = ["10.9.0.101", "fd09::101"];
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    fixture.open_ms(20_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    for address in second {
        fixture.call_owner(&format!("guard {address}"));
        fixture.serve(address);
    }
    // Newly guarded addresses are shut even while others are open.
    fixture.assert_silent(&second);
    fixture.open_ms(20_000);
    fixture.wait_until_served(&second);
    for address in BOTH_ADDRESSES {
        fixture.call_owner(&format!("shut {address}"));
    }
    fixture.assert_silent(&BOTH_ADDRESSES);
    fixture.wait_until_served(&second);
    fixture.open_ms(20_000);
    fixture.assert_silent(&BOTH_ADDRESSES);
    fixture.call_owner("open_ms 0");
    fixture.assert_silent(&second);
    for address in second {
        fixture.call_owner(&format!("forget {address}"));
    }
    // Once unguarded, they are reachable like any other address.
    fixture.wait_until_served(&second);
    fixture.assert_silent(&BOTH_ADDRESSES);
    for address in BOTH_ADDRESSES {
        fixture.call_owner(&format!("forget {address}"));
        fixture.call_owner(&format!("guard {address}"));
    }
    fixture.assert_silent(&BOTH_ADDRESSES);
    fixture.open_ms(20_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
}

pub fn renewal_never_opens_past_its_deadline(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    fixture.call_owner(&format!("open_at {}", boot_now() - 1));
    fixture.call_owner("open_at 0");
    fixture.assert_silent(&BOTH_ADDRESSES);
    fixture.open_ms(20_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    // An earlier deadline replaces a later one.
    let deadline = fixture.open_ms(200);
    wait_until_boot(deadline + 30 * MS);
    fixture.assert_silent(&BOTH_ADDRESSES);
    // With continuous renewals, the gate never shuts.
    let started_at = boot_now();
    let mut last = fixture.open_ms(LEASE_MS);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    while boot_now() < started_at + 2 * LEASE_MS * MS {
        wait_until_boot(last - LEASE_MS * 2 / 3 * MS);
        last = fixture.open_ms(LEASE_MS);
        fixture.wait_until_served(&BOTH_ADDRESSES);
    }
    fixture.call_owner("open_at 0");
    fixture.assert_silent(&BOTH_ADDRESSES);
}

/// A renewal does not shut an address, even briefly.
pub fn renewals_lose_no_packets(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    fixture.open_ms(10_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    fixture.client.call("lockstep");
    fixture.call_owner("keep_open_ms 2000");
    // After a lost packet the client would send no further round.
    let rounds = fixture.traffic(V4).probes;
    wait_until("every probe is answered", || fixture.traffic(V4).probes > rounds);
    println!("\nmeasured: {form:?}: all {rounds} rounds of probes were answered during the renewals");
}

pub fn unguarded_traffic_is_unaffected(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    for address in [NODE_V4, NODE_V6] {
        fixture.listen_on(address);
    }
    fixture.wait_until_served(&[NODE_V4, NODE_V6]);
    let listener = TcpListener::bind((NODE_V4, 22)).expect("a port");
    let listener_v6 = TcpListener::bind((NODE_V6, 22)).expect("a port");
    for (listener, address) in [(&listener, "10.9.0.1:22"), (&listener_v6, "[fd09::1]:22")] {
        assert_eq!(fixture.client.call(&format!("tcp {address}")), "Ok(())", "{address}");
        listener.accept().expect("the connection is there");
    }
    fixture.assert_silent(&BOTH_ADDRESSES);
}

pub fn renewal_handles_100_addresses(form: Form) {
    let mut fixture = Fixture::new(form);
    let addresses: Vec<String> =
        (0..50).flat_map(|n| [format!("10.9.0.{}", n + 100), format!("fd09::{:x}", n + 0x100)]).collect();
    for address in &addresses {
        fixture.call_owner(&format!("guard {address}"));
        add_address(address);
    }
    let reply = fixture.call_owner("time 101");
    let mut durations_us: Vec<u64> = reply.split(' ').map(|us| us.parse().expect("microseconds")).collect();
    durations_us.sort_unstable();
    println!(
        "\nmeasured: {form:?}: 100 addresses renewed in {} us (median), {} us at worst of 101",
        durations_us[50], durations_us[100]
    );
    let sample = ["10.9.0.149", "fd09::131"];
    for address in sample {
        fixture.listen_on(address);
    }
    fixture.wait_until_served(&sample);
    let deadline = fixture.open_ms(LEASE_MS);
    wait_until_boot(deadline + 30 * MS);
    fixture.assert_silent(&sample);
}

pub fn gates_with_different_names_are_independent(form: Form) {
    let mut fixture = Fixture::serving(form, &[V4]);
    let mut second = Actor::start("owner");
    assert_eq!(second.call(&format!("create {form:?} {SECOND_NAME}")), format!("ok {form:?}"));
    assert_eq!(second.call(&format!("guard {V6}")), "ok ");
    fixture.serve(V6);
    fixture.open_ms(20_000);
    fixture.wait_until_served(&[V4]);
    fixture.assert_silent(&[V6]);
    assert!(second.call("open_ms 20000").starts_with("ok "));
    fixture.wait_until_served(&BOTH_ADDRESSES);
    fixture.call_owner("shut_all");
    fixture.assert_silent(&[V4]);
    fixture.wait_until_served(&[V6]);
    second.kill();
    gate::remove_leftovers(&GateName::new(SECOND_NAME).expect("a name")).expect("remains can be removed");
    fixture.wait_until_served(&[V6]);
    fixture.assert_silent(&[V4]);
}

pub fn invalid_calls_return_specific_errors(form: Form) {
    let mut fixture = Fixture::new(form);
    let refusals = [
        ("guard 127.0.0.1", "error InvalidInput"),
        ("guard 224.0.0.1", "error InvalidInput"),
        ("guard ::", "error InvalidInput"),
        ("shut 10.9.0.100", "error NotFound"),
        ("forget 10.9.0.100", "error NotFound"),
        ("guard 10.9.0.100", "ok"),
        ("guard 10.9.0.100", "error AlreadyExists"),
        ("guard ::ffff:10.9.0.100", "error AlreadyExists"),
        ("forget ::ffff:10.9.0.100", "ok"),
        ("shut_all", "ok"),
        ("open_ms 100", "ok"),
    ];
    for (line, expected) in refusals {
        let reply = fixture.owner.call(line);
        assert!(reply.starts_with(expected), "{line}: {reply}");
    }
}

pub fn removed_interface_causes_no_panic(form: Form) {
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    fixture.open_ms(20_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
    ip(&format!("link del {NODE_LINK}"));
    for line in ["open_ms 20000", "guard 10.9.0.101", "shut 10.9.0.100", "forget fd09::100", "shut_all", "open_ms 100"]
    {
        let reply = fixture.owner.call(line);
        assert!(reply.starts_with("ok") || reply.starts_with("error"), "{line}: {reply}");
    }
    fixture.owner.kill();
    gate::remove_leftovers(&GateName::new(NAME).expect("a name")).expect("remains can be removed");
}

pub fn cleanup_succeeds_without_leftovers(_form: Form) {
    let _client = connect_client();
    gate::remove_leftovers(&GateName::new(NAME).expect("a name")).expect("nothing there is fine");
    // A process in its own user namespace has no privileges over this network namespace.
    let mut unprivileged = Actor::start_unprivileged();
    assert_eq!(unprivileged.call(&format!("remove_remains {NAME}")), "ok ");
    for form in ["Strict", "Nftables", "best"] {
        let refusal = unprivileged.call(&format!("create {form} {NAME}"));
        assert!(refusal.starts_with("error PermissionDenied") && refusal.contains("CAP_"), "{refusal}");
    }
}

pub fn best_available_form_is_chosen(form: Form) {
    let mut owner = match form {
        Form::Strict => Actor::start("owner"),
        Form::Nftables => Actor::start_in_user_namespace(),
    };
    assert_eq!(owner.call(&format!("create best {NAME}")), format!("ok {form:?}"));
    assert_eq!(owner.call(&format!("guard {V4}")), "ok ");
}

/// The old ingress qdisc and clsact are mutually exclusive, and the program that created the qdisc still needs it.
pub fn ingress_qdisc_forces_nftables_fallback(form: Form) {
    let _client = connect_client();
    let tc = |args: &str| Command::new("tc").args(args.split(' ')).output();
    match tc(&format!("qdisc add dev {NODE_LINK} ingress")) {
        Ok(output) if output.status.success() => {}
        _ => return lab::skip("tc(8) makes no ingress queue here"),
    }
    let mut owner = Actor::start("owner");
    if form == Form::Strict {
        let refusal = owner.call(&format!("create Strict {NAME}"));
        assert!(refusal.starts_with("error Unsupported") && refusal.contains(NODE_LINK), "{refusal}");
    }
    assert_eq!(owner.call(&format!("create best {NAME}")), "ok Nftables");
    let left = tc(&format!("filter show dev {NODE_LINK} ingress")).expect("tc(8) starts").stdout;
    assert!(left.is_empty(), "half a gate is left: {}", String::from_utf8_lossy(&left));
}

pub fn kernel_is_at_least(version: (u32, u32)) -> bool {
    let release = std::fs::read_to_string("/proc/sys/kernel/osrelease").expect("a kernel");
    let mut numbers = release.split(|c: char| !c.is_ascii_digit()).map(|number| number.parse().unwrap_or(0));
    (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)) >= version
}

/// Every firewall reload flushes the ruleset.
pub fn ruleset_flush_opens_nothing(form: Form) {
    if form == Form::Nftables && !kernel_is_at_least((6, 9)) {
        return lab::skip("tables that belong to a process and stay need Linux 6.9");
    }
    let mut fixture = Fixture::serving(form, &BOTH_ADDRESSES);
    match Command::new("nft").args(["flush", "ruleset"]).status() {
        Ok(status) => assert!(status.success(), "nft flush ruleset"),
        Err(_) => return lab::skip("the program nft is missing: apt-get install nftables"),
    }
    fixture.assert_silent(&BOTH_ADDRESSES);
    if form == Form::Nftables {
        let refusal = gate::remove_leftovers(&GateName::new(NAME).expect("a name")).expect_err("the owner lives");
        assert_eq!(refusal.kind(), ErrorKind::PermissionDenied);
    }
    fixture.open_ms(10_000);
    fixture.wait_until_served(&BOTH_ADDRESSES);
}

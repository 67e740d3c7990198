//! Tests IP address resources: gates, conflicts, DHCP, IPv6, removal by other programs, and failover of many addresses.

use crate::fixture::{DEADLINE, RoleFixture, assert_single_owner, start_exclusive_fixture, start_fixture};
use lab::quorate::{ADDRESS, APPLICATION, Address, GROUP};
use lab::{Lab, NODES, Probe, monotonic_ns, outage, wait};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

const ADDRESS_COUNT: u8 = 100;
const PORT: u16 = 7778;

fn resource_show(fixture: &RoleFixture, resource: &str) -> serde_json::Value {
    fixture.cluster.json_any(&fixture.lab, &["resource", "show", resource]).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the nodes whose kernel has the address.
fn holders(lab: &Lab, address: &str) -> Vec<&'static str> {
    let has = |node: &&str| {
        let listed = lab.node(node).run("ip", &["-o", "addr", "show"]).unwrap_or_default();
        listed.contains(&format!(" {address}/"))
    };
    NODES.into_iter().filter(has).collect()
}

#[test]
fn status_shows_gate_kind() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let shown = resource_show(&fixture, ADDRESS);
    let status = shown["status_text"].as_str().unwrap_or_default();
    assert!(status.starts_with("10.77.0.100/24 on eth0, gate: "), "{shown}");
    let form = if lab_is_root() { "strict" } else { "nftables" };
    assert!(status.contains(form), "{status}");
}

/// Returns whether the lab runs as root. BPF is unavailable otherwise.
fn lab_is_root() -> bool {
    rustix::process::geteuid().is_root()
}

#[test]
fn conflicting_or_off_subnet_address_fails() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let json = |arguments: &[&str]| fixture.cluster.json(&fixture.lab, "n1", arguments);
    json(&["resource", "create", "Taken", "--group", GROUP, "--type", "IP Address"]).unwrap();
    json(&["resource", "set", "Taken", "--private", "Address=10.77.0.250"]).unwrap();
    json(&["resource", "set", "Taken", "RestartAction=0"]).unwrap();
    let error = json(&["resource", "online", "Taken"]).expect_err("the client has this address");
    assert!(error.0.contains("has 10.77.0.250"), "{error}");
    assert_eq!(resource_show(&fixture, "Taken")["status_code"], 5057);
    json(&["resource", "set", "Taken", "--private", "Address=192.0.2.1"]).unwrap();
    let error = json(&["resource", "online", "Taken"]).expect_err("no node has such a network");
    assert!(error.0.contains("no interface of this node has an address in the subnet of 192.0.2.1"), "{error}");
    assert_eq!(resource_show(&fixture, "Taken")["status_code"], 5894);
    assert_eq!(holders(&fixture.lab, "10.77.0.250"), Vec::<&str>::new());
}

/// The resource is restarted on each node, and only the first start on a node waits long for a server.
#[test]
#[ignore = "slow: ./check full ignored"]
fn dhcp_restart_fails_fast_without_server() {
    /// Time that the first start waits for a DHCP server.
    const DISCOVERY_MS: i64 = 5_000;
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let json = |arguments: &[&str]| fixture.cluster.json(&fixture.lab, "n1", arguments);
    json(&["group", "create", "Office"]).unwrap();
    let leased = ["resource", "create", "Leased", "--group", "Office", "--type", "IP Address", "EnableDhcp=1"];
    json(&[&leased[..], &["Network=10.77.0.0/24"]].concat()).unwrap();
    let error = json(&["group", "online", "Office"]).expect_err("no server answers");
    assert!(error.0.contains("no DHCP server on eth0 offers an address"), "{error}");
    let events = json(&["events", "--for", "resource:Leased"]).unwrap();
    let timeouts = events.as_array().unwrap().iter().filter(|event| event.to_string().contains("no DHCP server"));
    let time = |event: &serde_json::Value| event["time"].as_str().unwrap().parse::<jiff::Timestamp>().unwrap();
    let times: Vec<i64> = timeouts.map(|event| time(event).as_millisecond()).collect();
    let is_sooner = |pair: &[i64]| (500..DISCOVERY_MS).contains(&(pair[1] - pair[0]));
    assert!(times.windows(2).any(is_sooner), "a restart fails sooner than a whole discovery can: {events:#}");
}

#[test]
fn ipv6_address_moves_with_its_group() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let json = |arguments: &[&str]| {
        fixture.cluster.json_any(&fixture.lab, arguments).unwrap_or_else(|error| panic!("{error}"))
    };
    json(&["resource", "create", "Six", "--group", GROUP, "--type", "IPv6 Address"]);
    json(&["resource", "set", "Six", "--private", "Address=fd77::100"]);
    json(&["resource", "online", "Six"]);
    for _ in 0..2 {
        let owner = fixture.settle();
        assert_eq!(holders(&fixture.lab, "fd77::100"), [owner.as_str()]);
        assert_eq!(holders(&fixture.lab, "10.77.0.100"), [owner.as_str()]);
        json(&["group", "move", GROUP, fixture.other(&owner)]);
    }
}

/// Removes the address behind the cluster's back, as a network manager might.
fn remove_address(fixture: &RoleFixture, owner: &str) {
    fixture.lab.node(owner).run("ip", &["addr", "del", "10.77.0.100/32", "dev", "eth0"]).expect("it is there");
}

/// Returns the failure events of the address resource.
fn failures(fixture: &RoleFixture) -> Vec<String> {
    let events = fixture.cluster.json_any(&fixture.lab, &["events", "--for", &format!("resource:{ADDRESS}")]).unwrap();
    let texts = events.as_array().unwrap().iter().map(ToString::to_string);
    texts.filter(|text| text.contains("Failed") || text.contains("failed")).collect()
}

#[test]
fn removed_address_is_restored_without_failure() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    // No health check is due during the test: only the kernel's notification can bring the address back.
    let rarely = ["resource", "set", ADDRESS, "LooksAlivePollInterval=3600000", "IsAlivePollInterval=3600000"];
    for command in [&rarely[..], &["group", "offline", GROUP], &["group", "online", GROUP]] {
        fixture.cluster.json_any(&fixture.lab, command).unwrap();
    }
    let owner = fixture.settle();
    for _ in 0..3 {
        let observed = fixture.inject(&owner, |owner| remove_address(&fixture, owner), |node| node == owner);
        assert_single_owner(&observed);
        assert_eq!(observed.path(), owner, "{observed:?}");
    }
    assert_eq!(failures(&fixture), Vec::<String>::new());
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn repeatedly_removed_address_fails_with_cause() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let owner = fixture.settle();
    wait::until("the address fails", DEADLINE, || {
        let _ = fixture.lab.node(&owner).run("ip", &["addr", "del", "10.77.0.100/32", "dev", "eth0"]);
        failures(&fixture)
            .iter()
            .any(|text| text.contains("another program has taken 10.77.0.100 off eth0"))
            .then_some(())
    });
    fixture.settle();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn address_claimed_by_another_machine_is_not_restored() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let owner = fixture.settle();
    let client = |change: &str| {
        let result = fixture.lab.client("ip").args(["addr", change, "10.77.0.100/32", "dev", "eth0"]).status();
        assert!(result.is_ok_and(|status| status.success()), "the client's address: {change}");
    };
    client("add");
    remove_address(&fixture, &owner);
    wait::until("the address fails", DEADLINE, || {
        failures(&fixture).iter().any(|text| text.contains("has 10.77.0.100")).then_some(())
    });
    client("del");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn address_starts_again_after_start_timeout() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let owner = fixture.settle();
    let json = |arguments: &[&str]| fixture.cluster.json(&fixture.lab, &owner, arguments);
    json(&["resource", "create", "Short", "--group", GROUP, "--type", "IP Address"]).unwrap();
    json(&["resource", "set", "Short", "--private", "Address=10.77.0.99"]).unwrap();
    // Shorter than the duplicate check takes.
    json(&["resource", "set", "Short", "PendingTimeout=10", "RestartAction=0"]).unwrap();
    for _ in 0..3 {
        let error = json(&["resource", "online", "Short"]).expect_err("its start is cut off");
        assert!(error.0.contains(" for 10 ms"), "{error}");
        assert_eq!(holders(&fixture.lab, "10.77.0.99"), Vec::<&str>::new());
    }
    json(&["resource", "set", "Short", "PendingTimeout=60000"]).unwrap();
    json(&["resource", "online", "Short"]).unwrap();
    assert_eq!(holders(&fixture.lab, "10.77.0.99"), [owner.as_str()]);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn hundred_addresses_fail_over_together() {
    let Some(fixture) = start_exclusive_fixture(Address::Resource) else { return };
    let owner = fixture.settle();
    let addresses: Vec<SocketAddr> =
        (0..ADDRESS_COUNT).map(|number| (IpAddr::V4(Ipv4Addr::new(10, 77, 0, 101 + number)), PORT).into()).collect();
    create_address_group(&fixture, &owner, &addresses);
    let probe = Probe::start_every(&fixture.lab, &addresses, 20_000).unwrap_or_else(|error| panic!("{error}"));
    let wait_until_served = |accept: &dyn Fn(&str) -> bool| {
        let missing = || {
            let responders = probe.responders();
            let by = |target: usize| responders.get(&target).is_some_and(|node| accept(node));
            (0..addresses.len()).filter(|target| !by(*target)).map(|target| addresses[target]).collect::<Vec<_>>()
        };
        let fixture = wait::within(DEADLINE, || missing().is_empty().then_some(()));
        assert!(fixture.is_some(), "not served as they should be: {:?}", missing());
    };
    wait_until_served(&|node| node == owner);
    let from = monotonic_ns();
    fixture.lab.power_off(&owner);
    wait_until_served(&|node| node != owner);
    let responses = probe.responses();
    let first_response = |target: usize| {
        let after = responses.iter().filter(|response| response.target == target && response.node != owner);
        after.map(|response| response.received_ns).min().expect("another node serves it")
    };
    let firsts: Vec<u64> = (0..addresses.len()).map(first_response).collect();
    let (first, last) = (firsts.iter().min().unwrap(), firsts.iter().max().unwrap());
    eprintln!(
        "first {} ms after the power went, last {} ms after the first",
        (first - from) / 1_000_000,
        (last - first) / 1_000_000
    );
    for target in 0..addresses.len() {
        assert_single_owner(&outage(&responses, target, from, monotonic_ns()));
    }
}

/// Creates a group with all `addresses` and one application that responds on them, online on `owner`.
fn create_address_group(fixture: &RoleFixture, owner: &str, addresses: &[SocketAddr]) {
    let json = |arguments: &[&str]| {
        fixture.cluster.json(&fixture.lab, owner, arguments).unwrap_or_else(|error| panic!("{error}"))
    };
    json(&["group", "create", "Many"]);
    for address in addresses {
        let (name, ip) = (address.to_string(), format!("Address={}", address.ip()));
        json(&["resource", "create", &name, "--group", "Many", "--type", "IP Address"]);
        json(&["resource", "set", &name, "--private", &ip, "SubnetMask=255.255.255.0"]);
    }
    let targets: Vec<String> = addresses.iter().map(SocketAddr::to_string).collect();
    let tool = lab::tool().unwrap_or_else(|error| panic!("{error}")).display();
    let command_line = format!("CommandLine={tool} echo {}", targets.join(" "));
    json(&["resource", "create", "Answers", "--group", "Many", "--type", "Generic Application"]);
    json(&["resource", "set", "Answers", "--private", &command_line, "CurrentDirectory=/"]);
    json(&["group", "online", "Many"]);
    let shown = json(&["group", "show", "Many"]);
    if shown["owner"] != owner {
        json(&["group", "move", "Many", owner]);
    }
}

#[test]
fn address_outlasts_the_terminate_of_its_dependent() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    let json = |arguments: &[&str]| fixture.cluster.json(&fixture.lab, "n1", arguments).unwrap();
    let [script, seen] = ["route.sh", "seen"].map(|name| fixture.lab.dir().join(name));
    lab::write_script(&script, &format!("#!/bin/sh\n[ $1 != terminate ] || ip -o addr show >> {}\n", seen.display()));
    let path = format!("ScriptFilepath={}", script.display());
    json(&["resource", "create", "Route", "--group", GROUP, "--type", "Generic Script", &path, "Leftover=service"]);
    json(&["resource", "depend", "Route", "--add", ADDRESS]);
    json(&["resource", "online", "Route"]);
    let owner = fixture.settle();
    fixture.lab.node(&owner).kill_at_once(|process| fixture.cluster.is_service(process));
    wait::until("only another node has the address", DEADLINE, || {
        matches!(holders(&fixture.lab, "10.77.0.100")[..], [holder] if holder != owner).then_some(())
    });
    assert!(std::fs::read_to_string(seen).unwrap().contains(" 10.77.0.100/"));
}

#[test]
fn last_node_keeps_an_address_when_the_others_are_stopped_in_turn() {
    let Some(fixture) = start_fixture(None, Address::Resource) else { return };
    fixture.cluster.json(&fixture.lab, "n1", &["resource", "offline", APPLICATION]).unwrap();
    fixture.stop_service("n1");
    fixture.stop_service("n2");
    fixture.cluster.json(&fixture.lab, "n3", &["group", "create", "Written"]).unwrap();
    assert_eq!(holders(&fixture.lab, "10.77.0.100"), ["n3"]);
}

//! What an address is on its node: many of them, of both families, lost and refused.

use crate::cluster::{DEADLINE, Served, check_one_owner, served, served_alone};
use lab::quorate::{ADDRESS, Address, GROUP};
use lab::{Lab, NODES, Probe, monotonic_ns, outage, wait};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

const MANY: u8 = 100;
const PORT: u16 = 7778;

fn resource_show(served: &Served, resource: &str) -> serde_json::Value {
    served.cluster.ask(&served.lab, &["resource", "show", resource]).unwrap_or_else(|error| panic!("{error}"))
}

/// The nodes whose kernel has the address.
fn holders(lab: &Lab, address: &str) -> Vec<&'static str> {
    let has = |node: &&str| {
        let listed = lab.node(node).run("ip", &["-o", "addr", "show"]).unwrap_or_default();
        listed.contains(&format!(" {address}/"))
    };
    NODES.into_iter().filter(has).collect()
}

#[test]
fn the_form_of_the_gate_is_shown() {
    let Some(served) = served(None, Address::Resource) else { return };
    let shown = resource_show(&served, ADDRESS);
    let status = shown["status_text"].as_str().unwrap_or_default();
    assert!(status.starts_with("10.77.0.100/24 on eth0, gate: "), "{shown}");
    let form = if lab_is_root() { "strict" } else { "nftables" };
    assert!(status.contains(form), "{status}");
}

/// Without root there is no BPF.
fn lab_is_root() -> bool {
    rustix::process::geteuid().is_root()
}

#[test]
fn a_machine_that_the_cluster_does_not_know_keeps_its_address() {
    let Some(served) = served(None, Address::Resource) else { return };
    let json = |arguments: &[&str]| served.cluster.json(&served.lab, "n1", arguments);
    json(&["resource", "create", "Taken", "--group", GROUP, "--type", "IP Address"]).unwrap();
    json(&["resource", "set", "Taken", "--private", "Address=10.77.0.250"]).unwrap();
    json(&["resource", "set", "Taken", "RestartAction=0"]).unwrap();
    let error = json(&["resource", "online", "Taken"]).expect_err("the client has this address");
    assert!(error.0.contains("has 10.77.0.250"), "{error}");
    assert_eq!(resource_show(&served, "Taken")["status_code"], 5057);
    json(&["resource", "set", "Taken", "--private", "Address=192.0.2.1"]).unwrap();
    let error = json(&["resource", "online", "Taken"]).expect_err("no node has such a network");
    assert!(error.0.contains("no interface of this node has an address in the subnet of 192.0.2.1"), "{error}");
    assert_eq!(resource_show(&served, "Taken")["status_code"], 5894);
    assert_eq!(holders(&served.lab, "10.77.0.250"), Vec::<&str>::new());
}

/// It is restarted on each node, and only the first start there waits long for a server.
#[test]
#[ignore = "slow: ./check full ignored"]
fn an_address_from_dhcp_fails_soon_where_no_server_answers() {
    /// How long the first start waits.
    const DISCOVERY_MS: i64 = 5_000;
    let Some(served) = served(None, Address::Resource) else { return };
    let json = |arguments: &[&str]| served.cluster.json(&served.lab, "n1", arguments);
    json(&["group", "create", "Office"]).unwrap();
    let leased = ["resource", "create", "Leased", "--group", "Office", "--type", "IP Address", "EnableDhcp=1"];
    json(&[&leased[..], &["Network=10.77.0.0/24"]].concat()).unwrap();
    let error = json(&["group", "online", "Office"]).expect_err("no server answers");
    assert!(error.0.contains("no DHCP server on eth0 offers an address"), "{error}");
    let events = json(&["events", "--for", "resource:Leased"]).unwrap();
    let silences = events.as_array().unwrap().iter().filter(|event| event.to_string().contains("no DHCP server"));
    let time = |event: &serde_json::Value| event["time"].as_str().unwrap().parse::<jiff::Timestamp>().unwrap();
    let times: Vec<i64> = silences.map(|event| time(event).as_millisecond()).collect();
    let is_sooner = |pair: &[i64]| (500..DISCOVERY_MS).contains(&(pair[1] - pair[0]));
    assert!(times.windows(2).any(is_sooner), "a restart fails sooner than a whole discovery can: {events:#}");
}

#[test]
fn an_ipv6_address_moves_with_its_group() {
    let Some(served) = served(None, Address::Resource) else { return };
    let json =
        |arguments: &[&str]| served.cluster.ask(&served.lab, arguments).unwrap_or_else(|error| panic!("{error}"));
    json(&["resource", "create", "Six", "--group", GROUP, "--type", "IPv6 Address"]);
    json(&["resource", "set", "Six", "--private", "Address=fd77::100"]);
    json(&["resource", "online", "Six"]);
    for _ in 0..2 {
        let owner = served.settle();
        assert_eq!(holders(&served.lab, "fd77::100"), [owner.as_str()]);
        assert_eq!(holders(&served.lab, "10.77.0.100"), [owner.as_str()]);
        json(&["group", "move", GROUP, served.other(&owner)]);
    }
}

/// Takes the address off behind the cluster's back, as a program does that manages the interface.
fn take_off(served: &Served, owner: &str) {
    served.lab.node(owner).run("ip", &["addr", "del", "10.77.0.100/32", "dev", "eth0"]).expect("it is there");
}

/// What was told of the group's failures.
fn failures(served: &Served) -> Vec<String> {
    let events = served.cluster.ask(&served.lab, &["events", "--for", &format!("resource:{ADDRESS}")]).unwrap();
    let texts = events.as_array().unwrap().iter().map(ToString::to_string);
    texts.filter(|text| text.contains("Failed") || text.contains("failed")).collect()
}

#[test]
fn an_address_that_another_program_takes_off_is_put_on_again_without_a_failure() {
    let Some(served) = served(None, Address::Resource) else { return };
    // No health check is due during the test: only the kernel's notification can bring the address back.
    let rarely = ["resource", "set", ADDRESS, "LooksAlivePollInterval=3600000", "IsAlivePollInterval=3600000"];
    for command in [&rarely[..], &["group", "offline", GROUP], &["group", "online", GROUP]] {
        served.cluster.ask(&served.lab, command).unwrap();
    }
    let owner = served.settle();
    for _ in 0..3 {
        let seen = served.strike(&owner, |owner| take_off(&served, owner), |node| node == owner);
        check_one_owner(&seen);
        assert_eq!(seen.path(), owner, "{seen:?}");
    }
    assert_eq!(failures(&served), Vec::<String>::new());
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn an_address_that_is_taken_off_again_and_again_fails_with_the_cause() {
    let Some(served) = served(None, Address::Resource) else { return };
    let owner = served.settle();
    wait::until("the address fails", DEADLINE, || {
        let _ = served.lab.node(&owner).run("ip", &["addr", "del", "10.77.0.100/32", "dev", "eth0"]);
        failures(&served)
            .iter()
            .any(|text| text.contains("another program has taken 10.77.0.100 off eth0"))
            .then_some(())
    });
    served.settle();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn an_address_that_another_machine_took_meanwhile_is_left_to_it() {
    let Some(served) = served(None, Address::Resource) else { return };
    let owner = served.settle();
    let client = |change: &str| {
        let done = served.lab.client("ip").args(["addr", change, "10.77.0.100/32", "dev", "eth0"]).status();
        assert!(done.is_ok_and(|status| status.success()), "the client's address: {change}");
    };
    client("add");
    take_off(&served, &owner);
    wait::until("the address fails", DEADLINE, || {
        failures(&served).iter().any(|text| text.contains("has 10.77.0.100")).then_some(())
    });
    client("del");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn an_address_whose_start_was_cut_off_can_be_put_on_again() {
    let Some(served) = served(None, Address::Resource) else { return };
    let owner = served.settle();
    let json = |arguments: &[&str]| served.cluster.json(&served.lab, &owner, arguments);
    json(&["resource", "create", "Short", "--group", GROUP, "--type", "IP Address"]).unwrap();
    json(&["resource", "set", "Short", "--private", "Address=10.77.0.99"]).unwrap();
    // Shorter than the duplicate check takes.
    json(&["resource", "set", "Short", "PendingTimeout=10", "RestartAction=0"]).unwrap();
    for _ in 0..3 {
        let error = json(&["resource", "online", "Short"]).expect_err("its start is cut off");
        assert!(error.0.contains(" for 10 ms"), "{error}");
        assert_eq!(holders(&served.lab, "10.77.0.99"), Vec::<&str>::new());
    }
    json(&["resource", "set", "Short", "PendingTimeout=60000"]).unwrap();
    json(&["resource", "online", "Short"]).unwrap();
    assert_eq!(holders(&served.lab, "10.77.0.99"), [owner.as_str()]);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn a_hundred_addresses_fail_over_with_their_node() {
    let Some(served) = served_alone(Address::Resource) else { return };
    let owner = served.settle();
    let addresses: Vec<SocketAddr> =
        (0..MANY).map(|number| (IpAddr::V4(Ipv4Addr::new(10, 77, 0, 101 + number)), PORT).into()).collect();
    make_many(&served, &owner, &addresses);
    let probe = Probe::start_every(&served.lab, &addresses, 20_000).unwrap_or_else(|error| panic!("{error}"));
    let wait_until_served = |accept: &dyn Fn(&str) -> bool| {
        let missing = || {
            let answering = probe.answering_each();
            let by = |target: usize| answering.get(&target).is_some_and(|node| accept(node));
            (0..addresses.len()).filter(|target| !by(*target)).map(|target| addresses[target]).collect::<Vec<_>>()
        };
        let served = wait::within(DEADLINE, || missing().is_empty().then_some(()));
        assert!(served.is_some(), "not served as they should be: {:?}", missing());
    };
    wait_until_served(&|node| node == owner);
    let from = monotonic_ns();
    served.lab.power_off(&owner);
    wait_until_served(&|node| node != owner);
    let answers = probe.answers();
    let first_answer = |target: usize| {
        let after = answers.iter().filter(|answer| answer.target == target && answer.node != owner);
        after.map(|answer| answer.received_ns).min().expect("another node serves it")
    };
    let firsts: Vec<u64> = (0..addresses.len()).map(first_answer).collect();
    let (first, last) = (firsts.iter().min().unwrap(), firsts.iter().max().unwrap());
    eprintln!(
        "first {} ms after the power went, last {} ms after the first",
        (first - from) / 1_000_000,
        (last - first) / 1_000_000
    );
    for target in 0..addresses.len() {
        check_one_owner(&outage(&answers, target, from, monotonic_ns()));
    }
}

/// A group of a hundred addresses and one application that answers on all of them.
fn make_many(served: &Served, owner: &str, addresses: &[SocketAddr]) {
    let json = |arguments: &[&str]| {
        served.cluster.json(&served.lab, owner, arguments).unwrap_or_else(|error| panic!("{error}"))
    };
    json(&["group", "create", "Many"]);
    for address in addresses {
        let (name, ip) = (address.to_string(), format!("Address={}", address.ip()));
        json(&["resource", "create", &name, "--group", "Many", "--type", "IP Address"]);
        json(&["resource", "set", &name, "--private", &ip, "SubnetMask=255.255.255.0"]);
    }
    let words: Vec<String> = addresses.iter().map(SocketAddr::to_string).collect();
    let tool = lab::tool().unwrap_or_else(|error| panic!("{error}")).display();
    let command_line = format!("CommandLine={tool} echo {}", words.join(" "));
    json(&["resource", "create", "Answers", "--group", "Many", "--type", "Generic Application"]);
    json(&["resource", "set", "Answers", "--private", &command_line, "CurrentDirectory=/"]);
    json(&["group", "online", "Many"]);
    let shown = json(&["group", "show", "Many"]);
    if shown["owner"] != owner {
        json(&["group", "move", "Many", owner]);
    }
}

//! What client addresses do to the other addresses and the routes of their machine: nothing. Each test has a network namespace of
//! its own.

mod namespace;

use ip_address::kernel::Addresses;
use ip_address::{ClientAddress, Interfaces, Subnet};
use namespace::{CARD, inside, ip};
use std::os::unix::ffi::OsStrExt;

const LIFETIME_S: u32 = 30;

/// On the card.
fn client(subnet: &str, brings_route: bool) -> ClientAddress {
    let interface = Interfaces::read().unwrap().by_name(CARD).expect("the card is there").index;
    ClientAddress { interface, subnet: subnet.parse::<Subnet>().unwrap(), brings_route }
}

fn has(address: &str) -> bool {
    ip(&format!("-o addr show dev {CARD}")).contains(&format!(" {address}/"))
}

/// The routes to a subnet, as `ip` says them.
fn routes(subnet: &str) -> Vec<String> {
    let family = if subnet.contains(':') { "-6" } else { "-4" };
    ip(&format!("{family} route show {subnet}")).lines().map(|line| line.trim().to_owned()).collect()
}

#[test]
fn the_machine_keeps_its_subnet() {
    inside("the_machine_keeps_its_subnet", || {
        let mut kernel = Addresses::open().unwrap();
        for (own, subnet, address) in
            [("fd77::1/64", "fd77::/64", "fd77::100/64"), ("10.77.0.1/24", "10.77.0.0/24", "10.77.0.100/24")]
        {
            ip(&format!("addr add {own} dev {CARD}"));
            let before = routes(subnet);
            let address = client(address, false);
            kernel.add(&address, LIFETIME_S).unwrap();
            kernel.renew(&address, LIFETIME_S).unwrap();
            assert!(has(&address.ip().to_string()));
            assert_eq!(routes(subnet), before, "while {} is there", address.ip());
            assert!(kernel.remove(&address).unwrap());
            assert_eq!(routes(subnet), before, "after {} left", address.ip());
            assert!(!kernel.remove(&address).unwrap(), "it is gone");
        }
    });
}

#[test]
fn no_other_address_leaves_with_one() {
    inside("no_other_address_leaves_with_one", || {
        let mut kernel = Addresses::open().unwrap();
        for (own, one, other) in
            [("10.77.0.1/24", "10.77.0.100/24", "10.77.0.101/24"), ("fd77::1/64", "fd77::100/64", "fd77::101/64")]
        {
            let own_ip = own.split('/').next().unwrap();
            let (one, other) = (client(one, true), client(other, true));
            for (first, second) in [(one, other), (other, one)] {
                kernel.add(&one, LIFETIME_S).unwrap();
                kernel.add(&other, LIFETIME_S).unwrap();
                // The machine gets its own later than the clients'.
                ip(&format!("addr add {own} dev {CARD}"));
                kernel.remove(&first).unwrap();
                assert!(has(&second.ip().to_string()) && has(own_ip), "without {}", first.ip());
                ip(&format!("addr del {own} dev {CARD}"));
                assert!(has(&second.ip().to_string()), "without the machine's own");
                kernel.remove(&second).unwrap();
            }
        }
    });
}

#[test]
fn a_subnet_of_clients_alone_is_reached_while_one_of_them_is_there() {
    inside("a_subnet_of_clients_alone_is_reached_while_one_of_them_is_there", || {
        let mut kernel = Addresses::open().unwrap();
        for (own, subnet, one, other) in [
            ("10.78.0.1/24", "10.78.0.0/24", "10.78.0.100/24", "10.78.0.101/24"),
            ("fd78::1/64", "fd78::/64", "fd78::100/64", "fd78::101/64"),
        ] {
            let (one, other) = (client(one, true), client(other, true));
            kernel.add(&one, LIFETIME_S).unwrap();
            kernel.add(&other, LIFETIME_S).unwrap();
            kernel.renew(&one, LIFETIME_S).unwrap();
            assert_eq!(routes(subnet).len(), 2, "{:?}", routes(subnet));
            kernel.remove(&one).unwrap();
            assert_eq!(routes(subnet).len(), 1, "{:?}", routes(subnet));
            ip(&format!("addr add {own} dev {CARD}"));
            kernel.renew(&other, LIFETIME_S).unwrap();
            let first = &routes(subnet)[0];
            assert!(!first.contains("expires") && !first.contains(&other.ip().to_string()), "its own first: {first}");
            kernel.remove(&other).unwrap();
            assert_eq!(routes(subnet).len(), 1, "its own: {:?}", routes(subnet));
            ip(&format!("addr del {own} dev {CARD}"));
            assert_eq!(routes(subnet), Vec::<String>::new());
        }
    });
}

#[test]
fn a_route_ends_with_the_lifetime_of_its_address() {
    inside("a_route_ends_with_the_lifetime_of_its_address", || {
        let mut kernel = Addresses::open().unwrap();
        for (subnet, address) in [("10.78.0.0/24", "10.78.0.100/24"), ("fd78::/64", "fd78::100/64")] {
            let address = client(address, true);
            kernel.add(&address, 1).unwrap();
            assert_eq!(routes(subnet).len(), 1);
            let begun = std::time::Instant::now();
            while has(&address.ip().to_string()) || !unreachable(address) {
                assert!(begun.elapsed().as_secs() < 10, "{:?}", routes(subnet));
                std::thread::sleep(std::time::Duration::from_millis(20));
            }
        }
    });
}

/// No route leads to the neighbours of the address.
fn unreachable(address: ClientAddress) -> bool {
    let neighbour = address.ip().to_string().replace("100", "9");
    !std::process::Command::new("ip").args(["route", "get", &neighbour]).output().unwrap().status.success()
}

/// The kernel permits it, and a decoder that wants text stumbles over it.
#[test]
fn an_interface_whose_name_is_no_text_stops_no_address() {
    inside("an_interface_whose_name_is_no_text_stops_no_address", || {
        let name = std::ffi::OsStr::from_bytes(b"\xff\xfe");
        let added = std::process::Command::new("ip").args(["link", "add"]).arg(name).args(["type", "veth"]).status();
        assert!(added.unwrap().success());
        let address = client("10.77.0.100/24", false);
        Addresses::open().unwrap().add(&address, LIFETIME_S).unwrap();
        assert!(Interfaces::read().unwrap().with_address(address.ip()).is_some());
    });
}

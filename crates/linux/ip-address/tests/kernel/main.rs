//! Checks that client addresses do not affect the machine's other addresses and routes. Each test runs in its own
//! network namespace.

mod namespace;

use ip_address::kernel::Addresses;
use ip_address::{ClientAddress, Interfaces, Subnet};
use namespace::{NIC, in_namespace, ip};
use std::os::unix::ffi::OsStrExt;

const LIFETIME_S: u32 = 30;

/// Returns a client address on the test interface.
fn client_address(subnet: &str, needs_route: bool) -> ClientAddress {
    let interface = Interfaces::read().unwrap().by_name(NIC).expect("the card is there").index;
    ClientAddress { interface, subnet: subnet.parse::<Subnet>().unwrap(), needs_route }
}

fn has_address(address: &str) -> bool {
    ip(&format!("-o addr show dev {NIC}")).contains(&format!(" {address}/"))
}

/// Returns the routes to a subnet, as `ip` prints them.
fn routes(subnet: &str) -> Vec<String> {
    let family = if subnet.contains(':') { "-6" } else { "-4" };
    ip(&format!("{family} route show {subnet}")).lines().map(|line| line.trim().to_owned()).collect()
}

#[test]
fn client_address_leaves_subnet_route_unchanged() {
    in_namespace("client_address_leaves_subnet_route_unchanged", || {
        let mut kernel = Addresses::open().unwrap();
        for (own, subnet, address) in
            [("fd77::1/64", "fd77::/64", "fd77::100/64"), ("10.77.0.1/24", "10.77.0.0/24", "10.77.0.100/24")]
        {
            ip(&format!("addr add {own} dev {NIC}"));
            let before = routes(subnet);
            let address = client_address(address, false);
            kernel.add(&address, LIFETIME_S).unwrap();
            kernel.renew(&address, LIFETIME_S).unwrap();
            assert!(has_address(&address.ip().to_string()));
            assert_eq!(routes(subnet), before, "while {} is there", address.ip());
            assert!(kernel.remove(&address).unwrap());
            assert_eq!(routes(subnet), before, "after {} left", address.ip());
            assert!(!kernel.remove(&address).unwrap(), "it is gone");
        }
    });
}

#[test]
fn removing_an_address_keeps_the_others() {
    in_namespace("removing_an_address_keeps_the_others", || {
        let mut kernel = Addresses::open().unwrap();
        for (own, one, other) in
            [("10.77.0.1/24", "10.77.0.100/24", "10.77.0.101/24"), ("fd77::1/64", "fd77::100/64", "fd77::101/64")]
        {
            let own_ip = own.split('/').next().unwrap();
            let (one, other) = (client_address(one, true), client_address(other, true));
            for (first, second) in [(one, other), (other, one)] {
                kernel.add(&one, LIFETIME_S).unwrap();
                kernel.add(&other, LIFETIME_S).unwrap();
                // The machine gets its own address after the client addresses.
                ip(&format!("addr add {own} dev {NIC}"));
                kernel.remove(&first).unwrap();
                assert!(has_address(&second.ip().to_string()) && has_address(own_ip), "without {}", first.ip());
                ip(&format!("addr del {own} dev {NIC}"));
                assert!(has_address(&second.ip().to_string()), "without the machine's own");
                kernel.remove(&second).unwrap();
            }
        }
    });
}

#[test]
fn client_only_subnet_is_routed_while_an_address_remains() {
    in_namespace("client_only_subnet_is_routed_while_an_address_remains", || {
        let mut kernel = Addresses::open().unwrap();
        for (own, subnet, one, other) in [
            ("10.78.0.1/24", "10.78.0.0/24", "10.78.0.100/24", "10.78.0.101/24"),
            ("fd78::1/64", "fd78::/64", "fd78::100/64", "fd78::101/64"),
        ] {
            let (one, other) = (client_address(one, true), client_address(other, true));
            kernel.add(&one, LIFETIME_S).unwrap();
            kernel.add(&other, LIFETIME_S).unwrap();
            kernel.renew(&one, LIFETIME_S).unwrap();
            assert_eq!(routes(subnet).len(), 2, "{:?}", routes(subnet));
            kernel.remove(&one).unwrap();
            assert_eq!(routes(subnet).len(), 1, "{:?}", routes(subnet));
            ip(&format!("addr add {own} dev {NIC}"));
            kernel.renew(&other, LIFETIME_S).unwrap();
            let first = &routes(subnet)[0];
            assert!(!first.contains("expires") && !first.contains(&other.ip().to_string()), "its own first: {first}");
            kernel.remove(&other).unwrap();
            assert_eq!(routes(subnet).len(), 1, "its own: {:?}", routes(subnet));
            ip(&format!("addr del {own} dev {NIC}"));
            assert_eq!(routes(subnet), Vec::<String>::new());
        }
    });
}

#[test]
fn route_expires_with_its_address() {
    in_namespace("route_expires_with_its_address", || {
        let mut kernel = Addresses::open().unwrap();
        for (subnet, address) in [("10.78.0.0/24", "10.78.0.100/24"), ("fd78::/64", "fd78::100/64")] {
            let address = client_address(address, true);
            kernel.add(&address, 1).unwrap();
            assert_eq!(routes(subnet).len(), 1);
            let started_at = std::time::Instant::now();
            while has_address(&address.ip().to_string()) || !is_subnet_unreachable(address) {
                assert!(started_at.elapsed().as_secs() < 10, "{:?}", routes(subnet));
                std::thread::sleep(std::time::Duration::from_millis(20));
            }
        }
    });
}

/// Returns whether there is no route to a neighbour of the address.
fn is_subnet_unreachable(address: ClientAddress) -> bool {
    let neighbour = address.ip().to_string().replace("100", "9");
    !std::process::Command::new("ip").args(["route", "get", &neighbour]).output().unwrap().status.success()
}

/// The kernel allows such a name, but a decoder that expects UTF-8 fails on it.
#[test]
fn non_utf8_interface_name_is_tolerated() {
    in_namespace("non_utf8_interface_name_is_tolerated", || {
        let name = std::ffi::OsStr::from_bytes(b"\xff\xfe");
        let added = std::process::Command::new("ip").args(["link", "add"]).arg(name).args(["type", "veth"]).status();
        assert!(added.unwrap().success());
        let address = client_address("10.77.0.100/24", false);
        Addresses::open().unwrap().add(&address, LIFETIME_S).unwrap();
        assert!(Interfaces::read().unwrap().with_address(address.ip()).is_some());
    });
}

//! A node whose addresses are on a bridge: its own traffic is gated, but traffic that the bridge forwards to other
//! machines is not.

use crate::actor::{Actor, wait_until};
use crate::fixture::{Fixture, LEASE_MS, V4, wait_until_boot};
use crate::namespace::{CLIENT_LINK, CLIENT_MAC, CLIENT_V4, NODE_LINK, NODE_MAC, NODE_V4, format_mac, ip};
use gate::Form;
use std::net::{TcpListener, TcpStream};

/// Address on the bridge itself. [`V4`] is on another machine behind it.
const LOCAL_ADDRESS: &str = "10.9.0.101";

pub fn bridge_is_gated_but_forwarded_traffic_is_not(form: Form) {
    let mut fixture = Fixture::new(form);
    ip("link add br0 type bridge");
    ip(&format!("addr del {NODE_V4}/24 dev {NODE_LINK}"));
    ip(&format!("link set {NODE_LINK} master br0"));
    ip(&format!("link set br0 address {} addrgenmode none up", format_mac(NODE_MAC)));
    ip(&format!("addr add {NODE_V4}/24 dev br0"));
    ip(&format!("neigh add {CLIENT_V4} lladdr {} dev br0 nud permanent", format_mac(CLIENT_MAC)));
    let mut other = Actor::start_in_new_netns("service");
    ip(&format!("link add p0 type veth peer name {CLIENT_LINK} netns {}", other.pid()));
    ip("link set p0 addrgenmode none master br0 up");
    other.call(&format!("ip link set {CLIENT_LINK} up"));
    other.call(&format!("ip addr add {V4}/24 dev {CLIENT_LINK}"));

    for address in [V4, LOCAL_ADDRESS] {
        fixture.call_owner(&format!("guard {address}"));
    }
    ip(&format!("addr add {LOCAL_ADDRESS}/24 dev br0"));
    fixture.listen_on(LOCAL_ADDRESS);
    fixture.client.call(&format!("probe {V4}"));
    fixture.assert_silent(&[LOCAL_ADDRESS]);
    // The address is guarded and shut here, but served by the other machine through this node's bridge. Nothing listens
    // there, so a refused connection proves that it is reachable.
    wait_until("the other machine is found", || fixture.traffic(V4).claims > 0);
    let reply = fixture.client.call(&format!("tcp {V4}:22"));
    assert!(reply.contains("ConnectionRefused"), "{reply}");
    let deadline = fixture.open_ms(LEASE_MS);
    fixture.wait_until_served(&[LOCAL_ADDRESS]);
    wait_until_boot(deadline + 30_000_000);
    fixture.assert_silent(&[LOCAL_ADDRESS]);
    let reply = fixture.client.call(&format!("tcp {V4}:22"));
    assert!(reply.contains("ConnectionRefused"), "{reply}");
    // Traffic from the node to itself is not gated, so local health checks still work.
    let listener = TcpListener::bind((LOCAL_ADDRESS, 22)).expect("a port");
    TcpStream::connect((LOCAL_ADDRESS, 22)).expect("loopback is left alone");
    drop(listener);
}

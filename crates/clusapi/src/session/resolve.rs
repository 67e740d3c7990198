//! Resolves the name that a program passes to OpenCluster to a connection.

use crate::properties::encoding::find_string;
use client::{Client, Consistency, Endpoint, Object, PropertyScope};
use model::ports::DEFAULT_CLIENT_PORT;
use model::{Refusal, Win32Code, fold};
use resource_schema::{NETWORK_NAME, ResourceClass, aliases};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, ToSocketAddrs, UdpSocket};

/// Connects by name. Tries, in order: a path, address or saved cluster name; the local cluster, by its name or a node's
/// name or address; the saved clusters, in the same way; the local cluster, by any other name or address of this
/// machine, a node or a group; and a host with that name.
pub async fn connect_to(name: &str) -> Result<Client, Refusal> {
    // Windows writes `\\NAME` for a machine, and `.` for the local one.
    let name = match name.trim_start_matches('\\') {
        "." => "localhost",
        name => name,
    };
    let is_ipv6 = name.trim_matches(['[', ']']).parse::<Ipv6Addr>().is_ok();
    let refusal = match Endpoint::parse(name) {
        _ if is_ipv6 => Refusal::new(Win32Code::RPC_S_SERVER_UNAVAILABLE, format!("No cluster answers at {name}")),
        Ok(endpoint) => return Client::connect(&endpoint).await,
        Err(refusal) if refusal.code == Win32Code::ERROR_INVALID_NAME => return Err(refusal),
        Err(refusal) => refusal,
    };
    let name = name.trim_matches(['[', ']']).trim_end_matches('.');
    let (addresses, local) = (resolve(name), Client::connect(&Endpoint::meant()?).await.ok());
    if let Some(local) = &local
        && matches_cluster(local, name, &addresses).await
    {
        return Ok(local.clone());
    }
    let is_match = |host: &str| matches_host(host, name, &addresses);
    for endpoint in Endpoint::written_down(|cluster| same_host_name(cluster, name), is_match)? {
        if let Ok(client) = Client::connect(&endpoint).await {
            return Ok(client);
        }
    }
    if let Some(local) = local
        && (local.is_on_this_machine() && is_this_machine(name, &addresses)
            || served_hosts(&local).await.unwrap_or_default().iter().any(|host| is_match(host)))
    {
        return Ok(local);
    }
    let host = if is_ipv6 { format!("[{name}]") } else { name.to_owned() };
    Client::connect(&Endpoint::tcp(format!("{host}:{DEFAULT_CLIENT_PORT}"))).await.map_err(|_| refusal)
}

fn is_this_machine(name: &str, addresses: &[IpAddr]) -> bool {
    // This sends nothing. The route to an address of its own has that address as its source.
    let source_for = |address: IpAddr| {
        let any: IpAddr = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        let socket = UdpSocket::bind((any, 0)).ok()?;
        socket.connect((address, DEFAULT_CLIENT_PORT)).and_then(|()| socket.local_addr()).ok().map(|own| own.ip())
    };
    ["localhost", &crate::win32::computer_name::host_name()].iter().any(|own| same_host_name(own, name))
        || addresses.iter().any(|address| address.is_loopback() || source_for(*address) == Some(*address))
}

/// Returns the addresses of all interfaces, and the names and addresses of all groups.
async fn served_hosts(client: &Client) -> Result<Vec<String>, Refusal> {
    let client = client.clone().with_consistency(Consistency::Local);
    let addresses = client.network_interfaces().await?.into_iter().flat_map(|interface| interface.addresses);
    let mut hosts = Vec::from_iter(addresses.filter_map(|address| address.split('/').next().map(String::from)));
    hosts.extend(client.https_settings().await.into_iter().flat_map(|settings| settings.names));
    for resource in client.resources().await? {
        let names: &[&str] = match resource_schema::find(&resource.type_name) {
            Some(known) if known.name == NETWORK_NAME => &["Name", "DnsName", "Aliases"],
            Some(known) if known.class == ResourceClass::Network => &["Address"],
            _ => continue,
        };
        // The resource may have been deleted since.
        let properties =
            client.properties(Object::Resource(&resource.id), PropertyScope::Private).await.unwrap_or_default();
        for text in names.iter().filter_map(|name| find_string(&properties, name)) {
            hosts.extend(aliases(&text).map(String::from));
        }
    }
    Ok(hosts)
}

/// Returns true if the name matches the cluster or one of its nodes, according to the connected service's local state.
async fn matches_cluster(client: &Client, name: &str, addresses: &[IpAddr]) -> bool {
    let client = client.clone().with_consistency(Consistency::Local);
    if client.cluster().await.is_ok_and(|cluster| same_host_name(&cluster.name, name)) {
        return true;
    }
    let nodes = client.nodes().await.unwrap_or_default();
    nodes.iter().any(|node| same_host_name(&node.name, name) || matches_host(host_of(&node.address), name, addresses))
}

/// Compares host names, either of which may omit the domain.
fn same_host_name(one: &str, other: &str) -> bool {
    let [short, long] = if one.len() < other.len() { [one, other] } else { [other, one] };
    let is_short = long.get(short.len()..).is_some_and(|rest| rest.starts_with('.')) && !short.contains('.');
    let is_number = long.parse::<IpAddr>().is_ok();
    fold::equals(one, other) || is_short && !is_number && fold::equals(short, &long[..short.len()])
}

fn matches_host(host: &str, name: &str, addresses: &[IpAddr]) -> bool {
    host.parse().map_or_else(|_| same_host_name(host, name), |address| addresses.contains(&address))
}

/// Returns the host of `host:port` or of a bare address.
fn host_of(address: &str) -> &str {
    match address.parse::<IpAddr>() {
        Ok(_) => address,
        Err(_) => address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']),
    }
}

/// Resolves a name; empty if neither this machine nor the DNS knows it.
fn resolve(name: &str) -> Vec<IpAddr> {
    let found = (name, 0).to_socket_addrs().map(|found| found.map(|address| address.ip()).collect());
    found.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_match_with_or_without_domain() {
        for (one, other) in
            [("lab", "LAB"), ("lab", "Lab.example.org"), ("n1.example.org", "n1"), ("10.0.0.1", "10.0.0.1")]
        {
            assert!(same_host_name(one, other) && same_host_name(other, one), "{one} {other}");
        }
        for (one, other) in
            [("lab", "lab2"), ("10", "10.0.0.1"), ("n1.a.org", "n1.b.org"), ("n1.a", "n1.a.org"), ("", "a")]
        {
            assert!(!same_host_name(one, other) && !same_host_name(other, one), "{one} {other}");
        }
    }

    #[test]
    fn host_matches_by_address() {
        let addresses = ["10.0.0.7".parse().expect("an address"), "::1".parse().expect("an address")];
        for host in ["10.0.0.7:3343", "[::1]:3343", "::1", "10.0.0.7", "db.example.org:3343"] {
            assert!(matches_host(host_of(host), "db", &addresses), "{host}");
        }
        assert!(!matches_host(host_of("10.0.0.8:3343"), "db", &addresses));
    }
}

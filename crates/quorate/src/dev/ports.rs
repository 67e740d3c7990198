//! Chooses and checks the ports of a `quorate dev` cluster on 127.0.0.1.

use super::directory::{DevCluster, loopback};
use crate::exit_status::Failure;
use model::Win32Code;
use std::io::ErrorKind;
use std::net::{TcpListener, UdpSocket};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// The range lies below the kernel's ephemeral ports, any of which could be in use at the cluster's next start.
const PORT_MIN: u16 = 20_000;
const PORT_MAX: u16 = 32_767;
const BIND_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A port that stays bound until this is dropped.
struct BoundPort {
    port: u16,
    _tcp: TcpListener,
    _udp: UdpSocket,
}

/// Returns `count` free ports, consecutive from `base` if it is given.
pub(super) fn choose(count: u16, base: Option<u16>) -> Result<Vec<u16>, Failure> {
    if let Some(base) = base {
        let ports: Option<Vec<u16>> = (0..count).map(|offset| base.checked_add(offset)).collect();
        let ports =
            ports.ok_or_else(|| Failure::usage(format!("There are fewer than {count} ports starting at {base}")))?;
        for port in &ports {
            bind(*port).map_err(|error| port_in_use(*port, "--base-port requires", &error))?;
        }
        return Ok(ports);
    }
    let mut bound: Vec<BoundPort> = Vec::new();
    let start = random_offset();
    let span = PORT_MAX - PORT_MIN;
    for step in 0..span {
        if bound.len() == usize::from(count) {
            break;
        }
        let offset = (u32::from(start) + u32::from(step)) % u32::from(span);
        bound.extend(bind(PORT_MIN + offset as u16));
    }
    if bound.len() < usize::from(count) {
        let message = format!("Cannot find {count} free ports on 127.0.0.1 between {PORT_MIN} and {PORT_MAX}");
        return Err(
            Failure::refused(Win32Code::ERROR_CLUSTER_IPADDR_IN_USE, message).next("quorate dev --base-port 40000")
        );
    }
    Ok(bound.iter().map(|bound| bound.port).collect())
}

/// Assigns a metrics port to each node that has none, right after the other ports if those are free. It is harmless if
/// one is taken later.
pub(super) fn assign_metrics_ports(cluster: &mut DevCluster) -> Result<(), Failure> {
    let node_ports = cluster.nodes.iter().flat_map(|node| [Some(node.peer_port), node.web_port]).flatten();
    let used: Vec<u16> = node_ports.chain([cluster.demo.port]).collect();
    let unassigned: Vec<_> = cluster.nodes.iter_mut().filter(|node| node.web_port.is_none()).collect();
    let count = unassigned.len() as u16;
    let following = used.iter().max().and_then(|last| choose(count, Some(last.checked_add(1)?)).ok());
    let free = match following {
        Some(ports) => ports,
        None => choose(count + used.len() as u16, None)?,
    };
    let free = free.into_iter().filter(|port| !used.contains(port));
    unassigned.into_iter().zip(free).for_each(|(node, port)| node.web_port = Some(port));
    Ok(())
}

/// Checks that the cluster's ports are free.
pub(super) fn check(cluster: &DevCluster, demo: bool) -> Result<(), Failure> {
    for node in &cluster.nodes {
        bind_with_retry(node.peer_port)
            .map_err(|error| port_in_use(node.peer_port, &format!("node {} uses", node.name), &error))?;
    }
    if demo {
        let port = cluster.demo.port;
        TcpListener::bind(loopback(port)).map_err(|error| port_in_use(port, "the demo page uses", &error))?;
    }
    Ok(())
}

/// Binds a port with retries, since another program that scans for free ports may hold it briefly.
fn bind_with_retry(port: u16) -> std::io::Result<BoundPort> {
    let started_at = Instant::now();
    loop {
        match bind(port) {
            Err(error) if error.kind() == ErrorKind::AddrInUse && started_at.elapsed() < BIND_TIMEOUT => {
                sleep(POLL_INTERVAL)
            }
            other => return other,
        }
    }
}

fn bind(port: u16) -> std::io::Result<BoundPort> {
    let address = loopback(port);
    Ok(BoundPort { port, _tcp: TcpListener::bind(address)?, _udp: UdpSocket::bind(address)? })
}

fn port_in_use(port: u16, user: &str, error: &std::io::Error) -> Failure {
    let message = format!("Port {port} on 127.0.0.1, which {user}, is not available: {error}");
    Failure::refused(Win32Code::ERROR_CLUSTER_IPADDR_IN_USE, message).next(format!("ss -lntup 'sport = :{port}'"))
}

/// Randomizes the search, so that two clusters created at the same time do not pick the same ports.
fn random_offset() -> u16 {
    (uuid::Uuid::new_v4().as_u128() % u128::from(PORT_MAX - PORT_MIN)) as u16
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dev::directory::new_cluster;
    use std::collections::BTreeSet;
    use std::path::Path;

    #[test]
    fn chosen_ports_are_distinct_and_in_range() {
        let ports = choose(6, None).unwrap();
        let mut unique = ports.clone();
        unique.sort_unstable();
        unique.dedup();
        assert_eq!(unique.len(), 6);
        for port in ports {
            assert!((PORT_MIN..PORT_MAX).contains(&port));
        }
    }

    #[test]
    fn metrics_ports_are_distinct_and_stable() {
        let peers = choose(4, None).unwrap();
        let mut cluster = new_cluster(Path::new("/dev"), &peers[..3], peers[3]);
        assign_metrics_ports(&mut cluster).unwrap();
        let ports: BTreeSet<u16> = cluster.nodes.iter().filter_map(|node| node.web_port).chain(peers).collect();
        assert_eq!(ports.len(), 7, "{ports:?}");
        let before = cluster.clone();
        assign_metrics_ports(&mut cluster).unwrap();
        assert_eq!(cluster, before);
    }

    #[test]
    fn error_names_the_port_in_use() {
        let listener = TcpListener::bind(loopback(0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let failure = choose(1, Some(port)).unwrap_err();
        assert!(failure.refusal.message.contains(&port.to_string()), "{}", failure.refusal.message);
    }

    #[test]
    fn ports_end_at_65535() {
        assert_eq!(choose(4, Some(65_533)).unwrap_err().refusal.code, Win32Code::ERROR_INVALID_PARAMETER);
    }
}

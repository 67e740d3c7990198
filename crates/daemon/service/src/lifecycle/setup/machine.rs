//! Validates create and join requests, and writes the settings that make this machine a node. Anything that would make
//! the node fail later is refused here, while there is still a caller to report it to.

use super::StartOptions;
use super::join_code::JoinVerifier;
use crate::secrets::key_file;
use crate::settings::{ClusterSettings, NodeAddress, Settings};
use model::{Guid, NodeKeys, Refusal, Win32Code, name};
use proto::join as wire;
use proto::joining::Said;
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use tokio::sync::watch;
use tonic::Status;

/// A machine that is not a node yet.
pub struct UnconfiguredMachine {
    options: StartOptions,
    /// The address actually bound, which matters if port 0 was requested.
    listen: SocketAddr,
    verifier: Mutex<JoinVerifier>,
    request_lock: Mutex<()>,
    configured: watch::Sender<bool>,
}

impl UnconfiguredMachine {
    pub fn new(options: StartOptions, listen: SocketAddr) -> std::io::Result<UnconfiguredMachine> {
        Ok(UnconfiguredMachine {
            options,
            listen,
            verifier: Mutex::new(JoinVerifier::new()?),
            request_lock: Mutex::new(()),
            configured: watch::Sender::new(false),
        })
    }

    pub fn options(&self) -> &StartOptions {
        &self.options
    }

    pub fn listen(&self) -> SocketAddr {
        self.listen
    }

    /// Returns a receiver that becomes true when the settings are written.
    pub fn configured(&self) -> watch::Receiver<bool> {
        self.configured.subscribe()
    }

    /// Fails once the settings are written, so that the client retries and reaches the configured service.
    pub fn check_unconfigured(&self) -> Result<(), Status> {
        match *self.configured.borrow() {
            false => Ok(()),
            true => Err(Status::unavailable("this machine is being configured as a node")),
        }
    }

    /// Runs one request at a time, and none once the settings are written. The check has to be under the lock, or a
    /// request that has waited for it would overwrite the settings of the one before.
    pub fn while_unconfigured<T>(&self, request: impl FnOnce(&UnconfiguredMachine) -> T) -> Result<T, Status> {
        let _guard = self.request_lock.lock().unwrap_or_else(PoisonError::into_inner);
        self.check_unconfigured()?;
        Ok(request(self))
    }

    /// Refuses if there is a log without settings. It belongs to another node, or to this one before its eviction, and
    /// a new node must not use it.
    pub fn check_no_leftover_state(&self) -> Result<(), Refusal> {
        let state_dir = &self.options.state_dir;
        if !super::has_leftover_state(state_dir) {
            return Ok(());
        }
        let message = format!(
            "This machine has the state of a node in {} and no settings for it in {}: restore the settings, or \
             remove the state if the cluster has evicted that node",
            state_dir.display(),
            self.options.settings.display()
        );
        Err(Refusal::new(Win32Code::ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP, message).next("quorate node reset --force"))
    }

    /// Returns this machine as `quorate validate` examines it before there is a cluster.
    pub fn validation_target(&self) -> crate::validate::Machine {
        crate::validate::Machine::unconfigured(host_name(), self.options.state_dir.clone())
    }

    pub fn join_code(&self) -> Result<wire::JoinCode, Refusal> {
        self.check_no_leftover_state()?;
        Ok(wire::JoinCode {
            code: self.verifier().code().to_string(),
            host_name: host_name(),
            listen_address: self.listen.to_string(),
            addresses: own_addresses()?.iter().map(ToString::to_string).collect(),
        })
    }

    pub fn challenge(&self) -> Result<wire::Unconfigured, Refusal> {
        let nonce = self
            .verifier()
            .challenge(Instant::now())
            .map_err(|error| io_refusal("A nonce cannot be generated", &error))?;
        let version = model::PRODUCT_VERSION.to_owned();
        let cloud_type = crate::system::cloud::cloud_type().into();
        Ok(wire::Unconfigured { nonce: nonce.to_vec().into(), host_name: host_name(), version, cloud_type })
    }

    /// Makes this machine a node of an existing cluster, or only checks the code if the configuration is empty. The
    /// reply proves that the machine knows the code too, and carries its public keys.
    pub fn configure(&self, request: &wire::ConfigureRequest) -> Result<wire::ConfigureReply, Refusal> {
        let wire::ConfigureRequest { nonce, client_nonce, configuration, proof } = request;
        let transcript = Said { nonce, client_nonce, configuration };
        let mut verifier = self.verifier();
        verifier.check(Instant::now(), &transcript, proof)?;
        self.check_no_leftover_state()?;
        let keys = self.own_keys()?.to_bytes();
        if !configuration.is_empty() {
            let configuration = prost::Message::decode(configuration.clone()).map_err(|error| {
                Refusal::new(Win32Code::ERROR_INVALID_DATA, format!("The configuration cannot be read: {error}"))
            })?;
            let settings = self.joining_settings(configuration)?;
            self.write(&settings)?;
        }
        let reply = Some(wire::configure_reply::Reply::Proof(verifier.code().prove_answer(&transcript).into()));
        let keys_proof = verifier.code().prove_keys(&Said { configuration: &keys, ..transcript }).into();
        Ok(wire::ConfigureReply { reply, keys: keys.into(), keys_proof })
    }

    /// Returns this machine's public keys, which it keeps as a node.
    fn own_keys(&self) -> Result<NodeKeys, Refusal> {
        let directory = &self.options.state_dir;
        let secret = std::fs::create_dir_all(directory).and_then(|()| key_file::load_or_create(directory));
        let secret = secret.map_err(|error| io_refusal("This machine has no key of its own", &error))?;
        Ok(secret.keys())
    }

    /// Creates a single-node cluster on this machine.
    pub fn create(&self, request: wire::CreateClusterRequest) -> Result<wire::CreatedCluster, Refusal> {
        self.check_no_leftover_state()?;
        let instance: [u8; 16] = request.instance.as_ref().try_into().map_err(|_| {
            Refusal::new(Win32Code::ERROR_INVALID_DATA, "The instance of the cluster is not 16 bytes long")
        })?;
        if !request.backup_file.is_empty() {
            return self.rebuild(&request, Guid(instance));
        }
        let node_name = if request.node_name.is_empty() { default_node_name()? } else { request.node_name };
        let address = self.own_address(&request.address, &request.cluster_name)?;
        let node = NodeAddress { id: 1, name: node_name, storage: 1, address: address.to_string(), keys: None };
        let guid = || uuid::Uuid::new_v4().to_string();
        let cluster = ClusterSettings {
            name: request.cluster_name,
            instance: Guid(instance).to_string(),
            founding: true,
            cluster_group: guid(),
            available_storage: guid(),
            cluster_name_resource: guid(),
            nodes: vec![node.clone()],
        };
        let settings = self.settings(&node, address, cluster);
        crate::lifecycle::formation::check_form(&settings)?;
        self.write(&settings)?;
        Ok(wire::CreatedCluster { node_name: node.name, address: node.address })
    }

    fn joining_settings(&self, configuration: wire::NodeConfiguration) -> Result<Settings, Refusal> {
        let invalid = |message: String| Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("quorate --version");
        name::check_cluster_name(&configuration.cluster_name)?;
        let guids = [
            &configuration.cluster_instance,
            &configuration.cluster_group,
            &configuration.available_storage,
            &configuration.cluster_name_resource,
        ];
        if let Some(malformed) = guids.iter().find(|text| text.parse::<Guid>().is_err()) {
            return Err(invalid(format!("{malformed:?} in the configuration is not a GUID")));
        }
        let nodes: Vec<NodeAddress> = configuration.nodes.into_iter().map(NodeAddress::from).collect();
        for node in &nodes {
            name::check_node_name(&node.name)?;
        }
        let me = nodes.iter().find(|node| node.id == configuration.node_id && node.storage == configuration.storage);
        let me = me.filter(|node| node.id != 0 && node.storage != 0).cloned();
        let me = me.ok_or_else(|| invalid("The configuration does not name the node that is configured".into()))?;
        let address = self.own_address(&me.address, &configuration.cluster_name)?;
        let cluster = ClusterSettings {
            name: configuration.cluster_name,
            instance: configuration.cluster_instance,
            founding: false,
            cluster_group: configuration.cluster_group,
            available_storage: configuration.available_storage,
            cluster_name_resource: configuration.cluster_name_resource,
            nodes,
        };
        Ok(self.settings(&me, address, cluster))
    }

    pub(super) fn settings(&self, node: &NodeAddress, address: SocketAddr, cluster: ClusterSettings) -> Settings {
        Settings {
            node_id: node.id,
            node_name: node.name.clone(),
            storage: node.storage,
            state_dir: self.options.state_dir.clone(),
            socket: self.options.socket.clone(),
            peer_listen: address,
            client_listen: None,
            allow_beyond_loopback: !address.ip().is_loopback(),
            web_listen: None,
            cluster,
        }
    }

    fn write(&self, settings: &Settings) -> Result<(), Refusal> {
        let file = &self.options.settings;
        let announced = crate::lifecycle::log_loss::announce_new_node(file, settings);
        announced.map_err(|error| io_refusal(&format!("{} cannot be written", file.display()), &error))?;
        self.save(settings)
    }

    /// Saves the settings, with which the service then continues as a node.
    pub(super) fn save(&self, settings: &Settings) -> Result<(), Refusal> {
        let file = &self.options.settings;
        settings.save(file).map_err(|error| io_refusal(&format!("{} cannot be written", file.display()), &error))?;
        let (node, cluster) = (&settings.node_name, &settings.cluster.name);
        tracing::info!("this machine was made node {node} of cluster {cluster}");
        self.configured.send_replace(true);
        Ok(())
    }

    /// Returns the address at which other nodes reach this one: the requested one if it can be bound here, or the
    /// machine's only address if none was given.
    pub(super) fn own_address(&self, requested: &str, cluster: &str) -> Result<SocketAddr, Refusal> {
        let with_port = |ip| SocketAddr::new(ip, self.listen.port());
        let own = own_addresses()?;
        let list = || own.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let next = |ip: &IpAddr| format!("quorate cluster create {cluster} --address {ip}");
        let refuse = |message: String| {
            let next = own.first().map_or("ip address".to_owned(), next);
            Err(Refusal::new(Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP, message).next(next))
        };
        let address = match (requested, &own[..]) {
            ("", [only]) => with_port(*only),
            ("", []) => return refuse("This machine has no address that other machines could reach".into()),
            ("", _) => {
                return refuse(format!(
                    "This machine has several addresses ({}): specify which one other nodes should use",
                    list()
                ));
            }
            (text, _) => match text.parse().map(with_port).or_else(|_| text.parse()) {
                Ok(address) => address,
                Err(_) => return refuse(format!("{text:?} is not an IP address, or one with a port")),
            },
        };
        // Test with UDP, which heartbeats need on this address too; this service still holds the TCP port.
        match UdpSocket::bind(address) {
            _ if address.ip().is_unspecified() || address.port() == 0 => {
                refuse(format!("{address} is not an address at which other nodes could reach this machine"))
            }
            Err(error) if error.kind() == ErrorKind::AddrNotAvailable => {
                refuse(format!("{} is not an address of this machine, which has {}", address.ip(), list()))
            }
            Err(error) => refuse(format!("This machine cannot listen on {address}, UDP: {error}")),
            Ok(_) => Ok(address),
        }
    }

    /// Ignores poisoning: each change of the verifier is a single assignment, so a panic leaves it consistent.
    fn verifier(&self) -> MutexGuard<'_, JoinVerifier> {
        self.verifier.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the host name up to the first dot.
fn host_name() -> String {
    let system = rustix::system::uname();
    let name = system.nodename().to_string_lossy();
    name.split('.').next().unwrap_or_default().to_owned()
}

fn default_node_name() -> Result<String, Refusal> {
    let name = host_name();
    name::check_node_name(&name).map_err(|refusal| {
        let message = format!("The host name of this machine is not a valid node name: {}", refusal.message);
        Refusal::new(refusal.code, message).next("quorate cluster create NAME --node-name NODE")
    })?;
    Ok(name)
}

/// Returns the addresses that another machine can reach without naming an interface: neither loopback nor link-local.
fn own_addresses() -> Result<Vec<IpAddr>, Refusal> {
    let interfaces = if_addrs::get_if_addrs()
        .map_err(|error| io_refusal("The addresses of this machine cannot be listed", &error))?;
    let mut addresses: Vec<IpAddr> = interfaces.into_iter().map(|interface| interface.ip()).collect();
    addresses.retain(|ip| !ip.is_loopback() && !is_link_local(ip));
    addresses.sort();
    addresses.dedup();
    Ok(addresses)
}

fn is_link_local(ip: &IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    }
}

pub(super) fn io_refusal(context: &str, error: &std::io::Error) -> Refusal {
    Refusal::new(Win32Code::ERROR_NODE_CANNOT_BE_CLUSTERED, format!("{context}: {error}"))
        .next("systemctl status quorate")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_of_several_concurrent_requests_configures_the_machine() {
        let dir = tempfile::tempdir().unwrap();
        let listen = SocketAddr::from(([127, 0, 0, 1], 0));
        let options = StartOptions {
            settings: dir.path().join("node.toml"),
            state_dir: dir.path().join("state"),
            socket: dir.path().join("socket"),
            listen,
            ignore_persistent_state: false,
            page: Default::default(),
        };
        let machine = UnconfiguredMachine::new(options, listen).unwrap();
        let barrier = std::sync::Barrier::new(8);
        let configure = |machine: &UnconfiguredMachine| {
            machine.own_keys().unwrap();
            machine.configured.send_replace(true);
        };
        let request = || {
            barrier.wait();
            machine.while_unconfigured(configure).is_ok()
        };
        let accepted = std::thread::scope(|scope| [(); 8].map(|()| scope.spawn(request)).map(|it| it.join().unwrap()));
        assert_eq!(accepted.iter().filter(|is_accepted| **is_accepted).count(), 1);
    }
}

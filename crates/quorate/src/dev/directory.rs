//! Directory layout of a `quorate dev` cluster, including `cluster.json`, which lets a later start resume the same
//! cluster.

use crate::exit_status::Failure;
use crate::shell::shell_word;
use model::Win32Code;
use os::Durability::Durable;
use serde::{Deserialize, Serialize};
use service::settings::{ClusterSettings, NodeAddress, Settings, WebListen};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use uuid::Uuid;

/// Maximum length of a Unix socket path (`sockaddr_un`).
const SOCKET_PATH_BYTES_MAX: usize = 107;

const CLUSTER_NAME: &str = "dev";

/// Contents of `cluster.json`: everything that must stay the same across starts.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct DevCluster {
    pub(crate) name: String,
    /// GUID of the cluster. The next three fields are the GUIDs of its core objects.
    pub(crate) instance: String,
    pub(crate) cluster_group: String,
    pub(crate) available_storage: String,
    pub(crate) cluster_name_resource: String,
    pub(crate) nodes: Vec<DevNode>,
    pub(crate) demo: DevDemo,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct DevNode {
    pub(crate) id: u32,
    pub(crate) name: String,
    pub(crate) dir: PathBuf,
    pub(crate) socket: PathBuf,
    /// TCP and UDP port on 127.0.0.1.
    pub(crate) peer_port: u16,
    /// Port for metrics. A node without one gets it at its next start.
    #[serde(default)]
    pub(crate) web_port: Option<u16>,
}

/// The demo role, identified by IDs so that the user can rename it.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct DevDemo {
    /// GUID of the group. `resource` is a GUID too.
    pub(crate) group: String,
    pub(crate) resource: String,
    /// TCP port on 127.0.0.1.
    pub(crate) port: u16,
}

impl DevNode {
    pub(crate) fn settings_file(&self) -> PathBuf {
        self.dir.join("node.toml")
    }

    pub(crate) fn state_dir(&self) -> PathBuf {
        self.dir.join("state")
    }

    pub(crate) fn log_file(&self) -> PathBuf {
        self.dir.join("service.log")
    }

    pub(crate) fn peer_address(&self) -> SocketAddr {
        loopback(self.peer_port)
    }
}

impl DevDemo {
    pub(crate) fn address(&self) -> SocketAddr {
        loopback(self.port)
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}/", self.address())
    }
}

pub(super) fn loopback(port: u16) -> SocketAddr {
    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), port)
}

/// Returns the default directory, `quorate/dev` in the user's state directory, or `None` if the user has no home.
pub(crate) fn default_dir() -> Option<PathBuf> {
    let absolute = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let state = absolute("XDG_STATE_HOME").or_else(|| absolute("HOME").map(|home| home.join(".local/state")))?;
    Some(state.join("quorate/dev"))
}

/// Creates the directory with access for this user only, since its sockets would let others run programs as this user.
pub(super) fn create_dir(dir: &Path) -> Result<PathBuf, Failure> {
    let to_failure =
        |error: std::io::Error| Failure::io(format!("Cannot create the directory {}", dir.display()), &error);
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(to_failure)?;
    dir.canonicalize().map_err(to_failure)
}

/// Loads the cluster that an earlier start created in the directory.
pub(crate) fn load(dir: &Path) -> Result<Option<DevCluster>, Failure> {
    let path = dir.join("cluster.json");
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(Failure::io(format!("Cannot read {}", path.display()), &error)),
    };
    let mut cluster: DevCluster = serde_json::from_str(&text).map_err(|error| {
        let message = format!("{} does not describe a quorate dev cluster: {error}", path.display());
        Failure::refused(Win32Code::ERROR_INVALID_DATA, message)
            .next(format!("quorate dev --dir {}", shell_word(&dir.with_extension("new").display().to_string())))
    })?;
    // The directory may have been moved since.
    for node in &mut cluster.nodes {
        node.dir = node_dir(dir, node.id);
        node.socket = socket(&node.dir);
    }
    Ok(Some(cluster))
}

/// Describes a new cluster with nodes 1, 2, ... on the given ports.
pub(super) fn new_cluster(dir: &Path, peer_ports: &[u16], demo_port: u16) -> DevCluster {
    let nodes = (1u32..).zip(peer_ports).map(|(id, peer_port)| {
        let dir = node_dir(dir, id);
        DevNode { id, name: format!("n{id}"), socket: socket(&dir), dir, peer_port: *peer_port, web_port: None }
    });
    DevCluster {
        name: CLUSTER_NAME.to_owned(),
        instance: Uuid::new_v4().to_string(),
        cluster_group: Uuid::new_v4().to_string(),
        available_storage: Uuid::new_v4().to_string(),
        cluster_name_resource: Uuid::new_v4().to_string(),
        nodes: nodes.collect(),
        demo: DevDemo { group: Uuid::new_v4().to_string(), resource: Uuid::new_v4().to_string(), port: demo_port },
    }
}

/// Writes `cluster.json` and each node's directory with its `node.toml`.
pub(super) fn write(dir: &Path, cluster: &DevCluster) -> Result<(), Failure> {
    let is_new = cluster.nodes.iter().all(|node| !node.settings_file().exists());
    for node in &cluster.nodes {
        check_socket_path(&node.socket)?;
        create_dir(&node.dir)?;
        create_dir(&node.state_dir())?;
        let (file, settings) = (node.settings_file(), settings(cluster, node));
        if is_new {
            service::announce_new_node(&file, &settings).map_err(|error| {
                Failure::io(format!("Cannot write to the directory {}", node.dir.display()), &error)
            })?;
        }
        write_file(&file, &settings.to_toml())?;
    }
    let text = serde_json::to_string_pretty(cluster).expect("plain data");
    write_file(&dir.join("cluster.json"), &(text + "\n"))
}

/// Writes atomically, so that an interrupted start cannot lose the cluster's IDs.
fn write_file(path: &Path, text: &str) -> Result<(), Failure> {
    os::file::replace(path, text.as_bytes(), 0o666, Durable)
        .map_err(|error| Failure::io(format!("Cannot write {}", path.display()), &error))
}

pub(super) fn settings(cluster: &DevCluster, node: &DevNode) -> Settings {
    let address = |node: &DevNode| NodeAddress {
        id: node.id,
        name: node.name.clone(),
        storage: 1,
        address: node.peer_address().to_string(),
        keys: None,
    };
    Settings {
        node_id: node.id,
        node_name: node.name.clone(),
        storage: 1,
        state_dir: node.state_dir(),
        socket: node.socket.clone(),
        peer_listen: node.peer_address(),
        client_listen: None,
        allow_beyond_loopback: false,
        web_listen: node.web_port.map(|port| WebListen(Some(loopback(port)))),
        cluster: ClusterSettings {
            name: cluster.name.clone(),
            instance: cluster.instance.clone(),
            founding: true,
            cluster_group: cluster.cluster_group.clone(),
            available_storage: cluster.available_storage.clone(),
            cluster_name_resource: cluster.cluster_name_resource.clone(),
            nodes: cluster.nodes.iter().map(address).collect(),
        },
    }
}

fn node_dir(dir: &Path, id: u32) -> PathBuf {
    dir.join(format!("node{id}"))
}

fn socket(node_dir: &Path) -> PathBuf {
    node_dir.join("quorate.sock")
}

fn check_socket_path(socket: &Path) -> Result<(), Failure> {
    let bytes = socket.as_os_str().len();
    if bytes <= SOCKET_PATH_BYTES_MAX {
        return Ok(());
    }
    let message = format!(
        "The socket path {} is {bytes} bytes long, but Unix sockets allow only {SOCKET_PATH_BYTES_MAX}; choose a shorter directory",
        socket.display()
    );
    Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate dev --dir /tmp/quorate-dev"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_is_reloaded_even_from_a_moved_directory() {
        let first = tempfile::tempdir().unwrap();
        let mut cluster = new_cluster(first.path(), &[4001, 4002, 4003], 4004);
        cluster.nodes[1].web_port = Some(4005);
        write(first.path(), &cluster).unwrap();
        assert_eq!(load(first.path()).unwrap(), Some(cluster.clone()));
        let node = Settings::load(&cluster.nodes[1].settings_file()).unwrap();
        assert_eq!(node, settings(&cluster, &cluster.nodes[1]));
        assert_eq!(node.web_address(), Some(loopback(4005)));

        let second = tempfile::tempdir().unwrap();
        std::fs::copy(first.path().join("cluster.json"), second.path().join("cluster.json")).unwrap();
        let moved = load(second.path()).unwrap().unwrap();
        assert_eq!(moved.instance, cluster.instance);
        assert_eq!(moved.nodes[2].socket, second.path().join("node3/quorate.sock"));
    }

    #[test]
    fn load_accepts_an_empty_directory_and_refuses_a_damaged_file() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(load(dir.path()).unwrap(), None);
        std::fs::write(dir.path().join("cluster.json"), "{}").unwrap();
        assert_eq!(load(dir.path()).unwrap_err().refusal.code, Win32Code::ERROR_INVALID_DATA);
    }

    #[test]
    fn overlong_socket_path_is_refused_with_a_hint() {
        assert!(check_socket_path(Path::new(&"x".repeat(107))).is_ok());
        let failure = check_socket_path(Path::new(&"x".repeat(108))).unwrap_err();
        assert!(failure.refusal.next.contains("--dir"));
    }
}

//! A service's local settings file, `node.toml`. It is written by the service itself when it becomes a node
//! ([`crate::lifecycle::setup`]), or by `quorate node add --settings` or `quorate dev`. All other configuration is in
//! the cluster database.

use model::NodeKeys;
use model::ports::DEFAULT_WEB_PORT;
use os::Durability::Durable;
use serde::{Deserialize, Serialize};
use std::io::ErrorKind;
use std::net::{AddrParseError, IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

/// Default address for metrics, health checks and the web console.
const DEFAULT_WEB_LISTEN: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), DEFAULT_WEB_PORT);

/// Contents of a node's settings file.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    pub node_id: u32,
    pub node_name: String,
    /// Generation of this node's storage, starting at 1: the number of disks it has had.
    pub storage: u32,
    /// Directory for the log, the snapshots and the resource host's records of leftovers.
    pub state_dir: PathBuf,
    /// Unix socket of the client API.
    pub socket: PathBuf,
    /// Address of the node-to-node service (TCP) and of heartbeats (UDP, same port).
    pub peer_listen: SocketAddr,
    /// Client API over TCP; none by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_listen: Option<SocketAddr>,
    /// Allows `client_listen` to be a non-loopback address, although that traffic is unencrypted.
    #[serde(default)]
    pub allow_beyond_loopback: bool,
    /// Address for metrics and health over HTTP; loopback by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub web_listen: Option<WebListen>,
    pub cluster: ClusterSettings,
}

/// A listen address, or an empty string for none.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct WebListen(pub Option<SocketAddr>);

/// A value of `web_listen` that is not an address.
#[derive(Debug, thiserror::Error)]
#[error("web_listen = {text:?} is not an address with a port, such as {}", DEFAULT_WEB_LISTEN)]
pub struct WebListenError {
    text: String,
    source: AddrParseError,
}

impl TryFrom<String> for WebListen {
    type Error = WebListenError;

    fn try_from(text: String) -> Result<WebListen, WebListenError> {
        let address = match text.trim() {
            "" => return Ok(WebListen(None)),
            address => address.parse().map_err(|source| WebListenError { text: text.clone(), source })?,
        };
        Ok(WebListen(Some(address)))
    }
}

impl From<WebListen> for String {
    fn from(listen: WebListen) -> String {
        listen.0.map_or_else(String::new, |address| address.to_string())
    }
}

/// Cluster settings, identical on every founding node. A node that joins an existing cluster has `founding = false`.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterSettings {
    pub name: String,
    /// GUID of the cluster; nodes of another cluster are refused.
    pub instance: String,
    /// This node is one of those that form the cluster.
    pub founding: bool,
    /// GUIDs of the core objects.
    pub cluster_group: String,
    pub available_storage: String,
    pub cluster_name_resource: String,
    pub nodes: Vec<NodeAddress>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeAddress {
    pub id: u32,
    pub name: String,
    pub storage: u32,
    /// `host:port` of its node-to-node service.
    pub address: String,
    /// The node's public keys, if the cluster has them.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "keys_as_text")]
    pub keys: Option<NodeKeys>,
}

impl From<proto::join::NodeAddress> for NodeAddress {
    fn from(wire: proto::join::NodeAddress) -> NodeAddress {
        let keys = NodeKeys::from_bytes(&wire.keys);
        NodeAddress { id: wire.id, name: wire.name, storage: wire.storage, address: wire.address, keys }
    }
}

mod keys_as_text {
    use model::NodeKeys;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub fn serialize<S: Serializer>(keys: &Option<NodeKeys>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&keys.map_or_else(String::new, |keys| keys.to_string()))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<NodeKeys>, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map(Some).map_err(|_| D::Error::custom("the keys of a node are 128 hexadecimal digits"))
    }
}

/// Error from reading or parsing the settings file.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    #[error("{0} cannot be read: {1}")]
    Read(PathBuf, std::io::Error),
    #[error("{0} is not a node's settings: {1}")]
    Parse(PathBuf, String),
}

impl Settings {
    pub(crate) fn log_dir(&self) -> PathBuf {
        self.state_dir.join("log")
    }

    pub fn load(path: &Path) -> Result<Settings, SettingsError> {
        let bytes = std::fs::read(path).map_err(|error| SettingsError::Read(path.into(), error))?;
        let text = model::saved_text(&bytes).map_err(|reason| SettingsError::Parse(path.into(), reason))?;
        toml::from_str(&text).map_err(|error| SettingsError::Parse(path.into(), error.to_string()))
    }

    /// Loads the settings, or returns `None` if the file does not exist because the machine is not configured yet.
    pub fn load_if_present(path: &Path) -> Result<Option<Settings>, SettingsError> {
        match Settings::load(path) {
            Ok(settings) => Ok(Some(settings)),
            Err(SettingsError::Read(_, error)) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub fn web_address(&self) -> Option<SocketAddr> {
        self.web_listen.map_or(Some(DEFAULT_WEB_LISTEN), |listen| listen.0)
    }

    /// Writes the settings atomically and durably.
    pub fn save(&self, path: &Path) -> std::io::Result<()> {
        let directory = path.parent().filter(|directory| *directory != Path::new("")).unwrap_or(Path::new("."));
        std::fs::create_dir_all(directory)?;
        os::file::replace(path, self.to_toml().as_bytes(), 0o666, Durable)
    }

    pub fn to_toml(&self) -> String {
        toml::to_string_pretty(self).expect("settings are plain tables")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "node_id = 1\nnode_name = \"n1\"\nstorage = 1\nstate_dir = \"/var/lib/Größe\"\nsocket = \"/run/s\"\n\
        peer_listen = \"127.0.0.1:3343\"\n[cluster]\nname = \"c\"\ninstance = \"i\"\nfounding = false\ncluster_group = \"g\"\n\
        available_storage = \"a\"\ncluster_name_resource = \"r\"\nnodes = []\n";

    #[test]
    fn web_listen_defaults_to_loopback() {
        let read =
            |line: &str| toml::from_str::<Settings>(&format!("{line}\n{TEXT}")).map_err(|error| error.to_string());
        let served = |line: &str| read(line).map(|settings| settings.web_address().map(|address| address.to_string()));
        assert_eq!(served(""), Ok(Some("127.0.0.1:3345".into())));
        assert_eq!(served("web_listen = \"0.0.0.0:9100\""), Ok(Some("0.0.0.0:9100".into())));
        assert_eq!(served("web_listen = \"\""), Ok(None));
        assert!(served("web_listen = \"9100\"").is_err_and(|reason| reason.contains("127.0.0.1:3345")));
        for line in ["", "web_listen = \"\"", "web_listen = \"[::1]:9100\""] {
            let settings = read(line).expect("settings");
            assert_eq!(toml::from_str(&settings.to_toml()), Ok(settings.clone()));
            assert_eq!(settings.to_toml().contains("web_listen"), !line.is_empty(), "the default is not written");
        }
    }

    #[test]
    fn settings_load_with_bom_crlf_or_utf16() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("node.toml");
        let text = TEXT;
        let load = |bytes: &[u8]| {
            std::fs::write(&file, bytes).expect("written");
            Settings::load(&file).map(|settings| settings.to_toml()).map_err(|error| error.to_string())
        };
        let plain = load(text.as_bytes()).expect("settings");
        let windows = text.replace('\n', "\r\n");
        assert_eq!(load(windows.as_bytes()), Ok(plain.clone()));
        assert_eq!(load(&[b"\xEF\xBB\xBF", text.as_bytes()].concat()), Ok(plain.clone()));
        let utf_16 = windows.encode_utf16().flat_map(u16::to_le_bytes);
        assert_eq!(load(&b"\xFF\xFE".iter().copied().chain(utf_16).collect::<Vec<u8>>()), Ok(plain));
        let latin = text.chars().map(|c| c as u8).collect::<Vec<u8>>();
        assert!(load(&latin).is_err_and(|reason| reason.contains("line 4") && reason.contains("save it as UTF-8")));
    }
}

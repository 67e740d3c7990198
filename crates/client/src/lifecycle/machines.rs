//! Resolves a machine's name to the address and join code that are needed to make it a node.
//!
//! WSFC's functions take only a machine name, and the machine authenticates the caller by account. Here the caller must
//! know the machine's join code (docs/decisions/0006-joining.md), which is looked up in this order:
//!
//! 1. in the file that `QUORATE_JOIN_CODES` names, or else in `$XDG_CONFIG_HOME/quorate/join-codes` or
//!    `~/.config/quorate/join-codes`;
//! 2. for the local machine, from its service, which reveals the code to callers that can open its socket (root).
//!
//! The file has one line per machine: `NAME CODE [IP[:PORT]]`, or `NAME /path/to/its/socket [IP[:PORT]]` for a service
//! that can be queried for its code. `#` starts a comment. The file must belong to the user and be unreadable to
//! everyone else.

use crate::connection::cluster_file::user_config_dir;
use crate::{Client, Endpoint};
use model::ports::DEFAULT_NODE_PORT;
use model::{Refusal, Win32Code, fold};
use proto::joining::JoinCode;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

const JOIN_CODES_VARIABLE: &str = "QUORATE_JOIN_CODES";

/// The machines listed in the user's join codes file.
#[derive(Clone, Debug, Default)]
pub struct Machines {
    known: Vec<MachineEntry>,
}

#[derive(Clone, PartialEq, Debug)]
struct MachineEntry {
    name: String,
    code_source: CodeSource,
    /// Address of the node-to-node service, if the name does not resolve to it.
    address: Option<SocketAddr>,
}

#[derive(Clone, PartialEq, Debug)]
enum CodeSource {
    Code(JoinCode),
    Socket(PathBuf),
}

/// A machine that can be added to a cluster.
#[derive(Clone)]
pub struct Machine {
    pub name: String,
    /// Address of its node-to-node service.
    pub address: SocketAddr,
    pub code: JoinCode,
    /// Endpoint of its service, if the socket is accessible from here.
    pub local: Option<Endpoint>,
}

impl Machines {
    /// Reads the user's join codes file; the result is empty if there is none. Fails with ERROR_ACCESS_DENIED if other
    /// users can read the file.
    pub fn known() -> Result<Machines, Refusal> {
        let path = match std::env::var_os(JOIN_CODES_VARIABLE).filter(|path| !path.is_empty()) {
            Some(path) => PathBuf::from(path),
            None => match user_config_dir().map(|dir| dir.join("join-codes")) {
                Some(path) if path.exists() => path,
                _ => return Ok(Machines::default()),
            },
        };
        Machines::read(&path)
    }

    /// Reads the join codes file at `path`.
    pub fn read(path: &Path) -> Result<Machines, Refusal> {
        let refuse = |code, message: String| Refusal::new(code, format!("{}: {message}", path.display()));
        let unreadable = |error: std::io::Error| refuse(Win32Code::ERROR_FILE_NOT_FOUND, error.to_string());
        let metadata = std::fs::metadata(path).map_err(unreadable)?;
        let is_owner = metadata.uid() == rustix::process::geteuid().as_raw();
        if !is_owner || metadata.mode() & 0o077 != 0 {
            let message = "anyone who can read a join code can make that machine a node, so the file must belong to the user and have mode 0600";
            let next = format!("chmod 600 {}", model::shell_word(&path.display().to_string()));
            return Err(refuse(Win32Code::ERROR_ACCESS_DENIED, message.into()).next(next));
        }
        let bytes = std::fs::read(path).map_err(unreadable)?;
        let text = model::saved_text(&bytes)
            .map_err(|why| refuse(Win32Code::ERROR_INVALID_DATA, format!("the file {why}")))?;
        let lines = text.lines().map(|line| line.split('#').next().unwrap_or_default().trim());
        let known = (1..).zip(lines).filter(|(_, line)| !line.is_empty());
        let known = known.map(|(number, line)| {
            parse_line(line).ok_or_else(|| {
                let message = format!("line {number} is not NAME CODE [IP[:PORT]]");
                refuse(Win32Code::ERROR_INVALID_DATA, message).next("quorate node join-code")
            })
        });
        Ok(Machines { known: known.collect::<Result<_, _>>()? })
    }

    /// Resolves the address and join code of a machine. Fails with ERROR_ACCESS_DENIED if its join code is not
    /// available.
    pub async fn find(&self, name: &str) -> Result<Machine, Refusal> {
        match self.known.iter().find(|known| fold::equals(&known.name, name)) {
            Some(MachineEntry { code_source: CodeSource::Code(code), address, .. }) => {
                let address = match address {
                    Some(address) => *address,
                    None => resolve_host(name, DEFAULT_NODE_PORT).await?,
                };
                Ok(Machine { name: name.to_owned(), address, code: code.clone(), local: None })
            }
            Some(MachineEntry { code_source: CodeSource::Socket(path), address, .. }) => {
                by_socket(name, Endpoint::unix(path), *address).await
            }
            None => this_machine(name).await?.ok_or_else(|| no_join_code(name)),
        }
    }

    /// Resolves the address of a machine's node-to-node service. Needs no join code.
    pub async fn address(&self, name: &str) -> Result<SocketAddr, Refusal> {
        if let Some(known) = self.known.iter().find(|known| fold::equals(&known.name, name)) {
            if let Some(address) = known.address {
                return Ok(address);
            }
            if let CodeSource::Socket(path) = &known.code_source {
                return address_of(&Endpoint::unix(path)).await;
            }
        }
        if let Ok(address) = name.parse() {
            return Ok(address);
        }
        match local_cluster_node_address(name).await {
            Some(address) => Ok(address),
            None => resolve_host(name, DEFAULT_NODE_PORT).await,
        }
    }
}

/// Returns the address of a node in the cluster that this machine belongs to.
async fn local_cluster_node_address(name: &str) -> Option<SocketAddr> {
    let client = Client::connect(&Endpoint::meant().ok()?).await.ok()?;
    let nodes = client.with_consistency(crate::Consistency::Local).nodes().await.ok()?;
    nodes.iter().find(|node| fold::equals(&node.name, name))?.address.parse().ok()
}

/// Returns the local machine, or `None` if it does not have this name.
async fn this_machine(name: &str) -> Result<Option<Machine>, Refusal> {
    let endpoint = Endpoint::meant()?;
    let Ok(client) = Client::connect(&endpoint).await else { return Ok(None) };
    match client.join_code().await {
        Ok(info) if fold::equals(&info.host_name, name) => by_socket(name, endpoint, None).await.map(Some),
        Ok(_) => Ok(None),
        // The local machine is already a node, which is an error only if it has this name.
        Err(refusal) => match client.status().await {
            Ok(status) if fold::equals(&status.node_name, name) => Err(refusal),
            _ => Ok(None),
        },
    }
}

async fn by_socket(name: &str, endpoint: Endpoint, address: Option<SocketAddr>) -> Result<Machine, Refusal> {
    let client = Client::connect(&endpoint).await?;
    let info = client.join_code().await?;
    let code = info.code.parse().map_err(|_| invalid_response("its join code", &info.code))?;
    let address = match address {
        Some(address) => address,
        None => own_address(&info)?,
    };
    Ok(Machine { name: name.to_owned(), address, code, local: Some(endpoint) })
}

/// Returns the node-to-node address of the service at `endpoint`, whether or not its machine is a node.
async fn address_of(endpoint: &Endpoint) -> Result<SocketAddr, Refusal> {
    let client = Client::connect(endpoint).await?;
    match client.join_code().await {
        Ok(info) => own_address(&info),
        Err(_) => {
            let addresses = client.status().await?.listen_addresses;
            let found = addresses.iter().find_map(|address| address.parse().ok());
            found.ok_or_else(|| invalid_response("its address", &addresses.join(", ")))
        }
    }
}

/// Returns the address that the machine listens on or, for a wildcard, its only address. If it has several, the join
/// codes file must select one.
fn own_address(info: &crate::ShownJoinCode) -> Result<SocketAddr, Refusal> {
    let listen_address: SocketAddr =
        info.listen_address.parse().map_err(|_| invalid_response("its address", &info.listen_address))?;
    if !listen_address.ip().is_unspecified() {
        return Ok(listen_address);
    }
    match &info.addresses[..] {
        [only] => only
            .parse()
            .map(|ip: IpAddr| SocketAddr::new(ip, listen_address.port()))
            .map_err(|_| invalid_response("its address", only)),
        several => {
            let message = format!(
                "The machine {} has {} addresses ({}): specify in the join codes file which one the other nodes should use",
                info.host_name,
                several.len(),
                several.join(", ")
            );
            Err(Refusal::new(Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND_FOR_IP, message).next("quorate node join-code"))
        }
    }
}

/// Resolves a host name, preferring addresses other than loopback.
async fn resolve_host(name: &str, port: u16) -> Result<SocketAddr, Refusal> {
    let found = tokio::net::lookup_host((name, port)).await.map(|found| found.collect::<Vec<_>>()).unwrap_or_default();
    let other = found.iter().find(|address| !address.ip().is_loopback());
    other.or(found.first()).copied().ok_or_else(|| {
        let message = format!("No machine is known by the name '{name}'");
        Refusal::new(Win32Code::ERROR_CLUSTER_NODE_UNREACHABLE, message).next(format!("getent hosts {name}"))
    })
}

fn no_join_code(name: &str) -> Refusal {
    let message = format!(
        "The join code of the machine '{name}' is not available: it is not in the join codes file, and either it is \
         not this machine or the socket of its service cannot be opened"
    );
    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate node join-code")
}

fn invalid_response(what: &str, text: &str) -> Refusal {
    let message = format!("The machine reported an invalid value as {what}: {text:?}");
    Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("quorate --version")
}

fn parse_line(line: &str) -> Option<MachineEntry> {
    let mut fields = line.split_whitespace();
    let (name, code_source) = (fields.next()?, fields.next()?);
    let address = fields.next().map(|text| parse_address(text).ok_or(())).transpose().ok()?;
    if fields.next().is_some() {
        return None;
    }
    let code_source = if code_source.contains('/') {
        CodeSource::Socket(code_source.into())
    } else {
        CodeSource::Code(code_source.parse().ok()?)
    };
    Some(MachineEntry { name: name.to_owned(), code_source, address })
}

/// Parses `IP` or `IP:PORT`. The port defaults to 3343.
fn parse_address(text: &str) -> Option<SocketAddr> {
    text.parse().map(|ip: IpAddr| SocketAddr::new(ip, DEFAULT_NODE_PORT)).or_else(|_| text.parse()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn write(text: &str, mode: u32) -> (tempfile::TempDir, PathBuf) {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("join-codes");
        std::fs::write(&path, text).expect("written");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).expect("it is ours");
        (dir, path)
    }

    #[test]
    fn read_parses_codes_sockets_and_addresses() {
        let text = "# the lab\nn1 /run/quorate/quorate.sock\n\nN2 K7QF-2MPA-XWZ3-LD5T 10.0.0.2 # new\nn3 k7qf2mpaxwz3ld5t [::1]:4000\n";
        let (_folder, path) = write(text, 0o600);
        let known = Machines::read(&path).expect("it is read").known;
        let code: JoinCode = "K7QF-2MPA-XWZ3-LD5T".parse().expect("a code");
        let machine = |name: &str, code_source, address: Option<&str>| MachineEntry {
            name: name.into(),
            code_source,
            address: address.map(|text| text.parse().expect("an address")),
        };
        assert_eq!(
            known,
            [
                machine("n1", CodeSource::Socket("/run/quorate/quorate.sock".into()), None),
                machine("N2", CodeSource::Code(code.clone()), Some("10.0.0.2:3343")),
                machine("n3", CodeSource::Code(code), Some("[::1]:4000")),
            ]
        );
    }

    #[test]
    fn read_refuses_insecure_invalid_or_missing_file() {
        let refused = |text: &str, mode| Machines::read(&write(text, mode).1).expect_err("refused").code;
        for mode in [0o644, 0o640, 0o601] {
            assert_eq!(refused("n1 K7QF-2MPA-XWZ3-LD5T", mode), Win32Code::ERROR_ACCESS_DENIED);
        }
        for line in ["n1", "n1 K7QF", "n1 K7QF-2MPA-XWZ3-LD5T nowhere", "n1 K7QF-2MPA-XWZ3-LD5T ::1 more"] {
            assert_eq!(refused(line, 0o600), Win32Code::ERROR_INVALID_DATA, "{line}");
        }
        let missing = Machines::read(Path::new("/nowhere/join-codes")).expect_err("refused").code;
        assert_eq!(missing, Win32Code::ERROR_FILE_NOT_FOUND);
    }
}

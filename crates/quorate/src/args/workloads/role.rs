//! `quorate role`.

use crate::args::properties::{Assignment, parse_assignment};
use clap::{Args, Subcommand, ValueEnum};
use std::net::IpAddr;

#[derive(Subcommand, Debug)]
pub(crate) enum RoleCommand {
    /// Create a group with all that a role needs, and bring it online
    ///
    /// The group, its address, name and disk, what runs in it, and their dependencies. Nothing is left of it when a step is refused.
    #[command(subcommand)]
    Create(RoleKind),
}

#[derive(Subcommand, Clone, Debug)]
pub(crate) enum RoleKind {
    /// Create a role for a program that stays in the foreground
    Application(Application),
    /// Create a role for a systemd service
    Service(Service),
    /// Create a role for a script that starts, checks and stops something
    Script(Script),
    /// Create a role for a container of podman or docker
    Container(Container),
    /// Create a role for a PostgreSQL server
    Database(Database),
    /// Create a role for folders that clients use by SMB or NFS
    FileServer(FileServer),
    /// Create a role for a QEMU virtual machine
    VirtualMachine(VirtualMachine),
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Application {
    #[command(flatten)]
    pub(crate) role: Role,
    #[command(flatten)]
    pub(crate) clients: ClientAccess,
    /// The program and its arguments
    #[arg(long, value_name = "LINE", value_parser = parse_non_empty)]
    pub(crate) command: String,
    /// The folder in which it starts [default: that of --mount, or one of its own]
    #[arg(long, value_name = "DIR", value_parser = parse_absolute_path)]
    pub(crate) directory: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Service {
    #[command(flatten)]
    pub(crate) role: Role,
    #[command(flatten)]
    pub(crate) clients: ClientAccess,
    /// The service, such as nginx [default: the name of the role]
    #[arg(long, value_name = "UNIT")]
    pub(crate) service: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Script {
    #[command(flatten)]
    pub(crate) role: Role,
    #[command(flatten)]
    pub(crate) clients: ClientAccess,
    /// The script, by the same path on every node
    #[arg(long, value_name = "FILE", value_parser = parse_absolute_path)]
    pub(crate) script: String,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Container {
    #[command(flatten)]
    pub(crate) role: Role,
    #[command(flatten)]
    pub(crate) clients: ClientAccess,
    /// The image, such as docker.io/library/redis:7
    #[arg(long, value_name = "IMAGE", value_parser = parse_non_empty)]
    pub(crate) image: String,
    /// The command and its arguments [default: that of the image]
    #[arg(long, value_name = "LINE")]
    pub(crate) command: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Database {
    #[command(flatten)]
    pub(crate) role: Role,
    #[command(flatten)]
    pub(crate) clients: ClientAccess,
    /// Its data directory, on storage that moves with the role [default: that of --mount]
    #[arg(long, value_name = "DIR", value_parser = parse_absolute_path, required_unless_present = "mount")]
    pub(crate) data: Option<String>,
    /// Its postgresql.conf [default: the one in the data directory, or else Debian's]
    #[arg(long, value_name = "FILE", value_parser = parse_absolute_path)]
    pub(crate) config: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct FileServer {
    #[command(flatten)]
    pub(crate) role: Role,
    #[command(flatten)]
    pub(crate) clients: ClientAccess,
    /// A folder, and the name by which clients know it [default: that of the folder]
    #[arg(long, required = true, value_name = "[NAME=]DIR")]
    pub(crate) share: Vec<String>,
    #[arg(long, value_enum, default_value_t = Protocol::Smb, value_name = "PROTOCOL")]
    pub(crate) protocol: Protocol,
    /// Who may use them: a network such as 10.0.0.0/24, or a machine; NFS needs it
    #[arg(long, value_name = "CLIENT", required_if_eq("protocol", "nfs"))]
    pub(crate) client: Vec<String>,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Protocol {
    /// For Windows and others; users have passwords
    Smb,
    /// For Linux; clients are known by their addresses
    Nfs,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct VirtualMachine {
    #[command(flatten)]
    pub(crate) role: Role,
    /// Its disk: a file or a device, by the same path on every node
    #[arg(long, value_name = "FILE", value_parser = parse_absolute_path)]
    pub(crate) image: String,
    /// Its memory in MB
    #[arg(long, value_name = "MB", default_value_t = 1024)]
    pub(crate) memory: u32,
    /// How many processors it has
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) processors: u32,
    /// The bridge of the nodes to which its network card is connected [default: it can only connect to others, through the node]
    #[arg(long, value_name = "BRIDGE")]
    pub(crate) bridge: Option<String>,
}

/// What every kind of role has.
#[derive(Args, Clone, Debug)]
#[group(skip)]
pub(crate) struct Role {
    /// Name of the role: of its group, and the first name of its resources
    pub(crate) name: String,
    /// Further properties of what runs in it, as `quorate resource set` takes them
    #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
    pub(crate) properties: Vec<Assignment>,
    /// A disk that moves with it, by its stable ID
    #[arg(long, value_name = "ID", requires = "mount", help_heading = "Role")]
    pub(crate) disk: Option<String>,
    /// Where the disk is mounted
    #[arg(long, value_name = "DIR", value_parser = parse_absolute_path, requires = "disk", help_heading = "Role")]
    pub(crate) mount: Option<String>,
    /// Where it starts, by name or ID [default: the node that handles the request]
    #[arg(long, value_name = "NODE", help_heading = "Role")]
    pub(crate) owner: Option<String>,
    /// Leave it offline
    #[arg(long, help_heading = "Role")]
    pub(crate) offline: bool,
    /// Only show what would be created
    #[arg(long, help_heading = "Role")]
    pub(crate) dry_run: bool,
}

/// How clients find it.
#[derive(Args, Clone, Debug)]
#[group(skip)]
pub(crate) struct ClientAccess {
    /// An address that moves with it, such as 10.0.0.80 or 10.0.0.80/24
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address, help_heading = "Role")]
    pub(crate) address: Vec<Address>,
    /// A network name for it
    #[arg(long, value_name = "NAME", requires = "address", help_heading = "Role")]
    pub(crate) network_name: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Address {
    pub(crate) address: IpAddr,
    pub(crate) prefix: Option<u8>,
}

fn parse_non_empty(text: &str) -> Result<String, String> {
    if text.trim().is_empty() { Err("it is empty".to_owned()) } else { Ok(text.to_owned()) }
}

/// Every node looks for it, and none of them in the folder in which this was typed.
fn parse_absolute_path(text: &str) -> Result<String, String> {
    if text.starts_with('/') { Ok(text.to_owned()) } else { Err("a whole path is needed, from / on".to_owned()) }
}

fn parse_address(text: &str) -> Result<Address, String> {
    let (address, prefix) = text.split_once('/').map_or((text, None), |(address, prefix)| (address, Some(prefix)));
    let address: IpAddr = address.parse().map_err(|_| format!("{address:?} is no address such as 10.0.0.80"))?;
    let prefix_max = if address.is_ipv4() { 32 } else { 128 };
    let prefix = prefix.map(|prefix| prefix.parse().ok().filter(|bits| (1..=prefix_max).contains(bits)));
    match prefix {
        Some(None) => Err(format!("behind the / stands how many bits are the network's: 1 to {prefix_max}")),
        prefix => Ok(Address { address, prefix: prefix.flatten() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parse_address_accepts_an_optional_prefix_length() {
        let parsed = |text: &str| parse_address(text).map(|parsed| (parsed.address.to_string(), parsed.prefix));
        assert_eq!(parsed("10.0.0.80"), Ok(("10.0.0.80".into(), None)));
        assert_eq!(parsed("10.0.0.80/24"), Ok(("10.0.0.80".into(), Some(24))));
        assert_eq!(parsed("fd77::80/64"), Ok(("fd77::80".into(), Some(64))));
        for bad in ["", "10.0.0", "web", "10.0.0.80/", "10.0.0.80/33", "10.0.0.80/0"] {
            assert!(parse_address(bad).is_err(), "{bad}");
        }
    }
}

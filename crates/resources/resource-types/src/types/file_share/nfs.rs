//! An NFS share, exported by the kernel's server. Its `fsid` is the same on every node, so clients keep their open
//! files when another node takes over. The servers of groups ([`group_server`]) have the exports of the machine's.
//!
//! The group's address must depend on the share, not the other way round: a client that reaches a node without the
//! export gets an error instead of waiting.

use super::{group_server, shared_path};
use crate::config_error::ConfigError;
use crate::context::process::{ProcessCommand, Stream};
use crate::exec::path_lookup::find_program;
use crate::exec::short_command;
use crate::exec::user_path::UserPath;
use crate::{Context, Failure};
use model::Win32Code;
use resource_schema::Start;
use resource_schema::types::file_share::{CLIENTS, OPTIONS, READ_ONLY};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

/// The table of current exports. Each line has a path, a tab, and a client with its options.
const EXPORT_TABLE: &str = "/var/lib/nfs/etab";
/// The control directory of the kernel's server.
const NFSD_DIRECTORY: &str = "/proc/fs/nfsd";
const COMMAND_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Export {
    path: String,
    clients: Vec<String>,
    options: String,
}

impl Export {
    /// Reads and validates the properties. Has no side effects.
    pub(crate) fn read(start: &Start) -> Result<Export, ConfigError> {
        let path = shared_path(start)?.trim_end_matches('/').to_owned();
        if path.is_empty() || path.contains(|c: char| c.is_whitespace() || "#\"\\".contains(c)) {
            return Err(ConfigError::invalid(format!(
                "Path `{path}` cannot be exported: NFS needs a directory below / with no spaces, quotes, backslashes or # in its path"
            )));
        }
        let clients: Vec<String> = start.list(CLIENTS).iter().map(|client| client.trim().to_owned()).collect();
        if clients.is_empty() {
            return Err(ConfigError::invalid(
                "Clients has to say who may use it, such as 10.0.0.0/24, because NFS does not ask for a password",
            ));
        }
        let is_bad =
            |client: &&String| client.is_empty() || client.starts_with('-') || client.contains(char::is_whitespace);
        if let Some(bad) = clients.iter().find(is_bad) {
            return Err(ConfigError::invalid(format!("Clients contains `{bad}`, which is not a valid client")));
        }
        let is_read_only = start.dword(READ_ONLY, 0) == 1;
        let given = Vec::from_iter(start.list(OPTIONS).iter().flat_map(|item| item.split(',')).map(str::trim));
        if is_read_only && given.contains(&"rw") {
            return Err(ConfigError::invalid("Options has `rw`, although ReadOnly is 1"));
        }
        let access = if is_read_only { "ro" } else { "rw" };
        let mut options = format!("{access},sync,no_subtree_check,fsid={}", start.resource);
        given.into_iter().for_each(|option| options.extend([",", option]));
        Ok(Export { path, clients, options })
    }

    pub(crate) fn description(&self) -> String {
        format!("{} for {}", self.path, self.clients.join(", "))
    }

    pub(crate) async fn publish(&self, context: &Context) -> Result<(), Failure> {
        if server_threads() == 0 {
            let message = "the kernel's NFS server is not running on this node: systemctl enable --now nfs-server";
            return Err(Failure::failed(message));
        }
        for client in &self.clients {
            exportfs(context, &["-o", &self.options, &export_argument(client, &self.path)]).await?;
        }
        group_server::reload_all(context).await?;
        self.check()
    }

    /// Removes the export and closes the files that clients have open, which would keep the disk from being unmounted.
    /// On success nothing is left.
    pub(crate) async fn unpublish(&self, context: &Context) -> Result<(), Failure> {
        if is_exported(&export_table()?, &self.path) {
            for client in &self.clients {
                // This also fails for an export that is already gone. The check below decides.
                let _ = exportfs(context, &["-u", &export_argument(client, &self.path)]).await;
            }
            exportfs(context, &["-f"]).await?;
        }
        if is_exported(&export_table()?, &self.path) {
            let message = format!("{} is still exported: exportfs -v", self.path);
            return Err(Failure::failed(message));
        }
        group_server::reload_all(context).await?;
        for client in close_files(context, &self.path).await {
            context.log(Stream::Host, &format!("closed the files that client {client} had open on the disk"));
        }
        Ok(())
    }

    pub(crate) fn check(&self) -> Result<(), Failure> {
        if server_threads() == 0 {
            return Err(Failure::failed("the kernel's NFS server has stopped"));
        }
        match is_exported(&export_table()?, &self.path) {
            true => Ok(()),
            false => Err(Failure::failed(format!("{} is not exported any more", self.path))),
        }
    }
}

async fn exportfs(context: &Context, arguments: &[&str]) -> Result<(), Failure> {
    let missing = "this node has no exportfs: install the package nfs-kernel-server (Debian) or nfs-utils (Red Hat)";
    let program = find_program("exportfs").ok_or_else(|| Failure::new(Win32Code::ERROR_FILE_NOT_FOUND, missing))?;
    let command = ProcessCommand::new(program.display(), arguments);
    let outcome = short_command::run(context, command, COMMAND_TIMEOUT).await;
    outcome.map(drop).map_err(Failure::failed)
}

/// Formats a `client:path` argument for `exportfs`. An IPv6 address goes in brackets, with its prefix length outside
/// them.
fn export_argument(client: &str, path: &str) -> String {
    match client.split_once('/') {
        _ if !client.contains(':') || client.starts_with('[') => format!("{client}:{path}"),
        Some((address, prefix)) => format!("[{address}]/{prefix}:{path}"),
        None => format!("[{client}]:{path}"),
    }
}

fn export_table() -> Result<String, Failure> {
    let unreadable = |error| Failure::failed(format!("{EXPORT_TABLE} cannot be read: {error}"));
    Ok(os::file::read_text_if_present(EXPORT_TABLE).map_err(unreadable)?.unwrap_or_default())
}

fn is_exported(export_table: &str, path: &str) -> bool {
    export_table.lines().any(|line| line.split('\t').next() == Some(path))
}

/// Returns the number of server threads, or 0 if the server is not running.
fn server_threads() -> u32 {
    fs::read_to_string(Path::new(NFSD_DIRECTORY).join("threads"))
        .ok()
        .and_then(|text| text.trim().parse().ok())
        .unwrap_or(0)
}

/// Makes all servers drop all client state on the disk that holds this directory, and returns the affected clients.
/// Skips the root file system, which is never unmounted.
async fn close_files(context: &Context, directory: &str) -> Vec<String> {
    let shared = UserPath::new(context, directory, COMMAND_TIMEOUT);
    let device = shared.run("stat", &["-L", "-c", "%d"]).await.ok().and_then(|number| number.parse().ok());
    let root_device = fs::metadata("/").ok().map(|root| root.dev());
    let Some(disk) = device.filter(|disk| Some(*disk) != root_device) else { return Vec::new() };
    // Write from a subprocess, because the server blocks until the disk responds.
    let write_control = async |file: &Path, line: &str| {
        let arguments = ["-c", r#"printf '%s\n' "$1" >"$2""#, "sh", line];
        UserPath::new(context, file, COMMAND_TIMEOUT).run("sh", &arguments).await.is_ok()
    };
    let mut closed = Vec::new();
    for server in group_server::control_directories(context).into_iter().chain([NFSD_DIRECTORY.into()]) {
        // Releases NFSv3 locks and, since Linux 6.9, all NFSv4 state.
        write_control(&server.join("unlock_filesystem"), directory).await;
        for client in fs::read_dir(server.join("clients")).into_iter().flatten().flatten() {
            // A client that cannot be read keeps its files, and the unmount of the disk then fails.
            let Ok(Some(states)) = os::file::read_text_if_present(client.path().join("states")) else { continue };
            if states.contains(&superblock(disk)) && write_control(&client.path().join("ctl"), "expire").await {
                closed.push(client.file_name().to_string_lossy().into_owned());
            }
        }
    }
    closed
}

/// Returns the prefix with which the kernel identifies this disk in a client's list of open files: `superblock:
/// "08:10:1234"`.
fn superblock(device: u64) -> String {
    let major = (device >> 32 & 0xFFFF_F000) | (device >> 8 & 0xFFF);
    let minor = (device >> 12 & 0xFFFF_FF00) | (device & 0xFF);
    format!("superblock: \"{major:02x}:{minor:02x}:")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_are_formatted_for_exportfs() {
        for (client, written) in [
            ("10.0.0.0/24", "10.0.0.0/24:/srv"),
            ("*.example.org", "*.example.org:/srv"),
            ("fd77::/64", "[fd77::]/64:/srv"),
            ("fd77::1", "[fd77::1]:/srv"),
            ("[fd77::]/64", "[fd77::]/64:/srv"),
        ] {
            assert_eq!(export_argument(client, "/srv"), written);
        }
    }

    #[test]
    fn export_is_matched_by_full_path() {
        let export_table = "/srv/data\t10.0.0.0/24(rw,sync)\n/srv/data2\tada(ro)\n";
        assert!(is_exported(export_table, "/srv/data") && !is_exported(export_table, "/srv"));
        assert!(!is_exported("", "/srv/data"));
    }

    #[test]
    fn superblock_matches_kernel_format() {
        assert_eq!(superblock(0x0810), "superblock: \"08:10:");
        assert_eq!(superblock(0x10_0305), "superblock: \"03:105:");
        assert_eq!(superblock(259 << 8 | 3), "superblock: \"103:03:");
    }
}

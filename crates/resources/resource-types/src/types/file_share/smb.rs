//! An SMB share. All shares of a group use one `smbd` with its own configuration and databases. It listens only on the
//! group's addresses, so other groups and the machine itself can run their own. Users and passwords are those of the
//! machine.

use super::{shared_path, testparm};
use crate::address_providers::providers;
use crate::config_error::ConfigError;
use crate::context::probe::{ProbeError, ProbeTarget};
use crate::context::process::{Exit, ProcessCommand, Stream};
use crate::context::shared_program::{SharedProgram, SharedProgramSpec};
use crate::exec::path_lookup::find_program;
use crate::exec::short_command;
use crate::{Context, Failure};
use model::{Win32Code, limit};
use os::PathCheck;
use resource_schema::Start;
use resource_schema::types::file_share::{
    CLIENTS, FILE_SHARE_ADDRESSES, FILE_SHARE_SERVER, MAX_USERS, OPTIONS, READ_ONLY, REMARK, SHARE_FLAGS, SHARE_NAME,
    STATE_DIRECTORY, check_share_name,
};
use std::io::ErrorKind;
use std::net::{IpAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

const PORT: u16 = 445;
/// Samba's password database for the machine's users.
const PASSWORD_DATABASE: &str = "/var/lib/samba/private/passdb.tdb";
/// An optional file on each node with the administrator's settings for all group servers.
const ADMIN_SETTINGS: &str = "/etc/quorate/smb.conf";
/// The server's database directories, as (setting, name, mode). Only root may access the first.
const DIRECTORIES: [(&str, &str, u32); 6] = [
    ("private dir", "private", 0o700),
    ("state directory", "state", 0o755),
    ("lock directory", "lock", 0o755),
    ("cache directory", "cache", 0o755),
    ("pid directory", "run", 0o755),
    ("ncalrpc dir", "ncalrpc", 0o755),
];
const CONTROL_TIMEOUT: Duration = Duration::from_secs(5);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time that `smbd` gets to flush its clients' writes and exit.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// Interval between probes during startup.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

// ShareFlags (SHI1005_FLAGS of MS-SRVS).
const CACHING: u32 = 0x30;
const ACCESS_BASED_LISTS: u32 = 0x800;
const ENCRYPTED: u32 = 0x8000;

pub(crate) struct SmbShare {
    name: String,
    section: String,
    addresses: Vec<IpAddr>,
    server_name: String,
    /// The directory with the group's configuration on this node.
    directory: PathBuf,
    /// The directory with the server's databases.
    state: PathBuf,
}

impl SmbShare {
    /// Reads and validates the properties. Has no side effects.
    pub(crate) fn read(context: &Context) -> Result<SmbShare, ConfigError> {
        let start = &context.start;
        let name = start.text(SHARE_NAME).trim().to_owned();
        check_share_name(&name)?;
        let addresses = listen_addresses(context)?;
        let directory = context.node.state_dir.join("file-servers").join(start.group.to_string());
        let state = state_directory(start)?.unwrap_or_else(|| directory.clone());
        let server_name = match start.text(FILE_SHARE_SERVER).trim() {
            "" => net_bios_name(&start.group_name),
            given => net_bios_name(given),
        };
        Ok(SmbShare { section: section(&name, start)?, name, addresses, server_name, directory, state })
    }

    /// Returns a status text such as `\\FILES\Data at 10.0.0.90`.
    pub(crate) fn description(&self) -> String {
        let addresses: Vec<String> = self.addresses.iter().map(ToString::to_string).collect();
        format!(r"\\{}\{} at {}", self.server_name, self.name, addresses.join(", "))
    }

    fn configuration(&self) -> PathBuf {
        self.directory.join("smb.conf")
    }

    /// Adds the share to the group's `smbd`, and waits until that accepts connections.
    pub(crate) async fn serve(&self, context: &Context) -> Result<Box<dyn SharedProgram>, Failure> {
        let missing = "this node has no smbd: install the package samba";
        let program = find_program("smbd").ok_or_else(|| Failure::new(Win32Code::ERROR_FILE_NOT_FOUND, missing))?;
        if !context.start.list(OPTIONS).is_empty() {
            testparm::check_section(context, &self.section).await?;
        }
        self.create_directories(context).await?;
        let configuration = self.configuration();
        let file_option = format!("--configfile={}", configuration.display());
        let arguments = ["--foreground", "--no-process-group", "--debug-stdout", &file_option];
        let command =
            ProcessCommand { receive_line: context.log_lines(), ..ProcessCommand::new(program.display(), arguments) };
        let (group, name, section, header) =
            (context.start.group, self.name.clone(), self.encrypting_section(context).await?, self.global_section()?);
        let addresses = self.addresses.clone();
        let check = Rc::new(move || check_port(&addresses));
        let server = context
            .share_program(SharedProgramSpec { group, command, check, configuration, header, section, name })
            .await?;
        self.wait_until_up(context, server.as_ref()).await?;
        // An `smbd` that another share has just started accepts no commands until it is up, and may have read its
        // configuration without this share.
        if server.was_already_running() {
            self.send_control(context, server.as_ref(), &["reload-config"]).await;
        }
        Ok(server)
    }

    /// Encrypts for every client that can, unless the share has guests: they have no key, and would be shut out. The
    /// setting comes first, so that those of the share override it.
    async fn encrypting_section(&self, context: &Context) -> Result<String, Failure> {
        let is_customized = !context.start.list(OPTIONS).is_empty() || Path::new(ADMIN_SETTINGS).exists();
        if is_customized && testparm::admits_guests(context, &(self.global_section()? + &self.section)).await? {
            return Ok(self.section.clone());
        }
        Ok(self.section.replacen("]\n", "]\n\tsmb encrypt = desired\n", 1))
    }

    async fn wait_until_up(&self, context: &Context, server: &dyn SharedProgram) -> Result<(), Failure> {
        loop {
            if self.probe(context).await.is_ok() {
                return Ok(());
            }
            if let Some(exit) = server.exited_within(POLL_INTERVAL).await {
                return Err(exit_failure(exit));
            }
        }
    }

    /// Removes the share and disconnects its clients. The server keeps running if other shares remain.
    pub(crate) async fn stop(&self, context: &Context, server: &dyn SharedProgram) {
        if server.leave(STOP_TIMEOUT).await {
            self.send_control(context, server, &["reload-config"]).await;
            self.send_control(context, server, &["close-share", &self.name]).await;
        }
    }

    /// Succeeds if the server accepts connections on any of its addresses. The others may belong to other subnets.
    async fn probe(&self, context: &Context) -> Result<(), ProbeError> {
        // `read` has made sure that there is an address.
        let mut result = Ok(());
        for address in &self.addresses {
            let target = ProbeTarget { host: address.to_string(), port: PORT, path: None };
            result = context.probes().probe(&target, PROBE_TIMEOUT).await;
            if result.is_ok() {
                break;
            }
        }
        result
    }

    pub(crate) async fn check(&self, context: &Context) -> Result<(), Failure> {
        self.probe(context).await.map_err(|why| Failure::failed(format!("smbd does not answer: {why}")))
    }

    /// Sends a command with `smbcontrol`. A failure is only logged, because `smbd` notices changes by itself within a
    /// minute.
    async fn send_control(&self, context: &Context, server: &dyn SharedProgram, args: &[&str]) {
        let Some(program) = find_program("smbcontrol") else { return };
        let configuration = format!("--configfile={}", self.configuration().display());
        let arguments = [&[configuration.as_str(), "smbd"], args].concat();
        let command = ProcessCommand::new(program.display(), arguments);
        let result = short_command::run(context, command, CONTROL_TIMEOUT).await;
        if let Err(why) = result
            // The other shares may be stopping the server right now.
            && server.exited_within(STOP_TIMEOUT).await.is_none()
        {
            context.log(Stream::Host, &format!("could not send {} to smbd: {why}", args.join(" ")));
        }
    }

    /// `smbd` runs as root, and trusts what it finds in them.
    async fn create_directories(&self, context: &Context) -> Result<(), Failure> {
        let databases = DIRECTORIES.map(|(_, name, mode)| (self.state.join(name), mode));
        let directories = [(self.directory.clone(), 0o755)].into_iter().chain(databases);
        let checks = directories.map(|(path, mode)| (path.display().to_string(), PathCheck::OwnDirectory(mode)));
        context.disks().check_paths(context, checks.collect()).await
    }

    /// Returns the `[global]` section, which applies to all shares of the group.
    fn global_section(&self) -> Result<String, ConfigError> {
        let addresses: Vec<String> = self.addresses.iter().map(ToString::to_string).collect();
        let mut lines = vec![
            format!("netbios name = {}", self.server_name),
            format!("interfaces = {}", addresses.join(" ")),
            "bind interfaces only = yes".into(),
            format!("smb ports = {PORT}"),
            "disable netbios = yes".into(),
            format!("passdb backend = tdbsam:{PASSWORD_DATABASE}"),
            "map to guest = Bad User".into(),
            "load printers = no".into(),
            "printcap name = /dev/null".into(),
            "disable spoolss = yes".into(),
        ];
        lines.extend(DIRECTORIES.map(|(setting, name, _)| format!("{setting} = {}", self.state.join(name).display())));
        lines.push(format!("include = {ADMIN_SETTINGS}"));
        let section = write_section("global", &lines)?;
        Ok(format!("# Made by quorate for each start. What every node is to add is in {ADMIN_SETTINGS}.{section}"))
    }
}

pub(crate) fn state_directory(start: &Start) -> Result<Option<PathBuf>, ConfigError> {
    match start.text(STATE_DIRECTORY).trim() {
        "" => Ok(None),
        given if given.starts_with('/') && !given.contains(|c: char| c.is_control() || c == '%') => {
            Ok(Some(given.into()))
        }
        given => Err(ConfigError::invalid(format!(
            "StateDirectory is `{}`, but has to begin with /, and be one line without %",
            given.escape_debug()
        ))),
    }
}

/// Returns the addresses that are set, or else those of the group as this node serves them.
fn listen_addresses(context: &Context) -> Result<Vec<IpAddr>, ConfigError> {
    let providers = providers(&context.start);
    let parse =
        |text: &String| text.trim().parse().map_err(|source| ConfigError::Address { text: text.clone(), source });
    let addresses: Vec<IpAddr> = match providers.is_empty() {
        true => context.start.list(FILE_SHARE_ADDRESSES).iter().map(parse).collect::<Result<_, _>>()?,
        false => providers.iter().filter_map(|(id, known)| context.names().served(&[*id]).pop().or(*known)).collect(),
    };
    match (addresses.is_empty(), providers.is_empty()) {
        (false, _) => Ok(addresses),
        (true, true) => Err(ConfigError::invalid("its group has no IP Address through which clients could reach it")),
        (true, false) => Err(ConfigError::invalid(
            "the IP Address of its group has no address yet; with DHCP, the share has to depend on that resource",
        )),
    }
}

/// Fails if the SMB port is already in use. By default the machine's own Samba listens on every address, and would
/// answer in place of the group's.
fn check_port(addresses: &[IpAddr]) -> Result<(), Failure> {
    let is_in_use = |address: &&IpAddr| {
        TcpListener::bind((**address, PORT)).is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
    };
    match addresses.iter().find(is_in_use) {
        None => Ok(()),
        Some(address) => Err(Failure::failed(format!(
            "another program listens on port {PORT} of {address}; stop the machine's own Samba with `systemctl disable --now smbd` (Red Hat: smb)"
        ))),
    }
}

pub(crate) fn exit_failure(exit: Exit) -> Failure {
    Failure::failed(format!("smbd {exit}; quorate resource log shows its output"))
}

/// Derives a NetBIOS name of at most 15 letters, digits and hyphens.
fn net_bios_name(name: &str) -> String {
    let name = name.split('.').next().unwrap_or_default();
    let filtered = name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').take(15);
    match filtered.collect::<String>().trim_matches('-') {
        "" => "QUORATE".into(),
        filtered => filtered.to_ascii_uppercase(),
    }
}

/// Returns the share's path, which must not contain `%`: Samba would expand `%U` and similar variables and serve a
/// different directory.
fn literal_path(start: &Start) -> Result<&str, ConfigError> {
    let path = shared_path(start)?;
    match path.contains('%') {
        false => Ok(path),
        true => Err(ConfigError::invalid(format!(
            "Path is `{path}`, but Samba cannot serve a directory with a % in its path"
        ))),
    }
}

/// Returns the share's section of the configuration.
fn section(name: &str, start: &Start) -> Result<String, ConfigError> {
    let yes_or_no = |yes: bool| if yes { "yes" } else { "no" };
    let flags = start.dword(SHARE_FLAGS, 0);
    let caching = match flags & CACHING {
        0x10 => "documents",
        0x20 => "programs",
        0x30 => "disable",
        _ => "manual",
    };
    let mut lines = vec![
        format!("path = {}", literal_path(start)?),
        format!("read only = {}", yes_or_no(start.dword(READ_ONLY, 0) == 1)),
        format!("csc policy = {caching}"),
    ];
    if !start.text(REMARK).is_empty() {
        lines.push(format!("comment = {}", start.text(REMARK)));
    }
    if let Some(count) = limit::from_number(start.dword(MAX_USERS, limit::NONE)) {
        lines.push(format!("max connections = {count}"));
    }
    if flags & ACCESS_BASED_LISTS != 0 {
        lines.push("hide unreadable = yes".into());
    }
    if flags & ENCRYPTED != 0 {
        lines.push("smb encrypt = required".into());
    }
    if !start.list(CLIENTS).is_empty() {
        lines.push(format!("hosts allow = {}", start.list(CLIENTS).join(" ")));
    }
    for option in start.list(OPTIONS) {
        match option.contains('=') && !option.trim_start().starts_with('[') {
            true => lines.push(option.trim().to_owned()),
            false => {
                return Err(ConfigError::invalid(format!(
                    "Options contains `{option}`, which is not NAME = VALUE; type a comma in a value as \\,"
                )));
            }
        }
    }
    write_section(name, &lines)
}

/// Writes every section of smb.conf. The format has no escapes, so what would not stay on its line is refused.
fn write_section(name: &str, lines: &[String]) -> Result<String, ConfigError> {
    if let Some(line) = lines.iter().find(|line| line.contains(char::is_control)) {
        return Err(ConfigError::invalid(format!("`{}` has to be one line", line.escape_debug())));
    }
    if let Some(line) = lines.iter().find(|line| line.trim_end().ends_with('\\')) {
        return Err(ConfigError::invalid(format!(
            "`{line}` cannot end with a backslash: Samba would treat the next setting as part of it"
        )));
    }
    Ok(format!("\n[{name}]\n\t{}\n", lines.join("\n\t")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Value;

    fn start(properties: &[(&str, Value)]) -> Start {
        crate::fixture::start("File Share", properties)
    }

    fn text(text: &str) -> Value {
        Value::Sz(text.into())
    }

    #[test]
    fn share_properties_become_a_section() {
        let path = ("Path", text("/srv/data"));
        assert_eq!(
            section("Data", &start(std::slice::from_ref(&path))).unwrap(),
            "\n[Data]\n\tpath = /srv/data\n\tread only = no\n\tcsc policy = manual\n"
        );
        let all = [
            path,
            ("ReadOnly", Value::Dword(1)),
            ("ShareFlags", Value::Dword(0x8830)),
            ("MaxUsers", Value::Dword(5)),
            ("Clients", Value::MultiSz(vec!["10.0.0.0/24".into(), "ada".into()])),
            ("Options", Value::MultiSz(vec!["valid users = @staff".into()])),
        ];
        let lines = section("Data", &start(&all)).unwrap();
        for line in [
            "read only = yes",
            "csc policy = disable",
            "max connections = 5",
            "hide unreadable = yes",
            "smb encrypt = required",
            "hosts allow = 10.0.0.0/24 ada",
            "valid users = @staff",
        ] {
            assert!(lines.contains(&format!("\n\t{line}\n")), "{line}: {lines}");
        }
    }

    #[test]
    fn properties_cannot_escape_the_section() {
        let path = ("Path", text("/srv"));
        for bad in [
            ("Remark", text("a\n[global]")),
            ("Options", Value::MultiSz(vec!["[global]".into()])),
            ("Options", Value::MultiSz(vec!["[x] = y".into()])),
            ("Options", Value::MultiSz(vec!["guest ok".into()])),
            ("Remark", text("C:\\old\\ ")),
            ("Options", Value::MultiSz(vec!["comment = x\\".into()])),
        ] {
            assert!(section("Data", &start(&[path.clone(), bad.clone()])).is_err(), "{bad:?}");
        }
        for bad in ["srv", "/srv/%U", "/srv/x\\"] {
            assert!(section("Data", &start(&[("Path", text(bad))])).is_err(), "{bad}");
        }
    }

    #[test]
    fn netbios_names_are_valid_for_clients() {
        assert_eq!(net_bios_name("files.example.org"), "FILES");
        assert_eq!(net_bios_name("Größe 2 with a long name"), "GRE2WITHALONGNA");
        assert_eq!(net_bios_name("Ä"), "QUORATE");
    }
}

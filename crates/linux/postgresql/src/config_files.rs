//! Generates the server's configuration around the administrator's files.

use crate::Config;
use crate::data_directory::{read_if_present, write, write_durably};
use crate::error::Result;
use crate::password_file::PASSWORD_FILE;
use crate::server::Mode;
use crate::slots::slot_name;
use base64::prelude::{BASE64_STANDARD, Engine};
use replication::Node;
use replication::request::Assignment;
use replication::streaming::Quorum;
use resource_schema::types::postgresql::parse_setting;
use std::path::{Path, PathBuf};

pub(crate) const REPLICATION_USER: &str = "quorate_replication";
/// The name of a standby that streams without confirming anything, such as one that is not consistent yet.
pub(crate) const RECOVERY_NAME: &str = "quorate_recovery";
/// No standby has this name, so that commits wait unless the record says otherwise.
const NOBODY: &str = "quorate_nobody";
const DEFAULT_SOCKET_DIRECTORY: &str = "/var/run/postgresql";

/// The administrator's files and the property Settings override these.
const DEFAULTS: [(&str, &str); 6] = [
    ("max_replication_slots", "32"),
    ("max_slot_wal_keep_size", "10GB"),
    ("wal_keep_size", "128MB"),
    ("wal_receiver_timeout", "10s"),
    ("wal_retrieve_retry_interval", "1s"),
    ("wal_sender_timeout", "10s"),
];

/// These are on the command line, which not even ALTER SYSTEM overrides.
const FIXED: [&str; 5] = [
    "fsync=on",
    "full_page_writes=on",
    // A primary that restarted by itself would show commits that no standby has.
    "restart_after_crash=off",
    "ssl=on",
    "wal_log_hints=on",
];

/// A replica gets its log only from other replicas, and replays all of it, whatever an earlier restore has left in its files.
const NO_ARCHIVE_RECOVERY: [&str; 8] = [
    "recovery_min_apply_delay=0",
    "recovery_target=",
    "recovery_target_lsn=",
    "recovery_target_name=",
    "recovery_target_time=",
    "recovery_target_timeline=latest",
    "recovery_target_xid=",
    "restore_command=",
];

/// Nothing of a restored database reaches the archive until an administrator has accepted it.
const RESTORE: [&str; 3] = ["archive_command=", "listen_addresses=", "recovery_target_action=promote"];

/// With these, PostgreSQL 17 and later copy logical slots to the standbys.
const SLOT_SYNCHRONIZATION: [(&str, &str); 2] = [("hot_standby_feedback", "on"), ("sync_replication_slots", "on")];

pub(crate) const ALTER_SYSTEM_FILE: &str = "postgresql.auto.conf";
pub(crate) const LAST_WORKING_FILE: &str = "last-working.conf";
/// Has the path of the administrator's pg_hba.conf.
pub(crate) const RULES_POINTER_FILE: &str = "hba-file";

/// What the main file has besides the settings of the role.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Variant {
    /// It includes the last configuration that worked, instead of the administrator's file and the property Settings.
    pub is_last_working: bool,
    pub synchronizes_slots: bool,
    /// Segments have hard links in the backlog of the archive.
    pub has_backlog: bool,
}

/// The settings that change with the server's role.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct RoleSettings {
    pub primary_conninfo: String,
    pub slot: String,
    pub standby_names: String,
    /// Logical replication gets nothing that these slots' standbys lack, because a failover could take it back.
    pub standby_slots: String,
}

impl RoleSettings {
    pub fn detached() -> RoleSettings {
        RoleSettings {
            primary_conninfo: String::new(),
            slot: String::new(),
            standby_names: NOBODY.into(),
            standby_slots: String::new(),
        }
    }

    pub fn primary(quorum: &Quorum, term: u64) -> RoleSettings {
        let names = Vec::from_iter(quorum.standbys.iter().map(|node| standby_name(*node, term)));
        let standby_names = match quorum.required {
            0 => String::new(),
            required if required > names.len() => NOBODY.into(),
            required => format!("ANY {required} ({})", names.join(", ")),
        };
        let standby_slots = Vec::from_iter(quorum.standbys.iter().map(|node| slot_name(*node))).join(",");
        RoleSettings { standby_names, standby_slots, ..RoleSettings::detached() }
    }
}

/// With the term in its name, a standby confirms nothing to any other primary than the one it was told to follow.
pub(crate) fn standby_name(node: Node, term: u64) -> String {
    format!("quorate_{node}_{term}")
}

/// Quotes a value for postgresql.conf or a connection string.
pub(crate) fn quote(value: &str) -> String {
    format!("'{}'", value.replace('\\', "\\\\").replace('\'', "\\'"))
}

pub(crate) fn lines<'a>(settings: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    settings
        .into_iter()
        .flat_map(|(name, value)| [name.into(), " = ".into(), quote(value).replace('\n', "\\n"), "\n".into()])
        .collect::<Vec<String>>()
        .concat()
}

pub(crate) fn settings_text(settings: &[String]) -> String {
    lines(settings.iter().filter_map(|item| parse_setting(item)))
}

impl Config {
    pub(crate) fn local_file(&self, name: &str) -> String {
        self.local_directory().join(name).display().to_string()
    }

    /// Channel binding authenticates the server by the password, so any certificate will do.
    /// libpq verifies the certificate whenever `sslrootcert` exists, so that is a path that cannot exist.
    pub(crate) fn conninfo(&self, assignment: &Assignment, application: &str) -> String {
        format!(
            "host={} port={} user={REPLICATION_USER} dbname=postgres passfile={} application_name={application} sslmode=require \
             sslrootcert=/dev/null/none channel_binding=require gssencmode=disable connect_timeout=2 keepalives_idle=5 \
             keepalives_interval=1",
            quote(&assignment.upstream_hosts.join(",")),
            assignment.context.upstream_port.unwrap_or(self.port),
            quote(&self.local_file(PASSWORD_FILE)),
        )
    }

    pub(crate) fn create_certificate(&self) -> Result<()> {
        let directory = self.local_directory();
        if directory.join("server.crt").exists() {
            return Ok(());
        }
        let pem = |label: &str, der: &[u8]| {
            let body = Vec::from_iter(der.chunks(48).map(|line| BASE64_STANDARD.encode(line))).join("\n");
            format!("-----BEGIN {label}-----\n{body}\n-----END {label}-----\n")
        };
        let identity = rcgen::generate_simple_self_signed(["localhost".to_owned()])?;
        write_durably(&directory.join("server.key"), &pem("PRIVATE KEY", &identity.signing_key.serialize_der()))?;
        write_durably(&directory.join("server.crt"), &pem("CERTIFICATE", identity.cert.der()))
    }

    pub(crate) fn fixed_settings(&self, mode: Mode, version: u32) -> Vec<String> {
        let may_use_default = self.has_default_socket
            && rustix::fs::access(DEFAULT_SOCKET_DIRECTORY, rustix::fs::Access::WRITE_OK).is_ok();
        let default_socket = if may_use_default { format!(",{DEFAULT_SOCKET_DIRECTORY}") } else { String::new() };
        let own = [
            format!("config_file={}", self.local_file("postgresql.conf")),
            format!("data_directory={}", self.data_directory.display()),
            format!("external_pid_file={}", self.local_file("pid")),
            format!("hba_file={}", self.local_file("pg_hba.conf")),
            format!("port={}", self.port),
            format!("unix_socket_directories=\"{}\"{default_socket}", self.local_directory().display()),
        ];
        let mut fixed = FIXED.to_vec();
        fixed.push(if matches!(mode, Mode::Standby | Mode::Primary) { "hot_standby=on" } else { "hot_standby=off" });
        fixed.extend(if mode == Mode::Restore { &RESTORE[..] } else { &NO_ARCHIVE_RECOVERY });
        fixed.extend((mode == Mode::Restore && version >= 15).then_some("archive_library="));
        fixed.extend((version < 16).then_some("promote_trigger_file="));
        own.into_iter().chain(fixed.into_iter().map(String::from)).collect()
    }

    /// Debian keeps the configuration of /var/lib/postgresql/15/main in /etc/postgresql/15/main.
    pub(crate) fn administrators_file(&self) -> PathBuf {
        let own = self.data_directory.join("postgresql.conf");
        let debian =
            own.strip_prefix("/var/lib").ok().filter(|_| !own.exists()).map(|rest| Path::new("/etc").join(rest));
        self.config_file.clone().or(debian).unwrap_or(own)
    }

    pub(crate) fn write_main_file(&self, role: &RoleSettings, variant: Variant) -> Result<()> {
        let managed = [
            ("primary_conninfo", &*role.primary_conninfo),
            ("primary_slot_name", &role.slot),
            ("synchronous_standby_names", &role.standby_names),
        ];
        self.remove_overrides(&managed.map(|(name, _)| name))?;
        let (certificate, key) = (self.local_file("server.crt"), self.local_file("server.key"));
        let mut text = lines(DEFAULTS.into_iter().chain([("ssl_cert_file", &*certificate), ("ssl_key_file", &key)]));
        if variant.synchronizes_slots {
            text +=
                &lines(SLOT_SYNCHRONIZATION.into_iter().chain([("synchronized_standby_slots", &*role.standby_slots)]));
        }
        text += &match variant.is_last_working {
            true => lines([("listen_addresses", "*"), ("include", LAST_WORKING_FILE)]),
            false => self.includes(),
        };
        // A reader's query must not hold up the replay that a failover waits for.
        let delays = [("max_standby_archive_delay", "0"), ("max_standby_streaming_delay", "0")]
            .into_iter()
            .filter(|_| role.primary_conninfo.is_empty());
        text += &lines(managed.into_iter().chain(delays).chain(variant.has_backlog.then_some(("wal_recycle", "off"))));
        write(&self.local_directory().join("postgresql.conf"), &format!("# Generated by Quorate.\n{text}"))
    }

    /// Returns the lines that include the administrator's file and the property Settings.
    pub(crate) fn includes(&self) -> String {
        let file = self.administrators_file();
        lines([
            ("include", &*file.to_string_lossy()),
            ("listen_addresses", "*"),
            ("include_if_exists", "settings.conf"),
        ])
    }

    /// The file of ALTER SYSTEM is read last, and `pg_rewind` copies it from the primary.
    pub(crate) fn remove_overrides(&self, names: &[&str]) -> Result<()> {
        let path = self.data_directory.join(ALTER_SYSTEM_FILE);
        let old = read_if_present(&path)?;
        let is_override = |line: &str| names.iter().any(|name| line.trim_start().to_lowercase().starts_with(name));
        let new: String = old.split_inclusive('\n').filter(|line| !is_override(line)).collect();
        if new == old { Ok(()) } else { write_durably(&path, &new) }
    }

    pub(crate) fn client_rules(&self, from_property: &[String]) -> Result<String> {
        // While it is not known which file has them, none of the administrator's rules holds.
        let file = read_if_present(&self.local_directory().join(RULES_POINTER_FILE))?;
        let from_file = if file.is_empty() { file } else { read_if_present(file.as_ref())? };
        // The empty line keeps a final backslash from swallowing the first of them.
        Ok(from_property.join("\n") + "\n\n" + &from_file)
    }

    pub(crate) fn write_hba_file(&self, client_rules: &str) -> Result<()> {
        let text = format!(
            "# Generated by Quorate.\n\
             local postgres,template1,replication \"{}\" peer\n\
             hostssl postgres,replication {REPLICATION_USER} all scram-sha-256\n\
             host all,replication {REPLICATION_USER} all reject\n{client_rules}",
            self.user
        );
        write(&self.local_directory().join("pg_hba.conf"), &text)
    }
}

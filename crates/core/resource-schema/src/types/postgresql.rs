//! `PostgreSQL Replica`: one server of a database with streaming replication. It runs as copies.

use crate::built_in::BuiltInType;
use crate::declarations::{Data, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::Range::Within;
use model::property::row::{dword, list, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(BIN_DIRECTORY, "the directory of PostgreSQL's programs; if empty, they are searched for"),
        list(CLIENT_AUTHENTICATION, "lines for pg_hba.conf, which come before those of that file"),
        text(CONFIG_FILE, "postgresql.conf; if empty, the one in the data directory, or else Debian's"),
        text(DATA_DIRECTORY, "the data directory on each node; {node} stands for the node's name").required(),
        dword(
            RESPONSE_TIMEOUT,
            10_000,
            Within(1_000, 3_600_000),
            "the server has failed if it does not respond for this long, and its disk or port after half of it",
        )
        .unit("ms"),
        dword(
            REPLAY_LAG_MAX,
            30_000,
            Within(0, 86_400_000),
            "a standby whose replay lags by more gets no read address and no switchover; 0 for no limit",
        )
        .unit("ms"),
        dword(
            MINIMUM_STANDBYS,
            1,
            Within(0, 63),
            "commits wait while fewer standbys are streaming; with 0, the primary continues alone",
        ),
        dword(PORT, 5432, Within(1, 65_535), "the TCP port of the server"),
        text(REPLICATION_PASSWORD, "the password with which the replicas authenticate each other").required(),
        list(SETTINGS, "lines for postgresql.conf, as NAME=VALUE"),
        text(SUPERUSER_PASSWORD, "the superuser's password in a new database"),
        dword(SYNCHRONOUS_STANDBYS, 1, Within(1, 63), "the number of standbys that confirm each commit"),
        text(USER, "the user who runs the server and is its superuser; if empty, postgres"),
    ],
    optional: &[
        dword(EMPTY_UNLOGGED_TABLES, 0, Within(0, 1), "a switchover may empty unlogged tables that have rows"),
        dword(LEAVE_SLOTS, 0, Within(0, 1), "a switchover may leave replication slots behind that cannot follow"),
    ],
    reconfigurable: &[CLIENT_AUTHENTICATION, MINIMUM_STANDBYS, REPLAY_LAG_MAX, SETTINGS, SYNCHRONOUS_STANDBYS],
    can_be_copied: true,
    ..BuiltInType::new("PostgreSQL Replica", "postgresql-replica", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::BelowHost,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::PROCESSES],
    },
    data: Data::Directory(DATA_DIRECTORY),
    secrets: SecretRule {
        place: SecretPlace::Properties(&[REPLICATION_PASSWORD, SUPERUSER_PASSWORD]),
        command_lines: &[],
        harmless: &["BinDirectory", "ConfigFile", "DataDirectory", "User"],
    },
    serving: Serving::BuiltIn(
        "its disks take writes, a commit is confirmed, and the standbys reach it where clients do",
    ),
};

pub const BIN_DIRECTORY: &str = "BinDirectory";
pub const CLIENT_AUTHENTICATION: &str = "ClientAuthentication";
pub const CONFIG_FILE: &str = "ConfigFile";
pub const DATA_DIRECTORY: &str = "DataDirectory";
pub const RESPONSE_TIMEOUT: &str = "HealthCheckTimeout";
pub const LEAVE_SLOTS: &str = "LeaveSlots";
pub const EMPTY_UNLOGGED_TABLES: &str = "EmptyUnloggedTables";
pub const NODE_PLACEHOLDER: &str = "{node}";
pub const MINIMUM_STANDBYS: &str = "MinimumStandbys";
pub const PORT: &str = "Port";
pub const REPLAY_LAG_MAX: &str = "MaximumReplayLag";
pub const REPLICATION_PASSWORD: &str = "ReplicationPassword";
pub const SETTINGS: &str = "Settings";
pub const SUPERUSER_PASSWORD: &str = "SuperuserPassword";
pub const SYNCHRONOUS_STANDBYS: &str = "SynchronousStandbys";
pub const USER: &str = "User";

/// The subcommand of the process that supervises a server, and the line that it keeps printing once it is ready.
pub const SUPERVISOR_COMMAND: &str = "resource-postgresql";
pub const HEARTBEAT_LINE: &str = "alive";
/// Begins the line with the reason for which that process exits.
pub const ERROR_PREFIX: &str = "failed: ";

/// Settings on which the safety of commits depends, or that other properties determine.
pub const MANAGED_SETTINGS: &[&str] = &[
    "config_file",
    "data_directory",
    "external_pid_file",
    "fsync",
    "full_page_writes",
    "hba_file",
    "hot_standby",
    "port",
    "primary_conninfo",
    "primary_slot_name",
    "promote_trigger_file",
    "recovery_min_apply_delay",
    "recovery_target_timeline",
    "restart_after_crash",
    "restore_command",
    "ssl",
    "synchronous_commit",
    "synchronous_standby_names",
    "unix_socket_directories",
    "wal_log_hints",
];

/// Returns the data directory of the replica on a node.
pub fn data_directory(start: &crate::Start, node: &str) -> std::path::PathBuf {
    start.text(DATA_DIRECTORY).trim().replace(NODE_PLACEHOLDER, node).into()
}

/// Splits an item of [`SETTINGS`] into its name and its value. Returns `None` if it is malformed or managed.
pub fn parse_setting(item: &str) -> Option<(&str, &str)> {
    let (name, value) = item.split_once('=').map(|(name, value)| (name.trim(), value.trim()))?;
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.'));
    let unquoted = value.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\'')).unwrap_or(value);
    let is_safe = name.eq_ignore_ascii_case("synchronous_commit") && ["on", "remote_apply"].contains(&unquoted);
    let is_managed = !is_safe && MANAGED_SETTINGS.iter().any(|managed| managed.eq_ignore_ascii_case(name));
    (is_name && !is_managed && !value.contains(char::is_control)).then_some((name, unquoted))
}

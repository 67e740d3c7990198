//! PostgreSQL as a Generic Application: all that it starts ends with the lease, so that another node need not wait for anything, which it would
//! have to with an OCF agent.
//!
//! Each node finds its server by the version of the data directory: Debian has the programs of several versions beside each other, and so have the
//! packages of PostgreSQL for Red Hat.

use super::assignment;
use crate::args::properties::Assignment;
use crate::args::workloads::role::Database;
use model::shell_word;

const FIND_BINARIES: &str = "v=$(cat PG_VERSION) && PATH=/usr/lib/postgresql/$v/bin:/usr/pgsql-$v/bin:$PATH";
/// On Debian the settings are not with the data.
const FIND_CONFIG: &str = "c=postgresql.conf && { [ -e $c ] || c=/etc/postgresql/$v/main/postgresql.conf; }";
/// The postmaster.pid of a server begins with its process id; where it listens stands there too: a line with its port, and one with the folder of its
/// socket. Another resource may have the data directory in use, and its server would answer.
const HEALTH_CHECK: &str = concat!(
    r#"grep -qzxF "QUORATE_RESOURCE_ID=$QUORATE_RESOURCE_ID" "/proc/$(sed -n 1p postmaster.pid)/environ" && "#,
    r#"pg_isready --quiet --host="$(sed -n 5p postmaster.pid)" --port="$(sed -n 4p postmaster.pid)""#,
);

pub(super) fn properties(database: &Database) -> Vec<Assignment> {
    let data = database.data.as_ref().or(database.role.mount.as_ref()).map_or("", String::as_str);
    let settings = database.config.as_ref().map_or(FIND_CONFIG.to_owned(), |file| format!("c={}", shell_word(file)));
    let addresses: Vec<String> = database.clients.address.iter().map(|own| own.address.to_string()).collect();
    let listen = match addresses.is_empty() {
        true => String::new(),
        false => format!(" -c listen_addresses=localhost,{}", addresses.join(",")),
    };
    let start = format!(
        "{FIND_BINARIES} && {settings} && exec postgres -D \"$PWD\" -c data_directory=\"$PWD\" -c config_file=\"$c\"{listen}"
    );
    vec![
        assignment("CommandLine", &start),
        assignment("CurrentDirectory", data),
        assignment("Shell", "/bin/sh"),
        assignment("User", "postgres"),
        assignment("HealthCheck", &format!("{FIND_BINARIES} && {HEALTH_CHECK}")),
        // SIGTERM would wait for the last client to go.
        assignment("StopSignal", "SIGINT"),
        assignment("TerminateDelay", "60000"),
    ]
}

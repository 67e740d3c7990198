//! Plans PostgreSQL as a Generic Application. All of its processes then stop with the lease, so another node can take
//! over without the wait that an OCF agent would require.
//!
//! Each node picks the server binaries by the version of the data directory, since both Debian and PostgreSQL's Red Hat
//! packages install several versions side by side.

use super::assignment;
use crate::args::properties::Assignment;
use crate::args::workloads::role::Database;
use model::shell_word;

const FIND_BINARIES: &str = "v=$(cat PG_VERSION) && PATH=/usr/lib/postgresql/$v/bin:/usr/pgsql-$v/bin:$PATH";
/// On Debian, the configuration is not in the data directory.
const FIND_CONFIG: &str = "c=postgresql.conf && { [ -e $c ] || c=/etc/postgresql/$v/main/postgresql.conf; }";
/// Health check. postmaster.pid holds the server's pid on line 1, its port on line 4 and its socket directory on
/// line 5. The check first verifies that the server belongs to this resource, because another resource may be using the
/// data directory, and its server would respond.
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
        // SIGTERM would wait for the last client to disconnect.
        assignment("StopSignal", "SIGINT"),
        assignment("TerminateDelay", "60000"),
    ]
}

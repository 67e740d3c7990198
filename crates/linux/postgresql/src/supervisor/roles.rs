//! Repairs the two roles without which no replica could start or stream. A dump of roles, for example, overwrites them.

use super::Supervisor;
use super::primary::State;
use crate::config_files::REPLICATION_USER;
use crate::connection::Connection;
use crate::error::Result;

const REWIND_FUNCTIONS: [&str; 4] = [
    "pg_ls_dir(text, boolean, boolean)",
    "pg_stat_file(text, boolean)",
    "pg_read_binary_file(text)",
    "pg_read_binary_file(text, bigint, bigint, boolean)",
];
/// The defaults of the database `postgres` must not break the queries of other replicas. Each has its first version.
const NEUTRAL_SETTINGS: [(u32, &str); 4] = [
    (0, "statement_timeout = 0"),
    (0, "search_path = pg_catalog"),
    (17, "event_triggers = off"),
    (17, "transaction_timeout = 0"),
];

impl Supervisor {
    pub(super) async fn repair_roles(&self, connection: &Connection) -> Result<()> {
        if self.primary.as_ref().and_then(State::timeline).is_none() {
            return Ok(());
        }
        if !connection.row("SELECT rolcanlogin FROM pg_roles WHERE rolname = current_user").await?.is_true(0) {
            eprintln!(
                "letting the role {} log in again; ClientAuthentication can bar it from the network",
                self.config.user
            );
            connection.rows("ALTER ROLE CURRENT_USER LOGIN").await?;
        }
        self.repair_replication_role(connection).await?;
        grant_functions(connection).await
    }

    /// Changes only what belongs to the whole server, for which PostgreSQL fires no event trigger.
    pub(super) async fn repair_replication_role(&self, connection: &Connection) -> Result<()> {
        let query = format!(
            "SELECT rolpassword, rolcanlogin AND rolreplication AND rolconnlimit = -1
                 AND coalesce(rolvaliduntil, 'infinity') = 'infinity' AND has_database_privilege(oid, 'postgres', 'CONNECT')
             FROM pg_authid WHERE rolname = '{REPLICATION_USER}'"
        );
        let create = match connection.rows(&query).await?.first() {
            Some(role) if role.text(0) == self.password_verifier && role.is_true(1) => return Ok(()),
            Some(_) => String::new(),
            None => format!("CREATE ROLE {REPLICATION_USER};"),
        };
        let settings = NEUTRAL_SETTINGS.iter().filter(|(since, _)| self.version >= *since);
        let settings = String::from_iter(settings.map(|(_, it)| format!("ALTER ROLE {REPLICATION_USER} SET {it};")));
        let statements = format!(
            "{create} ALTER ROLE {REPLICATION_USER} LOGIN REPLICATION CONNECTION LIMIT -1 VALID UNTIL 'infinity' PASSWORD '{}';
             {settings} GRANT CONNECT ON DATABASE postgres TO {REPLICATION_USER}",
            self.password_verifier
        );
        connection.rows(&statements).await.map(drop)
    }
}

/// Without these rights, a replica takes a base backup where a rewind would do.
async fn grant_functions(connection: &Connection) -> Result<()> {
    let query = format!(
        "SELECT bool_and(has_function_privilege('{REPLICATION_USER}', name, 'EXECUTE')) FROM unnest(ARRAY['{}']) AS name",
        REWIND_FUNCTIONS.join("', '")
    );
    if connection.row(&query).await?.is_true(0) {
        return Ok(());
    }
    connection
        .rows(&format!("GRANT EXECUTE ON FUNCTION {} TO {REPLICATION_USER}", REWIND_FUNCTIONS.join(", ")))
        .await
        .map(drop)
}

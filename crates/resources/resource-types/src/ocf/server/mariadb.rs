//! The position and the link of a MariaDB server. It numbers its transactions even if the agent does not use that.

use super::{Fields, ServerState, field, fields, parameter, run, setup};
use crate::context::process::ProcessCommand;
use crate::{Context, Failure};
use replication::promotable::Position;

/// The position comes last, so that it has everything that the status calls applied.
const QUERY: &str = "SHOW SLAVE STATUS; SELECT @@gtid_binlog_pos AS Logged, @@gtid_slave_pos AS Applied";
const KILL_ATTEMPTS: usize = 3;
const KILL_STATEMENTS: &str = "SELECT CONCAT('DO 0;', IFNULL(GROUP_CONCAT('KILL ', id, ';' SEPARATOR ''), '')) AS Statements \
    FROM information_schema.processlist \
    WHERE id <> CONNECTION_ID() AND user NOT IN ('system user', 'event_scheduler') AND command NOT LIKE 'Binlog%'";

pub(super) async fn state(context: &Context) -> Result<ServerState, Failure> {
    parse(&query(context, QUERY).await?).ok_or_else(|| Failure::failed("MariaDB has not told its position"))
}

/// Has a standby apply what it has received, if somebody has stopped that. With both of its threads stopped, the server
/// would delete those commits at the start, to fetch them again.
pub(super) async fn resume_applying(context: &Context) -> Result<(), Failure> {
    let status = query(context, QUERY).await?;
    let is_stopped = |thread| field(&status, thread) == "No";
    if is_stopped("Slave_SQL_Running") && !is_stopped("Slave_IO_Running") {
        query(context, "START SLAVE SQL_THREAD").await?;
    }
    Ok(())
}

/// A lock would keep the agent from making the server read-only, and its client has lost the address by now.
pub(super) async fn disconnect_clients(context: &Context) -> Result<(), Failure> {
    // The statements end at a connection that has just closed by itself.
    let attempt = async || query(context, field(&query(context, KILL_STATEMENTS).await?, "Statements")).await;
    for _ in 1..KILL_ATTEMPTS {
        if attempt().await.is_ok() {
            return Ok(());
        }
    }
    attempt().await.map(drop)
}

async fn query(context: &Context, sql: &str) -> Result<Fields, Failure> {
    let [socket, user, password] =
        [("socket", "/var/run/mysqld/mysqld.sock"), ("replication_user", "root"), ("replication_passwd", "")]
            .map(|(name, default)| parameter(context, name, default));
    let (socket, user) = (format!("--socket={socket}"), format!("--user={user}"));
    let mut words = setup::mariadb_client(context);
    words.extend(["--vertical".into(), socket, user, "--execute".into(), sql.into()]);
    let mut command = ProcessCommand::new(words.remove(0), words);
    command.environment.extend([("MYSQL_PWD".into(), password)]);
    Ok(fields(&run(context, command).await?))
}

fn parse(status: &Fields) -> Option<ServerState> {
    let position = parse_gtids(&[status.get("Logged")?, status.get("Applied")?])?;
    let [is_receiving, is_running] = ["Slave_IO_Running", "Slave_SQL_Running"].map(|it| field(status, it) == "Yes");
    let error = ["Last_SQL_Error", "Last_IO_Error"].map(|it| field(status, it)).into_iter().find(|it| !it.is_empty());
    let link_problem = match field(status, "Master_Host") {
        _ if is_receiving && is_running => None,
        "" => Some("it follows no primary".into()),
        // The text of an error in a statement has the statement, and with it the users' data.
        host if !is_running && error.is_some() => {
            Some(format!("error {} has stopped what it gets from {host}", field(status, "Last_SQL_Errno")))
        }
        host if !is_running => Some(format!("STOP SLAVE has stopped what it gets from {host}")),
        host => Some(error.map_or_else(|| format!("its link to {host} is down"), String::from)),
    };
    let is_idle = field(status, "Slave_SQL_Running_State").contains("has read all relay log");
    // Its own log may have rows that somebody has written there by mistake.
    let applied = parse_gtids(&[field(status, "Applied")])?;
    let received = parse_gtids(&[field(status, "Applied"), field(status, "Gtid_IO_Pos")])?;
    let is_applying = is_running && !is_idle || !position.includes(&received);
    let stuck_at = (!is_running && !applied.includes(&received)).then_some(received);
    Some(ServerState { position, link_problem, is_applying, stuck_at })
}

/// Merges lists of `DOMAIN-SERVER-SEQUENCE`.
fn parse_gtids(lists: &[impl AsRef<str>]) -> Option<Position> {
    let mut position = Position::default();
    for gtid in lists.iter().flat_map(|list| list.as_ref().split_terminator(',')) {
        let (domain, sequence) = (gtid.split('-').next()?.trim().parse().ok()?, gtid.split('-').nth(2)?.parse().ok()?);
        position.0.entry(domain).and_modify(|known| *known = u64::max(*known, sequence)).or_insert(sequence);
    }
    Some(position)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Option<ServerState> {
        parse(&fields(&Vec::from_iter(text.split('|').map(String::from))))
    }

    #[test]
    fn position_has_the_latest_of_each_domain() {
        let state = parsed("Logged: 0-1-9,2-1-4|Applied: 0-2-12").unwrap();
        assert_eq!(state.position, Position([(0, 12), (2, 4)].into()));
        assert_eq!(state.link_problem.as_deref(), Some("it follows no primary"));
        assert!(parsed("Logged: x|Applied:").is_none() && parsed("").is_none());
    }

    #[test]
    fn received_transaction_has_to_be_applied_and_its_text_is_not_shown() {
        let stopped = "Master_Host: n1|Slave_IO_Running: Yes|Slave_SQL_Running: No|Last_SQL_Errno: 1062|\
            Last_SQL_Error: Duplicate entry 'private'|Gtid_IO_Pos: 0-1-10|Logged: 0-1-9|Applied: 0-1-9";
        let state = parsed(stopped).unwrap();
        assert_eq!(state.stuck_at, Some(Position([(0, 10)].into())));
        assert_eq!(state.link_problem.as_deref(), Some("error 1062 has stopped what it gets from n1"));
    }
}

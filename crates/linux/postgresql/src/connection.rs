//! The supervisor's own session with the server, over a Unix socket.

use crate::Config;
use crate::data_directory::{read_if_present, write_durably};
use crate::error::{Error, Result, WithPath};
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::time::sleep;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, NoTls, SimpleQueryMessage, SimpleQueryRow};

/// The session never waits for a standby and fires no trigger, whatever the defaults of the database are.
const OPTIONS: &str = "-c synchronous_commit=local -c search_path=pg_catalog -c statement_timeout=0 -c idle_session_timeout=0 \
    -c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed -c log_statement=none \
    -c log_min_duration_statement=-1 -c lock_timeout=1s -c local_preload_libraries= -c role=none -c lc_messages=C \
    -c idle_in_transaction_session_timeout=0 -c session_replication_role=replica -c exit_on_error=off";
/// A trigger on logins could lock the supervisor out.
const OPTIONS_SINCE_17: &str = "-c event_triggers=off -c transaction_timeout=0";
const NO_LIBRARIES: &str = "-c session_preload_libraries=";

#[derive(Clone)]
pub(crate) struct Endpoint {
    pub socket: PathBuf,
    pub user: String,
    /// The major version of the server.
    pub version: u32,
    pub timeout: Duration,
}

pub(crate) struct Connection {
    client: Client,
    timeout: Duration,
    /// The database `postgres` was dropped, or takes no connections, so this is a session in another one.
    pub is_elsewhere: bool,
}

pub(crate) struct Row(SimpleQueryRow);

/// Like a timeout, but time in which this process is frozen does not count, because the server is frozen with it.
pub(crate) async fn within<T>(limit: Duration, work: impl Future<Output = Result<T>>) -> Result<T> {
    const SLICES: u32 = 20;
    tokio::select! {
        result = work => result,
        () = async { for _ in 0..SLICES { sleep(limit / SLICES).await } } => Err(Error::Unresponsive(limit)),
    }
}

impl Endpoint {
    pub fn new(config: &Config, version: u32) -> Endpoint {
        let socket = config.local_directory().join(format!(".s.PGSQL.{}", config.port));
        Endpoint { socket, user: config.user.clone(), version, timeout: config.response_timeout }
    }

    pub async fn connect(&self) -> Result<Connection> {
        let is_closed =
            |error: &Error| error.has_code(&[SqlState::UNDEFINED_DATABASE, SqlState::OBJECT_NOT_IN_PREREQUISITE_STATE]);
        let mut result = self.connect_to("postgres", NO_LIBRARIES).await;
        if result.as_ref().is_err_and(is_closed) {
            for database in ["template1"].into_iter().chain(read_if_present(&self.databases_file())?.lines()) {
                result =
                    self.connect_to(database, NO_LIBRARIES).await.map(|it| Connection { is_elsewhere: true, ..it });
                if !result.as_ref().is_err_and(is_closed) {
                    break;
                }
            }
        }
        result
    }

    /// Notes a few databases for the day when neither `postgres` nor `template1` is open. Only a session can list them.
    pub async fn remember_databases(&self, connection: &Connection) -> Result<()> {
        let query = "SELECT datname FROM pg_database WHERE datallowconn AND datname NOT IN ('postgres', 'template1')
            ORDER BY oid LIMIT 5";
        let names = String::from_iter(connection.rows(query).await?.iter().flat_map(|row| [row.text(0), "\n"]));
        let file = self.databases_file();
        if read_if_present(&file)? == names { Ok(()) } else { write_durably(&file, &names) }
    }

    fn databases_file(&self) -> PathBuf {
        self.socket.with_file_name("databases")
    }

    /// Opens a session as a client would, or with other `session_preload_libraries`.
    pub async fn try_session(&self, libraries: Option<&str>) -> Result<()> {
        let escaped = |list: &str| list.replace('\\', "\\\\").replace(' ', "\\ ");
        let option = libraries.map(|list| format!("{NO_LIBRARIES}{}", escaped(list))).unwrap_or_default();
        self.connect_to("postgres", &option).await.map(drop)
    }

    async fn connect_to(&self, database: &str, option: &str) -> Result<Connection> {
        let mut config = tokio_postgres::Config::new();
        let newer = if self.version >= 17 { OPTIONS_SINCE_17 } else { "" };
        config
            .user(&self.user)
            .dbname(database)
            .application_name("quorate")
            .options(format!("{OPTIONS} {newer} {option}"));
        let connect = async {
            Ok(config.connect_raw(UnixStream::connect(&self.socket).await.with_path(&self.socket)?, NoTls).await?)
        };
        let (client, connection) = within(self.timeout, connect).await?;
        tokio::spawn(connection);
        Ok(Connection { client, timeout: self.timeout, is_elsewhere: false })
    }

    /// Waits for a response of the postmaster. A refusal, such as for too many connections, is one too.
    pub async fn ping(&self) -> Result<()> {
        match self.connect().await {
            Err(Error::Query(error)) if error.as_db_error().is_some() => Ok(()),
            result => result.map(drop),
        }
    }

    /// Has a session of its own and no timeout, because a checkpoint can take minutes.
    pub async fn checkpoint(self) -> Result<()> {
        Ok(self.connect().await?.client.batch_execute("CHECKPOINT").await?)
    }
}

impl Connection {
    pub fn is_closed(&self) -> bool {
        self.client.is_closed()
    }

    pub async fn rows(&self, query: &str) -> Result<Vec<Row>> {
        let messages = within(self.timeout, async { Ok(self.client.simple_query(query).await?) }).await?;
        Ok(messages
            .into_iter()
            .filter_map(|it| if let SimpleQueryMessage::Row(row) = it { Some(Row(row)) } else { None })
            .collect())
    }

    pub async fn row(&self, query: &str) -> Result<Row> {
        self.rows(query).await?.pop().ok_or(Error::Unexpected("empty result"))
    }
}

impl Row {
    /// NULL is the empty text.
    pub fn text(&self, column: usize) -> &str {
        self.0.get(column).unwrap_or_default()
    }

    pub fn is_true(&self, column: usize) -> bool {
        self.text(column) == "t"
    }

    pub fn number<T: FromStr>(&self, column: usize) -> Result<T> {
        self.text(column).parse().map_err(|_| Error::Unexpected("number"))
    }

    /// NULL is 0, PostgreSQL's invalid LSN.
    pub fn lsn(&self, column: usize) -> Result<u64> {
        match self.text(column) {
            "" => Ok(0),
            text => crate::wal_files::parse_lsn(text).ok_or(Error::Unexpected("LSN")),
        }
    }
}

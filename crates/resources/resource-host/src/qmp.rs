//! Client for the QEMU Machine Protocol and the QEMU guest agent. Each command and each response is one line of JSON.

use resource_types::QmpError;
use std::io;
use std::path::{Path, PathBuf};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines, Take};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

/// Maximum number of bytes read up to and including one response. A list of CPU features takes 10 KB.
const RESPONSE_BYTES_MAX: u64 = 256 * 1024;

/// A QMP connection. QEMU serves only one at a time on each socket.
pub struct QmpConnection {
    socket: PathBuf,
    lines: Lines<BufReader<Take<OwnedReadHalf>>>,
    writing: OwnedWriteHalf,
}

impl QmpConnection {
    pub async fn connect(socket: &Path) -> Result<QmpConnection, QmpError> {
        let connected = UnixStream::connect(socket).await;
        let (reading, writing) = connected.map_err(|error| io_failure(socket, error))?.into_split();
        let lines = BufReader::new(reading.take(RESPONSE_BYTES_MAX)).lines();
        Ok(QmpConnection { socket: socket.to_owned(), lines, writing })
    }

    /// Sends a command and returns the response line. Skips greetings and events.
    pub async fn execute(&mut self, line: &str) -> Result<String, QmpError> {
        self.lines.get_mut().get_mut().set_limit(RESPONSE_BYTES_MAX);
        let failure = |error: io::Error| io_failure(&self.socket, error);
        self.writing.write_all(format!("{line}\n").as_bytes()).await.map_err(failure)?;
        loop {
            match self.lines.next_line().await.map_err(failure)? {
                Some(response) if response.contains("\"return\"") => return Ok(response),
                Some(response) if response.contains("\"error\"") => {
                    return Err(QmpError::Refused { command: line.to_owned(), response });
                }
                Some(_) => {}
                None => return Err(QmpError::Closed { socket: self.socket.clone() }),
            }
        }
    }
}

fn io_failure(socket: &Path, source: io::Error) -> QmpError {
    QmpError::Io { socket: socket.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::probes::NetworkProbes;
    use resource_types::Probes;
    use std::time::Duration;

    #[tokio::test(flavor = "current_thread")]
    async fn commands_are_executed_in_sequence() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("qmp");
        let listener = tokio::net::UnixListener::bind(&socket).unwrap();
        let server = async {
            loop {
                let (connection, _) = listener.accept().await.unwrap();
                let (reading, mut writing) = connection.into_split();
                writing.write_all(b"{\"QMP\": {}}\n").await.unwrap();
                let mut commands = BufReader::new(reading).lines();
                while let Some(line) = commands.next_line().await.unwrap() {
                    let response =
                        if line == "bad" { "{\"error\": {}}\n" } else { "{\"event\": \"X\"}\n{\"return\": {}}\n" };
                    writing.write_all(response.as_bytes()).await.unwrap();
                }
            }
        };
        let client = async {
            let limit = Duration::from_secs(20);
            let response = NetworkProbes::under_lease().qmp_command(&socket, &["a", "b"], limit).await;
            assert_eq!(response.unwrap(), "{\"return\": {}}");
            let refused =
                NetworkProbes::under_lease().qmp_command(&socket, &["a", "bad"], limit).await.unwrap_err().to_string();
            assert!(refused.contains("bad was refused"), "{refused}");
            assert!(
                NetworkProbes::under_lease().qmp_command(&directory.path().join("no"), &["a"], limit).await.is_err()
            );
        };
        tokio::select! { () = client => {}, () = server => unreachable!() }
    }
}

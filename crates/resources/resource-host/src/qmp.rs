//! Talks with QEMU by the QEMU Machine Protocol, or with the agent in one of its guests: a line of JSON for each command, and one for its answer.

use std::io;
use std::path::{Path, PathBuf};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines, Take};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

/// All that it says until it has answered a command. What a processor can do takes 10 KB.
const ANSWER_BYTES_MAX: u64 = 256 * 1024;

/// QEMU has one at a time at each socket.
pub struct Conversation {
    socket: PathBuf,
    said: Lines<BufReader<Take<OwnedReadHalf>>>,
    writing: OwnedWriteHalf,
}

impl Conversation {
    pub async fn begin(socket: &Path) -> Result<Conversation, String> {
        let connected = UnixStream::connect(socket).await;
        let (reading, writing) = connected.map_err(|error| no_answer(socket, &error))?.into_split();
        let said = BufReader::new(reading.take(ANSWER_BYTES_MAX)).lines();
        Ok(Conversation { socket: socket.to_owned(), said, writing })
    }

    /// Answers with the line that has the answer. Greetings and events come between the answers.
    pub async fn ask(&mut self, line: &str) -> Result<String, String> {
        self.said.get_mut().get_mut().set_limit(ANSWER_BYTES_MAX);
        let no_answer = |error: io::Error| no_answer(&self.socket, &error);
        self.writing.write_all(format!("{line}\n").as_bytes()).await.map_err(no_answer)?;
        loop {
            match self.said.next_line().await.map_err(no_answer)? {
                Some(answer) if answer.contains("\"return\"") => return Ok(answer),
                Some(answer) if answer.contains("\"error\"") => return Err(format!("{line} was refused: {answer}")),
                Some(_) => {}
                None => return Err(format!("{} was closed", self.socket.display())),
            }
        }
    }
}

fn no_answer(socket: &Path, error: &io::Error) -> String {
    format!("{} does not answer: {error}", socket.display())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::probes::NetworkProbes;
    use resource_types::Probes;
    use std::time::Duration;

    #[tokio::test(flavor = "current_thread")]
    async fn each_command_is_answered_before_the_next_one() {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("qmp");
        let listener = tokio::net::UnixListener::bind(&socket).unwrap();
        let serving = async {
            loop {
                let (connection, _) = listener.accept().await.unwrap();
                let (reading, mut writing) = connection.into_split();
                writing.write_all(b"{\"QMP\": {}}\n").await.unwrap();
                let mut asked = BufReader::new(reading).lines();
                while let Some(line) = asked.next_line().await.unwrap() {
                    let answer =
                        if line == "bad" { "{\"error\": {}}\n" } else { "{\"event\": \"X\"}\n{\"return\": {}}\n" };
                    writing.write_all(answer.as_bytes()).await.unwrap();
                }
            }
        };
        let asking = async {
            let limit = Duration::from_secs(20);
            let answer = NetworkProbes.command(&socket, &["a", "b"], limit).await;
            assert_eq!(answer.as_deref(), Ok("{\"return\": {}}"));
            let refused = NetworkProbes.command(&socket, &["a", "bad"], limit).await.unwrap_err();
            assert!(refused.contains("bad was refused"), "{refused}");
            assert!(NetworkProbes.command(&folder.path().join("no"), &["a"], limit).await.is_err());
        };
        tokio::select! { () = asking => {}, () = serving => unreachable!() }
    }
}

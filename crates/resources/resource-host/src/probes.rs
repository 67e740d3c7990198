//! Asks over the network whether an application answers: by a connection, or by one HTTP GET of which the first line says it.
//!
//! Only the address that was given is asked: a redirection is an answer like others, and no variable of the environment names a proxy.

use crate::probe_port::ProbePort;
use crate::qmp::Conversation;
use resource_types::{Call, ProbeAnswers, Probes, Question};
use std::io;
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The first line of an answer is not longer.
const STATUS_LINE_BYTES_MAX: u64 = 1024;

pub(crate) struct NetworkProbes;

impl Probes for NetworkProbes {
    fn answer(&self, port: u16) -> Box<dyn ProbeAnswers> {
        Box::new(ProbePort::open(port))
    }

    fn ask<'a>(&'a self, question: &'a Question, limit: Duration) -> Call<'a, Result<(), String>> {
        Box::pin(async move {
            let answer = timeout(limit, ask(question)).await;
            answer.unwrap_or_else(|_| Err(format!("no answer within {} ms", limit.as_millis())))
        })
    }

    fn command<'a>(
        &'a self,
        socket: &'a Path,
        lines: &'a [&'a str],
        limit: Duration,
    ) -> Call<'a, Result<String, String>> {
        Box::pin(async move {
            let answer = timeout(limit, command(socket, lines)).await;
            answer.unwrap_or_else(|_| Err(format!("no answer within {} ms", limit.as_millis())))
        })
    }
}

async fn command(socket: &Path, lines: &[&str]) -> Result<String, String> {
    let mut conversation = Conversation::begin(socket).await?;
    let mut answer = String::new();
    for line in lines {
        answer = conversation.ask(line).await?;
    }
    Ok(answer)
}

async fn ask(question: &Question) -> Result<(), String> {
    let Question { host, port, path } = question;
    let shown = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
    let connected = TcpStream::connect((host.as_str(), *port)).await;
    let mut connection = connected.map_err(|error| format!("{shown} cannot be reached: {error}"))?;
    let Some(path) = path else { return Ok(()) };
    let line = get(&mut connection, &shown, path).await.map_err(|error| format!("{shown} did not answer: {error}"))?;
    match status(&line) {
        Some(200..=299) => Ok(()),
        Some(300..=399) => Err(format!("{shown} answered {}, and is not followed elsewhere", line.trim_end())),
        Some(_) => Err(format!("{shown} answered {}", line.trim_end())),
        None => Err(format!("{shown} does not speak HTTP")),
    }
}

/// The first line of the answer, or as much of it as may be read.
async fn get(connection: &mut TcpStream, host: &str, path: &str) -> io::Result<String> {
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: quorate\r\nAccept: */*\r\nConnection: close\r\n\r\n"
    );
    connection.write_all(request.as_bytes()).await?;
    let mut answer = connection.take(STATUS_LINE_BYTES_MAX);
    let mut line = Vec::new();
    while !line.contains(&b'\n') && answer.read_buf(&mut line).await? > 0 {}
    let end = line.iter().position(|byte| *byte == b'\n').unwrap_or(line.len());
    Ok(String::from_utf8_lossy(&line[..end]).into_owned())
}

/// `HTTP/1.1 200 OK`
fn status(line: &str) -> Option<u16> {
    let mut words = line.split_ascii_whitespace();
    words.next()?.strip_prefix("HTTP/")?;
    words.next()?.parse().ok().filter(|status| (100..600).contains(status))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    /// What a server that says this is taken for. It says it before it has read the whole question, and never closes.
    async fn answered(text: &'static str, path: Option<&str>, limit_ms: u64) -> Result<(), String> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let serving = async {
            let (mut connection, _) = listener.accept().await.unwrap();
            let _ = connection.write_all(text.as_bytes()).await;
            std::future::pending::<()>().await;
        };
        let question = Question { host: "127.0.0.1".into(), port, path: path.map(str::to_owned) };
        let asked = NetworkProbes.ask(&question, Duration::from_millis(limit_ms));
        tokio::select! { answer = asked => answer, () = serving => unreachable!() }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn only_a_good_status_is_good() {
        assert_eq!(answered("HTTP/1.1 204 No Content\r\n\r\n", Some("/"), 20_000).await, Ok(()));
        assert_eq!(answered("HTTP/1.0 200\n", Some("/"), 20_000).await, Ok(()));
        assert_eq!(answered("", None, 20_000).await, Ok(()), "that it listens is enough");
        for (text, why) in [
            ("HTTP/1.1 503 Service Unavailable\r\n", "503 Service Unavailable"),
            ("HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\n", "not followed"),
            ("SSH-2.0-OpenSSH\r\n", "does not speak HTTP"),
            ("HTTP/1.1 999 What\r\n", "does not speak HTTP"),
        ] {
            let refused = answered(text, Some("/"), 20_000).await.unwrap_err();
            assert!(refused.contains(why), "{refused}");
        }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn time_and_length_of_an_answer_are_limited() {
        assert!(answered("HTTP/1.1 200 OK", Some("/"), 50).await.unwrap_err().contains("within 50 ms"));
        let endless: &'static str = Box::leak("x".repeat(100_000).into_boxed_str());
        assert!(answered(endless, Some("/"), 20_000).await.unwrap_err().contains("does not speak HTTP"));
    }

    #[tokio::test(flavor = "current_thread")]
    async fn where_nobody_listens_nobody_answers() {
        let port = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().port();
        let question = Question { host: "127.0.0.1".into(), port, path: None };
        let refused = NetworkProbes.ask(&question, Duration::from_secs(20)).await.unwrap_err();
        assert!(refused.contains("cannot be reached"), "{refused}");
    }
}

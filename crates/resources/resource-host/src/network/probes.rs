//! Network health probes for applications: a TCP connection, or an HTTP GET that is judged by its status line.
//!
//! Only the given address is contacted. Redirects are not followed, and proxy environment variables are ignored.

use crate::lease::timeout::timeout;
use crate::network::probe_port::ProbePort;
use crate::qmp::QmpConnection;
use resource_types::{Call, ProbeError, ProbeResponder, ProbeTarget, Probes, QmpError};
use std::io;
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::watch;

/// Maximum length of an HTTP status line.
const STATUS_LINE_BYTES_MAX: u64 = 1024;
/// Maximum length of all interim responses together.
const RESPONSE_BYTES_MAX: u64 = 256 * 1024;

pub(crate) struct NetworkProbes {
    pub(crate) lease_expiry: watch::Receiver<bool>,
}

#[cfg(test)]
impl NetworkProbes {
    pub(crate) fn under_lease() -> NetworkProbes {
        NetworkProbes { lease_expiry: watch::channel(false).1 }
    }
}

impl Probes for NetworkProbes {
    fn listen(&self, port: u16) -> Box<dyn ProbeResponder> {
        Box::new(ProbePort::open(port, self.lease_expiry.clone()))
    }

    fn probe<'a>(&'a self, target: &'a ProbeTarget, limit: Duration) -> Call<'a, Result<(), ProbeError>> {
        Box::pin(async move {
            let response = timeout(limit, run_probe(target)).await;
            response.unwrap_or(Err(ProbeError::TimedOut(limit)))
        })
    }

    fn qmp_command<'a>(
        &'a self,
        socket: &'a Path,
        lines: &'a [&'a str],
        limit: Duration,
    ) -> Call<'a, Result<String, QmpError>> {
        Box::pin(async move {
            let response = timeout(limit, run_qmp_commands(socket, lines)).await;
            response.unwrap_or(Err(QmpError::TimedOut(limit)))
        })
    }
}

async fn run_qmp_commands(socket: &Path, lines: &[&str]) -> Result<String, QmpError> {
    let mut connection = QmpConnection::connect(socket).await?;
    let mut response = String::new();
    for line in lines {
        response = connection.execute(line).await?;
    }
    Ok(response)
}

/// Connects to the target, and requests its path if it has one. The caller limits the time.
pub async fn run_probe(target: &ProbeTarget) -> Result<(), ProbeError> {
    let ProbeTarget { host, port, path } = target;
    let authority = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
    let connected = TcpStream::connect((host.as_str(), *port)).await;
    let mut connection = connected.map_err(|source| ProbeError::Connect { authority: authority.clone(), source })?;
    let Some(path) = path else { return Ok(()) };
    let line = get(&mut connection, &authority, path)
        .await
        .map_err(|source| ProbeError::Request { authority: authority.clone(), source })?;
    match parse_status(&line) {
        Some(200..=299) => Ok(()),
        Some(300..=399) => Err(ProbeError::Redirect { authority, status_line: line }),
        Some(_) => Err(ProbeError::Status { authority, status_line: line }),
        None => Err(ProbeError::NotHttp { authority }),
    }
}

/// Sends a GET request and returns the final status line, truncated to the length limit.
async fn get(connection: &mut TcpStream, host: &str, path: &str) -> io::Result<String> {
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: {host}\r\nUser-Agent: quorate\r\nAccept: */*\r\nConnection: close\r\n\r\n"
    );
    connection.write_all(request.as_bytes()).await?;
    let mut response = BufReader::new(connection.take(RESPONSE_BYTES_MAX));
    loop {
        let line = read_line((&mut response).take(STATUS_LINE_BYTES_MAX)).await?;
        // Interim responses come before the final one (RFC 9110 15.2). After 101, the connection is no longer HTTP.
        if !matches!(parse_status(&line), Some(100 | 102..=199)) {
            return Ok(line);
        }
        while !read_line(&mut response).await?.is_empty() {}
    }
}

/// Reads a line without its ending. It is empty at the end of the input.
async fn read_line(mut input: impl AsyncBufRead + Unpin) -> io::Result<String> {
    let mut line = Vec::new();
    input.read_until(b'\n', &mut line).await?;
    Ok(String::from_utf8_lossy(&line).trim_end().to_owned())
}

/// Parses the code from a status line such as `HTTP/1.1 200 OK`.
///
/// More lenient than HTTP libraries on purpose: hand-written health endpoints send lines such as `HTTP/2 200` or no
/// headers at all, and rejecting those would fail a healthy resource.
fn parse_status(line: &str) -> Option<u16> {
    let mut fields = line.split_ascii_whitespace();
    fields.next()?.strip_prefix("HTTP/")?;
    fields.next()?.parse().ok().filter(|code| (100..600).contains(code))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    /// Probes a server that sends `text`. The server sends it before reading the whole request, and never closes the
    /// connection.
    async fn probe_server(text: &'static str, path: Option<&str>, limit_ms: u64) -> Result<(), ProbeError> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let serving = async {
            let (mut connection, _) = listener.accept().await.unwrap();
            let _ = connection.write_all(text.as_bytes()).await;
            std::future::pending::<()>().await;
        };
        let target = ProbeTarget { host: "127.0.0.1".into(), port, path: path.map(str::to_owned) };
        let probes = NetworkProbes::under_lease();
        let probing = probes.probe(&target, Duration::from_millis(limit_ms));
        tokio::select! { response = probing => response, () = serving => unreachable!() }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn only_a_2xx_status_is_healthy() {
        probe_server("HTTP/1.1 204 No Content\r\n\r\n", Some("/"), 20_000).await.unwrap();
        probe_server("HTTP/1.0 200\n", Some("/"), 20_000).await.unwrap();
        let interim = "HTTP/1.1 100 Continue\n\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n";
        probe_server(interim, Some("/"), 20_000).await.unwrap();
        probe_server("", None, 20_000).await.expect("that it listens is enough");
        for (text, reason) in [
            ("HTTP/1.1 503 Service Unavailable\r\n", "503 Service Unavailable"),
            ("HTTP/1.1 302 Found\r\nLocation: http://127.0.0.1:1/\r\n", "not followed"),
            ("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 500 Broken\r\n", "500 Broken"),
            ("HTTP/1.1 101 Switching Protocols\r\n", "101 Switching"),
            ("SSH-2.0-OpenSSH\r\n", "does not speak HTTP"),
            ("HTTP/1.1 999 What\r\n", "does not speak HTTP"),
        ] {
            let refused = probe_server(text, Some("/"), 20_000).await.unwrap_err().to_string();
            assert!(refused.contains(reason), "{refused}");
        }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn response_time_and_length_are_limited() {
        assert!(probe_server("HTTP/1.1 200 OK", Some("/"), 50).await.unwrap_err().to_string().contains("within 50 ms"));
        let endless: &'static str = Box::leak("x".repeat(100_000).into_boxed_str());
        assert!(
            probe_server(endless, Some("/"), 20_000).await.unwrap_err().to_string().contains("does not speak HTTP")
        );
    }

    #[tokio::test(flavor = "current_thread")]
    async fn closed_port_fails_the_probe() {
        let port = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().port();
        let target = ProbeTarget { host: "127.0.0.1".into(), port, path: None };
        let refused =
            NetworkProbes::under_lease().probe(&target, Duration::from_secs(20)).await.unwrap_err().to_string();
        assert!(refused.contains("cannot be reached"), "{refused}");
    }
}

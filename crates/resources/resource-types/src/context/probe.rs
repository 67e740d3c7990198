//! The interface through which resource types send TCP and HTTP health probes, answer load balancer probes and send
//! commands to QEMU. The host does the I/O.

use crate::Call;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The target of a TCP or HTTP probe. Redirects are not followed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProbeTarget {
    /// A host name or an address; IPv6 without brackets.
    pub host: String,
    pub port: u16,
    /// The path for an HTTP GET, or `None` if a TCP connection is enough.
    pub path: Option<String>,
}

/// Error from a TCP or HTTP probe. `authority` is the target's host and port.
#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    #[error("no answer within {} ms", .0.as_millis())]
    TimedOut(Duration),
    #[error("{authority} cannot be reached: {source}")]
    Connect { authority: String, source: io::Error },
    #[error("{authority} did not answer: {source}")]
    Request { authority: String, source: io::Error },
    #[error("{authority} answered {status_line}, and redirects are not followed")]
    Redirect { authority: String, status_line: String },
    #[error("{authority} answered {status_line}")]
    Status { authority: String, status_line: String },
    #[error("{authority} does not speak HTTP")]
    NotHttp { authority: String },
}

/// Error from a command to QEMU or to a guest agent.
#[derive(Debug, thiserror::Error)]
pub enum QmpError {
    #[error("no answer within {} ms", .0.as_millis())]
    TimedOut(Duration),
    #[error("{} does not answer: {source}", .socket.display())]
    Io { socket: PathBuf, source: io::Error },
    #[error("{command} was refused: {response}")]
    Refused { command: String, response: String },
    #[error("{} was closed", .socket.display())]
    Closed { socket: PathBuf },
}

/// A port that accepts the probes of a load balancer. Dropping it closes the port.
pub trait ProbeResponder {
    /// Returns the reason why the port is not open, if it is not. Opening it is retried continually.
    fn problem(&self) -> Option<String>;

    /// Returns true after the next probe, or false if none arrives within `timeout`.
    fn wait_for_probe(&mut self, timeout: Duration) -> Call<'_, bool>;
}

pub trait Probes {
    /// Accepts all connections to this port, on every address of this machine.
    fn listen(&self, port: u16) -> Box<dyn ProbeResponder>;

    /// Probes the target, taking at most `timeout`. The error says why it is unhealthy.
    fn probe<'a>(&'a self, target: &'a ProbeTarget, timeout: Duration) -> Call<'a, Result<(), ProbeError>>;

    /// Sends QEMU Machine Protocol commands to the Unix socket of QEMU or a guest agent, one per line, waiting for each
    /// reply. Returns the last reply, taking at most `timeout`.
    fn qmp_command<'a>(
        &'a self,
        socket: &'a Path,
        lines: &'a [&'a str],
        timeout: Duration,
    ) -> Call<'a, Result<String, QmpError>>;
}

//! Questions over the network, by which a health check learns whether a program answers, and words to a program of the node itself. The host asks
//! them.

use crate::Call;
use std::path::Path;
use std::time::Duration;

/// Asked at this address and no other: an answer that points elsewhere is not followed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProbeTarget {
    /// A name or an address, IPv6 without brackets.
    pub host: String,
    pub port: u16,
    /// What an HTTP GET asks for; `None` when it is enough that something listens.
    pub path: Option<String>,
}

/// A port on which a load balancer asks where an address is. Dropping it closes the port.
pub trait ProbeResponder {
    /// Why no probe is answered; the port is tried again and again.
    fn problem(&self) -> Option<String>;

    /// Ends with the next probe that was answered, or with false when there was none within this time.
    fn wait_for_probe(&mut self, timeout: Duration) -> Call<'_, bool>;
}

pub trait Probes {
    /// Accepts every connection to the port, at every address of this machine.
    fn listen(&self, port: u16) -> Box<dyn ProbeResponder>;

    /// Ends with the answer, at the latest after `limit`: an error is the reason why it does not count as good.
    fn probe<'a>(&'a self, target: &'a ProbeTarget, timeout: Duration) -> Call<'a, Result<(), String>>;

    /// Speaks with QEMU, or with the agent in one of its guests, at a Unix socket: each line is a command of the QEMU Machine Protocol, which is
    /// answered before the next one is sent. Ends with the last answer, at the latest after `limit`.
    fn qmp_command<'a>(
        &'a self,
        socket: &'a Path,
        lines: &'a [&'a str],
        timeout: Duration,
    ) -> Call<'a, Result<String, String>>;
}

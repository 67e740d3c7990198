//! `lab probe`: sends a request to every target on each tick, and records one line per response.
//!
//! Request: `<target index> <sequence> <sent ns>`. Line: `<received ns> <request> <node> <epoch>`; for an ICMP echo
//! reply, node and epoch are `? 0`. Times are CLOCK_MONOTONIC, which all machines of the lab share.

use crate::wait_for_stdin_eof;
use crate::wire::ProbeSocket;
use lab::monotonic_ns;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::net::{IpAddr, SocketAddr};

/// Probes `targets`: addresses with a port get UDP requests, addresses without one are pinged.
pub fn run(file: &str, interval_us: &str, targets: &[&str]) -> io::Result<()> {
    std::thread::spawn(|| {
        wait_for_stdin_eof();
        std::process::exit(0);
    });
    let interval_ns = interval_us.parse::<u64>().map_err(io::Error::other)? * 1_000;
    let as_ping = targets.iter().all(|target| target.parse::<IpAddr>().is_ok());
    let parse = |target: &&str| match target.parse::<IpAddr>() {
        Ok(address) => Ok(SocketAddr::new(address, 0)),
        Err(_) => target.parse().map_err(io::Error::other),
    };
    let targets = targets.iter().map(parse).collect::<io::Result<Vec<SocketAddr>>>()?;
    let record = BufWriter::new(File::create(file)?);
    Probe { sockets: ProbeSocket::open(as_ping)?, as_ping, targets, record, sequence: 0 }.run(interval_ns)
}

struct Probe {
    /// The IPv4 and the IPv6 socket.
    sockets: [ProbeSocket; 2],
    as_ping: bool,
    targets: Vec<SocketAddr>,
    record: BufWriter<File>,
    sequence: u64,
}

impl Probe {
    fn run(mut self, interval_ns: u64) -> io::Result<()> {
        let mut next = monotonic_ns();
        loop {
            let now = monotonic_ns();
            if now >= next {
                self.send_requests(now);
                // Skip missed ticks instead of catching up.
                next = (next + interval_ns).max(monotonic_ns());
            }
            let wait = next.saturating_sub(monotonic_ns());
            let timeout = Timespec { tv_sec: (wait / 1_000_000_000) as i64, tv_nsec: (wait % 1_000_000_000) as i64 };
            let mut ready = [0, 1].map(|socket: usize| PollFd::new(&self.sockets[socket], PollFlags::IN));
            // Read the sockets even if `poll` was interrupted.
            let _ = poll(&mut ready, Some(&timeout));
            self.record_responses()?;
        }
    }

    fn send_requests(&mut self, now: u64) {
        for (number, target) in self.targets.iter().enumerate() {
            self.sockets[usize::from(target.is_ipv6())].send(*target, &format!("{number} {} {now}", self.sequence));
        }
        self.sequence += 1;
    }

    fn record_responses(&mut self) -> io::Result<()> {
        let mut recorded = false;
        for socket in &self.sockets {
            while let Some((from, response)) = socket.receive() {
                // Ignore responses that do not come from a target's own address.
                if self.targets.contains(&from) {
                    let suffix = if self.as_ping { " ? 0" } else { "" };
                    writeln!(self.record, "{} {response}{suffix}", monotonic_ns())?;
                    recorded = true;
                }
            }
        }
        if recorded { self.record.flush() } else { Ok(()) }
    }
}

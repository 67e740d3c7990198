//! The client-side probe: one request stream from the ordinary client and one per node, each sending every 5 ms.
//!
//! The ordinary client resolves addresses through its neighbour table, like any client. Each direct client (d1, d2,
//! ...) has a permanent neighbour entry for one node's MAC address. So if two nodes would respond at the same time,
//! both are seen, whichever one the network routes to.

use crate::clock::monotonic_ns;
use crate::lab::Lab;
use crate::outage::{ProbeResponse, Stream};
use crate::programs::{Skip, find, tool};
use crate::tail::Tail;
use crate::topology::{ALL_NODES, client_mac};
use crate::wait;
use std::collections::BTreeMap;
use std::io::{Read, Seek, SeekFrom};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::process::{Child, Stdio};
use std::time::Duration;

/// Time between two requests of one stream to one target.
const INTERVAL_US: u64 = 5_000;

/// A running probe. Dropping it stops all streams.
pub struct Probe {
    streams: Vec<(Stream, PathBuf, Child)>,
    tails: Vec<(Stream, Tail)>,
}

impl Probe {
    /// Starts sending requests to all `targets`. Returns immediately; [`Probe::wait_for_owner`] waits for the first
    /// responses.
    pub fn start(lab: &Lab, targets: &[SocketAddr]) -> Result<Probe, Skip> {
        Probe::start_every(lab, targets, INTERVAL_US)
    }

    /// Like [`Probe::start`] with a custom interval, for many targets.
    pub fn start_every(lab: &Lab, targets: &[SocketAddr], interval_us: u64) -> Result<Probe, Skip> {
        let targets: Vec<(IpAddr, String)> = targets.iter().map(|target| (target.ip(), target.to_string())).collect();
        Probe::start_streams(lab, "probe", &targets, interval_us)
    }

    /// Starts pinging `targets`. The kernel responds even if all processes on its machine are frozen. Only the direct
    /// clients can tell which node responded.
    pub fn start_pings(lab: &Lab, targets: &[IpAddr], interval_us: u64) -> Result<Probe, Skip> {
        let targets: Vec<(IpAddr, String)> = targets.iter().map(|target| (*target, target.to_string())).collect();
        Probe::start_streams(lab, "probe", &targets, interval_us)
    }

    /// Like [`Probe::start`], for an HTTP server whose response body is `<node> <epoch>`.
    pub fn start_http(lab: &Lab, target: SocketAddr) -> Result<Probe, Skip> {
        Probe::start_streams(lab, "http-probe", &[(target.ip(), target.to_string())], INTERVAL_US)
    }

    fn start_streams(
        lab: &Lab,
        subcommand: &str,
        targets: &[(IpAddr, String)],
        interval_us: u64,
    ) -> Result<Probe, Skip> {
        let mut streams = Vec::new();
        let direct = lab.direct_clients.iter().zip(1u8..).map(|(holder, number)| (Stream::Direct(number), holder));
        for (stream, holder) in [(Stream::Client, lab.client_holder())].into_iter().chain(direct) {
            if let Stream::Direct(number) = stream {
                let lines: String = targets
                    .iter()
                    .map(|(address, _)| {
                        format!("neigh replace {address} lladdr {} dev eth0 nud permanent\n", client_mac(number))
                    })
                    .collect();
                holder.ip(&lines)?;
            }
            let file = fresh_file(lab, stream);
            let mut command = match lab.real_time_prefix().split_first() {
                // Look it up on the host: clients share the host's file system.
                Some((chrt, arguments)) => {
                    let mut prefixed = holder.command(find(chrt)?);
                    prefixed.args(arguments).arg(tool()?);
                    prefixed
                }
                None => holder.command(tool()?),
            };
            command.arg(subcommand).arg(&file).arg(interval_us.to_string());
            command.args(targets.iter().map(|(_, target)| target));
            // Stdin stays open: the probe exits at EOF.
            let child = command.stdin(Stdio::piped()).spawn().map_err(|error| Skip(error.to_string()))?;
            streams.push((stream, file, child));
        }
        let tails = streams.iter().map(|(stream, file, _)| (*stream, Tail::new(file.clone()))).collect();
        Ok(Probe { streams, tails })
    }

    /// Returns all responses so far, ordered by time of receipt.
    pub fn responses(&self) -> Vec<ProbeResponse> {
        let mut responses: Vec<ProbeResponse> =
            self.streams.iter().flat_map(|(stream, file, _)| read(*stream, file)).collect();
        responses.sort_by_key(|response| response.received_ns);
        responses
    }

    /// Returns the responses since the last call, stream by stream. For runs that are too long to keep them all.
    pub fn new_responses(&mut self) -> std::io::Result<Vec<ProbeResponse>> {
        let mut responses = Vec::new();
        for (stream, tail) in &mut self.tails {
            responses.extend(parse_lines(*stream, &tail.read()?));
        }
        Ok(responses)
    }

    /// Returns the node that sent the client's latest response for `target`, if it arrived in the last 100 ms.
    pub fn responder(&self, target: usize) -> Option<String> {
        self.responders().remove(&target)
    }

    /// Like [`Probe::responder`], for all targets. The cost does not grow with the probe's running time.
    pub fn responders(&self) -> BTreeMap<usize, String> {
        const FRESH_NS: u64 = 100_000_000;
        let (stream, file, _) = &self.streams[0];
        // Take the time first, because reading the file is slow.
        let now = monotonic_ns();
        let latest = parse_lines(*stream, &tail(file).unwrap_or_default());
        let fresh = latest.into_iter().filter(|response| now < response.received_ns + FRESH_NS);
        fresh.map(|response| (response.target, response.node)).collect()
    }

    /// Waits until the client gets responses from a node that passes `accept`, and returns that node.
    pub fn wait_for_owner(&self, deadline: Duration, accept: impl Fn(&str) -> bool) -> Option<String> {
        wait::within(deadline, || self.responder(0).filter(|node| accept(node)))
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        for (_, file, child) in &mut self.streams {
            let _ = child.kill();
            let _ = child.wait();
            let _ = std::fs::remove_file(file);
        }
    }
}

fn fresh_file(lab: &Lab, stream: Stream) -> PathBuf {
    let name = match stream {
        Stream::Client => "client".to_owned(),
        Stream::Direct(number) => crate::topology::direct_client(number),
    };
    lab.dir().join(format!("probe-{name}-{}", uuid::Uuid::new_v4()))
}

/// Parses a file written by `lab probe`, ignoring an incomplete last line.
fn read(stream: Stream, file: &std::path::Path) -> Vec<ProbeResponse> {
    parse_lines(stream, &std::fs::read_to_string(file).unwrap_or_default())
}

fn parse_lines(stream: Stream, text: &str) -> Vec<ProbeResponse> {
    let complete = text.rfind('\n').map_or("", |end| &text[..end]);
    complete.lines().filter_map(|line| parse(stream, line)).collect()
}

/// Returns the last lines of a growing file: far more than a probe writes in 100 ms.
fn tail(file: &std::path::Path) -> std::io::Result<String> {
    const BYTES: u64 = 256 * 1024;
    let mut file = std::fs::File::open(file)?;
    let start = file.metadata()?.len().saturating_sub(BYTES);
    file.seek(SeekFrom::Start(start))?;
    let mut text = String::new();
    file.read_to_string(&mut text)?;
    // The first line is incomplete unless the read began at the start of the file.
    let first = if start == 0 { 0 } else { text.find('\n').map_or(text.len(), |end| end + 1) };
    Ok(text.split_off(first))
}

fn parse(stream: Stream, line: &str) -> Option<ProbeResponse> {
    let fields: Vec<&str> = line.split(' ').collect();
    let [received, target, sequence, sent, node, epoch] = fields[..] else { return None };
    let node = match (node, stream) {
        ("?", Stream::Direct(number)) => ALL_NODES[usize::from(number) - 1].to_owned(),
        ("?", Stream::Client) => String::new(),
        (named, _) => named.to_owned(),
    };
    Some(ProbeResponse {
        stream,
        target: target.parse().ok()?,
        sequence: sequence.parse().ok()?,
        sent_ns: sent.parse().ok()?,
        received_ns: received.parse().ok()?,
        node,
        epoch: epoch.parse().ok()?,
    })
}

//! Validation checks of the local machine: disk, cgroups, memory locking, network paths, witness and name server.

use super::facts;
use crate::access::warnings::warnings;
use crate::finding::finding;
use crate::heartbeat::mtu_probe;
use crate::name_resolution::dns_server;
use crate::runtime::display::node_name;
use crate::runtime::published_state::PublishedState;
use crate::settings::Settings;
use crate::witness::WitnessStores;
use cluster_state::State;
use dns::{NameServer, Zone};
use model::{Guid, VoterId};
use proto::client::Severity::{Error, Passed, Warning};
use proto::client::{Finding, ValidateReply};
use std::fs::File;
use std::io::{Result, Write};
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// Number of test syncs. The median counts, because a disk may be busy for a moment.
const SYNC_SAMPLES: usize = 9;
/// Size of a test write: about one short log entry.
const SYNC_BYTES: usize = 4_096;
/// Free space below which to warn: the log and two snapshots of a large cluster.
const FREE_BYTES_WARNING: u64 = 1 << 30;
const FREE_BYTES_ERROR: u64 = 100 << 20;
const NAME_SERVER_TIMEOUT: Duration = Duration::from_secs(2);
/// The default lease duration, used on a machine without a cluster.
const DEFAULT_LEASE_MS: u64 = 1_000;

/// The local machine, with the settings that its checks need.
#[derive(Clone)]
pub struct Machine {
    pub name: String,
    pub state_dir: PathBuf,
    pub lease_ms: u64,
    /// Warnings about the service's listen addresses.
    pub warnings: Vec<String>,
    /// Name and `host:port` of each other node.
    pub others: Vec<(String, String)>,
    /// Source address and cluster instance for the path MTU probes.
    pub from: Option<(IpAddr, Guid)>,
    /// The witness, if it votes, and what is needed to open its store.
    pub witness: Option<(Option<VoterId>, WitnessStores, State)>,
    /// The server on which Network Names are registered.
    pub name_server: Option<std::result::Result<NameServer, dns_server::NameServerError>>,
}

impl Machine {
    pub fn of(settings: &Settings, published: &PublishedState, witnesses: &WitnessStores) -> Machine {
        let state = &published.state;
        let witness = published.status.voters.voters.iter().find(|voter| voter.witness_place().is_some());
        let others = state.node_addresses().into_iter().filter(|(node, _)| node.0 != settings.node_id);
        Machine {
            name: settings.node_name.clone(),
            state_dir: settings.state_dir.clone(),
            lease_ms: state.members().lease_ms,
            warnings: warnings(settings),
            others: others.map(|(node, address)| (node_name(state, node), address)).collect(),
            witness: Some((witness.copied(), witnesses.clone(), state.clone())),
            name_server: dns_server::configured(witnesses.vault(), state).transpose(),
            from: settings.cluster.instance.parse().ok().map(|instance| (settings.peer_listen.ip(), instance)),
        }
    }

    /// Describes a machine that is not a node yet.
    pub fn unconfigured(name: String, state_dir: PathBuf) -> Machine {
        let (warnings, others) = (Vec::new(), Vec::new());
        Machine {
            name,
            state_dir,
            lease_ms: DEFAULT_LEASE_MS,
            warnings,
            others,
            from: None,
            witness: None,
            name_server: None,
        }
    }

    pub async fn validate(&self, only_facts: bool) -> ValidateReply {
        if only_facts {
            return ValidateReply { findings: Vec::new(), machine: Some(facts()) };
        }
        let machine = self.clone();
        let local = tokio::task::spawn_blocking(move || machine.run_blocking_checks()).await;
        let mut findings = local.unwrap_or_default();
        findings.extend(self.check_path_mtu().await);
        findings.extend(self.witness().await);
        findings.extend(self.name_server().await);
        ValidateReply { findings, machine: Some(facts()) }
    }

    fn run_blocking_checks(&self) -> Vec<Finding> {
        let mut findings =
            vec![self.check_sync_latency(), self.check_free_space(), self.check_cgroups(), self.check_memory_lock()];
        findings.extend(self.warnings.iter().map(|text| finding(Warning, &self.name, "listening", text, "")));
        findings.extend(self.others.iter().filter_map(|(node, address)| self.check_name_resolution(node, address)));
        findings
    }

    /// Checks the witness: a node can continue alone only if it reaches it.
    async fn witness(&self) -> Option<Finding> {
        let (voter, witnesses, state) = self.witness.as_ref()?;
        let check = super::WITNESS_CHECK;
        let Some(voter) = voter else {
            let text = format!("the witness does not work: {}", witnesses.try_idle_witness(state).await.err()?);
            return Some(finding(Error, &self.name, check, text, "quorate quorum show"));
        };
        let place = witnesses.store_of(state, *voter)?;
        let timed_read = move || {
            let mut place = place?;
            place.check_exclusive_create()?;
            let started_at = Instant::now();
            Ok(place.read()?.map(|_| started_at.elapsed().as_millis() as u64))
        };
        let text = match witnesses.call(voter.storage, timed_read).await {
            Ok(Some(ms)) => {
                let text = format!("the witness answers in {ms} ms; a lease lasts {} ms", self.lease_ms);
                let severity = if 4 * ms > self.lease_ms { Warning } else { Passed };
                return Some(finding(severity, &self.name, check, text, ""));
            }
            Ok(None) => "the witness has no record here: the location differs, or the share is not mounted".into(),
            Err(error) => format!("the witness does not work: {error}"),
        };
        Some(finding(Error, &self.name, check, text, "quorate quorum show"))
    }

    /// Checks the name server: any node may be the next to register a name.
    async fn name_server(&self) -> Option<Finding> {
        let result = match self.name_server.clone()? {
            Ok(server) => match Zone::new(&server) {
                Ok(zone) => zone.with_timeout(NAME_SERVER_TIMEOUT).check().await.map_err(|error| error.message),
                Err(error) => Err(error.message),
            },
            Err(error) => Err(error.to_string()),
        };
        let (check, next) = ("name server", "quorate network dns test");
        Some(match result {
            Ok(()) => finding(Passed, &self.name, check, "the name server answers, and has the zone", ""),
            Err(why) => {
                finding(Warning, &self.name, check, format!("names cannot be registered from here: {why}"), next)
            }
        })
    }

    fn check_sync_latency(&self) -> Finding {
        let check = "disk sync";
        match median_sync(&self.state_dir) {
            Err(error) => {
                let text = format!("{} cannot be written: {error}", self.state_dir.display());
                finding(Error, &self.name, check, text, "df -h")
            }
            Ok(time) => {
                let ms = time.as_secs_f64() * 1_000.0;
                let text = format!("a write is durable in {ms:.1} ms; a lease lasts {} ms", self.lease_ms);
                // Every change waits for a sync, and a leader that waits too long is replaced.
                let (severity, next) = match time.as_millis() as u64 {
                    sync_ms if 2 * sync_ms > self.lease_ms => (Error, "iostat -x 1"),
                    sync_ms if 10 * sync_ms > self.lease_ms => (Warning, "iostat -x 1"),
                    _ => (Passed, ""),
                };
                finding(severity, &self.name, check, text, next)
            }
        }
    }

    fn check_free_space(&self) -> Finding {
        let check = "disk space";
        match os::file::free_bytes(&self.state_dir) {
            Err(error) => finding(Error, &self.name, check, format!("{}: {error}", self.state_dir.display()), "df -h"),
            Ok(free) => {
                let text = format!("{} MB are free in {}", free >> 20, self.state_dir.display());
                match free {
                    0..FREE_BYTES_ERROR => finding(Error, &self.name, check, text, "df -h"),
                    FREE_BYTES_ERROR..FREE_BYTES_WARNING => finding(Warning, &self.name, check, text, "df -h"),
                    _ => finding(Passed, &self.name, check, text, ""),
                }
            }
        }
    }

    fn check_cgroups(&self) -> Finding {
        match resource_host::check_cgroups() {
            Ok(()) => finding(Passed, &self.name, "cgroups", "all processes of a resource can be stopped together", ""),
            Err(error) => {
                let text = format!("without cgroup version 2, applications are stopped process by process: {error}");
                finding(Warning, &self.name, "cgroups", text, "stat -fc %T /sys/fs/cgroup")
            }
        }
    }

    fn check_memory_lock(&self) -> Finding {
        if sys::lock_code().is_ok() {
            return finding(Passed, &self.name, "memory", "the service's code is locked in memory", "");
        }
        let text = "memory cannot be locked: under pressure the service may be swapped out and lose its lease";
        finding(Warning, &self.name, "memory", text, "systemctl show quorate -p LimitMEMLOCK")
    }

    fn check_name_resolution(&self, node: &str, address: &str) -> Option<Finding> {
        if address.parse::<SocketAddr>().is_ok() {
            return None;
        }
        let text = match address.to_socket_addrs().map(|mut found| found.next()) {
            Ok(Some(found)) => return Some(finding(Passed, &self.name, "names", format!("{address} is {found}"), "")),
            Ok(None) => format!("the address of {node}, {address}, cannot be found"),
            Err(error) => format!("the address of {node}, {address}, cannot be found: {error}"),
        };
        Some(finding(Error, &self.name, "names", text, "getent hosts NAME"))
    }

    async fn check_path_mtu(&self) -> Vec<Finding> {
        let Some((from, instance)) = self.from else { return Vec::new() };
        // A silent node takes 2 s, so probes in turn would outlast the timeout of a validation.
        let probe = |address: String| tokio::spawn(async move { mtu_probe::probe_mtu(&address, from, instance).await });
        let probes: Vec<_> = self.others.iter().map(|(node, address)| (node, probe(address.clone()))).collect();
        let mut findings = Vec::new();
        for (node, probe) in probes {
            if let Ok(Ok(Some(size))) = probe.await {
                let text = format!(
                    "packets of {size} bytes do not arrive at {node}, small ones do: set the same MTU everywhere"
                );
                findings.push(finding(Warning, &self.name, "path size", text, "ip link"));
            }
        }
        findings
    }
}

fn median_sync(directory: &Path) -> Result<Duration> {
    let path = directory.join("validate.tmp");
    let result = measure_syncs(&path);
    drop(std::fs::remove_file(path));
    result
}

fn measure_syncs(path: &Path) -> Result<Duration> {
    let mut file = File::create(path)?;
    let mut times = Vec::new();
    for _ in 0..SYNC_SAMPLES {
        let started_at = Instant::now();
        file.write_all(&[0; SYNC_BYTES])?;
        file.sync_data()?;
        times.push(started_at.elapsed());
    }
    times.sort();
    Ok(times[SYNC_SAMPLES / 2])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn validation_reports_findings_and_leaves_no_files() {
        let dir = tempfile::tempdir().expect("a folder");
        let machine = Machine {
            warnings: vec!["it listens".into()],
            others: vec![("n2".into(), "no port".into()), ("n3".into(), "127.0.0.1:1".into())],
            ..Machine::unconfigured("n1".into(), dir.path().into())
        };
        let findings = machine.validate(false).await.findings;
        let of = |check: &str| findings.iter().find(|finding| finding.check == check).map(|it| it.severity());
        assert!(of("disk sync").is_some() && of("disk space").is_some() && of("memory").is_some());
        assert_eq!((of("listening"), of("names"), of("path size")), (Some(Warning), Some(Error), None));
        assert_eq!(std::fs::read_dir(dir.path()).expect("it is there").count(), 0);
        let nowhere = Machine::unconfigured("n1".into(), dir.path().join("none"));
        assert_eq!(nowhere.check_sync_latency().severity(), Error);
    }
}

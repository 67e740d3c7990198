//! Observes the processes and packets of the workloads, and asks the nodes for their view.

mod activity;
pub mod address;
pub mod ledger;
pub mod snapshot;

use crate::cluster::TestCluster;
use crate::setup::{HOOK_FILE, TERMINATE_LEDGER};
use crate::workload::Workload;
use crate::{clients, postgres};
use address::AddressHistory;
use client::{Consistency, EventView, EventsQuery, Refusal, Value};
use lab::{Probe, Skip, Tail, monotonic_ns};
use ledger::Ledger;
use snapshot::{Snapshot, View};
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

const PING_INTERVAL_US: u64 = 50_000;
/// Whatever runs gives several signs of life in this time.
const SAMPLE_TIME: Duration = Duration::from_millis(300);
/// On a busy machine it may need longer.
const SAMPLES_MAX: usize = 5;

pub struct Observer<'a> {
    cluster: &'a TestCluster,
    probe: Option<Probe>,
    sql_record: Option<Tail>,
    service_logs: Vec<Tail>,
    pub ledgers: BTreeMap<Workload, Ledger>,
    pub terminate_calls: Ledger,
    /// In the order of the probe's targets.
    pub addresses: Vec<(&'static str, AddressHistory)>,
    pub events: Vec<EventView>,
    first_event_of_round: usize,
}

impl<'a> Observer<'a> {
    pub fn start(cluster: &'a TestCluster) -> Result<Observer<'a>, Skip> {
        let addresses = cluster.workloads.iter().flat_map(|workload| workload.addresses());
        let targets: Vec<_> = addresses.clone().map(|address| address.parse().expect("it is an address")).collect();
        let probe = (!targets.is_empty()).then(|| Probe::start_pings(&cluster.lab, &targets, PING_INTERVAL_US));
        let ledger = |workload: &Workload| (*workload, Ledger::new(cluster.file(&workload.group()).into()));
        Ok(Observer {
            cluster,
            probe: probe.transpose()?,
            sql_record: cluster.sql_clients.as_ref().map(|clients| clients.tail()),
            service_logs: cluster.lab.nodes().iter().map(|node| Tail::new(node.log("service"))).collect(),
            ledgers: cluster.workloads.iter().map(ledger).collect(),
            terminate_calls: Ledger::new(cluster.file(TERMINATE_LEDGER).into()),
            addresses: addresses.map(|address| (*address, AddressHistory::default())).collect(),
            events: Vec::new(),
            first_event_of_round: 0,
        })
    }

    /// Drops what had ended before `time_ns`, so that the next round does not judge it again. A process that wakes up
    /// returns with its original start time.
    pub fn end_round(&mut self, time_ns: u64) {
        for ledger in self.ledgers.values_mut().chain([&mut self.terminate_calls]) {
            ledger.instances.retain(|instance| instance.last_ns >= time_ns);
        }
        for (_, history) in &mut self.addresses {
            history.ownerships.retain(|ownership| ownership.to_ns >= time_ns);
        }
        self.first_event_of_round = self.events.len();
    }

    /// Returns when the last outage of the workload's processes or addresses ended.
    pub fn resumed_ns(&self, workload: Workload) -> u64 {
        let addresses = self.addresses.iter().filter(|(address, _)| workload.addresses().contains(address));
        addresses
            .map(|(_, history)| history.reached.resumed_ns)
            .fold(self.ledgers[&workload].activity.resumed_ns, u64::max)
    }

    /// Returns what the services have logged since the last call.
    pub fn new_log_lines(&mut self) -> io::Result<String> {
        self.service_logs.iter_mut().map(Tail::read).collect()
    }

    /// Asks only `nodes` for their view, but observes the processes and packets of all.
    pub fn snapshot(&mut self, nodes: &[&'static str]) -> io::Result<Snapshot> {
        let mut snapshot = Snapshot::default();
        for node in nodes {
            let write = self
                .cluster
                .request(node, async |client| client.set_value(clients::KEY, node, Value::Qword(monotonic_ns())).await);
            snapshot.writable.extend(write.is_ok().then_some(node));
        }
        let since_ns = monotonic_ns();
        for node in nodes {
            if let Ok(view) = self.view(node) {
                snapshot.views.insert(node, view);
            }
        }
        snapshot.events = self.events[self.first_event_of_round..].to_vec();
        for _ in 0..SAMPLES_MAX {
            std::thread::sleep(SAMPLE_TIME);
            self.sample_ledgers(since_ns, &mut snapshot)?;
            self.sample_packets(since_ns, &mut snapshot)?;
            if !self.cluster.workloads.iter().any(|workload| snapshot.is_online_but_silent(*workload)) {
                break;
            }
        }
        self.sample_machines(&mut snapshot)?;
        Ok(snapshot)
    }

    /// Reads locally, because the state of a cluster without quorum often explains why it has none.
    fn view(&mut self, node: &str) -> Result<View, Refusal> {
        let after_sequence = self.events.last().map_or(0, |event| event.sequence);
        self.cluster.request(node, async |client| {
            let client = client.with_consistency(Consistency::Local);
            let status = client.status().await?;
            let view = View {
                is_member: status.member,
                applied_index: status.applied_index,
                nodes: client.nodes().await?,
                groups: client.groups().await?,
                replicas: client.replicas().await?,
            };
            self.events.extend(client.events(&EventsQuery { after_sequence, ..EventsQuery::default() }).await?);
            Ok(view)
        })
    }

    fn sample_ledgers(&mut self, since_ns: u64, snapshot: &mut Snapshot) -> io::Result<()> {
        self.terminate_calls.update()?;
        let terminating = self.terminate_calls.instances.iter().filter(|call| call.last_ns >= since_ns);
        snapshot.terminating = terminating.map(|call| call.node.clone()).collect();
        for (workload, ledger) in &mut self.ledgers {
            ledger.update()?;
            let running = ledger.instances.iter().filter(|instance| instance.last_ns >= since_ns);
            snapshot
                .processes
                .insert(*workload, running.map(|instance| (instance.node.clone(), instance.pid)).collect());
        }
        Ok(())
    }

    fn sample_machines(&self, snapshot: &mut Snapshot) -> io::Result<()> {
        for node in self.cluster.lab.nodes() {
            let Some(init) = node.pid() else { continue };
            if std::fs::exists(format!("/proc/{init}/root{HOOK_FILE}"))? {
                snapshot.active_hooks.push(node.name());
            }
            if let Some(servers) = snapshot.processes.get_mut(&Workload::Postgres) {
                servers.extend(postgres::postmaster(node).map(|pid| (node.name().to_owned(), pid)));
            }
        }
        Ok(())
    }

    fn sample_packets(&mut self, since_ns: u64, snapshot: &mut Snapshot) -> io::Result<()> {
        if let Some(probe) = &mut self.probe {
            for response in probe.new_responses()? {
                self.addresses[response.target].1.add(response);
            }
        }
        for (address, history) in self.addresses.iter().filter(|(_, history)| history.reached.last_ns >= since_ns) {
            let current = history.ownerships.iter().filter(|ownership| ownership.to_ns >= since_ns);
            snapshot.addresses.insert(address, current.map(|ownership| ownership.node.clone()).collect());
        }
        if let Some(record) = &mut self.sql_record {
            let commit_time = |line: &str| line.strip_prefix("committed ")?.split(' ').next()?.parse::<u64>().ok();
            snapshot.commits |= record.read()?.lines().filter_map(commit_time).any(|time_ns| time_ns >= since_ns);
        }
        Ok(())
    }
}

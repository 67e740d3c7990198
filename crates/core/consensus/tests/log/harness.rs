//! An in-memory cluster. Time advances in steps; in each step, every node ticks once and processes its pending work.
//!
//! Invariants checked throughout: one leader per term, one entry per index, one state per index, and nothing
//! acknowledged is lost.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use consensus::io::{
    EntryKind, LogEntry, Message, Persist, Ready, Record, Role, Snapshot, Status, Stored, Voters, WitnessRequest,
    WitnessResponse,
};
use consensus::{Config, Consensus};
use model::{NodeId, VoterId};

pub(crate) const ELECTION_TICKS_MIN: usize = 20;
pub(crate) const ELECTION_TICKS_MAX: usize = 40;

pub(crate) fn voter(node: u32) -> VoterId {
    VoterId { node: NodeId(node), storage: 1 }
}

pub(crate) fn voters(nodes: &[u32]) -> Voters {
    Voters { voters: nodes.iter().map(|node| voter(*node)).collect(), ..Voters::default() }
}

pub(crate) fn config(me: VoterId, seed: u64) -> Config {
    Config {
        me,
        election_ticks_min: ELECTION_TICKS_MIN,
        election_ticks_max: ELECTION_TICKS_MAX,
        heartbeat_ticks: 3,
        seed,
        max_message_bytes: 4096,
        max_inflight: 16,
        has_never_voted: false,
    }
}

pub(crate) struct Random(u64);

impl Random {
    pub(crate) fn new(seed: u64) -> Random {
        Random(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) % end
    }

    pub(crate) fn percent(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }
}

/// The applied state: the applied index and a hash of all commands up to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct State {
    pub(crate) index: u64,
    pub(crate) hash: u64,
}

impl State {
    fn apply(&mut self, entry: &LogEntry) {
        assert_eq!(entry.index, self.index + 1, "an index was left out");
        self.index = entry.index;
        for byte in entry.data.iter() {
            self.hash = (self.hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        }
    }

    fn encode(self) -> Bytes {
        [self.index.to_be_bytes(), self.hash.to_be_bytes()].concat().into()
    }

    fn decode(data: &[u8]) -> State {
        let number = |at: usize| u64::from_be_bytes(data[at..at + 8].try_into().unwrap());
        State { index: number(0), hash: number(8) }
    }
}

pub(crate) fn write_batch(stored: &mut Stored, batch: &Persist) {
    if let Some(snapshot) = &batch.snapshot {
        stored.snapshot = Some(snapshot.clone());
        stored.entries.clear();
    }
    if let Some(vote) = batch.vote {
        stored.vote = vote;
    }
    if let Some(first) = batch.entries.first() {
        stored.entries.retain(|entry| entry.index < first.index);
        stored.entries.extend(batch.entries.iter().cloned());
    }
}

pub(crate) struct Node {
    pub(crate) id: VoterId,
    founding: Voters,
    pub(crate) incarnation: u64,
    /// `None` while the node is down.
    pub(crate) log: Option<Consensus>,
    pub(crate) disk: Stored,
    pub(crate) pending_writes: VecDeque<Persist>,
    /// The disk completes no write before this step.
    pub(crate) disk_busy_until: u64,
    pub(crate) state: State,
    pub(crate) committed: Vec<LogEntry>,
    pub(crate) completed_reads: Vec<(u64, u64)>,
    pub(crate) failed_reads: Vec<u64>,
    pub(crate) installs: usize,
}

impl Node {
    pub(crate) fn status(&self) -> Status {
        self.log.as_ref().map(Consensus::status).unwrap_or_default()
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.status().role == Role::Leader
    }

    pub(crate) fn log(&mut self) -> &mut Consensus {
        self.log.as_mut().expect("the node is down")
    }
}

/// Network and disk fault settings. All probabilities are in percent.
#[derive(Clone, Copy, Default)]
pub(crate) struct FaultRates {
    pub(crate) loss: u64,
    pub(crate) duplication: u64,
    pub(crate) delay_max: u64,
    pub(crate) slow_disk: u64,
}

pub(crate) struct Cluster {
    seed: u64,
    pub(crate) random: Random,
    pub(crate) now: u64,
    pub(crate) fault_rates: FaultRates,
    pub(crate) nodes: BTreeMap<VoterId, Node>,
    /// Messages in transit, by arrival time and sequence number.
    network: BTreeMap<(u64, u64), Message>,
    sent: u64,
    pub(crate) blocked_links: BTreeSet<(VoterId, VoterId)>,
    leaders: BTreeMap<u64, VoterId>,
    entries: BTreeMap<u64, LogEntry>,
    states: BTreeMap<u64, State>,
    pub(crate) commit_max: u64,
    /// Number of entries retained in memory and on disk for slow followers when a snapshot is taken.
    pub(crate) keep_entries: u64,
    /// Number of messages sent so far, by kind.
    pub(crate) sent_by_kind: BTreeMap<u32, u64>,
    /// Number of entries in all messages sent so far.
    pub(crate) sent_entries: usize,
    pub(crate) snapshots_lost: bool,
    /// Nodes whose disk was tampered with.
    pub(crate) damaged: BTreeSet<VoterId>,
    /// Version and content of the witness's record.
    witness: (u64, Record),
}

impl Cluster {
    pub(crate) fn new(nodes: &[u32], seed: u64) -> Cluster {
        let mut cluster = Cluster {
            seed,
            random: Random::new(seed),
            now: 0,
            fault_rates: FaultRates::default(),
            nodes: BTreeMap::new(),
            network: BTreeMap::new(),
            sent: 0,
            blocked_links: BTreeSet::new(),
            leaders: BTreeMap::new(),
            entries: BTreeMap::new(),
            states: BTreeMap::new(),
            commit_max: 0,
            keep_entries: 10,
            sent_by_kind: BTreeMap::new(),
            sent_entries: 0,
            snapshots_lost: false,
            damaged: BTreeSet::new(),
            witness: (1, Record::default()),
        };
        for node in nodes {
            cluster.add(*node, voters(nodes));
        }
        cluster
    }

    /// Creates a cluster, waits for a leader, and returns both.
    pub(crate) fn with_leader(nodes: &[u32], seed: u64) -> (Cluster, VoterId) {
        let mut cluster = Cluster::new(nodes, seed);
        let leader = cluster.wait_for_leader();
        (cluster, leader)
    }

    pub(crate) fn add(&mut self, node: u32, founding: Voters) {
        let id = voter(node);
        let node = Node {
            id,
            founding,
            incarnation: 0,
            log: None,
            disk: Stored::default(),
            pending_writes: VecDeque::new(),
            disk_busy_until: 0,
            state: State::default(),
            committed: Vec::new(),
            completed_reads: Vec::new(),
            failed_reads: Vec::new(),
            installs: 0,
        };
        self.nodes.insert(id, node);
        self.start(id);
    }

    /// Crashes the node. Writes that its disk has not confirmed are lost.
    pub(crate) fn crash(&mut self, id: VoterId) {
        let node = self.nodes.get_mut(&id).unwrap();
        node.log = None;
        node.pending_writes.clear();
        node.committed.clear();
    }

    pub(crate) fn start(&mut self, id: VoterId) {
        let node = self.nodes.get_mut(&id).unwrap();
        node.incarnation += 1;
        let stored = node.disk.clone();
        node.state = stored.snapshot.as_ref().map_or(State::default(), |snapshot| State::decode(&snapshot.data));
        // `Consensus` mixes in the voter's ID. If the bits overlapped, two nodes could get the same election timeouts, and
        // split the vote forever.
        let seed = self.seed ^ node.incarnation << 48;
        let config = consensus::Config { has_never_voted: node.incarnation == 1, ..config(id, seed) };
        node.log = Some(Consensus::new(config, node.founding.clone(), stored).unwrap());
    }

    pub(crate) fn node(&mut self, id: VoterId) -> &mut Node {
        self.nodes.get_mut(&id).unwrap()
    }

    pub(crate) fn isolate(&mut self, id: VoterId) {
        let others: Vec<VoterId> = self.nodes.keys().copied().filter(|other| *other != id).collect();
        for other in others {
            self.blocked_links.insert((id, other));
            self.blocked_links.insert((other, id));
        }
    }

    pub(crate) fn heal(&mut self) {
        self.blocked_links.clear();
    }

    pub(crate) fn step(&mut self) {
        self.advance(true);
    }

    /// Delivers messages and completes writes. Without `ticks`, no timer runs.
    pub(crate) fn advance(&mut self, ticks: bool) {
        self.now += 1;
        let ids: Vec<VoterId> = self.nodes.keys().copied().collect();
        for id in &ids {
            if ticks && let Some(log) = &mut self.node(*id).log {
                log.tick();
            }
            self.process_ready(*id);
        }
        let later = self.network.split_off(&(self.now + 1, 0));
        for (_, message) in std::mem::replace(&mut self.network, later) {
            let to = VoterId::from_u64(message.to);
            if self.nodes.get(&to).is_some_and(|node| node.log.is_some()) {
                self.node(to).log().step(message);
                self.process_ready(to);
            }
        }
        for id in &ids {
            self.complete_writes(*id);
            self.process_ready(*id);
        }
        self.check_leaders();
    }

    /// Completes some of the pending disk writes.
    fn complete_writes(&mut self, id: VoterId) {
        while self.now >= self.nodes[&id].disk_busy_until && !self.random.percent(self.fault_rates.slow_disk) {
            let node = self.nodes.get_mut(&id).unwrap();
            let (Some(batch), Some(log)) = (node.pending_writes.pop_front(), &mut node.log) else { return };
            write_batch(&mut node.disk, &batch);
            log.persisted(batch.number);
        }
    }

    fn process_ready(&mut self, id: VoterId) {
        while self.node(id).log.is_some() {
            let lost = self.node(id).log().loss();
            assert!(lost.is_none() || self.damaged.contains(&id), "{id:?} lost nothing, and is told: {lost:?}");
            let ready = self.node(id).log().ready();
            if ready.is_empty() {
                return;
            }
            self.handle(id, ready);
        }
    }

    fn call_witness(&mut self, request: WitnessRequest) -> WitnessResponse {
        match request {
            WitnessRequest::Replace { version, record, .. } if version == self.witness.0 + 1 => {
                self.witness = (version, record)
            }
            WitnessRequest::Advance(committed) => self.witness.1 = self.witness.1.advanced_to(committed),
            _ => return WitnessResponse::Found { version: self.witness.0, record: self.witness.1 },
        }
        WitnessResponse::Written
    }

    fn handle(&mut self, id: VoterId, ready: Ready) {
        for call in ready.witness {
            let response = self.call_witness(call.request);
            self.node(id).log().handle_witness_response(call.witness, response);
        }
        for message in ready.messages {
            self.send(message);
        }
        let node = self.nodes.get_mut(&id).unwrap();
        node.pending_writes.extend(ready.persist);
        if let Some(snapshot) = ready.install {
            node.state = State::decode(&snapshot.data);
            assert_eq!(node.state.index, snapshot.index);
            node.installs += 1;
        }
        for entry in ready.committed {
            node.state.apply(&entry);
            assert!(entry.kind == EntryKind::Command || entry.data.is_empty());
            let first = self.entries.entry(entry.index).or_insert_with(|| entry.clone());
            assert_eq!(*first, entry, "two nodes have different entries");
            let state = self.states.entry(entry.index).or_insert(node.state);
            assert_eq!(*state, node.state, "two nodes have different states");
            self.commit_max = self.commit_max.max(entry.index);
            node.committed.push(entry);
        }
        let (index, wanted) = (node.state.index, ready.snapshot_wanted);
        node.log().applied(index);
        node.completed_reads.extend(ready.reads);
        node.failed_reads.extend(ready.failed_reads);
        if wanted {
            self.take_snapshot(id);
        }
    }

    pub(crate) fn take_snapshot(&mut self, id: VoterId) {
        let keep = self.keep_entries;
        let node = self.node(id);
        let state = node.state;
        let term = node.log().term_at(state.index).expect("the applied entry has a term");
        let voters = node.log().voters_at(state.index).expect("the applied entry has voters");
        let snapshot = Snapshot { index: state.index, term, voters, data: state.encode() };
        node.disk.snapshot = Some(snapshot.clone());
        let upto = state.index.saturating_sub(keep);
        node.disk.entries.retain(|entry| entry.index > upto);
        node.log().compact(upto);
        node.log().offer_snapshot(snapshot);
    }

    pub(crate) fn send(&mut self, message: Message) {
        let (from, to) = (VoterId::from_u64(message.from), VoterId::from_u64(message.to));
        *self.sent_by_kind.entry(message.kind).or_default() += 1;
        self.sent_entries += message.entries.len();
        let lost = self.blocked_links.contains(&(from, to))
            || !self.nodes.contains_key(&to)
            || self.random.percent(self.fault_rates.loss)
            || message.snapshot.is_some() && self.snapshots_lost;
        if message.snapshot.is_some() {
            self.node(from).log().report_snapshot(to, !lost);
        }
        if lost {
            return;
        }
        let copies = 1 + u64::from(self.random.percent(self.fault_rates.duplication));
        for _ in 0..copies {
            self.sent += 1;
            let delay = 1 + self.random.below(self.fault_rates.delay_max + 1);
            self.network.insert((self.now + delay, self.sent), message.clone());
        }
    }

    fn check_leaders(&mut self) {
        for (id, node) in &self.nodes {
            let status = node.status();
            if status.role == Role::Leader && node.pending_writes.is_empty() {
                let leader = self.leaders.entry(status.term).or_insert(*id);
                assert_eq!(leader, id, "two leaders in term {}", status.term);
            }
        }
    }

    pub(crate) fn run(&mut self, steps: usize) {
        for _ in 0..steps {
            self.step();
        }
    }

    #[track_caller]
    pub(crate) fn wait(&mut self, description: &str, mut condition: impl FnMut(&mut Cluster) -> bool) -> u64 {
        let start = self.now;
        while !condition(self) {
            assert!(self.now - start < 3000, "this did not happen: {description}");
            self.step();
        }
        self.now - start
    }

    pub(crate) fn leader(&self) -> Option<VoterId> {
        let leads = |node: &&Node| node.status().own_term_committed;
        self.nodes.values().filter(leads).max_by_key(|node| node.status().term).map(|node| node.id)
    }

    #[track_caller]
    pub(crate) fn wait_for_leader(&mut self) -> VoterId {
        self.wait("a leader", |cluster| cluster.leader().is_some());
        self.leader().unwrap()
    }

    /// Commits `count` commands and waits until the leader has applied them.
    #[track_caller]
    pub(crate) fn write_commands(&mut self, count: usize) {
        let target = self.commit_max + count as u64;
        let mut left = count;
        self.wait("commands to commit", |cluster| {
            if let Some(leader) = cluster.leader() {
                while left > 0 {
                    let data = Bytes::from(format!("command {left} at {}", cluster.now));
                    if cluster.node(leader).log().propose(data).is_err() {
                        break;
                    }
                    left -= 1;
                }
            }
            left == 0 && cluster.commit_max >= target
        });
    }

    #[track_caller]
    pub(crate) fn wait_until_all_applied(&mut self) {
        self.wait("all nodes to apply everything", |cluster| {
            let target = cluster.commit_max;
            let mut up =
                cluster.nodes.values().filter(|node| node.log.as_ref().is_some_and(|log| log.loss().is_none()));
            up.all(|node| node.state.index >= target)
        });
    }
}

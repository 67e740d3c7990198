//! The whole replicated state. A clone costs nothing (structural sharing), which makes snapshots and hypothetical plans free.

use crate::config::Config;
use crate::dedup::{DedupLimits, RecentOutcomes};
use crate::history::History;
use crate::injected_faults::InjectedFaults;
use crate::outcome::{Event, Reply};
use crate::runtime::{Roster, Runtime};
use imbl::{OrdMap, Vector};
use model::hive::Hive;
use model::{ClusterTime, Refused, RequestId, WallTime};

/// Requests whose whole answers are remembered, unless a simulator keeps fewer.
pub const REPLIES_MAX: usize = 4_096;

#[derive(Clone, PartialEq, Debug)]
pub struct State {
    /// The configuration: everything an administrator set.
    pub(crate) hive: Hive,
    /// Typed objects derived from the hive; rebuilt from it when a snapshot is loaded.
    pub(crate) config: Config,
    /// The facts of now.
    pub(crate) runtime: Runtime,
    /// The nodes as placement asks for them. Derived.
    pub(crate) roster: Roster,
    /// Time of the latest entry applied; never goes back.
    pub(crate) time: ClusterTime,
    pub(crate) wall: WallTime,
    /// Index of the latest entry applied.
    pub(crate) index: u64,
    /// The newest events, oldest first.
    pub(crate) events: Vector<Event>,
    pub(crate) next_event: u64,
    /// The latest changes of the configuration. Empty at functional level 1.
    pub(crate) history: History,
    /// Answered requests, and their order for forgetting.
    pub(crate) replies: OrdMap<RequestId, Result<Reply, Refused>>,
    pub(crate) reply_order: Vector<RequestId>,
    /// The same in brief, and of those before them.
    pub(crate) recent_outcomes: RecentOutcomes,
    pub(crate) dedup_limits: DedupLimits,
    pub(crate) injected_faults: InjectedFaults,
}

impl State {
    /// Before the first entry: no cluster yet. `Form` makes one of it.
    pub fn empty() -> State {
        let hive = Hive::new(WallTime::default());
        let config = Config::derive_all(&hive).unwrap_or_else(|damage| panic!("an empty hive is damaged: {damage}"));
        State {
            hive,
            config,
            runtime: Runtime::default(),
            roster: Roster::default(),
            time: ClusterTime::default(),
            wall: WallTime::default(),
            index: 0,
            events: Vector::new(),
            next_event: 1,
            history: History::default(),
            replies: OrdMap::new(),
            reply_order: Vector::new(),
            recent_outcomes: RecentOutcomes::default(),
            dedup_limits: DedupLimits::default(),
            injected_faults: InjectedFaults::default(),
        }
    }
}

//! The whole replicated state. Structural sharing makes a clone nearly free, which snapshots and dry runs rely on.

use crate::config::Config;
use crate::dedup::{DedupLimits, RecentOutcomes};
use crate::history::History;
#[cfg(feature = "fault-injection")]
use crate::injected_faults::InjectedFaults;
use crate::outcome::{Event, Reply};
use crate::runtime::{Roster, Runtime};
use imbl::{OrdMap, Vector};
use model::hive::Hive;
use model::{ClusterTime, Refused, RequestId, WallTime};

/// Number of requests whose full replies are cached. The simulator may use fewer.
pub const REPLIES_MAX: usize = 4_096;

#[derive(Clone, PartialEq, Debug)]
pub struct State {
    /// The configuration: everything that an administrator has set.
    pub(crate) hive: Hive,
    /// Typed objects derived from the hive; rebuilt from it when a snapshot is loaded.
    pub(crate) config: Config,
    /// Current owners, epochs, states and timers.
    pub(crate) runtime: Runtime,
    /// Node summaries for placement. Derived.
    pub(crate) roster: Roster,
    /// Time of the last applied entry. Never goes back.
    pub(crate) time: ClusterTime,
    pub(crate) wall: WallTime,
    /// Index of the last applied entry.
    pub(crate) index: u64,
    /// The newest events, oldest first.
    pub(crate) events: Vector<Event>,
    /// Some of the events before those.
    pub(crate) archive: Vector<Event>,
    pub(crate) next_event: u64,
    /// The latest configuration changes.
    pub(crate) history: History,
    /// Cached replies by request id, and the order in which they are evicted.
    pub(crate) replies: OrdMap<RequestId, Result<Reply, Refused>>,
    pub(crate) reply_order: Vector<RequestId>,
    /// Result codes of the same requests and of somewhat older ones.
    pub(crate) recent_outcomes: RecentOutcomes,
    pub(crate) dedup_limits: DedupLimits,
    #[cfg(feature = "fault-injection")]
    pub(crate) injected_faults: InjectedFaults,
}

impl State {
    /// Returns the state before the first entry. `Form` turns it into a cluster.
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
            archive: Vector::new(),
            next_event: 1,
            history: History::default(),
            replies: OrdMap::new(),
            reply_order: Vector::new(),
            recent_outcomes: RecentOutcomes::default(),
            dedup_limits: DedupLimits::default(),
            #[cfg(feature = "fault-injection")]
            injected_faults: InjectedFaults::default(),
        }
    }
}

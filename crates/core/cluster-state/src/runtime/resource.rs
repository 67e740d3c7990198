//! The runtime state of a resource.

use super::HealthGate;
use imbl::Vector;
use model::{Attempt, ClusterTime, Epoch, Message, NodeId, ResourceState, WallTime};
use std::sync::Arc;

#[derive(Clone, PartialEq, Debug)]
pub struct ResourceRuntime {
    pub state: ResourceState,
    pub state_sequence: u64,
    /// Time of the last change of `state`, or of the resource's creation.
    pub state_changed: WallTime,
    /// Number of the latest start. Never reused.
    pub attempt: Attempt,
    /// The group's epoch when `attempt` was started.
    pub epoch: Epoch,
    /// Something of `attempt` may be running on the group's owner. The owner cannot change while this is set (leases
    /// R0).
    pub may_be_running: bool,
    /// The attempt is to be terminated rather than stopped gracefully.
    pub terminating: bool,
    /// Sequence number of the latest accepted report for this attempt; 0 before the first.
    pub report_sequence: u64,
    pub checkpoint: u32,
    /// Deadline after which a pending resource fails; `None` if there is no timeout or it is not pending.
    pub pending_until: Option<ClusterTime>,
    /// Times of the restarts in place, oldest first. Those older than RestartPeriod do not count (policies 5.2).
    pub restarts: Vector<ClusterTime>,
    /// What the resource waits for after a failure.
    pub recovery: Recovery,
    /// While the resource is being retried, the number of pauses so far (policies 5.14).
    pub retries: Option<u32>,
    /// The attempt has failed its latest check in maintenance mode (policies 13.15).
    pub is_unhealthy: bool,
    /// Reason why the resource is kept offline although its persistent state is online.
    pub hold: Option<Hold>,
    /// The state last requested without updating the persistent state, if it differs from that. Applies while the group
    /// stays on its owner (policies 10, DO_NOT_UPDATE_PERSISTENT_STATE).
    pub requested_online: Option<bool>,
    /// The resource is locked by its type and refuses requests, at most until the attempt ends (policies 10, locked
    /// mode).
    pub locked: bool,
    /// Terminate the resource instead of stopping it gracefully (policies 10, FORCE_WITH_TERMINATION).
    pub force_stop: bool,
    /// Type-specific status code and text, for the latest failure or for the online resource.
    pub status_code: u32,
    pub status_text: Option<Message>,
    /// Why `terminate` keeps failing (policies 3.10). Cleared when nothing of the attempt is left.
    pub stop_failure: Option<String>,
    /// The current attempt was started with properties that have changed since.
    pub needs_restart: bool,
    /// The time that the attempt's host allows for a `terminate` that other nodes wait for. With 0, the host may take the
    /// attempt for harmless, and keep feeding the watchdog (leases 37).
    pub awaited_terminate_ms: u32,
    /// What a machine's guest got at the start, and keeps whatever its properties say since (policies 9.54).
    pub memory_at_start_mb: u32,
    /// The part of a copy in the restart of all copies (policies 33.9).
    pub rolling_restart: Option<RestartStage>,
    /// Set for the copy whose restart is in progress (policies 37.7).
    pub restart_gate: Option<Box<HealthGate>>,
    /// The record of a replicated resource in a template.
    pub replication: Option<Arc<replication::Record>>,
    /// Durations of the last start and stop.
    pub durations: Durations,
}

/// When a resource that should be online may be started.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recovery {
    /// Start as soon as the providers are online.
    Free,
    /// The resource failed and is restarted in place after RestartDelay (policies 5.2).
    RestartAt(ClusterTime),
    /// Recovery was exhausted. The resource is retried after a pause, or after RetryPeriodOnFailure (policies 5.4, 5.14).
    RetryAt(ClusterTime),
    /// Recovery was exhausted. Only a request starts the resource again.
    StayFailed,
    /// The resource failed in maintenance mode. Recovery starts when the mode is cleared.
    AfterMaintenance,
}

impl Recovery {
    pub fn due(self) -> Option<ClusterTime> {
        match self {
            Recovery::RestartAt(at) | Recovery::RetryAt(at) => Some(at),
            Recovery::Free | Recovery::StayFailed | Recovery::AfterMaintenance => None,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Hold {
    /// Stopped for a restart (RestartClusterResource). Ends when the old attempt is gone.
    Restarting,
    /// Not started automatically because of IgnorePersistentStateOnStartup (policies 8). Ends with a request, or when
    /// the property is cleared.
    PersistentStateIgnored,
    /// Not started automatically because the group's Priority is 0 (policies 8.3). Ends with a request.
    NoAutomaticStart,
    /// Not started at cluster startup because the group's ColdStartSetting is 1 (policies 8.5). Ends with a request.
    ColdStart,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RestartStage {
    Queued,
    /// The next copy waits until this one is online again.
    InProgress,
}

/// Durations of a resource's last start and stop.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Durations {
    /// The time at which the latest start or stop was decided.
    pub pending_since: ClusterTime,
    /// Time from the decision until Online; `None` before the first successful start.
    pub start_ms: Option<u32>,
    /// Time from the decision until a graceful stop completed.
    pub stop_ms: Option<u32>,
}

/// The migration of one virtual machine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Migration {
    pub to: NodeId,
    /// The attempt that runs on the source node.
    pub attempt: Attempt,
    pub stage: MigrationStage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MigrationStage {
    /// Memory is being copied while the machine runs.
    Copying,
    /// The machine is paused while the rest is transferred. It is still online, so it can stay if that fails.
    SwitchingOver,
    /// The machine goes offline. Without the previous stage, the rest is transferred meanwhile.
    Copied,
    /// Nothing is left on the source, and the target has the entire state.
    HandedOver,
}

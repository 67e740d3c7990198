//! What the shell has to do for a stop.

use super::STEP_TIMEOUT_MS;

/// The shell performs these in the order of the fields.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StopEffects {
    pub notices: Vec<StopNotice>,
    /// Asks the service manager for more time, so that the administrator's ShutdownTimeoutInMinutes applies instead.
    pub extend_timeout: bool,
    /// Tells the resource host to take everything offline and release. Answered by [`crate::Input::HostFinished`].
    pub finish_host: bool,
    pub exit: Option<StopCause>,
}

/// Why a service stops, which determines its exit status.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StopCause {
    Signal,
    /// `cluster shutdown` (policies 12.35).
    Shutdown,
    /// `cluster destroy`. The shell then removes the node's settings and state (decision 0006).
    Destruction,
}

/// A line for the service's log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StopNotice {
    Draining,
    ShutDown,
    Destroyed,
    VoteIsNeeded,
    /// The drain was given up after so many milliseconds.
    DrainTimedOut(u64),
    HostTimedOut,
    LeavesMinority,
}

impl StopNotice {
    pub fn is_warning(self) -> bool {
        !matches!(self, StopNotice::Draining | StopNotice::VoteIsNeeded)
    }
}

impl std::fmt::Display for StopNotice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            StopNotice::Draining => {
                "asked to stop: the groups of this node are moved or taken offline first; ask again to stop at once, \
                 even if the other nodes then lose quorum"
            }
            StopNotice::ShutDown => {
                "the cluster was shut down: the resources on this node are taken offline, and this service stops"
            }
            StopNotice::Destroyed => {
                "the cluster was destroyed: the resources on this node are stopped, and its settings and state are \
                 removed"
            }
            StopNotice::VoteIsNeeded => "the service stays while other nodes need its vote",
            StopNotice::DrainTimedOut(ms) => {
                return write!(f, "not every group could be moved or stopped in {ms} ms; the service stops now");
            }
            StopNotice::HostTimedOut => {
                let s = STEP_TIMEOUT_MS / 1_000;
                return write!(
                    f,
                    "not everything was taken offline within {s} s: whatever is still running is killed now"
                );
            }
            StopNotice::LeavesMinority => "the nodes that stay have no majority of the votes without this node",
        })
    }
}

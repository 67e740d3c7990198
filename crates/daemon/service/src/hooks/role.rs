//! Decides which hook of a group is due on a node.

use cluster_state::State;
use model::{GroupId, GroupState, NodeId};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Role {
    Active { epoch: u64 },
    Standby(Cause),
}

/// Why a node does not run a group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) enum Cause {
    Start,
    Moved,
    Offline,
    Fault,
    Stop,
}

/// The node's standing in the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Membership {
    Leased,
    NoLease,
    Stopped,
}

impl Role {
    /// Returns QUORATE_ROLE and QUORATE_CAUSE.
    pub fn names(self) -> (&'static str, &'static str) {
        match self {
            Role::Active { .. } => ("active", ""),
            Role::Standby(Cause::Start) => ("standby", "start"),
            Role::Standby(Cause::Moved) => ("standby", "moved"),
            Role::Standby(Cause::Offline) => ("standby", "offline"),
            Role::Standby(Cause::Fault) => ("standby", "fault"),
            Role::Standby(Cause::Stop) => ("standby", "stop"),
        }
    }
}

/// Returns the role that follows `last`, if it has changed. The two roles always alternate.
pub(super) fn next_role(
    state: &State,
    node: NodeId,
    membership: Membership,
    group: GroupId,
    last: Option<Role>,
) -> Option<Role> {
    let owned = state.group_runtime(group).filter(|runtime| runtime.owner == node);
    let Some(Role::Active { epoch }) = last else {
        let online = owned
            .filter(|it| it.moving.is_none() && matches!(it.state, GroupState::Online | GroupState::PartialOnline));
        // A group that was never started may be an import, whose services another program still manages.
        let is_wanted = state
            .config()
            .groups
            .get(&group)
            .is_some_and(|it| it.resources.iter().any(|id| state.persistent_online(*id)));
        let first = (last.is_none() && is_wanted).then_some(Role::Standby(Cause::Start));
        return online
            .map(|it| Role::Active { epoch: it.epoch.0 })
            .or(first)
            .filter(|_| membership == Membership::Leased);
    };
    let is_kept =
        owned.is_some_and(|it| it.epoch.0 == epoch && it.state != GroupState::Offline) && !state.has_given_up(group);
    let cause = match membership {
        Membership::Leased if is_kept => return None,
        Membership::Stopped => Cause::Stop,
        _ if state.is_about_to_stop(node) => Cause::Stop,
        Membership::NoLease => Cause::Fault,
        _ if state.group_runtime(group).is_none() => Cause::Offline,
        _ if state.unfit_for(group, node).is_some() || (owned.is_some() && state.has_given_up(group)) => Cause::Fault,
        _ if owned.is_some_and(|it| it.epoch.0 == epoch) => Cause::Offline,
        _ => Cause::Moved,
    };
    Some(Role::Standby(cause))
}

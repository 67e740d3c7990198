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
    Recovered,
    Stop,
}

/// HookStyle.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) enum Style {
    /// The two roles alternate.
    #[default]
    Owner,
    /// The states of VRRP: any node can have a fault, and becomes active only as a healthy standby.
    Keepalived,
}

/// The node's standing in the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Membership {
    Leased,
    NoLease,
    /// The last hook ran in a service that has been killed since.
    Restarted,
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
            Role::Standby(Cause::Recovered) => ("standby", "recovered"),
            Role::Standby(Cause::Stop) => ("standby", "stop"),
        }
    }
}

/// Returns the role that follows `last`, if it has changed.
pub(super) fn next_role(
    state: &State,
    node: NodeId,
    membership: Membership,
    group: GroupId,
    (style, last): (Style, Option<Role>),
) -> Option<Role> {
    let view = View { state, node, membership, group, style };
    match last {
        Some(Role::Active { epoch }) => view.cause_of_loss(epoch).map(Role::Standby),
        _ if style == Style::Keepalived => view.next_vrrp_state(last),
        _ => {
            let first = (last.is_none() && view.is_wanted()).then_some(Role::Standby(Cause::Start));
            view.active_role().or(first).filter(|_| membership == Membership::Leased)
        }
    }
}

/// A group as one node sees it.
struct View<'a> {
    state: &'a State,
    node: NodeId,
    membership: Membership,
    group: GroupId,
    style: Style,
}

impl View<'_> {
    fn active_role(&self) -> Option<Role> {
        let group = self.state.group_runtime(self.group).filter(|it| it.owner == self.node && it.moving.is_none())?;
        matches!(group.state, GroupState::Online | GroupState::PartialOnline)
            .then_some(Role::Active { epoch: group.epoch.0 })
    }

    /// A group that was never started may be an import, whose services another program still manages.
    fn is_wanted(&self) -> bool {
        let group = self.state.config().groups.get(&self.group);
        group.is_some_and(|it| it.resources.iter().any(|id| self.state.persistent_online(*id)))
    }

    fn is_stopping(&self) -> bool {
        self.membership == Membership::Stopped || self.state.is_about_to_stop(self.node)
    }

    /// A group in maintenance mode keeps running whatever fails, so its scripts must not stop anything either.
    fn is_running_unwatched(&self) -> bool {
        self.active_role().is_some() && self.state.ignores_checks(self.group)
    }

    /// Returns why the node no longer runs the group that it got in `epoch`.
    fn cause_of_loss(&self, epoch: u64) -> Option<Cause> {
        let View { state, node, group, .. } = *self;
        let runtime = state.group_runtime(group);
        let owned = runtime.filter(|it| it.owner == node && it.epoch.0 == epoch);
        let has_fault = || state.has_fault(group, node) == Some(true);
        let is_kept = owned.is_some_and(|it| it.state != GroupState::Offline) && !state.has_given_up(group);
        Some(match self.membership {
            Membership::Leased if is_kept => {
                let is_down = self.style == Style::Keepalived && has_fault() && !state.ignores_checks(group);
                return is_down.then_some(Cause::Fault);
            }
            Membership::Restarted if self.style == Style::Keepalived => Cause::Start,
            _ if self.is_stopping() => Cause::Stop,
            Membership::NoLease | Membership::Restarted => Cause::Fault,
            _ if !self.is_wanted() => Cause::Offline,
            _ if has_fault() || owned.is_some() && state.has_given_up(group) => Cause::Fault,
            _ if owned.is_some() => Cause::Offline,
            _ if runtime.is_some_and(|it| it.left_after_fault.contains(&node)) => Cause::Fault,
            _ => Cause::Moved,
        })
    }

    /// Decides for a node that is not active.
    fn next_vrrp_state(&self, last: Option<Role>) -> Option<Role> {
        let View { state, node, group, .. } = *self;
        let has_part = self.is_wanted() && state.possible_owners_of_group(group).contains(&node);
        if !has_part && self.active_role().is_none() {
            return None;
        }
        let has_failed_here =
            || state.group_runtime(group).is_some_and(|it| it.owner == node) && state.has_given_up(group);
        let cause = match last {
            Some(_) if self.membership == Membership::Stopped => Cause::Stop,
            _ if self.membership != Membership::Leased || self.is_stopping() => return None,
            _ if !self.is_running_unwatched() && (has_failed_here() || state.has_fault(group, node)?) => Cause::Fault,
            None => Cause::Start,
            Some(Role::Standby(Cause::Fault)) => Cause::Recovered,
            Some(_) => return self.active_role(),
        };
        Some(Role::Standby(cause)).filter(|next| Some(*next) != last)
    }
}

//! C7: nothing thaws after another owner was chosen. The latest state of the cluster, not the node's own, has to assign
//! each attempt that thaws to the node, and to list its incarnation as a member.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};

pub(super) struct ThawOnlyAsOwner;

impl Invariant for ThawOnlyAsOwner {
    fn name(&self) -> &'static str {
        "thaw_only_as_owner"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::Thawed { node, host } = fact else { return Ok(()) };
        let host = &scene.computers[node].hosts[host];
        let is_member = scene.state.active_incarnation(*node) == Some(host.incarnation);
        for (resource, record) in host.running() {
            let assigned = scene.state.assignment_for(*resource).map(|(owner, wanted)| (owner, wanted.attempt));
            if !is_member || assigned != Some((*node, record.attempt)) {
                let (node, attempt) = (name_of(*node), record.attempt.0);
                return Err(InvariantError(format!(
                    "{node} thaws attempt {attempt} of {resource:?}; member: {is_member}, assigned: {assigned:?}"
                )));
            }
        }
        Ok(())
    }
}

//! Policies 7.15: when a node that lost its lease restarts the cluster, no group waits long for another node.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::command::{LogCommand, MemberCommand};
use cluster_state::policy::groups::waiting::WaitReason;
use model::Incarnation;
use std::collections::BTreeSet;

const LIMIT_MS: u64 = 5_000;

#[derive(Default)]
pub(super) struct RecoveryWait {
    recovering: BTreeSet<Incarnation>,
}

impl Invariant for RecoveryWait {
    fn name(&self) -> &'static str {
        "recovery_wait"
    }

    fn observe(&mut self, _: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::RestartedAfterLostLease { incarnation } => {
                self.recovering.insert(*incarnation);
                Ok(())
            }
            Fact::TookEffect { entry, before, after, .. } => match &entry.command {
                LogCommand::Member(MemberCommand::Join { incarnation, .. })
                    if self.recovering.remove(incarnation) && is_down(before) =>
                {
                    check_waits(after)
                }
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

fn is_down(state: &State) -> bool {
    state.config().nodes.keys().all(|node| state.active_incarnation(*node).is_none())
}

fn check_waits(state: &State) -> Result<(), InvariantError> {
    for (id, group) in &state.config().groups {
        if let Some(WaitReason::ForNode { node, until }) = state.waiting(*id) {
            let wait_ms = until.since_ms(state.time());
            if wait_ms > LIMIT_MS {
                return Err(InvariantError(format!(
                    "{} waits {wait_ms} ms for {} after a lost lease",
                    group.name,
                    name_of(node)
                )));
            }
        }
    }
    Ok(())
}

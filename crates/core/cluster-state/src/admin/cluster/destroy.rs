//! Destroys the cluster. After that the configuration is frozen, and each node that learns of it stops its resources
//! and forgets its membership (policies 19.14 to 19.16, node "Add, create, destroy").

use super::super::Draft;
use crate::apply::Apply;
use crate::command::{ClusterCommand, Command, LogCommand, MemberCommand};
use crate::outcome::{Level, Reply};
use api::keys::{self, Object};
use model::{Refused, Value, Win32Code, message};

impl Apply<'_> {
    /// Marks the cluster as destroyed. Fails with ERROR_NONCORE_GROUPS_FOUND while any non-core group exists.
    pub(crate) fn destroy_cluster(&mut self) -> Result<Reply, Refused> {
        self.check_formed()?;
        if let Some(group) = self.state.config.groups.values().find(|group| !group.core) {
            let message = message!(ClusterHasGroup { group: group.name });
            return Err(Refused::new(Win32Code::ERROR_NONCORE_GROUPS_FOUND, message).next("quorate group list"));
        }
        let mut draft = Draft::new(self.state);
        draft.set(&Object::Cluster, keys::DESTROYED, Value::Dword(1))?;
        self.commit(draft);
        let text = message!(ClusterWasDestroyed);
        self.record(Level::Warning, self.state.subject(&Object::Cluster), "policies 19.14", text, Vec::new());
        Ok(Reply::Done)
    }

    /// Returns the reply for a command that a destroyed cluster does not execute, or `None` if the command may proceed.
    /// Only reports, ticks, the migration and node departures proceed; destroying again succeeds.
    pub(crate) fn check_not_destroyed(&self, command: &LogCommand) -> Option<Result<Reply, Refused>> {
        if !self.state.config.cluster.destroyed {
            return None;
        }
        match command {
            LogCommand::Reports(_) | LogCommand::Tick | LogCommand::Migrate(_) => None,
            LogCommand::Member(
                MemberCommand::Down { .. } | MemberCommand::Released { .. } | MemberCommand::Stopping { .. },
            ) => None,
            LogCommand::Client(Command::Cluster(ClusterCommand::Destroy)) => Some(Ok(Reply::Done)),
            _ => {
                let message = message!(ClusterIsDestroyed);
                let refusal = Refused::new(Win32Code::ERROR_CLUSTER_SHUTTING_DOWN, message);
                Some(Err(refusal.next("quorate cluster create NAME")))
            }
        }
    }
}

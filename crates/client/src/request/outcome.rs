//! The outcome of a change: it is done, refused and certainly not done, or unknown.
//!
//! The third is ERROR_TIMEOUT (1460), of a change: the leader or the connection was lost after the change may have begun, and the
//! time was over before there was an answer.

use crate::Client;
use crate::connection::{CallError, CallKind};
use crate::request::plan::cannot_be_planned;
use model::{Refusal, Win32Code, shell_word};
use proto::client::{
    ChangeMembershipReply, ExecuteReply, RotateKeyReply, change_membership_reply, execute_reply, rotate_key_reply,
};
use proto::command::Command;
use proto::command::types::{BatchStep, GroupCommand, RegistryCommand, ResourceCommand};
use proto::join::{CreateClusterReply, create_cluster_reply};
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tonic::transport::Channel;
use tonic::{Response, Status};

/// What a service answers that has not passed the change on. It says so of this try, and not of one before it.
const NOT_FORWARDED_CODES: [Win32Code; 4] = [
    Win32Code::ERROR_CLUSTER_NO_QUORUM,
    Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN,
    Win32Code::RPC_S_SERVER_UNAVAILABLE,
    Win32Code::ERROR_ACCESS_DENIED,
];

/// The answer to a change.
pub(crate) trait Changed {
    /// The code with which it was refused.
    fn refused(&self) -> Option<Win32Code>;
}

macro_rules! changed {
    ($($reply:ident $module:ident)*) => {$(
        impl Changed for $reply {
            fn refused(&self) -> Option<Win32Code> {
                match &self.reply {
                    Some($module::Reply::Refusal(refusal)) => Some(Win32Code(refusal.code)),
                    _ => None,
                }
            }
        }
    )*};
}

changed! {
    ExecuteReply execute_reply
    ChangeMembershipReply change_membership_reply
    RotateKeyReply rotate_key_reply
    CreateClusterReply create_cluster_reply
}

impl Client {
    /// Asks for a change until it is certain what became of it. `call` may be made several times, and has to be known again by the
    /// cluster. `look` is the command that shows whether it was done.
    pub(crate) async fn change<T: Changed, F>(
        &self,
        verify_command: &str,
        call: impl Fn(Channel) -> F,
    ) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        if self.is_planning() {
            return Err(cannot_be_planned());
        }
        let is_inconclusive = |reply: &T, maybe_delivered| {
            let is_ambiguous =
                |code| code == Win32Code::ERROR_TIMEOUT || maybe_delivered && NOT_FORWARDED_CODES.contains(&code);
            reply.refused().is_some_and(is_ambiguous)
        };
        match self.call_with_retries(CallKind::Change, call, is_inconclusive).await {
            Ok(reply) => {
                if reply.refused().is_none() {
                    self.changed.store(true, Ordering::Relaxed);
                }
                Ok(reply)
            }
            Err(CallError { maybe_delivered: true, .. }) => {
                self.changed.store(true, Ordering::Relaxed);
                let message = format!(
                    "Whether this was done is not known: the cluster gave no certain answer within {} s",
                    self.request_timeout().as_secs_f64()
                );
                Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next(verify_command))
            }
            // No service was asked.
            Err(CallError { cause, .. }) if cause.code == Win32Code::ERROR_TIMEOUT => {
                Err(self.unavailable("no answer"))
            }
            Err(CallError { cause, .. }) => Err(cause),
        }
    }

    /// This client with a memory of its own for [`Client::in_view_of_changes`].
    #[must_use]
    pub fn for_one_change(mut self) -> Client {
        self.changed = Arc::default();
        self
    }

    /// Whether something that was asked for through this client or a clone was done, or may have been.
    pub fn may_have_changed(&self) -> bool {
        self.changed.load(Ordering::Relaxed)
    }

    /// What a refusal means after everything that was asked for through this client. That the cluster cannot be asked any more does not
    /// mean that nothing was done: after a change it is ERROR_TIMEOUT.
    #[must_use]
    pub fn in_view_of_changes(&self, refusal: Refusal) -> Refusal {
        let is_unreachable = NOT_FORWARDED_CODES[..3].contains(&refusal.code);
        if !is_unreachable || !self.may_have_changed() {
            return refusal;
        }
        let message = format!("It was begun, and what became of it is not known: {}", refusal.message);
        Refusal { code: Win32Code::ERROR_TIMEOUT, message, next: refusal.next }
    }
}

/// The command that shows whether another one was done.
pub(crate) fn verify_command(command: &Command) -> String {
    let show = |subcommand: &str, name: &str| format!("quorate {subcommand} {}", shell_word(name));
    match command {
        Command::Group(GroupCommand::SetProperties { group, .. }) => show("group properties", group),
        Command::Group(
            GroupCommand::Create { name: group, .. }
            | GroupCommand::Delete { group, .. }
            | GroupCommand::Rename { name: group, .. }
            | GroupCommand::SetPreferredOwners { group, .. }
            | GroupCommand::Online { group, .. }
            | GroupCommand::Offline { group, .. }
            | GroupCommand::Move { group, .. }
            | GroupCommand::Cancel { group, .. }
            | GroupCommand::Depend { group, .. },
        ) => show("group show", group),
        Command::Resource(ResourceCommand::SetProperties { resource, .. }) => show("resource properties", resource),
        Command::Resource(
            ResourceCommand::Create { name: resource, .. }
            | ResourceCommand::Delete { resource }
            | ResourceCommand::Rename { name: resource, .. }
            | ResourceCommand::AddDependency { resource, .. }
            | ResourceCommand::RemoveDependency { resource, .. }
            | ResourceCommand::SetDependencies { resource, .. }
            | ResourceCommand::AddPossibleOwner { resource, .. }
            | ResourceCommand::RemovePossibleOwner { resource, .. }
            | ResourceCommand::ChangeGroup { resource, .. }
            | ResourceCommand::Online { resource, .. }
            | ResourceCommand::Offline { resource, .. }
            | ResourceCommand::Restart { resource }
            | ResourceCommand::Fail { resource }
            | ResourceCommand::SetMaintenance { resource, .. },
        ) => show("resource show", resource),
        // As `quorate db set` does it.
        Command::Registry(RegistryCommand::Batch { root, steps }) => match steps.first() {
            Some(BatchStep::CreateKey { path }) if root.is_empty() => show("db get", path),
            _ => show("db get", root),
        },
        Command::Registry(
            RegistryCommand::CreateKey { path }
            | RegistryCommand::DeleteKey { path, .. }
            | RegistryCommand::SetValue { path, .. }
            | RegistryCommand::DeleteValue { path, .. }
            | RegistryCommand::SetSecurity { path, .. },
        ) => show("db get", path),
        Command::Node(_) => "quorate node list".to_owned(),
        Command::GroupSet(_) => "quorate group-set list".to_owned(),
        Command::ResourceType(_) => "quorate resource-type list".to_owned(),
        Command::Affinity(_) => "quorate affinity list".to_owned(),
        Command::FaultDomain(_) => "quorate fault-domain list".to_owned(),
        Command::Network(_) => "quorate network list".to_owned(),
        Command::Transaction(_) => "quorate history".to_owned(),
        _ => "quorate cluster show".to_owned(),
    }
}

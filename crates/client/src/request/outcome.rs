//! Determines the outcome of a change: executed, refused and certainly not executed, or unknown.
//!
//! An unknown outcome is reported as ERROR_TIMEOUT (1460). It occurs when the leader or the connection is lost after
//! the change may have been delivered, and the request times out before a conclusive response arrives.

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

/// Codes with which a service refuses a change without forwarding it. They apply only to that attempt: an earlier one
/// may have been executed.
const NOT_FORWARDED_CODES: [Win32Code; 4] = [
    Win32Code::ERROR_CLUSTER_NO_QUORUM,
    Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN,
    Win32Code::RPC_S_SERVER_UNAVAILABLE,
    Win32Code::ERROR_ACCESS_DENIED,
];

/// A response to a change request.
pub(crate) trait Changed {
    /// Returns the error code if the change was refused.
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

/// What to do when a service answers a change with ERROR_TIMEOUT.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnTimeout {
    Retry,
    Report,
}

impl Client {
    /// Retries a change until its outcome is certain. The cluster must be able to recognize a repeated `call` as a
    /// duplicate. `verify_command` is suggested to the user if the outcome remains unknown.
    pub(crate) async fn change<T: Changed, F>(
        &self,
        verify_command: &str,
        call: impl Fn(Channel) -> F,
    ) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        self.change_with(verify_command, OnTimeout::Retry, call).await
    }

    pub(crate) async fn change_with<T: Changed, F>(
        &self,
        verify_command: &str,
        on_timeout: OnTimeout,
        call: impl Fn(Channel) -> F,
    ) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        if self.is_planning() {
            return Err(cannot_be_planned());
        }
        let is_inconclusive = |reply: &T, maybe_delivered| {
            let is_ambiguous = |code| match code {
                Win32Code::ERROR_TIMEOUT => on_timeout == OnTimeout::Retry,
                _ => maybe_delivered && NOT_FORWARDED_CODES.contains(&code),
            };
            reply.refused().is_some_and(is_ambiguous)
        };
        match self.call_with_retries(CallKind::Change, call, is_inconclusive).await {
            Ok(reply) => {
                if reply.refused().is_none_or(|code| code == Win32Code::ERROR_TIMEOUT) {
                    self.changed.store(true, Ordering::Relaxed);
                }
                Ok(reply)
            }
            Err(CallError { maybe_delivered: true, .. }) => {
                self.changed.store(true, Ordering::Relaxed);
                let message = format!(
                    "It is not known whether this was done: the cluster gave no definite answer within {} s",
                    self.request_timeout().as_secs_f64()
                );
                Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next(verify_command))
            }
            // The request never reached a service.
            Err(CallError { cause, .. }) if cause.code == Win32Code::ERROR_TIMEOUT => {
                Err(self.unavailable("no answer"))
            }
            Err(CallError { cause, .. }) => Err(cause),
        }
    }

    /// Returns this client with a fresh record of changes, so that [`Client::may_have_changed`] and
    /// [`Client::in_view_of_changes`] consider only later requests.
    #[must_use]
    pub fn for_one_change(mut self) -> Client {
        self.changed = Arc::default();
        self
    }

    /// Returns whether any change requested through this client or a clone was executed, or may have been.
    pub fn may_have_changed(&self) -> bool {
        self.changed.load(Ordering::Relaxed)
    }

    /// Adjusts a refusal for an operation that consists of several requests. Losing the cluster after an earlier change
    /// does not mean that nothing was done, so such a refusal becomes ERROR_TIMEOUT (outcome unknown).
    #[must_use]
    pub fn in_view_of_changes(&self, refusal: Refusal) -> Refusal {
        let is_unreachable = NOT_FORWARDED_CODES[..3].contains(&refusal.code);
        if !is_unreachable || !self.may_have_changed() {
            return refusal;
        }
        let message = format!("The operation was started, but its outcome is not known: {}", refusal.message);
        Refusal { code: Win32Code::ERROR_TIMEOUT, message, next: refusal.next }
    }
}

/// Returns the command line with which a user can check whether `command` was executed.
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
        // This is the form that `quorate db set` sends.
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

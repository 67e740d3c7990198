//! The target side of a live migration. The state of a running resource arrives before its group does. It is received
//! without being run, and waits for the start of the attempt that resumes it. It is discarded if that attempt never
//! comes or starts afresh.

use crate::host::Host;
use crate::monitor::context_factory::AttemptContext;
use crate::monitor::reporter::AttemptReporter;
use crate::process::attempt::{AttemptProcesses, SpawnPolicy};
use crate::process::children::Owner;
use crate::services::{AttemptServices, StopMode};
use host_proto::host::{Controlled, Receive, from_host};
use host_proto::start_from_wire;
use model::{Attempt, Win32Code};
use proto::DecodeError;
use proto::error::required;
use resource_schema::Start;
use resource_types::{Context, Failure, Reporter, ResourceType, Stream};
use std::rc::Rc;
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::timeout;

pub(crate) struct IncomingMigration {
    attempt: Attempt,
    processes: Rc<AttemptProcesses>,
    services: Rc<AttemptServices>,
    claimed: oneshot::Sender<()>,
    /// Yields the resource type that received the state once it is claimed, or `None` if receiving failed.
    receiving: JoinHandle<Option<Box<dyn ResourceType>>>,
}

impl IncomingMigration {
    /// Returns the resource type to resume, if this start continues the migration. Otherwise discards everything that
    /// was received before returning. `successor` gets the cgroups of a resource that resumes.
    pub(crate) async fn claim(
        self,
        start: &Start,
        reporter: &AttemptReporter,
        successor: &AttemptServices,
    ) -> Option<Box<dyn ResourceType>> {
        if start.continues && start.attempt == self.attempt {
            // If receiving has failed, nobody is listening.
            let _ = self.claimed.send(());
            if let Ok(Some(migrated)) = self.receiving.await {
                successor.adopt_cgroups(&self.services);
                return Some(migrated);
            }
            reporter.log(Stream::Host, "the state migrated from another node is lost");
        } else {
            self.receiving.abort();
        }
        tokio::join!(self.processes.kill_all(), self.services.stop_all(StopMode::Immediate));
        None
    }
}

impl Host {
    /// Prepares for an incoming migration. Replies when this node is ready to receive, or with the reason why it
    /// cannot.
    pub(crate) fn handle_receive(&mut self, request: Receive) -> Result<(), DecodeError> {
        let start = start_from_wire(required(request.start, "receive.start")?)?;
        let (resource, attempt) = (start.resource, start.attempt);
        let processes = self.processes_of(&start);
        let reporter = Rc::new(AttemptReporter::new(Rc::clone(&self.outbox), &start));
        let earlier = self.migrations.remove(&resource);
        let AttemptContext { context, services, .. } =
            self.context_factory.build(start, Rc::clone(&processes), &reporter, Rc::default());
        let (outbox, (claimed, wait)) = (Rc::clone(&self.outbox), oneshot::channel());
        let held = Rc::clone(&services);
        let receiving = spawn_local(async move {
            if let Some(earlier) = earlier {
                // The migration was restarted, so discard the earlier one.
                earlier.claim(&Start { continues: false, ..context.start.clone() }, &reporter, &held).await;
            }
            let prepared = prepare(&context).await;
            let (code, output) = match &prepared {
                Ok(_) => (Win32Code::ERROR_SUCCESS, String::new()),
                Err(failure) => (failure.code, failure.message.clone()),
            };
            let response = Controlled { call: request.call, code: code.number(), output: output.into(), size: 0 };
            outbox.send(from_host::Message::Controlled(response));
            let claimed = async { hold_until_claimed(prepared.ok()?, &context, wait).await }.await;
            if claimed.is_none() {
                held.stop_all(StopMode::Immediate).await;
            }
            claimed
        });
        self.migrations.insert(resource, IncomingMigration { attempt, processes, services, claimed, receiving });
        Ok(())
    }

    /// Returns the processes of an attempt. They may already exist, if a migration arrived before its start.
    pub(crate) fn processes_of(&self, start: &Start) -> Rc<AttemptProcesses> {
        match self.migrations.get(&start.resource).filter(|migration| migration.attempt == start.attempt) {
            Some(migration) => Rc::clone(&migration.processes),
            None => {
                let owner = Owner { resource: start.resource, attempt: start.attempt };
                Rc::new(AttemptProcesses::new(Rc::clone(&self.context_factory.spawner), owner, SpawnPolicy::UnderLease))
            }
        }
    }
}

async fn prepare(context: &Context) -> Result<Box<dyn ResourceType>, Failure> {
    let unknown = || Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, "this node does not know its type");
    let mut incoming = resource_types::constructor(&context.start.type_name).ok_or_else(unknown)?();
    let preparing = async {
        incoming.open(context).await?;
        incoming.receive(context).await
    };
    let timed_out = |_| Err(Failure::new(Win32Code::ERROR_TIMEOUT, "timed out preparing for the migration"));
    timeout(context.start.call_timeout(), preparing).await.unwrap_or_else(timed_out)?;
    Ok(incoming)
}

/// Holds the received resource until it is claimed or fails.
async fn hold_until_claimed(
    mut incoming: Box<dyn ResourceType>,
    context: &Context,
    claimed: oneshot::Receiver<()>,
) -> Option<Box<dyn ResourceType>> {
    let failed = async {
        match incoming.watch_failure(context) {
            Some(failure) => failure.await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        biased;
        failure = failed => {
            context.log(Stream::Host, &format!("the migration from another node failed: {}", failure.message));
            return None;
        }
        _ = claimed => {}
    }
    Some(incoming)
}

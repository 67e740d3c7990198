//! What another node hands over while it runs comes here before its group does. It is received without running any of it, and waits for the start of
//! the attempt that goes on with it. If that attempt does not come, or starts afresh, nothing of it is left.

use crate::children::Owner;
use crate::equipment::Equipment;
use crate::host::Host;
use crate::process::{AttemptProcesses, Permit};
use crate::reporter::AttemptReporter;
use host_proto::host::{Controlled, Receive, from_host};
use host_proto::start_from_wire;
use model::{Attempt, Win32Code};
use proto::DecodeError;
use proto::error::required;
use resource_types::{Context, Failure, Reporter, ResourceType, Start, Stream};
use std::rc::Rc;
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::timeout;

pub(crate) struct Receiver {
    attempt: Attempt,
    processes: Rc<AttemptProcesses>,
    taken: oneshot::Sender<()>,
    /// Ends when it is taken, with the type that has received it; or without one, because that has failed.
    receiving: JoinHandle<Option<Box<dyn ResourceType>>>,
}

impl Receiver {
    /// The type to go on with, if this start does. Otherwise nothing that was received is left when this ends.
    pub(crate) async fn take(self, start: &Start, reporter: &AttemptReporter) -> Option<Box<dyn ResourceType>> {
        if start.continues && start.attempt == self.attempt {
            // One that has failed does not hear it.
            let _ = self.taken.send(());
            if let Ok(Some(arrived)) = self.receiving.await {
                return Some(arrived);
            }
            reporter.log(Stream::Host, "what came from another node is lost: it starts afresh");
        } else {
            self.receiving.abort();
        }
        self.processes.end().await;
        None
    }
}

impl Host {
    /// Answers when it can come, or why it cannot.
    pub(crate) fn receive(&mut self, asked: Receive) -> Result<(), DecodeError> {
        let start = start_from_wire(required(asked.start, "receive.start")?)?;
        let (resource, attempt) = (start.resource, start.attempt);
        let processes = self.processes_of(&start);
        let reporter = Rc::new(AttemptReporter::new(Rc::clone(&self.outbox), &start));
        let earlier = self.receivers.remove(&resource);
        let Equipment { context, .. } = self.outfitter.equip(start, Rc::clone(&processes), &reporter, Rc::default());
        let (outbox, (taken, wait)) = (Rc::clone(&self.outbox), oneshot::channel());
        let receiving = spawn_local(async move {
            if let Some(earlier) = earlier {
                // It is not the one that is to come: that was begun anew.
                earlier.take(&Start { continues: false, ..context.start.clone() }, &reporter).await;
            }
            let prepared = prepare(&context).await;
            let (code, output) = match &prepared {
                Ok(_) => (Win32Code::ERROR_SUCCESS, String::new()),
                Err(failure) => (failure.code, failure.message.clone()),
            };
            let answer = Controlled { call: asked.call, code: code.number(), output: output.into(), size: 0 };
            outbox.send(from_host::Message::Controlled(answer));
            hold(prepared.ok()?, &context, wait).await
        });
        self.receivers.insert(resource, Receiver { attempt, processes, taken, receiving });
        Ok(())
    }

    /// Those of an attempt, which may have been received before its start.
    pub(crate) fn processes_of(&self, start: &Start) -> Rc<AttemptProcesses> {
        match self.receivers.get(&start.resource).filter(|receiver| receiver.attempt == start.attempt) {
            Some(receiver) => Rc::clone(&receiver.processes),
            None => {
                let owner = Owner { resource: start.resource, attempt: start.attempt };
                Rc::new(AttemptProcesses::new(Rc::clone(&self.outfitter.starter), owner, Permit::Lease))
            }
        }
    }
}

async fn prepare(context: &Context) -> Result<Box<dyn ResourceType>, Failure> {
    let unknown = || Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, "this node does not know its type");
    let mut arriving = (resource_types::implementation(&context.start.type_name).ok_or_else(unknown)?.create)();
    let preparing = async {
        arriving.open(context).await?;
        arriving.receive(context).await
    };
    let too_long = |_| Err(Failure::new(Win32Code::ERROR_TIMEOUT, "it took too long to prepare for it"));
    timeout(context.start.call_limit(), preparing).await.unwrap_or_else(too_long)?;
    Ok(arriving)
}

/// Until it is taken, or fails.
async fn hold(
    mut arriving: Box<dyn ResourceType>,
    context: &Context,
    taken: oneshot::Receiver<()>,
) -> Option<Box<dyn ResourceType>> {
    let failed = async {
        match arriving.failure(context) {
            Some(failure) => failure.await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        biased;
        failure = failed => {
            context.log(Stream::Host, &format!("it does not come from another node: {}", failure.message));
            return None;
        }
        _ = taken => {}
    }
    Some(arriving)
}

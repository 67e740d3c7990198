//! Asking before something is done: why things are as they are, what a change would bring about, and changes that are made only as they were
//! planned.

use crate::Client;
use crate::query::unexpected;
use crate::request::decode_failed;
use model::{Refusal, Win32Code};
use proto::answer::{ObjectKind, Reply, accepted_from_wire, object_kind_to_wire};
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::supposition::Supposed;
use proto::client::{Everything, ExplainQuery, ExplanationView, LossView, LostNodes, PlanView, Supposition};
use std::sync::{Arc, Mutex, PoisonError};

/// What a client and its clones have planned.
#[derive(Clone, Default)]
pub(crate) struct Planning {
    /// What was asked for so far; `None` for a client that does what it is asked for.
    supposed: Option<Arc<Mutex<Vec<Supposition>>>>,
    /// The next change is made only at this event.
    only_at_event: Arc<Mutex<Option<u64>>>,
}

impl Client {
    /// This client as one that changes nothing. What it is asked to change it remembers, and answers as the cluster would; every query is
    /// answered as if all of that had been done and had come to rest. [`Client::plan`] tells what would come of it.
    #[must_use]
    pub fn planning(mut self) -> Client {
        self.planning = Planning { supposed: Some(Arc::default()), ..Planning::default() };
        self
    }

    /// Has the next change made only if nothing has happened since the plan that named this event ([`PlanView::next_event`]); else it is
    /// refused with ERROR_REVISION_MISMATCH. From functional level 2 on.
    pub fn only_at_event(&self, next_event: u64) {
        *self.planning.only_at_event.lock().unwrap_or_else(PoisonError::into_inner) = Some(next_event);
    }

    /// What everything that was asked of a client that plans would bring about.
    pub async fn plan(&self) -> Result<PlanView, Refusal> {
        match self.query(Query::Plan(Everything {})).await? {
            Wire::Plan(plan) => Ok(plan),
            _ => Err(unexpected()),
        }
    }

    /// Supposes, in a client that plans, that the machines of these nodes fail in the same moment.
    pub async fn suppose_loss(&self, nodes: &[String]) -> Result<(), Refusal> {
        self.suppose(Supposed::Loss(LostNodes { nodes: nodes.to_vec() })).await.map(drop)
    }

    /// Supposes, in a client that plans, that the service of the node is stopped in order.
    pub async fn suppose_stop(&self, node: &str) -> Result<(), Refusal> {
        self.suppose(Supposed::Stop(node.into())).await.map(drop)
    }

    /// What the loss of each one node would stop.
    pub async fn losses(&self) -> Result<Vec<LossView>, Refusal> {
        match self.query(Query::Losses(Everything {})).await? {
            Wire::Losses(list) => Ok(list.losses),
            _ => Err(unexpected()),
        }
    }

    /// Why an object is as it is, or, with a time in milliseconds since 1970 UTC, what the events know of that moment. Without a kind the name
    /// is that of a group, resource, node or network, the first that there is; an empty one is that of the cluster.
    pub async fn explain(
        &self,
        kind: Option<ObjectKind>,
        name: &str,
        at_ms: Option<u64>,
    ) -> Result<ExplanationView, Refusal> {
        let kind = kind.map_or(0, |kind| object_kind_to_wire(kind) as i32);
        match self.query(Query::Explain(ExplainQuery { kind, name: name.into(), at_ms })).await? {
            Wire::Explanation(explained) => Ok(explained),
            _ => Err(unexpected()),
        }
    }

    pub(crate) fn is_planning(&self) -> bool {
        self.planning.supposed.is_some()
    }

    /// What queries have to suppose.
    pub(crate) fn supposed(&self) -> Vec<Supposition> {
        let supposed = self.planning.supposed.as_ref();
        supposed.map(|all| all.lock().unwrap_or_else(PoisonError::into_inner).clone()).unwrap_or_default()
    }

    pub(crate) fn take_only_at_event(&self) -> Option<u64> {
        self.planning.only_at_event.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Answers as the cluster would. What it would refuse is not remembered.
    pub(crate) async fn suppose(&self, supposed: Supposed) -> Result<Reply, Refusal> {
        let Some(all) = &self.planning.supposed else { return Err(cannot_be_planned()) };
        all.lock().unwrap_or_else(PoisonError::into_inner).push(Supposition { supposed: Some(supposed) });
        let plan = self.plan().await;
        if plan.is_err() {
            all.lock().unwrap_or_else(PoisonError::into_inner).pop();
        }
        accepted_from_wire(plan?.accepted).map_err(|error| decode_failed(&error))
    }
}

/// Of a change that is more than one of what the cluster keeps.
pub(crate) fn cannot_be_planned() -> Refusal {
    Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, "This cannot be planned, and nothing was changed")
        .next("quorate plan --help")
}

//! Dry runs and explanations: why an object is in its state, what a change would do, and executing a change only if its
//! plan is still valid.

use crate::Client;
use crate::query::unexpected;
use crate::request::decode_failed;
use model::{Refusal, Win32Code};
use proto::answer::{ObjectKind, Reply, accepted_from_wire, object_kind_to_wire};
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::supposition::Supposed;
use proto::client::{Everything, ExplainQuery, ExplanationView, LossView, LostNodes, PlanView, Supposition};
use proto::command::Command;
use std::sync::{Arc, Mutex, PoisonError};

/// Dry-run state, shared by a client and its clones.
#[derive(Clone, Default)]
pub(crate) struct Planning {
    /// The hypothetical changes so far. `None` if the client executes its commands.
    supposed: Option<Arc<Mutex<Vec<Supposition>>>>,
    /// Precondition for the next change: the expected sequence number of the cluster's next event.
    only_at_event: Arc<Mutex<Option<u64>>>,
}

impl Client {
    /// Returns this client in dry-run mode. Changes are recorded instead of executed, and get the reply that the
    /// cluster would give. Queries see the state after all recorded changes have settled. [`Client::plan`] returns
    /// their combined effect.
    #[must_use]
    pub fn planning(mut self) -> Client {
        self.planning = Planning { supposed: Some(Arc::default()), ..Planning::default() };
        self
    }

    /// Returns the refusal that `steps` would get after `stop`, so that nothing is stopped in vain.
    pub(crate) async fn check_once_stopped(
        &self,
        stop: impl AsyncFnOnce(&Client) -> Result<(), Refusal>,
        steps: Vec<Command>,
    ) -> Result<(), Refusal> {
        match self.check_all(steps.clone()).await {
            // This refusal hides those of later steps.
            Err(refusal) if refusal.code == Win32Code::ERROR_RESOURCE_ONLINE => {}
            result => return result,
        }
        let mut trial = self.clone();
        trial.planning = Planning { supposed: Some(Arc::new(self.supposed().into())), ..Planning::default() };
        stop(&trial).await?;
        trial.execute_all(steps).await.map(drop)
    }

    /// Makes the next change conditional on nothing having happened since the plan that returned `next_event`
    /// ([`PlanView::next_event`]). Otherwise the change fails with ERROR_REVISION_MISMATCH.
    pub fn only_at_event(&self, next_event: u64) {
        *self.planning.only_at_event.lock().unwrap_or_else(PoisonError::into_inner) = Some(next_event);
    }

    /// Returns the effect of all changes recorded in dry-run mode.
    pub async fn plan(&self) -> Result<PlanView, Refusal> {
        match self.query(Query::Plan(Everything {})).await? {
            Wire::Plan(plan) => Ok(plan),
            _ => Err(unexpected()),
        }
    }

    /// In dry-run mode, simulates the simultaneous failure of these nodes.
    pub async fn suppose_loss(&self, nodes: &[String]) -> Result<(), Refusal> {
        self.suppose(Supposed::Loss(LostNodes { nodes: nodes.to_vec() })).await.map(drop)
    }

    /// In dry-run mode, simulates a graceful stop of the node's service.
    pub async fn suppose_stop(&self, node: &str) -> Result<(), Refusal> {
        self.suppose(Supposed::Stop(node.into())).await.map(drop)
    }

    /// Returns, for each node, what would stop running if only that node were lost.
    pub async fn losses(&self) -> Result<Vec<LossView>, Refusal> {
        match self.query(Query::Losses(Everything {})).await? {
            Wire::Losses(list) => Ok(list.losses),
            _ => Err(unexpected()),
        }
    }

    /// Explains an object's current state or, with `at_ms` (Unix time in milliseconds), what the events record about
    /// that moment.
    ///
    /// Without `kind`, `name` is looked up as a group, resource, node or network, in that order. An empty name denotes
    /// the cluster.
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

    /// Returns the hypothetical changes that queries must assume.
    pub(crate) fn supposed(&self) -> Vec<Supposition> {
        let supposed = self.planning.supposed.as_ref();
        supposed.map(|all| all.lock().unwrap_or_else(PoisonError::into_inner).clone()).unwrap_or_default()
    }

    pub(crate) fn take_only_at_event(&self) -> Option<u64> {
        self.planning.only_at_event.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Records a hypothetical change and returns the reply that the cluster would give. A refused change is not
    /// recorded.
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

/// Returns the error for an operation that has effects outside the replicated state, and so has no dry run.
pub(crate) fn cannot_be_planned() -> Refusal {
    Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, "This cannot be planned, and nothing was changed")
        .next("quorate plan --help")
}

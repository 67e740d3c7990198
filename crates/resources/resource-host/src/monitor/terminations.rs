//! Tracks resources that only their own `terminate` can stop. A Generic Script may start something outside the host's
//! process tree, as `systemctl start`, `docker start` and `mount` do, and that survives when all of the host's
//! processes are killed.
//!
//! Each such resource is recorded on disk, with everything that `terminate` needs, from before its `online` until
//! nothing of it is left. The host calls `terminate` for all records when it releases (leases 8). If it could not, the
//! next host does so before its node joins (leases 10).
//!
//! A call is a task of its own, and whoever needs its result joins it. So it is never interrupted and begun again while
//! other nodes count its time.

use super::termination_record::{TerminationRecord, read_records, record_path};
use crate::monitor::context_factory::ContextFactory;
use crate::monitor::reporter::AttemptReporter;
use crate::outbox::Outbox;
use crate::process::attempt::{AttemptProcesses, SpawnPolicy};
use crate::process::children::Owner;
use host_proto::attempts_to_wire;
use host_proto::host::from_host;
use model::release::TERMINATE_TIMEOUT_MS;
use model::{GroupId, ResourceId};
use os::write_queue;
use resource_schema::Start;
use resource_schema::declarations::Serving;
use resource_types::{Call, Context, Failure, ResourceType};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::{JoinSet, spawn_blocking, spawn_local};

/// Initial delay before retrying a failed `terminate`.
pub(crate) const RETRY_DELAY_MIN: Duration = Duration::from_secs(1);
pub(crate) const RETRY_DELAY_MAX: Duration = Duration::from_secs(30);

/// Timeout of the calls for a resource that has none of its own, because it is declared to leave nothing.
const ESCAPED_TIMEOUT: Duration = Duration::from_millis(TERMINATE_TIMEOUT_MS as u64);

type EntryPoint = for<'a> fn(&'a mut dyn ResourceType, &'a Context) -> Call<'a, Result<(), Failure>>;

#[derive(Debug, thiserror::Error)]
enum CallError {
    #[error("{0}")]
    Failed(String),
    #[error("it did not return within {} ms", .0.as_millis())]
    TimedOut(Duration),
}

/// Whether a call of `terminate` has succeeded; `None` while it runs.
type CallResult = watch::Receiver<Option<bool>>;

pub(crate) struct Terminations {
    records: RefCell<BTreeMap<ResourceId, TerminationRecord>>,
    /// The calls that are running or have failed.
    calls: RefCell<BTreeMap<ResourceId, CallResult>>,
    context_factory: ContextFactory,
    outbox: Rc<Outbox>,
}

impl Terminations {
    /// Loads the records that an earlier host left behind.
    pub(crate) fn load(context_factory: ContextFactory, outbox: Rc<Outbox>) -> io::Result<Terminations> {
        let records = RefCell::new(read_records(&context_factory.spawner.node.state_dir)?);
        Ok(Terminations { records, calls: RefCell::default(), context_factory, outbox })
    }

    /// Returns whether anything is left that the next owner has to wait for.
    pub(crate) fn blocks_failover(&self) -> bool {
        self.records.borrow().values().any(|record| record.start.blocks_failover())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.records.borrow().is_empty()
    }

    pub(crate) fn is_recorded(&self, resource: ResourceId) -> bool {
        self.records.borrow().contains_key(&resource)
    }

    /// Returns the longest timeout of a `terminate` that other nodes wait for, among the resources of the group that
    /// started after `start_sequence`.
    pub(crate) fn dependents_timeout(&self, group: GroupId, start_sequence: u64) -> Option<Duration> {
        let records = self.records.borrow();
        let later = records.values().filter(|it| it.start.group == group && it.start_sequence > start_sequence);
        later.filter(|it| it.start.blocks_failover()).map(|it| it.start.release_timeout()).max()
    }

    /// Records a resource that leaves something, even if it is not declared to. The record is durable when this returns.
    pub(crate) async fn record(&self, start_sequence: u64, start: &Start) -> io::Result<()> {
        let mut record = TerminationRecord { start_sequence, start: start.clone() };
        if !start.may_outlive_host() {
            record.start.declare_service();
        }
        let state_dir = self.context_factory.spawner.node.state_dir.clone();
        // The deletion of an earlier record may still be queued. Writes bypass the queue, so that they sync in parallel.
        write_queue::flush().await?;
        let record = spawn_blocking(move || record.write(&state_dir).map(|()| record)).await??;
        self.records.borrow_mut().insert(start.resource, record);
        Ok(())
    }

    /// Adds a resource that is declared to leave nothing, but may have been started by hand. No other node waits
    /// for its first `terminate`.
    pub(crate) fn add_escaped(&self, start_sequence: u64, start: &Start) {
        let record = TerminationRecord { start_sequence, start: start.clone() };
        self.records.borrow_mut().entry(start.resource).or_insert(record);
    }

    /// Checks such a resource after its processes were killed and its `terminate` has failed. A failed check agrees with
    /// the declaration: many scripts cannot stop a daemon that has crashed. Otherwise the resource is recorded as a
    /// service that others wait for, and the result is true.
    pub(super) async fn record_if_alive(&self, start_sequence: u64, mut start: Start) -> bool {
        let check = self.call(start.clone(), ESCAPED_TIMEOUT, |it, context| it.is_alive(context)).await;
        if let Err(CallError::Failed(_)) = check {
            return false;
        }
        start.declare_service();
        let record = TerminationRecord { start_sequence, start };
        self.records.borrow_mut().insert(record.start.resource, record.clone());
        let state_dir = self.context_factory.spawner.node.state_dir.clone();
        if let Err(error) = write_queue::run(move || record.write(&state_dir)).await {
            self.outbox.log_host(&format!("a service that runs outside the cluster cannot be recorded: {error}"));
        }
        true
    }

    /// Asks a recorded script or agent whether its service runs, and returns the failure if it says no. One with
    /// background processes is not asked: those are frozen, so its check could fail although nobody has stopped it.
    pub(crate) async fn check_stopped(
        &self,
        start: &Start,
        processes: &AttemptProcesses,
        limit: Duration,
    ) -> Option<Failure> {
        let is_external = self.is_recorded(start.resource)
            && !processes.has_background_processes()
            && resource_schema::implementation(&start.type_name)
                .is_some_and(|it| it.safeguards.serving == Serving::OwnCheck);
        if !is_external {
            return None;
        }
        // A regular check may have been frozen, and may hold a lock that this one needs.
        let started = Instant::now();
        tokio::time::timeout(limit, processes.kill_all()).await.ok()?;
        let limit = limit.checked_sub(started.elapsed())?;
        match self.call(start.clone(), limit, |it, context| it.is_alive(context)).await {
            Err(CallError::Failed(message)) => Some(Failure::failed(message)),
            // Without an answer in time, the last regular check stands.
            Ok(()) | Err(CallError::TimedOut(_)) => None,
        }
    }

    /// Lets the next round call `terminate` again where it has failed.
    pub(crate) fn forget_failures(&self) {
        self.calls.borrow_mut().retain(|_, result| result.borrow().is_none());
    }

    pub(crate) fn change_group(&self, resource: ResourceId, group: GroupId) {
        if let Some(record) = self.records.borrow_mut().get_mut(&resource) {
            record.start.group = group;
        }
    }

    /// Deletes the record once nothing of the resource is left.
    pub(crate) fn delete_record(&self, resource: ResourceId) {
        if self.records.borrow_mut().remove(&resource).is_some() {
            // A stale record only causes an extra `terminate`.
            let path = self.path(resource);
            write_queue::submit(move || fs::remove_file(path));
        }
    }

    fn path(&self, resource: ResourceId) -> PathBuf {
        record_path(&self.context_factory.spawner.node.state_dir, resource)
    }

    /// Terminates the resources that an earlier host left behind, however long that takes.
    pub(crate) async fn terminate_leftovers(self: Rc<Self>) {
        // Start with the limit that the earlier host had, because other nodes may wait only that long. Retries get the
        // longer limit.
        let (mut limit, mut delay): (fn(&Start) -> Duration, _) = (Start::release_timeout, RETRY_DELAY_MIN);
        while !self.terminate_recorded(limit, |_| false).await.is_empty() {
            limit = Start::call_timeout;
            self.explain_wait();
            tokio::time::sleep(delay).await;
            self.forget_failures();
            self.records.borrow_mut().retain(|resource, _| self.path(*resource).try_exists().unwrap_or(true));
            delay = (delay * 2).min(RETRY_DELAY_MAX);
        }
    }

    /// Reports what is left, and logs the way out. The node is not a member, so no command of the cluster reaches it.
    fn explain_wait(&self) {
        let records = self.records.borrow();
        let left = records.values().map(|record| &record.start).filter(|start| start.blocks_failover());
        let left = attempts_to_wire(left.map(|start| (start.resource, start.attempt)));
        self.outbox.send(from_host::Message::Unterminated(left));
        let Some(TerminationRecord { start, .. }) = records.values().max_by_key(|it| it.start_sequence) else { return };
        let (name, path) = (&start.resource_name, self.path(start.resource).display().to_string());
        self.outbox.log_host(&format!(
            "this node joins once resource `{name}` is stopped; after you have stopped it by hand, run: rm {}",
            model::shell_word(&path)
        ));
    }

    /// Calls `terminate` once for each record: groups in parallel, and each group's resources in reverse start order.
    /// Returns the groups in which a resource that is not `harmless` may still be running.
    pub(crate) async fn terminate_recorded(
        self: &Rc<Self>,
        limit: fn(&Start) -> Duration,
        harmless: fn(&Start) -> bool,
    ) -> BTreeSet<GroupId> {
        let mut groups: BTreeMap<GroupId, Vec<TerminationRecord>> = BTreeMap::new();
        for record in self.records.borrow().values() {
            groups.entry(record.start.group).or_default().push(record.clone());
        }
        let mut calls = JoinSet::new();
        for (group, mut records) in groups {
            records.sort_by_key(|record| std::cmp::Reverse(record.start_sequence));
            let terminations = Rc::clone(self);
            calls.spawn_local(async move {
                for TerminationRecord { start, .. } in records {
                    // Stop here, because the resource's dependencies must stay up.
                    if !terminations.terminate(start.resource, limit).await && !harmless(&start) {
                        return Some(group);
                    }
                }
                None
            });
        }
        calls.join_all().await.into_iter().flatten().collect()
    }

    /// Calls `terminate` for one resource if it has a record, or joins the call that is running. Returns false if part of
    /// the resource may be left.
    pub(crate) async fn terminate(self: &Rc<Self>, resource: ResourceId, limit: fn(&Start) -> Duration) -> bool {
        let Some(record) = self.records.borrow().get(&resource).cloned() else { return true };
        let mut result =
            self.calls.borrow_mut().entry(resource).or_insert_with(|| self.spawn_call(record, limit)).clone();
        result.wait_for(Option::is_some).await.is_ok_and(|result| *result == Some(true))
    }

    fn spawn_call(self: &Rc<Self>, record: TerminationRecord, limit: fn(&Start) -> Duration) -> CallResult {
        let (sender, result) = watch::channel(None);
        let this = Rc::clone(self);
        spawn_local(async move {
            let resource = record.start.resource;
            // A process that hangs in `mount` may complete it after this call, so another call has to follow.
            let is_final = !this.context_factory.spawner.children.has_processes(resource);
            let has_succeeded = this.call_terminate(record, limit).await;
            if has_succeeded {
                this.calls.borrow_mut().remove(&resource);
                if is_final {
                    this.delete_record(resource);
                }
            }
            sender.send_replace(Some(has_succeeded));
        });
        result
    }

    /// Runs `terminate`. Returns whether the resource is stopped.
    async fn call_terminate(&self, record: TerminationRecord, limit: fn(&Start) -> Duration) -> bool {
        let TerminationRecord { start_sequence, start } = record;
        let is_escaped = !start.may_outlive_host();
        let limit = if is_escaped { ESCAPED_TIMEOUT } else { limit(&start) };
        let Err(error) = self.call(start.clone(), limit, |it, context| it.terminate(context)).await else {
            return true;
        };
        self.outbox.log_host(&format!(
            "`terminate` of resource `{}` failed, so part of it may still be running: {error}",
            start.resource_name
        ));
        is_escaped && !self.record_if_alive(start_sequence, start).await
    }

    /// Calls an entry point outside any attempt, and without a lease.
    async fn call(&self, mut start: Start, limit: Duration, entry: EntryPoint) -> Result<(), CallError> {
        // An OCF agent receives this timeout, and uses it to decide when to switch from a graceful stop to killing.
        if let Ok(ms) = u32::try_from(limit.as_millis()) {
            start.deadlock_timeout_ms = ms;
        }
        let Some(mut resource_type) = resource_types::constructor(&start.type_name).map(|create| create()) else {
            return Err(CallError::Failed(format!("there is no type `{}`", start.type_name)));
        };
        let owner = Owner::terminating(start.resource);
        let processes =
            Rc::new(AttemptProcesses::new(Rc::clone(&self.context_factory.spawner), owner, SpawnPolicy::Always));
        let reporter = Rc::new(AttemptReporter::new(Rc::clone(&self.outbox), &start));
        let context = self.context_factory.build(start, Rc::clone(&processes), &reporter, Rc::default()).context;
        let outcome = tokio::time::timeout(limit, entry(resource_type.as_mut(), &context)).await;
        processes.kill_all().await;
        let result = outcome.map_err(|_| CallError::TimedOut(limit))?;
        result.map_err(|failure| CallError::Failed(reporter.redact(&failure.message)))
    }
}

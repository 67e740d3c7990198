//! Runs systemd services for attempts. systemd starts them, but the host can kill them without it.
//!
//! A service is registered with the guard and recorded on disk before it may start. It counts as gone when its permit
//! is removed, systemd reports it as stopped, and its cgroup is empty.
//!
//! What a oneshot unit has set up is outside its cgroup, and only its `ExecStop=` removes that. So nothing may kill that
//! command: it runs as the resource's `terminate`, after the unit is unregistered.

pub(crate) mod held_cgroup;
pub(crate) mod held_service;
pub(crate) mod library_services;

use crate::lease::Lease;
use crate::outbox::Outbox;
use crate::process::attempt::no_lease;
use crate::process::cgroup;
use crate::process::children::Children;
use held_cgroup::ServiceCgroup;
use held_service::{HeldService, QUIET_PERIOD};
use model::Win32Code;
use os::write_queue;
use resource_schema::types::generic_service::wrapper_problem;
use resource_types::{Call, Failure, HeldCgroup, NodeIdentity, RunningService, ServiceSpec, SystemServices};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use systemd::{ActiveState, Service, Systemd, UnitError};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// Name of the drop-in that holds a resource's environment variables.
const VARIABLES_DROP_IN: &str = "quorate-variables";
/// Interval between kill rounds.
const KILL_INTERVAL: Duration = Duration::from_millis(5);
/// Time allowed for a service's cleanup (ExecStopPost=), unless the node is releasing everything.
const STOP_POST_TIMEOUT: Duration = Duration::from_secs(10);
/// Delay before retrying when systemd does not respond.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// All systemd services of this host.
pub(crate) struct HostServices {
    lease: Rc<Lease>,
    children: Rc<Children>,
    node: Rc<NodeIdentity>,
    outbox: Rc<Outbox>,
    /// Connection to systemd. Opened on first use, and again after the bus was disconnected.
    systemd: RefCell<Option<Systemd>>,
    /// The services in use, by name. Each belongs to one attempt. The value is `None` until the service may be started.
    claimed: RefCell<BTreeMap<String, Option<HeldService>>>,
    /// The claimed services that are oneshot units.
    oneshots: RefCell<BTreeSet<String>>,
    /// Cgroups in which other programs start processes for attempts.
    groups: RefCell<Vec<Rc<ServiceCgroup>>>,
}

/// How urgently the remaining processes of a service are killed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum StopMode {
    /// Let the service's own cleanup run first.
    Graceful,
    /// Kill immediately, because the lease has expired or is no longer being renewed.
    Immediate,
}

impl HostServices {
    pub(crate) fn new(
        lease: Rc<Lease>,
        children: Rc<Children>,
        node: Rc<NodeIdentity>,
        outbox: Rc<Outbox>,
    ) -> HostServices {
        let (systemd, claimed, oneshots, groups) = Default::default();
        HostServices { lease, children, node, outbox, systemd, claimed, oneshots, groups }
    }

    /// Kills all services and held cgroups, and waits until they are gone.
    pub(crate) async fn stop_all(self: &Rc<Self>) {
        let claimed = self.claimed.borrow().clone();
        let mut stopping = JoinSet::new();
        for (name, held) in claimed.into_iter().filter_map(|(name, held)| Some((name, held?))) {
            let host = Rc::clone(self);
            stopping.spawn_local(async move { host.stop_service(&name, &held, StopMode::Immediate).await });
        }
        for group in self.groups.borrow().clone() {
            let host = Rc::clone(self);
            stopping.spawn_local(async move { host.stop_cgroup(&group).await });
        }
        stopping.join_all().await;
    }

    async fn service(&self, name: &str) -> Result<Service, UnitError> {
        let known = self.systemd.borrow().clone().filter(|systemd| !systemd.is_closed());
        let systemd = match known {
            Some(systemd) => systemd,
            None => Systemd::connect().await?,
        };
        *self.systemd.borrow_mut() = Some(systemd.clone());
        systemd.service(name).await
    }

    /// Prepares a service for starting: stops an instance that runs outside the cluster's control, and keeps others
    /// from starting it.
    async fn prepare(&self, service: &Service, request: &ServiceSpec) -> Result<HeldService, UnitError> {
        let has_new_binding = service.systemd().bind(service.name(), &self.node.state_dir).await?;
        let has_new_variables = service.set_variables(VARIABLES_DROP_IN, &request.variables)?;
        if has_new_binding || has_new_variables {
            service.systemd().reload().await?;
        }
        if !service.active_state().await?.is_stopped() {
            self.outbox.log_host(&format!(
                "{} was running outside the cluster's control, and is stopped first",
                service.name()
            ));
            service.stop().await?;
        }
        self.locate(service).await
    }

    async fn locate(&self, service: &Service) -> Result<HeldService, UnitError> {
        let group = service.expected_control_group().await?;
        let group = cgroup::directory_of(&group)
            .map_err(|error| UnitError::Refused(format!("{} could not be killed: {error}", service.name())))?;
        let (holder, permit) = (self.node.incarnation.to_string(), service.permit());
        Ok(HeldService { holder, permit, group })
    }

    /// Records the service on disk, and registers it with the guard. It may then start at once.
    async fn register(&self, held: &HeldService) -> Result<(), Failure> {
        let (record, state_dir) = (held.clone(), self.node.state_dir.clone());
        let recorded = write_queue::run(move || record.record(&state_dir)).await;
        let known = recorded.and_then(|()| self.children.register_service(held));
        known.map_err(|error| not_permitted("the cluster would be unable to stop it", &error))?;
        // Leases 7, C6: check the lease as late as possible.
        if self.lease.is_held_after_pause().await { Ok(()) } else { Err(no_lease()) }
    }

    fn unregister(&self, held: &HeldService) {
        let (record, state_dir) = (held.clone(), self.node.state_dir.clone());
        // A stale record only makes a later incarnation look for something that is gone.
        write_queue::submit(move || record.delete_record(&state_dir));
        self.children.unregister_service(held);
    }

    /// Stops a service, and waits until it has no processes and can no longer be started.
    async fn stop_service(&self, name: &str, held: &HeldService, mode: StopMode) {
        held.revoke_permit();
        if mode == StopMode::Immediate && self.oneshots.borrow().contains(name) {
            while held.kill() {
                sleep(KILL_INTERVAL).await;
            }
            return self.hand_back(name, held);
        }
        tokio::select! {
            () = self.kill(name, held, mode) => {}
            () = self.wait_until_gone(name, held) => {}
        }
        self.unregister(held);
    }

    /// Leaves the stop of a oneshot unit without processes to systemd.
    fn hand_back(&self, name: &str, held: &HeldService) {
        held.revoke_permit();
        self.unregister(held);
        self.claimed.borrow_mut().entry(name.into()).and_modify(|held| *held = None);
    }

    async fn stop_cgroup(&self, group: &Rc<ServiceCgroup>) {
        group.kill_and_remove().await;
        self.unregister(&group.held);
        self.groups.borrow_mut().retain(|other| !Rc::ptr_eq(other, group));
    }

    /// Kills the service's processes repeatedly, until the future is dropped.
    async fn kill(&self, name: &str, held: &HeldService, mode: StopMode) {
        if mode == StopMode::Graceful && self.activity(name).await == Ok(ActiveState::Stopping) {
            sleep(STOP_POST_TIMEOUT).await;
        }
        loop {
            held.kill();
            sleep(if mode == StopMode::Graceful { STOP_POST_TIMEOUT } else { KILL_INTERVAL }).await;
        }
    }

    /// Waits until the service is gone. systemd handles requests in order, so if it reports the service as stopped
    /// after the permit was removed, no start is in progress. If systemd does not respond, a cgroup that stays empty
    /// for a while has to do.
    async fn wait_until_gone(&self, name: &str, held: &HeldService) {
        loop {
            let (started_at, was_empty) = (Instant::now(), !held.is_populated());
            let stopped = timeout(QUIET_PERIOD, async { self.service(name).await?.stop().await }).await;
            match stopped {
                Ok(Ok(())) if !held.is_populated() => return,
                Ok(Ok(())) => {
                    // KillMode= has spared some processes.
                    held.kill();
                    sleep(KILL_INTERVAL).await;
                }
                _ => {
                    sleep_until(started_at + QUIET_PERIOD).await;
                    if was_empty && !held.is_populated() {
                        return;
                    }
                }
            }
        }
    }

    async fn activity(&self, name: &str) -> Result<ActiveState, UnitError> {
        let response = timeout(QUIET_PERIOD, async { self.service(name).await?.active_state().await }).await;
        response.unwrap_or_else(|_| Err(UnitError::TimedOut(name.to_owned())))
    }
}

/// The systemd service and the held cgroups of one attempt.
pub(crate) struct AttemptServices {
    host: Rc<HostServices>,
    /// Name of the attempt's service.
    service_name: RefCell<Option<String>>,
    is_oneshot: Cell<bool>,
    groups: RefCell<Vec<Rc<ServiceCgroup>>>,
}

impl AttemptServices {
    pub(crate) fn new(host: Rc<HostServices>) -> AttemptServices {
        AttemptServices {
            host,
            service_name: RefCell::default(),
            is_oneshot: Cell::default(),
            groups: RefCell::default(),
        }
    }

    pub(crate) fn is_oneshot(&self) -> bool {
        self.is_oneshot.get()
    }

    /// Returns the cgroups of the attempt's service and containers.
    pub(crate) fn cgroups(&self) -> Vec<crate::process::cgroup::Cgroup> {
        let service =
            self.service_name.borrow().as_ref().and_then(|name| self.host.claimed.borrow().get(name).cloned()?);
        self.groups.borrow().iter().map(|group| &group.held).chain(&service).map(HeldService::cgroup).collect()
    }

    /// Takes over the cgroups into which a live migration was received.
    pub(crate) fn adopt_cgroups(&self, receiver: &AttemptServices) {
        self.groups.borrow_mut().extend(receiver.groups.take());
    }

    /// Stops the attempt's service and cgroups, and waits until they are empty and can no longer be started.
    pub(crate) async fn stop_all(&self, mode: StopMode) {
        let groups = self.groups.borrow().clone();
        // Stopping one takes a while, during which the others must not run on.
        groups.iter().for_each(|group| _ = group.held.kill());
        for group in groups {
            self.host.stop_cgroup(&group).await;
        }
        self.groups.borrow_mut().clear();
        // This is also set if the start was interrupted.
        let Some(name) = self.service_name.borrow().clone() else { return };
        let held = self.host.claimed.borrow().get(&name).cloned().flatten();
        if let Some(held) = held {
            self.host.stop_service(&name, &held, mode).await;
        }
        self.host.claimed.borrow_mut().remove(&name);
        self.host.oneshots.borrow_mut().remove(&name);
        *self.service_name.borrow_mut() = None;
    }

    fn claim(&self, name: &str) -> Result<(), Failure> {
        if self.host.claimed.borrow().contains_key(name) {
            let message = format!("another resource runs {name} on this node");
            return Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message));
        }
        self.host.claimed.borrow_mut().insert(name.into(), None);
        self.host.oneshots.borrow_mut().extend(self.is_oneshot().then(|| name.into()));
        *self.service_name.borrow_mut() = Some(name.into());
        Ok(())
    }

    /// Lets the claimed service start. From here on, the attempt's cleanup stops it.
    async fn permit(&self, name: &str, held: &HeldService) -> Result<(), Failure> {
        self.host.claimed.borrow_mut().insert(name.into(), Some(held.clone()));
        self.host.register(held).await?;
        held.permit().map_err(|error| not_permitted("its permit cannot be written", &error))
    }

    async fn start(&self, request: ServiceSpec) -> Result<Box<dyn RunningService>, Failure> {
        let failed = |error| failure(&error);
        let service = self.host.service(&request.name).await.map_err(failed)?;
        let name = service.name().to_owned();
        self.claim(&name)?;
        let held = self.host.prepare(&service, &request).await.map_err(failed)?;
        self.permit(&name, &held).await?;
        service.start().await.map_err(failed)?;
        let group = service.control_group().await.map_err(failed)?;
        if group.is_some_and(|group| cgroup::directory_of(&group).ok().as_ref() != Some(&held.group)) {
            let message = format!("{name} runs in another control group than {}", held.group.display());
            return Err(Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, message));
        }
        if self.is_oneshot() && !held.is_populated() {
            // All that the guard could freeze or kill from now on is `ExecStop=`.
            self.host.children.unregister_service(&held);
        }
        Ok(Box::new(StartedService { host: Rc::clone(&self.host), name, held, is_oneshot: self.is_oneshot() }))
    }
}

impl SystemServices for AttemptServices {
    fn inspect<'a>(&'a self, name: &'a str) -> Call<'a, Result<bool, Failure>> {
        Box::pin(async {
            let failed = |error| failure(&error);
            let service = self.host.service(name).await.map_err(failed)?;
            if let Some(problem) = wrapper_problem(service.name(), &service.wrapped_services().await.map_err(failed)?) {
                return Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, problem));
            }
            self.is_oneshot.set(service.is_oneshot().await.map_err(failed)?);
            Ok(self.is_oneshot())
        })
    }

    fn stop_leftover<'a>(&'a self, name: &'a str) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            match async { self.host.service(name).await?.stop().await }.await {
                // With the unit's file, systemd has lost the command that would stop it.
                Ok(()) | Err(UnitError::Unknown(_)) => Ok(()),
                Err(error) => Err(failure(&error)),
            }
        })
    }

    fn confirm_cleanup<'a>(&'a self, name: &'a str) -> Call<'a, Result<(), Failure>> {
        Box::pin(async move {
            let is_clean = async {
                let service = self.host.service(name).await?;
                if self.service_name.borrow().is_some() {
                    service.stop().await?;
                }
                Ok(!service.is_oneshot().await? || service.has_cleaned_up().await?)
            };
            let message = format!(
                "{name} has failed without cleaning up; undo what it has left, and run `systemctl reset-failed {name}`"
            );
            match is_clean.await {
                Ok(true) | Err(UnitError::Unknown(_)) => Ok(()),
                Ok(false) => Err(Failure::failed(message)),
                Err(error) => Err(failure(&error)),
            }
        })
    }

    fn start(&self, request: ServiceSpec) -> Call<'_, Result<Box<dyn RunningService>, Failure>> {
        Box::pin(self.start(request))
    }

    fn hold_cgroup<'a>(&'a self, group: &'a str) -> Call<'a, Result<Rc<dyn HeldCgroup>, Failure>> {
        Box::pin(async move {
            let mounted = cgroup::directory_of(Path::new(group))
                .map_err(|error| not_permitted("the cluster would be unable to stop it", &error))?;
            let group = Rc::new(ServiceCgroup::new(&self.host.node, mounted));
            // From here on, the attempt's cleanup kills the cgroup.
            self.host.groups.borrow_mut().push(Rc::clone(&group));
            self.groups.borrow_mut().push(Rc::clone(&group));
            self.host.register(&group.held).await?;
            Ok(group as Rc<dyn HeldCgroup>)
        })
    }
}

struct StartedService {
    host: Rc<HostServices>,
    name: String,
    held: HeldService,
    is_oneshot: bool,
}

impl StartedService {
    /// Returns the failure for a service that has stopped, or `None` if systemd did not respond and the service still
    /// has processes, or needs none.
    async fn failure_if_stopped(
        &self,
        service: Result<Service, UnitError>,
        final_activity: Result<ActiveState, UnitError>,
    ) -> Option<Failure> {
        match (service, final_activity) {
            (Ok(service), Ok(_)) => Some(stopped_failure(&service).await),
            (Err(error), _) | (_, Err(error)) => {
                (!self.is_oneshot && !self.held.is_populated()).then(|| failure(&error))
            }
        }
    }

    async fn wait(&self) -> Failure {
        loop {
            let service = self.host.service(&self.name).await;
            let final_activity = match &service {
                Ok(service) => service.wait_for_state(|activity| !activity.is_running()).await,
                Err(error) => Err(error.clone()),
            };
            if let Some(failure) = self.failure_if_stopped(service, final_activity).await {
                return failure;
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    async fn check_running(&self) -> Result<(), Failure> {
        let service = self.host.service(&self.name).await;
        let activity = match &service {
            Ok(service) => service.active_state().await,
            Err(error) => Err(error.clone()),
        };
        if activity.as_ref().is_ok_and(|activity| activity.is_running()) {
            return Ok(());
        }
        self.failure_if_stopped(service, activity).await.map_or(Ok(()), Err)
    }
}

async fn stopped_failure(service: &Service) -> Failure {
    let (name, result) = (service.name(), service.result().await);
    let how = match result.as_deref() {
        Ok("success") => "by itself, or was stopped".to_owned(),
        Ok(result) => format!("({result})"),
        Err(error) => format!("({error})"),
    };
    Failure::failed(format!("{name} has ended {how}: systemctl status {name}"))
}

impl RunningService for StartedService {
    fn name(&self) -> &str {
        &self.name
    }

    fn stop(&self) -> Call<'_, Result<(), Failure>> {
        Box::pin(async {
            if self.is_oneshot && !self.held.is_populated() {
                self.host.hand_back(&self.name, &self.held);
            }
            let stopped = async { self.host.service(&self.name).await?.stop().await };
            stopped.await.map_err(|error| failure(&error))
        })
    }

    fn exited(&self) -> Call<'_, Failure> {
        Box::pin(self.wait())
    }

    fn check(&self) -> Call<'_, Result<(), Failure>> {
        Box::pin(self.check_running())
    }
}

fn failure(error: &UnitError) -> Failure {
    Failure::new(error.code(), error.to_string())
}

fn not_permitted(what: &str, error: &io::Error) -> Failure {
    Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, format!("it is not started, because {what}: {error}"))
}

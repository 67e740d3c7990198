//! Services of systemd that attempts run: started by systemd, but ended without it if need be.
//!
//! The guard and the journal know a service before it may be started. Nothing is left of it when its permit is gone, systemd says that it is over,
//! and its control group is empty.

use crate::cgroup;
use crate::children::Children;
use crate::held_group::Group;
use crate::held_service::{HeldService, QUIET};
use crate::lease::Lease;
use crate::outbox::Outbox;
use crate::process::no_lease;
use model::Win32Code;
use resource_types::{Call, Failure, HeldGroup, NodeIdentity, RunningService, ServiceOrder, SystemServices};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use systemd::{Activity, DropIn, Lifetime, Service, Systemd, UnitError, environment};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// The drop-in with the variables of a resource.
const VARIABLES: &str = "quorate-variables";
/// Between two looks at what is being killed.
const ROUND: Duration = Duration::from_millis(5);
/// What a service does after its end (ExecStopPost=) may take so long, unless the node lets go of everything.
const AFTERWORK: Duration = Duration::from_secs(10);
/// Before systemd is asked again that did not answer.
const ASK_AGAIN: Duration = Duration::from_secs(1);

/// All services of this host.
pub(crate) struct HostServices {
    lease: Rc<Lease>,
    children: Rc<Children>,
    node: Rc<NodeIdentity>,
    outbox: Rc<Outbox>,
    /// Made when it is first needed, and again when the bus was away.
    systemd: RefCell<Option<Systemd>>,
    /// By their names, each for one attempt; `None` before it may be started.
    taken: RefCell<BTreeMap<String, Option<HeldService>>>,
    /// In which others start what belongs to attempts.
    groups: RefCell<Vec<Rc<Group>>>,
}

/// How what is left of a service is ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Manner {
    /// Its own work after its end is done first.
    Orderly,
    /// The lease has ended, or nothing renews it any more.
    AtOnce,
}

impl HostServices {
    pub(crate) fn new(
        lease: Rc<Lease>,
        children: Rc<Children>,
        node: Rc<NodeIdentity>,
        outbox: Rc<Outbox>,
    ) -> HostServices {
        let (systemd, taken, groups) = Default::default();
        HostServices { lease, children, node, outbox, systemd, taken, groups }
    }

    /// Kills all of them, and ends when nothing of any is left.
    pub(crate) async fn end(self: &Rc<Self>) {
        let taken = self.taken.borrow().clone();
        let mut ending = JoinSet::new();
        for (name, held) in taken.into_iter().filter_map(|(name, held)| Some((name, held?))) {
            let host = Rc::clone(self);
            ending.spawn_local(async move { host.end_service(&name, &held, Manner::AtOnce).await });
        }
        for group in self.groups.borrow().clone() {
            let host = Rc::clone(self);
            ending.spawn_local(async move { host.end_group(&group).await });
        }
        ending.join_all().await;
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

    /// Everything but the start: stops what runs of it beside the cluster, and keeps others from starting it.
    async fn prepare(&self, service: &Service, order: &ServiceOrder) -> Result<HeldService, UnitError> {
        let has_new_binding = service.systemd().bind(service.name(), &self.node.state_dir)?;
        let variables = order.variables.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let has_new_variables = match order.variables.is_empty() {
            true => service.remove(Lifetime::Boot, VARIABLES)?,
            false => {
                let text = format!("[Service]\n{}", environment(variables));
                service.write(Lifetime::Boot, &DropIn { name: VARIABLES.into(), text })?
            }
        };
        if has_new_binding || has_new_variables {
            service.systemd().reload().await?;
        }
        if !service.activity().await?.is_over() {
            self.outbox.say(&format!("{} ran beside the cluster, and is stopped first", service.name()));
            service.stop().await?;
        }
        let group = service.future_control_group().await?;
        let group = cgroup::mounted(&group)
            .map_err(|error| UnitError::Refused(format!("{} could not be killed: {error}", service.name())))?;
        let (holder, permit) = (self.node.incarnation.to_string(), service.permit());
        Ok(HeldService { holder, permit, group })
    }

    /// From here on it may be started, and the guard and the journal know it.
    fn permit(&self, held: &HeldService) -> Result<(), Failure> {
        let known = held.note(&self.node.state_dir).and_then(|()| self.children.hold(held));
        known.map_err(|error| not_permitted("it could not be ended", &error))?;
        // Leases 7, C6: as late as can be.
        if !self.lease.held() {
            return Err(no_lease());
        }
        held.permit().map_err(|error| not_permitted("its permit cannot be written", &error))
    }

    /// Ends when nothing of it is left, and nothing starts it any more.
    async fn end_service(&self, name: &str, held: &HeldService, manner: Manner) {
        held.forbid();
        tokio::select! {
            () = self.kill(name, held, manner) => {}
            () = self.gone(name, held) => {}
        }
        // A note too many has a later life look for what is not there.
        let _ = held.forget(&self.node.state_dir);
        self.children.let_go_of(held);
    }

    async fn end_group(&self, group: &Rc<Group>) {
        group.end().await;
        // A note too many has a later life look for what is not there.
        let _ = group.held.forget(&self.node.state_dir);
        self.children.let_go_of(&group.held);
        self.groups.borrow_mut().retain(|other| !Rc::ptr_eq(other, group));
    }

    /// Goes on until it is dropped.
    async fn kill(&self, name: &str, held: &HeldService, manner: Manner) {
        if manner == Manner::Orderly && self.activity(name).await == Ok(Activity::Stopping) {
            sleep(AFTERWORK).await;
        }
        loop {
            held.kill();
            sleep(if manner == Manner::Orderly { AFTERWORK } else { ROUND }).await;
        }
    }

    /// systemd does one thing after the other. So once it says, after the permit was taken away, that the service is over, no start is under way.
    /// Where it says nothing, a control group that stays empty for a while has to do.
    async fn gone(&self, name: &str, held: &HeldService) {
        loop {
            let (begun, was_empty) = (Instant::now(), !held.is_populated());
            let stopped = timeout(QUIET, async { self.service(name).await?.stop().await }).await;
            match stopped {
                Ok(Ok(())) if !held.is_populated() => return,
                Ok(Ok(())) => {
                    // KillMode= has spared some of it.
                    held.kill();
                    sleep(ROUND).await;
                }
                _ => {
                    sleep_until(begun + QUIET).await;
                    if was_empty && !held.is_populated() {
                        return;
                    }
                }
            }
        }
    }

    async fn activity(&self, name: &str) -> Result<Activity, UnitError> {
        let asked = timeout(QUIET, async { self.service(name).await?.activity().await }).await;
        asked.unwrap_or_else(|_| Err(UnitError::TimedOut(name.to_owned())))
    }
}

/// The services of one attempt.
pub(crate) struct AttemptServices {
    host: Rc<HostServices>,
    /// By its name.
    own: RefCell<Option<String>>,
    group: RefCell<Option<Rc<Group>>>,
}

impl AttemptServices {
    pub(crate) fn new(host: Rc<HostServices>) -> AttemptServices {
        AttemptServices { host, own: RefCell::default(), group: RefCell::default() }
    }

    /// Ends when nothing of the attempt's service or control group is left, and nothing starts it.
    pub(crate) async fn end(&self) {
        let group = self.group.borrow().clone();
        if let Some(group) = group {
            self.host.end_group(&group).await;
            *self.group.borrow_mut() = None;
        }
        // A call that was cut off has left it here as well.
        let Some(name) = self.own.borrow().clone() else { return };
        let held = self.host.taken.borrow().get(&name).cloned().flatten();
        if let Some(held) = held {
            self.host.end_service(&name, &held, Manner::Orderly).await;
        }
        self.host.taken.borrow_mut().remove(&name);
        *self.own.borrow_mut() = None;
    }

    async fn start(&self, order: ServiceOrder) -> Result<Box<dyn RunningService>, Failure> {
        let failed = |error| failure(&error);
        let service = self.host.service(&order.name).await.map_err(failed)?;
        let name = service.name().to_owned();
        if service.is_oneshot().await.map_err(failed)? {
            return Err(no_process(&name, &service.parts().await.unwrap_or_default()));
        }
        if self.host.taken.borrow().contains_key(&name) {
            let message = format!("another resource runs {name} on this node");
            return Err(Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message));
        }
        self.host.taken.borrow_mut().insert(name.clone(), None);
        *self.own.borrow_mut() = Some(name.clone());
        let held = self.host.prepare(&service, &order).await.map_err(failed)?;
        // From here on it is ended with the attempt.
        self.host.taken.borrow_mut().insert(name.clone(), Some(held.clone()));
        self.host.permit(&held)?;
        service.start().await.map_err(failed)?;
        let group = service.control_group().await.map_err(failed)?;
        if group.is_some_and(|group| cgroup::mounted(&group).ok().as_ref() != Some(&held.group)) {
            let message = format!("{name} runs in another control group than {}", held.group.display());
            return Err(Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, message));
        }
        Ok(Box::new(Running { host: Rc::clone(&self.host), name, held }))
    }
}

impl SystemServices for AttemptServices {
    fn start(&self, order: ServiceOrder) -> Call<'_, Result<Box<dyn RunningService>, Failure>> {
        Box::pin(self.start(order))
    }

    fn hold_group(&self, group: &str) -> Result<Rc<dyn HeldGroup>, Failure> {
        let mounted =
            cgroup::mounted(Path::new(group)).map_err(|error| not_permitted("it could not be ended", &error))?;
        let group = Rc::new(Group::new(&self.host.node, mounted));
        // From here on it is ended with the attempt.
        self.host.groups.borrow_mut().push(Rc::clone(&group));
        *self.group.borrow_mut() = Some(Rc::clone(&group));
        self.host.permit(&group.held)?;
        Ok(group)
    }
}

struct Running {
    host: Rc<HostServices>,
    name: String,
    held: HeldService,
}

impl Running {
    /// `None`: systemd did not answer, and something of it runs.
    async fn end_of(&self, service: Result<Service, UnitError>, over: Result<Activity, UnitError>) -> Option<Failure> {
        match (service, over) {
            (Ok(service), Ok(_)) => Some(has_ended(&service).await),
            (Err(error), _) | (_, Err(error)) => (!self.held.is_populated()).then(|| failure(&error)),
        }
    }

    async fn wait(&self) -> Failure {
        loop {
            let service = self.host.service(&self.name).await;
            let over = match &service {
                Ok(service) => service.becomes(|activity| !activity.runs()).await,
                Err(error) => Err(error.clone()),
            };
            if let Some(failure) = self.end_of(service, over).await {
                return failure;
            }
            sleep(ASK_AGAIN).await;
        }
    }

    async fn look(&self) -> Result<(), Failure> {
        let service = self.host.service(&self.name).await;
        let activity = match &service {
            Ok(service) => service.activity().await,
            Err(error) => Err(error.clone()),
        };
        if activity.as_ref().is_ok_and(|activity| activity.runs()) {
            return Ok(());
        }
        self.end_of(service, activity).await.map_or(Ok(()), Err)
    }
}

async fn has_ended(service: &Service) -> Failure {
    let (name, result) = (service.name(), service.result().await);
    let how = match result.as_deref() {
        Ok("success") => "by itself, or was stopped".to_owned(),
        Ok(result) => format!("({result})"),
        Err(error) => format!("({error})"),
    };
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, format!("{name} has ended {how}: systemctl status {name}"))
}

impl RunningService for Running {
    fn name(&self) -> &str {
        &self.name
    }

    fn stop(&self) -> Call<'_, Result<(), Failure>> {
        Box::pin(async {
            let stopped = async { self.host.service(&self.name).await?.stop().await };
            stopped.await.map_err(|error| failure(&error))
        })
    }

    fn ended(&self) -> Call<'_, Failure> {
        Box::pin(self.wait())
    }

    fn check(&self) -> Call<'_, Result<(), Failure>> {
        Box::pin(self.look())
    }
}

fn failure(error: &UnitError) -> Failure {
    Failure::new(error.code(), error.to_string())
}

/// Debian's `postgresql.service` is such a unit, and `postgresql@15-main.service` its part.
fn no_process(name: &str, parts: &[String]) -> Failure {
    let instead = match parts {
        [] => "use a Generic Script".to_owned(),
        parts => format!("set ServiceName to {}", parts.join(" or ")),
    };
    let message = format!("{name} has no process that the cluster could watch and kill (Type=oneshot): {instead}");
    Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message)
}

fn not_permitted(what: &str, error: &io::Error) -> Failure {
    Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, format!("it is not started, because {what}: {error}"))
}

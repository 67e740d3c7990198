//! Watchdog fencing (leases 35). The host keeps telling the [`feeder`] until when this machine is harmless to the next
//! owner of its groups. If that time stops advancing, the machine is reset.

mod device;
pub(crate) mod feeder;
mod link;
mod no_reset;

use crate::lease::clock::boot_now;
use crate::monitor::terminations::Terminations;
use crate::outbox::Outbox;
use crate::process::attempt::Spawner;
use host_proto::host::to_feeder::Request;
use host_proto::host::{SetWatchdog, WatchdogSet, from_host};
use link::FeederLink;
use model::BootTime;
use model::watchdog::WatchdogStatus;
use proto::log::Nothing;
use proto::watchdog::status_to_wire;
use std::cell::{Cell, RefCell};
use std::io;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

/// The service's environment variable with the path of the device.
pub(crate) const VARIABLE: &str = "QUORATE_WATCHDOG";
const UPDATE_INTERVAL: Duration = Duration::from_millis(200);
/// Interval for trying a device again that could not be armed.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// Starts wait for the answer, so a feeder that hangs must not delay it for long.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns the device that this machine's settings name. Such a watchdog is armed even without WatchdogTimeout.
pub fn configured_device() -> Option<PathBuf> {
    std::env::var_os(VARIABLE).filter(|path| !path.is_empty()).map(PathBuf::from)
}

pub(crate) struct Watchdog {
    spawner: Rc<Spawner>,
    terminations: Rc<Terminations>,
    outbox: Rc<Outbox>,
    request: Cell<Option<SetWatchdog>>,
    requested: Notify,
    is_armed: Cell<bool>,
    link: RefCell<Option<Rc<FeederLink>>>,
    /// The last time at which everything was stopped or frozen.
    stopped_at: Cell<BootTime>,
    /// Other nodes may count from here, although the lease has not expired yet.
    release_began_at: Cell<Option<BootTime>>,
    are_processes_gone: Cell<bool>,
}

impl Watchdog {
    pub(crate) fn new(spawner: Rc<Spawner>, terminations: Rc<Terminations>, outbox: Rc<Outbox>) -> Watchdog {
        Watchdog {
            spawner,
            terminations,
            outbox,
            request: Cell::default(),
            requested: Notify::new(),
            is_armed: Cell::default(),
            link: RefCell::default(),
            stopped_at: Cell::default(),
            release_began_at: Cell::default(),
            are_processes_gone: Cell::default(),
        }
    }

    /// The service sends no request before the host is ready, so an earlier host's deadline stands until then.
    pub(crate) fn set(&self, request: SetWatchdog) {
        self.request.set(Some(request));
        self.requested.notify_one();
    }

    pub(crate) fn is_armed(&self) -> bool {
        self.is_armed.get()
    }

    pub(crate) fn begin_release(&self) {
        self.release_began_at.set(Some(boot_now()));
        self.update();
    }

    pub(crate) fn confirm_processes_gone(&self) {
        self.are_processes_gone.set(true);
        self.update();
    }

    /// Sends the feeder the present deadline. A host that has stopped everything for good disarms the watchdog.
    pub(crate) fn update(&self) {
        let disarm =
            (self.release_began_at.get().is_some() && self.is_stopped()).then_some(Request::Disarm(Nothing {}));
        // A feeder that cannot be reached does not feed either.
        self.link.borrow_mut().take_if(|link| link.send(self.safe_until(), disarm).is_err() || disarm.is_some());
    }

    /// Returns whether no process can run, and nothing is left that another node would wait for.
    fn is_stopped(&self) -> bool {
        let is_frozen = self.spawner.lease.until().is_none_or(|until| self.spawner.children.is_frozen_after(until));
        (is_frozen || self.are_processes_gone.get()) && !self.terminations.blocks_failover()
    }

    fn safe_until(&self) -> BootTime {
        if self.is_stopped() {
            self.stopped_at.set(boot_now());
        }
        let until = self.spawner.lease.until().unwrap_or_default();
        self.release_began_at.get().map_or(until, |began_at| until.min(began_at)).max(self.stopped_at.get())
    }

    /// Carries out the service's requests, and replaces a feeder that has died.
    pub(crate) async fn run(self: Rc<Self>) {
        let mut answer: Option<(u64, WatchdogStatus)> = None;
        let mut tried_at = Instant::now();
        loop {
            self.update();
            let needs_work = |request: &SetWatchdog| match &answer {
                Some((id, _)) if *id != request.request => true,
                Some((_, WatchdogStatus::Armed(_))) => self.link.borrow().is_none(),
                Some((_, WatchdogStatus::Failed(_))) => tried_at.elapsed() >= RETRY_INTERVAL,
                other => other.is_none(),
            };
            // Arming feeds the device, so it needs the same proof.
            let is_safe = self.release_began_at.get().is_none() && boot_now() <= self.safe_until();
            if let Some(request) = self.request.get().filter(|request| is_safe && needs_work(request)) {
                let status = self.apply(request).await;
                self.is_armed.set(status.armed().is_some());
                tried_at = Instant::now();
                let message = WatchdogSet { request: request.request, status: Some(status_to_wire(&status)) };
                if answer.replace((request.request, status)) != answer {
                    self.outbox.send(from_host::Message::WatchdogSet(message));
                }
            }
            let is_off = answer.as_ref().is_none_or(|(_, status)| *status == WatchdogStatus::Off);
            let is_idle = is_off && self.request.get().map(|it| it.request) == answer.as_ref().map(|(id, _)| *id);
            let _ = timeout(if is_idle { Duration::MAX } else { UPDATE_INTERVAL }, self.requested.notified()).await;
        }
    }

    async fn apply(&self, request: SetWatchdog) -> WatchdogStatus {
        let attempts = async {
            match self.call_feeder(request).await {
                // The feeder of an earlier host may have been about to exit.
                Err(_) => self.call_feeder(request).await,
                answered => answered,
            }
        };
        let result = timeout(REQUEST_TIMEOUT, attempts).await.unwrap_or_else(|elapsed| Err(elapsed.into()));
        result.unwrap_or_else(|error| {
            self.link.take();
            WatchdogStatus::Failed(error.to_string())
        })
    }

    async fn call_feeder(&self, request: SetWatchdog) -> io::Result<WatchdogStatus> {
        let link = match self.link.take() {
            Some(link) => link,
            None => match FeederLink::connect(&self.spawner).await? {
                Some(link) => Rc::new(link),
                None if request.times.is_none() => return Ok(WatchdogStatus::Off),
                None => Rc::new(FeederLink::start(&self.spawner).await?),
            },
        };
        link.send(self.safe_until(), Some(request.times.map_or(Request::Disarm(Nothing {}), Request::Arm)))?;
        self.link.replace(request.times.map(|_| Rc::clone(&link)));
        link.receive().await.inspect_err(|_| drop(self.link.take()))
    }
}

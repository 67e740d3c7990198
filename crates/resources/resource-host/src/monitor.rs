//! One attempt of one resource, from `open` to `close`: calls the type's entry points one at a time, within their
//! timeouts, polls while online, and reports.

use crate::addresses::AttemptAddresses;
use crate::changed::{Changed, Properties};
use crate::checkpoints::Checkpoints;
use crate::controls::Asked;
use crate::libraries::{AttemptLibrary, LibraryResource};
use crate::maintenance::Maintenance;
use crate::polling::{Unread, next_check};
use crate::process::AttemptProcesses;
use crate::receivers::Receiver;
use crate::reporter::{AttemptReporter, Status, progress_interval};
use crate::services::AttemptServices;
use crate::slow::say_if_slow;
use crate::terminations::{PAUSE_MAX, PAUSE_MIN, Terminations};
use crate::write_out::write_out;
use model::Win32Code;
use resource_types::{Call, Context, Failure, Reporter, ResourceType, Stream};
use std::cell::Cell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, sleep_until, timeout};

/// A failure whose remains are gone within this time is told in one report instead of two.
const ONE_REPORT_GRACE: Duration = Duration::from_millis(50);
/// Enough for a report to reach the cluster.
const HEAD_START: Duration = Duration::from_secs(1);
/// A process that is still there so long after SIGKILL is told of.
const UNKILLABLE: Duration = Duration::from_secs(5);

/// What the cluster wants of a running attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Order {
    Stop,
    Terminate,
}

/// Tells that an attempt is over: its last report is made and nothing of it is left.
#[derive(Default)]
pub(crate) struct Over {
    over: Cell<bool>,
    changed: Notify,
}

impl Over {
    pub(crate) fn is_over(&self) -> bool {
        self.over.get()
    }

    pub(crate) fn set(&self) {
        self.over.set(true);
        self.changed.notify_waiters();
    }

    pub(crate) async fn wait(&self) {
        while !self.is_over() {
            self.changed.notified().await;
        }
    }
}

pub(crate) struct Monitor {
    pub(crate) context: Context,
    pub(crate) processes: Rc<AttemptProcesses>,
    pub(crate) addresses: Rc<AttemptAddresses>,
    pub(crate) services: Rc<AttemptServices>,
    pub(crate) library: Rc<AttemptLibrary>,
    pub(crate) reporter: Rc<AttemptReporter>,
    pub(crate) orders: mpsc::UnboundedReceiver<Order>,
    pub(crate) maintenance: Rc<Maintenance>,
    pub(crate) changed: Rc<Changed>,
    pub(crate) controls_asked: mpsc::UnboundedReceiver<Asked>,
    /// Files that move with the resource.
    pub(crate) checkpoints: Rc<Checkpoints>,
    pub(crate) terminations: Rc<Terminations>,
    /// Counts the starts of this host.
    pub(crate) order: u64,
    pub(crate) over: Rc<Over>,
    /// What another node may have handed over.
    pub(crate) receiver: Option<Receiver>,
}

/// How an attempt ends.
enum End {
    /// The type took it offline.
    Offline,
    /// It was to stop before it was online.
    Cancelled,
    Terminated,
    Failed(Failure),
    /// A health check failed, and others may stand on what is left.
    Unhealthy(Failure),
}

/// Why a call has no good result.
enum Cut {
    Order(Order),
    Failed(Failure),
    /// It took too long; it is not running any more.
    TimedOut(Failure),
    /// A health check that counts had no good result.
    Unhealthy(Failure),
}

impl Cut {
    fn before_online(self) -> End {
        match self {
            Cut::Order(Order::Stop) => End::Cancelled,
            other => other.end(),
        }
    }

    fn end(self) -> End {
        match self {
            Cut::Order(_) => End::Terminated,
            Cut::Failed(failure) | Cut::TimedOut(failure) => End::Failed(failure),
            Cut::Unhealthy(failure) => End::Unhealthy(failure),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Entry<'a> {
    Open,
    Online,
    Offline,
    LooksAlive,
    IsAlive,
    Change,
    Control(u32, &'a [u8]),
}

impl<'a> Entry<'a> {
    fn name(self) -> &'static str {
        match self {
            Entry::Open => "open",
            Entry::Online => "online",
            Entry::Offline => "offline",
            Entry::LooksAlive => "looks-alive",
            Entry::IsAlive => "is-alive",
            Entry::Change => "change",
            Entry::Control(..) => "control",
        }
    }

    /// Has to show progress, and is allowed as long as it does.
    fn is_pending(self) -> bool {
        matches!(self, Entry::Online | Entry::Offline)
    }

    fn begin(self, resource_type: &'a mut dyn ResourceType, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        match self {
            Entry::Open => resource_type.open(context),
            Entry::Online => resource_type.online(context),
            Entry::Offline => resource_type.offline(context),
            Entry::LooksAlive => resource_type.looks_alive(context),
            Entry::IsAlive => resource_type.is_alive(context),
            Entry::Change => resource_type.change(context),
            Entry::Control(code, input) => resource_type.control(context, code, input),
        }
    }
}

enum Wake {
    MaintenanceEnded,
    Order(Order),
    Failed(Failure),
    LooksAlive,
    IsAlive,
    Changed(Properties),
    Asked(Asked),
}

impl Monitor {
    pub(crate) async fn run(mut self) {
        let arrived = match self.receiver.take() {
            Some(receiver) => receiver.take(&self.context.start, &self.reporter).await,
            None => None,
        };
        let type_name = &self.context.start.type_name;
        match resource_types::implementation(type_name) {
            Some(known) => self.run_type(arrived.unwrap_or_else(known.create).as_mut()).await,
            None if !self.context.start.implementation.is_empty() => {
                self.run_type(&mut LibraryResource(Rc::clone(&self.library))).await;
            }
            None => {
                let message = format!("this version has no resource type `{type_name}`");
                let failure = Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, message);
                self.reporter.report_failed(&failure, true);
            }
        }
        self.over.set();
    }

    async fn run_type(&mut self, resource_type: &mut dyn ResourceType) {
        let limit = self.context.start.call_limit();
        let restored = timeout(limit, self.checkpoints.restore(&self.reporter)).await;
        if let Err(why) =
            restored.unwrap_or_else(|_| Err("the files that move with it cannot be written in time".into()))
        {
            let failure = Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, why);
            return self.reporter.report_failed(&failure, true);
        }
        let (opened, end) = match self.call(resource_type, Entry::Open).await {
            Ok(()) => (true, self.live(resource_type).await),
            Err(cut) => (false, cut.before_online()),
        };
        if opened && matches!(end, End::Cancelled) {
            resource_type.cancel(&self.context).await;
        }
        let resource_type = opened.then_some(resource_type);
        match end {
            End::Offline => {
                self.finish(resource_type, false).await;
                self.reporter.report_offline();
            }
            End::Cancelled => {
                self.finish(resource_type, true).await;
                self.reporter.report(Status::Offline);
            }
            End::Terminated => {
                self.finish(resource_type, true).await;
                self.reporter.report(Status::Gone);
            }
            End::Failed(failure) => {
                let mut finishing = pin!(self.finish(resource_type, true));
                if timeout(ONE_REPORT_GRACE, &mut finishing).await.is_ok() {
                    self.reporter.report_failed(&failure, true);
                } else {
                    self.reporter.report_failed(&failure, false);
                    finishing.await;
                    self.reporter.report(Status::Gone);
                }
            }
            End::Unhealthy(failure) => {
                self.reporter.report_failed(&failure, false);
                // It comes when every dependent has let go.
                next_order(&mut self.orders).await;
                self.finish(resource_type, true).await;
                self.reporter.report(Status::Gone);
            }
        }
    }

    /// From `online` until it is to end.
    async fn live(&mut self, resource_type: &mut dyn ResourceType) -> End {
        if self.context.start.starts_elsewhere()
            && let Err(error) = self.terminations.note(self.order, &self.context.start).await
        {
            let message = format!("it cannot be noted that it has to be terminated: {error}");
            return End::Failed(Failure::new(Win32Code::ERROR_RESMON_ONLINE_FAILED, message));
        }
        // Leases 7, C6: what has arrived runs without a new process.
        if self.context.start.continues
            && let Err(failure) = self.processes.require_lease()
        {
            return End::Failed(failure);
        }
        if let Err(cut) = self.call(resource_type, Entry::Online).await {
            return cut.before_online();
        }
        self.reporter.report(Status::Online);
        let (checkpoints, reporter) = (Rc::clone(&self.checkpoints), Rc::clone(&self.reporter));
        let cut = tokio::select! {
            cut = self.stay_online(resource_type) => cut,
            never = checkpoints.follow(&reporter) => match never {},
        };
        match cut {
            Cut::Order(Order::Stop) => match self.call(resource_type, Entry::Offline).await {
                Ok(()) => End::Offline,
                Err(cut) => cut.end(),
            },
            cut => cut.end(),
        }
    }

    async fn stay_online(&mut self, resource_type: &mut dyn ResourceType) -> Cut {
        let looks_alive = duration(self.context.start.looks_alive_ms);
        let is_alive = duration(self.context.start.is_alive_ms);
        let mut looks_alive_at = next_check(looks_alive);
        let mut is_alive_at = next_check(is_alive);
        let mut told_unhealthy = false;
        loop {
            match self.next_wake(resource_type, looks_alive_at, is_alive_at).await {
                Wake::Order(order) => return Cut::Order(order),
                Wake::Failed(failure) => return Cut::Failed(failure),
                Wake::Changed(properties) => {
                    if let Err(order) = self.change(resource_type, properties).await {
                        return Cut::Order(order);
                    }
                }
                Wake::Asked(asked) => {
                    if let Err(order) = self.control(resource_type, asked).await {
                        return Cut::Order(order);
                    }
                }
                // An administrator may have left it in any state, and the next check may be a minute away.
                Wake::MaintenanceEnded => is_alive_at = is_alive_at.map(|_| Instant::now()),
                Wake::LooksAlive => match self.check(resource_type, Entry::LooksAlive, looks_alive_at).await {
                    Ok(()) => {}
                    Err(Cut::Failed(_)) => is_alive_at = looks_alive_at,
                    Err(cut) => {
                        if let Some(cut) = self.ignore(cut, &mut told_unhealthy) {
                            return cut;
                        }
                    }
                },
                Wake::IsAlive => {
                    match self.check(resource_type, Entry::IsAlive, is_alive_at).await {
                        Ok(()) if std::mem::take(&mut told_unhealthy) => {
                            self.reporter.report(Status::Health { good: true });
                        }
                        Ok(()) => {}
                        Err(cut) => {
                            if let Some(cut) = self.ignore(cut, &mut told_unhealthy) {
                                return cut;
                            }
                        }
                    }
                    is_alive_at = next_check(is_alive);
                }
            }
            looks_alive_at = next_check(looks_alive);
        }
    }

    /// The wait for its result counts from the time when it was due: the second opinion on a failed check is read at once.
    async fn check(&mut self, of: &mut dyn ResourceType, entry: Entry<'_>, due: Option<Instant>) -> Result<(), Cut> {
        let start = &self.context.start;
        let interval = if entry == Entry::IsAlive { start.is_alive_ms } else { start.looks_alive_ms };
        let unread = |due| Unread::since(due).within(duration(interval)).within(duration(start.deadlock_timeout_ms));
        self.processes.leave_unread(due.map(unread));
        let result = self.call(of, entry).await;
        self.processes.leave_unread(None);
        result
    }

    /// What cannot be taken now is taken at the next start: until then the type works with what it was started with.
    async fn change(&mut self, resource_type: &mut dyn ResourceType, properties: Properties) -> Result<(), Order> {
        if properties == self.context.start.properties || !resource_type.takes(&self.context, &properties) {
            return Ok(());
        }
        self.context.start.properties = properties;
        let start = &self.context.start;
        if self.terminations.is_noted(start.resource)
            && let Err(error) = self.terminations.note(self.order, start).await
        {
            self.reporter.log(Stream::Host, &format!("its new properties cannot be noted: {error}"));
        }
        match self.call(resource_type, Entry::Change).await {
            Ok(()) => self.reporter.log(Stream::Host, "it goes on with its new properties"),
            Err(Cut::Order(order)) => return Err(order),
            Err(Cut::Failed(failure) | Cut::TimedOut(failure) | Cut::Unhealthy(failure)) => {
                let message = format!("its new properties take effect when it has been restarted: {}", failure.message);
                self.reporter.log(Stream::Host, &message);
            }
        }
        Ok(())
    }

    async fn control(&mut self, resource_type: &mut dyn ResourceType, asked: Asked) -> Result<(), Order> {
        let code = match self.call(resource_type, Entry::Control(asked.code, &asked.input)).await {
            Ok(()) => Win32Code::ERROR_SUCCESS,
            Err(Cut::Order(order)) => return Err(order),
            Err(Cut::Failed(failure) | Cut::TimedOut(failure) | Cut::Unhealthy(failure)) => {
                let message = format!("it cannot do what it was asked for: {}", failure.message);
                self.reporter.log(Stream::Host, &message);
                failure.code
            }
        };
        // The caller may have given up.
        let _ = asked.answer.send(code);
        Ok(())
    }

    /// In maintenance mode a health check that failed or hung is told once, and no more before a good one; otherwise it counts.
    fn ignore(&self, cut: Cut, told: &mut bool) -> Option<Cut> {
        match cut {
            Cut::Failed(failure) | Cut::TimedOut(failure) if self.maintenance.is_on() => {
                if !std::mem::replace(told, true) {
                    self.reporter.report_unhealthy(&failure);
                }
                None
            }
            Cut::Failed(failure) | Cut::TimedOut(failure) => Some(Cut::Unhealthy(failure)),
            cut => Some(cut),
        }
    }

    async fn next_wake(
        &mut self,
        resource_type: &mut dyn ResourceType,
        looks_alive_at: Option<Instant>,
        is_alive_at: Option<Instant>,
    ) -> Wake {
        let looks_closer = resource_type.looks_closer();
        let failure = resource_type.failure(&self.context);
        // A type that sees its failure itself needs no cheap check, unless that tells more.
        let looks_alive_at = looks_alive_at.filter(|_| failure.is_none() || looks_closer);
        let failure = async {
            match failure {
                Some(failure) => failure.await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            order = next_order(&mut self.orders) => Wake::Order(order),
            failure = failure => Wake::Failed(failure),
            properties = self.changed.next() => Wake::Changed(properties),
            Some(asked) = self.controls_asked.recv() => Wake::Asked(asked),
            () = self.maintenance.ended() => Wake::MaintenanceEnded,
            () = at(is_alive_at) => Wake::IsAlive,
            () = at(looks_alive_at) => Wake::LooksAlive,
        }
    }

    /// One entry point, unless an order or a timeout cuts it off: then it is dropped.
    async fn call(&mut self, resource_type: &mut dyn ResourceType, entry: Entry<'_>) -> Result<(), Cut> {
        let start = &self.context.start;
        let silence = if entry.is_pending() { duration(start.pending_timeout_ms) } else { None };
        let deadlock_at = deadline(duration(start.deadlock_timeout_ms));
        let interval = progress_interval(silence);
        let mut silent_at = deadline(silence);
        // The cluster counts PendingTimeout too, from before `open`, and knows no reason. So a call that has one gives up a little earlier.
        let is_counted = entry.is_pending() || entry == Entry::Open;
        let patience =
            duration(start.pending_timeout_ms).filter(|_| is_counted).map(|all| all - HEAD_START.min(all / 5));
        let mut explained_at = deadline(patience);
        let mut reported_at: Option<Instant> = None;
        // A progress report that waits for its time.
        let mut report_due: Option<(Instant, u32)> = None;
        let mut call = entry.begin(resource_type, &self.context);
        loop {
            tokio::select! {
                biased;
                result = &mut call => return result.map_err(Cut::Failed),
                order = next_order(&mut self.orders) => {
                    // A stop of what is going offline changes nothing.
                    if entry != Entry::Offline || order != Order::Stop {
                        return Err(Cut::Order(order));
                    }
                }
                checkpoint = self.reporter.progressed(), if entry.is_pending() => {
                    let now = Instant::now();
                    (silent_at, explained_at) = (deadline(silence), deadline(patience));
                    report_due = Some((reported_at.map_or(now, |last| last + interval), checkpoint));
                }
                () = at(report_due.map(|(due, _)| due)) => {
                    if let Some((_, checkpoint)) = report_due.take() {
                        self.reporter.report(Status::Progress { checkpoint });
                        reported_at = Some(Instant::now());
                    }
                }
                () = at(explained_at) => {
                    explained_at = None;
                    if self.context.delay().is_some() {
                        silent_at = Some(Instant::now());
                    }
                }
                () = at(silent_at) => return Err(timed_out(silent_too_long(entry, start.pending_timeout_ms), &self.context)),
                () = at(deadlock_at) => return Err(timed_out(hung(entry, start.deadlock_timeout_ms), &self.context)),
            }
        }
    }

    /// Ends everything of the attempt, and closes what was opened.
    async fn finish(&self, resource_type: Option<&mut (dyn ResourceType + '_)>, terminate: bool) {
        let limit = self.context.start.call_limit();
        let Some(resource_type) = resource_type else { return self.end_what_is_left().await };
        if terminate {
            self.terminate(resource_type).await;
        }
        self.end_what_is_left().await;
        write_out(&self.context).await;
        self.checkpoints.save_last(&self.reporter).await;
        self.terminations.forget(self.context.start.resource);
        if timeout(limit, resource_type.close(&self.context)).await.is_err() {
            self.reporter.log(Stream::Host, "`close` did not return in time and was cut off");
        }
        self.end_what_is_left().await;
    }

    /// Until it succeeds, if only that ends what may run elsewhere.
    async fn terminate(&self, resource_type: &mut dyn ResourceType) {
        let start = &self.context.start;
        let mut pause = PAUSE_MIN;
        loop {
            let failure = match timeout(start.call_limit(), resource_type.terminate(&self.context)).await {
                Ok(Ok(())) => return,
                Ok(Err(failure)) => failure.message,
                Err(_) => "it did not return in time and was cut off".into(),
            };
            if !self.terminations.is_noted(start.resource) {
                return self.reporter.log(Stream::Host, &format!("`terminate` failed: {failure}"));
            }
            let seconds = pause.as_secs();
            let text = format!(
                "`terminate` failed, so something of the resource may still run and no other node starts it; it is called again in \
                 {seconds} s: {failure}"
            );
            self.reporter.log(Stream::Host, &text);
            self.end_what_is_left().await;
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    async fn end_what_is_left(&self) {
        self.library.end(self.context.start.call_limit()).await;
        self.addresses.end().await;
        self.services.end().await;
        let why = "a process of it cannot be killed, as when a disk or a mount hangs; no node starts the resource until it has ended";
        say_if_slow(&self.context, UNKILLABLE, why, self.processes.end()).await;
    }
}

/// With what the call was waiting for.
fn timed_out(mut failure: Failure, context: &Context) -> Cut {
    if let Some(why) = context.delay() {
        failure.message.extend([": ", &why]);
    }
    Cut::TimedOut(failure)
}

fn silent_too_long(entry: Entry, pending_timeout_ms: u32) -> Failure {
    let message = format!("`{}` showed no progress for {pending_timeout_ms} ms (PendingTimeout)", entry.name());
    Failure::new(Win32Code::ERROR_TIMEOUT, message)
}

fn hung(entry: Entry, deadlock_timeout_ms: u32) -> Failure {
    let message = format!("`{}` did not return within {deadlock_timeout_ms} ms (DeadlockTimeout)", entry.name());
    Failure::new(Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT, message)
}

/// Without a host there is nothing to keep it for.
async fn next_order(orders: &mut mpsc::UnboundedReceiver<Order>) -> Order {
    orders.recv().await.unwrap_or(Order::Terminate)
}

fn duration(ms: u32) -> Option<Duration> {
    model::limit::of_number(ms).map(|ms| Duration::from_millis(ms.into()))
}

fn deadline(after: Option<Duration>) -> Option<Instant> {
    after.map(|after| Instant::now() + after)
}

async fn at(instant: Option<Instant>) {
    match instant {
        Some(instant) => sleep_until(instant).await,
        None => std::future::pending().await,
    }
}

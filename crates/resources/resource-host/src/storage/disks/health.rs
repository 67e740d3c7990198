//! Checks the disks of an attempt, and decides when one is lost. A lost path is a warning while another one works.

use super::command::{DiskOutput, run, run_with, to_failure};
use super::multipath_key::MultipathKey;
use super::{AttemptDisks, key, mount_points, peers};
use block_device::operation::PathReport;
use block_device::{Disk, DiskError, DiskErrorKind, DiskOperation, PathState, Stack, multipathd};
use resource_types::{Context, DiskSpec, Failure, Stopwatch, Stream};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::pending;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout_at};

/// Times are counted in ticks, so that a freeze of the node does not count.
const TICK: Duration = Duration::from_millis(250);
const TICKS_PER_SECOND: u32 = 4;
/// Time for a path to return after the kernel has noticed that none works. iSCSI takes up to 10 s to notice.
const NO_PATH_TIMEOUT_S: u32 = 20;
/// Time after which a disk that gives no answer at all is lost. Longer than the controller failover of an array.
const SILENCE_TIMEOUT_S: u32 = 30;
/// The same for a shared volume, if another node reaches the disk. Programs only wait while a volume moves.
const VOLUME_SILENCE_TIMEOUT_S: u32 = 3;
/// Interval at which the I/O of a shared volume is sampled. If none completes between two samples, it is checked.
const STALL_INTERVAL: Duration = Duration::from_millis(500);
/// Time to unmount a disk whose I/O fails at once. If that succeeds, the resource can restart here on another path.
const UNMOUNT_GRACE: Duration = Duration::from_secs(5);
/// Time for which a failover waits for multipathd to forget the keys of a lost disk.
const WITHDRAW_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Health {
    is_volume: Cell<bool>,
    /// The next owner keeps the disk reserved until this node has released it.
    may_stay_mounted: Cell<bool>,
    pub(super) has_failed: Cell<bool>,
    pub(super) is_lost: Cell<bool>,
    lost: Notify,
    no_path_ticks: Cell<u32>,
    was_path_failed: Cell<bool>,
    /// The latest sample of [`block_device::Machine::completed_while_busy`] for each disk.
    completed: RefCell<Vec<Option<u64>>>,
    /// The most paths that each disk has had. The kernel forgets a path that stays away.
    path_counts: RefCell<BTreeMap<String, usize>>,
    warning: RefCell<Option<String>>,
}

impl Health {
    pub(super) fn start(&self, spec: &DiskSpec) {
        self.may_stay_mounted.set(spec.reservation.is_some() && !spec.mounts.is_empty());
        self.is_volume.set(spec.is_shared_volume);
    }

    pub(super) fn warning(&self) -> Option<String> {
        self.warning.borrow().clone()
    }

    fn record_paths(&self, disks: &[Disk], reports: &[PathReport]) {
        let mut counts = self.path_counts.borrow_mut();
        let warnings = disks.iter().zip(reports).filter_map(|(disk, report)| {
            let count = counts.entry(disk.id.clone()).or_default();
            *count = (*count).max(report.working + report.lost.len());
            path_warning(&disk.display_name(), report, *count)
        });
        let mut warnings = Vec::from_iter(warnings.chain(reports.iter().flat_map(|report| report.warnings.clone())));
        warnings.dedup();
        self.warning.replace((!warnings.is_empty()).then(|| warnings.join("; ")));
    }
}

fn path_warning(disk: &str, report: &PathReport, count: usize) -> Option<String> {
    let lost = count.checked_sub(report.working).filter(|lost| *lost > 0)?;
    let details = if report.lost.is_empty() { String::new() } else { format!(" ({})", report.lost.join(", ")) };
    Some(format!("{disk} has lost {lost} of its {count} paths{details}"))
}

fn unreachable(message: impl Into<String>) -> DiskError {
    DiskError::new(DiskErrorKind::Unreachable, message)
}

impl AttemptDisks {
    /// The cheap check. It also fails while a disk has no path, so that the thorough one starts to count the time.
    pub(super) fn check_kernel_state(&self, spec: &DiskSpec) -> Result<(), Failure> {
        let result = self.check_mounts(spec).and_then(|()| match self.worst_state() {
            PathState::Running => Ok(()),
            _ => Err(unreachable("no path to the disk works")),
        });
        result.map_err(|error| Failure::failed(error.message))
    }

    fn check_mounts(&self, spec: &DiskSpec) -> Result<(), DiskError> {
        self.find_idle_disks(spec);
        let mut disks = self.used_disks();
        for disk in &mut disks {
            let current = self.machine.find_by_name(&disk.name).filter(|_| self.machine.is_same_disk(disk));
            *disk = current.ok_or_else(|| unreachable("the disk is gone"))?;
            if self.machine.state_of(disk) == PathState::Failed {
                return Err(unreachable(self.machine.path_failure(&disk.name).unwrap_or_default()));
            }
        }
        let (mounts, stack) = (self.machine.mounts()?, Stack::on_disks(&self.machine, &disks));
        let may_be_read_only = spec.options.split(',').any(|option| option == "ro");
        mount_points(spec).iter().try_for_each(|directory| {
            let visible = mounts.iter().rfind(|mount| mount.point == Path::new(directory));
            Err(DiskError::failed(match visible.filter(|mount| stack.has_mount(mount)) {
                None => format!("it is not mounted at {directory} any more"),
                Some(mount) if mount.is_read_only && !may_be_read_only => {
                    format!("the file system at {directory} has become read-only after an error")
                }
                Some(_) => return Ok(()),
            }))
        })
    }

    fn worst_state(&self) -> PathState {
        self.used_disks().iter().map(|disk| self.machine.state_of(disk)).max().unwrap_or(PathState::Running)
    }

    pub(super) async fn check(&self, context: &Context, spec: &DiskSpec) -> Result<(), Failure> {
        let result = self.check_while_nobody_has_a_path(context, spec).await;
        self.health.has_failed.set(result.is_err());
        match result {
            Ok(()) => {
                self.recover().await;
                self.release_former_members(context, spec).await;
            }
            Err(error) if error.kind == DiskErrorKind::Unreachable => {
                return Err(to_failure(context, self.lose(context, error).await));
            }
            Err(error) => return Err(to_failure(context, error)),
        }
        Ok(())
    }

    /// Repeats a check that has timed out while I/O is queued, unless another node reaches the disk (policies 36.4).
    /// DeadlockTimeout limits the wait.
    async fn check_while_nobody_has_a_path(&self, context: &Context, spec: &DiskSpec) -> Result<(), DiskError> {
        let may_wait = !self.health.is_lost.get();
        let (total, mut was_lost_everywhere) = (Stopwatch::start(), false);
        loop {
            let (output, attempt) = (Rc::new(DiskOutput::default()), Stopwatch::start());
            let result = tokio::select! {
                biased;
                result = self.query(context, spec, &output) => result,
                error = self.without_path() => Err(error),
                error = silence(&output) => Err(error),
                error = self.reachable_only_elsewhere(context, &output) => return Err(error),
            };
            let is_queued = result.as_ref().is_err_and(|error| error.kind == DiskErrorKind::Unreachable)
                && attempt.elapsed().as_secs() >= u64::from(NO_PATH_TIMEOUT_S / 2)
                && self.check_mounts(spec).is_ok();
            // The check has to end by itself, so that the queued I/O is failed.
            let has_time =
                total.elapsed() + 2 * Duration::from_secs(SILENCE_TIMEOUT_S.into()) < context.start.call_timeout();
            if !may_wait || !is_queued || !has_time {
                return result;
            }
            // An array does not return to all nodes at the same instant, so this one gets another turn then.
            let is_lost_everywhere = !peers::can_reach(context, &self.ids()[0]).await;
            if !std::mem::replace(&mut was_lost_everywhere, is_lost_everywhere) && !is_lost_everywhere {
                return result;
            }
            context.log(Stream::Host, "the disk has not answered on any node, so this one keeps waiting for it");
            self.health.no_path_ticks.set(0);
        }
    }

    async fn query(&self, context: &Context, spec: &DiskSpec, output: &Rc<DiskOutput>) -> Result<(), DiskError> {
        // A warning is enough: it is the next owner's reservation that fences this node.
        let unreserved = self.acquire_new_disks(context, spec).await.err();
        let mut seconds_left = NO_PATH_TIMEOUT_S;
        loop {
            self.check_mounts(spec)?;
            let (disks, directories) = (self.used_disks(), mount_points(spec));
            let key = spec.reservation.map(|_| key(context));
            let check =
                DiskOperation::Check { disks: disks.iter().map(|disk| disk.name.clone()).collect(), key, directories };
            let can_wait = disks.iter().any(|disk| disk.map_name.is_some()) && seconds_left > 0;
            match run_with::<Vec<PathReport>>(context, check, Vec::new(), Rc::clone(output)).await {
                // The map queues I/O until a path returns.
                Err(error) if error.kind == DiskErrorKind::Unreachable && can_wait => {}
                reports => break self.health.record_paths(&disks, &reports?),
            }
            seconds_left -= 1;
            sleep(Duration::from_secs(1)).await;
        }
        if let Some(error) = unreserved {
            self.health.warning.replace(Some(format!("a new disk of its volume group is not reserved: {error}")));
        }
        match &spec.witness_owner {
            Some(owner) => {
                run(context, DiskOperation::Claim { disk: self.device_names().remove(0), owner: owner.clone() }).await
            }
            None => Ok(()),
        }
    }

    /// Resolves when the kernel has given up the path to a disk, or has had none for too long.
    pub(super) async fn without_path(&self) -> DiskError {
        let ticks = &self.health.no_path_ticks;
        loop {
            sleep(TICK).await;
            match self.worst_state() {
                PathState::Running => ticks.set(0),
                PathState::Blocked if ticks.get() < NO_PATH_TIMEOUT_S * TICKS_PER_SECOND => ticks.set(ticks.get() + 1),
                PathState::Blocked => {
                    return unreachable(format!("no path to the disk has worked for {NO_PATH_TIMEOUT_S} s"));
                }
                PathState::Failed => return unreachable("the path to the disk has failed"),
            }
        }
    }

    /// Resolves when the disk of a shared volume is silent here, but answers on another node. If it is silent
    /// everywhere, a move would only use up the failovers of the volume.
    async fn reachable_only_elsewhere(&self, context: &Context, output: &DiskOutput) -> DiskError {
        let mut seconds = VOLUME_SILENCE_TIMEOUT_S;
        while self.health.is_volume.get() {
            for _ in 0..seconds * TICKS_PER_SECOND {
                sleep(TICK).await;
            }
            let is_silent = || output.notice_count.get() == 0;
            if is_silent() && peers::can_reach(context, &self.ids()[0]).await && is_silent() {
                return unreachable("the disk does not answer on this node, but does on another");
            }
            seconds = 1;
        }
        pending().await
    }

    /// Gives up the disks, so that the programs that wait for them can be stopped.
    pub(super) async fn lose(&self, context: &Context, error: DiskError) -> DiskError {
        if !self.health.is_lost.replace(true) {
            self.health.lost.notify_waiters();
        }
        self.fail_queued_io(context, &self.disks()).await;
        error
    }

    pub(super) async fn fail_queued_io(&self, context: &Context, disks: &[Disk]) {
        let maps: Vec<String> =
            disks.iter().filter(|disk| disk.map_name.is_some()).map(|disk| disk.name.clone()).collect();
        if !maps.is_empty()
            && let Err(error) = run::<()>(context, DiskOperation::FailQueuedIo { disks: maps }).await
        {
            context.log(Stream::Host, &format!("I/O may wait for the disk until a path returns: {error}"));
        }
    }

    /// Undoes [`AttemptDisks::lose`] for a resource that has stayed online, as in maintenance mode.
    async fn recover(&self) {
        self.health.no_path_ticks.set(0);
        if self.health.is_lost.take() {
            for map in self.disks().into_iter().filter(|disk| disk.map_name.is_some()) {
                drop(spawn_blocking(move || multipathd::set_queueing(&map.name, true)).await);
            }
        }
    }

    /// Resolves when the disks should be checked ahead of schedule. Cancel-safe.
    pub(crate) async fn needs_check(&self) {
        tokio::select! {
            () = self.path_failed() => {}
            () = self.stalled() => {}
        }
    }

    /// Resolves once for each failure. Otherwise the application would use up its restarts on a disk that still counts
    /// as online, and the group would leave a node that has another path.
    async fn path_failed(&self) {
        while !self.held.borrow().disks.is_empty() {
            sleep(TICK).await;
            let is_failed = self.worst_state() == PathState::Failed;
            if !self.health.was_path_failed.replace(is_failed) && is_failed {
                return;
            }
        }
        pending().await
    }

    /// Resolves when a shared volume has I/O in flight that does not complete.
    async fn stalled(&self) {
        while self.health.is_volume.get() {
            sleep(STALL_INTERVAL).await;
            let now: Vec<_> = self.device_names().iter().map(|disk| self.machine.completed_while_busy(disk)).collect();
            let before = self.health.completed.replace(now.clone());
            if now.iter().zip(before).any(|(now, before)| now.is_some() && *now == before) {
                return;
            }
        }
        pending().await
    }

    /// Waits until no I/O hangs on a path of a lost disk: the path has returned, or the kernel has given it up.
    pub(super) async fn wait_for_hung_io(&self, context: &Context) {
        let paths_of = |disk: Disk| if disk.map_name.is_some() { self.machine.paths_of(&disk) } else { vec![disk] };
        let paths: Vec<Disk> = self.disks().into_iter().flat_map(paths_of).collect();
        for path in paths.iter().filter(|_| self.health.is_lost.get()) {
            let completed = || self.machine.completed_while_busy(&path.name);
            let is_blocked = || self.machine.state_of(path) == PathState::Blocked;
            let mut before = completed();
            loop {
                sleep(TICK).await;
                context.progress();
                let now = completed();
                let is_hung = now.is_some() && before.is_none_or(|before| Some(before) == now);
                if !is_hung && !is_blocked() {
                    break;
                }
                before = now;
            }
        }
    }

    /// Resolves when other nodes need not wait any longer for the attempt to end, because its disk is lost. The unmount
    /// can then take minutes, and the reservation of the next owner rejects whatever it still writes (leases 25).
    pub(crate) async fn fenced_off(&self) {
        while !(self.health.is_lost.get() && self.health.may_stay_mounted.get()) {
            self.health.lost.notified().await;
        }
        if self.worst_state() == PathState::Failed {
            sleep(UNMOUNT_GRACE).await;
        }
        // This node keeps its lease, so nothing else withdraws the keys before the next owner preempts them.
        let withdrawals: Vec<_> = self.held.borrow_mut().multipath_keys.drain(..).map(MultipathKey::withdraw).collect();
        let deadline = Instant::now() + WITHDRAW_TIMEOUT;
        for withdrawal in withdrawals {
            // A hung multipathd must not block the failover. It registers no path while it hangs, and the request stays
            // queued. Should it register one first when it wakes, the next owner removes that key at its next check.
            let _ = timeout_at(deadline, withdrawal).await;
        }
    }
}

/// Resolves when the disk has said nothing for too long. One that keeps asking for patience is left to its process.
async fn silence(output: &DiskOutput) -> DiskError {
    let (mut ticks, mut notices) = (0, 0);
    while ticks < SILENCE_TIMEOUT_S * TICKS_PER_SECOND {
        sleep(TICK).await;
        ticks = if output.notice_count.get() == notices { ticks + 1 } else { 0 };
        notices = output.notice_count.get();
    }
    unreachable(format!("the disk has not answered within {SILENCE_TIMEOUT_S} s"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_that_the_kernel_has_forgotten_stays_a_warning() {
        let (health, disks) = (Health::default(), [Disk { name: "sda".into(), ..Disk::default() }]);
        let warning = |working, lost: &[&str]| {
            health.record_paths(
                &disks,
                &[PathReport { warnings: Vec::new(), working, lost: lost.iter().map(|it| (*it).into()).collect() }],
            );
            health.warning()
        };
        assert_eq!(warning(2, &[]), None);
        assert_eq!(warning(1, &["sdb is blocked"]).unwrap(), "sda has lost 1 of its 2 paths (sdb is blocked)");
        assert_eq!(warning(1, &[]).unwrap(), "sda has lost 1 of its 2 paths");
        assert_eq!(warning(2, &[]), None);
    }
}

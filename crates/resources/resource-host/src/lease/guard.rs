//! `quorate resource-guard`: a second process that stops everything when the host cannot (leases 8, 27).
//!
//! The host writes lines to the guard's standard input that say what is running and when the lease expires. The guard
//! acts in three cases:
//!
//! - The pipe closes without `done`, so the host was killed. The guard kills everything that the host ran, until
//!   nothing is left.
//! - The lease expires. The guard freezes what the host runs, until there is a lease again.
//! - FreezeTimeout passes, or the host hangs and does not confirm the freeze. The guard kills what the host ran, then the
//!   host itself.
//!
//! The guard never starts anything and never sends Released.

use crate::async_fd::watch;
use crate::lease::clock::{boot_now, create_boot_timer, set_boot_timer};
use crate::lease::supersedes;
use crate::process::cgroup::Cgroup;
use crate::process::children::SUBREAPER_EXIT_TIMEOUT;
use crate::process::freezer::Freezer;
use crate::process::sweep::{EnvMarker, kill_exact};
use crate::realtime;
use crate::services::held_service::{HeldService, QUIET_PERIOD};
use ip_address::journal;
use model::BootTime;
use model::release::{FREEZE_CONFIRM_TIMEOUT_MS, HOST_GRACE_MS, HOST_KILL_DELAY_MS};
use os::process::ProcessStat;
use resource_types::context::environment::{INCARNATION, NODE_DIR};
use rustix::io::ioctl_fionread;
use rustix::process::{PidfdFlags, Signal, getpid, getppid, pidfd_open, pidfd_send_signal};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};
use tokio::io::unix::AsyncFd;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::unix::pipe;
use tokio::signal::unix::{SignalKind, signal};

const KILL_INTERVAL_MIN: Duration = Duration::from_millis(5);
const KILL_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// Maximum interval between kill rounds while systemd might still be starting a service.
const KILL_INTERVAL_MAX_SERVICES: Duration = Duration::from_millis(20);

/// A message from the host to the guard, encoded as one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum GuardMessage {
    /// Every process in this cgroup belongs to the host.
    Cgroup(PathBuf),
    /// A new subreaper, identified by pid and start time.
    Add {
        subreaper: i32,
        start_time: u64,
    },
    /// The subreaper runs a `terminate`, which needs no lease and must not be interrupted.
    Spare {
        subreaper: i32,
    },
    /// The subreaper and its descendants are gone.
    Remove {
        subreaper: i32,
    },
    /// systemd runs this service for the host, or is about to.
    Service(HeldService),
    /// The service has no processes left.
    ServiceGone(HeldService),
    Lease(BootTime),
    FreezeTimeout {
        ms: u64,
    },
    /// The host is responsive, and has frozen everything after the lease that ended at this time.
    Frozen(BootTime),
    /// The host is responsive and is releasing everything itself.
    Releasing,
    /// Everything that ran under the lease is gone. New processes only terminate the rest, and may outlive the lease.
    Terminating,
    /// Nothing is left, and the guard may exit.
    Done,
}

impl GuardMessage {
    pub(crate) fn encode(&self) -> String {
        match self {
            GuardMessage::Cgroup(path) => format!("cgroup {}\n", path.display()),
            GuardMessage::Add { subreaper, start_time } => format!("add {subreaper} {start_time}\n"),
            GuardMessage::Spare { subreaper } => format!("spare {subreaper}\n"),
            GuardMessage::Remove { subreaper } => format!("remove {subreaper}\n"),
            GuardMessage::Service(service) => format!("service {}\n", service.encode()),
            GuardMessage::ServiceGone(service) => format!("service-gone {}\n", service.encode()),
            GuardMessage::Lease(until) => format!("lease {}\n", until.0),
            GuardMessage::FreezeTimeout { ms } => format!("freeze-timeout {ms}\n"),
            GuardMessage::Frozen(until) => format!("frozen {}\n", until.0),
            GuardMessage::Releasing => "letting-go\n".to_owned(),
            GuardMessage::Terminating => "terminating\n".to_owned(),
            GuardMessage::Done => "done\n".to_owned(),
        }
    }

    fn decode(line: &str) -> Option<GuardMessage> {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        match verb {
            "cgroup" => Some(GuardMessage::Cgroup(PathBuf::from(rest))),
            "add" => {
                let (subreaper, start_time) = rest.split_once(' ')?;
                Some(GuardMessage::Add { subreaper: subreaper.parse().ok()?, start_time: start_time.parse().ok()? })
            }
            "spare" => Some(GuardMessage::Spare { subreaper: rest.parse().ok()? }),
            "remove" => Some(GuardMessage::Remove { subreaper: rest.parse().ok()? }),
            "service" => HeldService::decode(rest).map(GuardMessage::Service),
            "service-gone" => HeldService::decode(rest).map(GuardMessage::ServiceGone),
            "lease" => Some(GuardMessage::Lease(BootTime(rest.parse().ok()?))),
            "freeze-timeout" => Some(GuardMessage::FreezeTimeout { ms: rest.parse().ok()? }),
            "frozen" => Some(GuardMessage::Frozen(BootTime(rest.parse().ok()?))),
            "letting-go" => Some(GuardMessage::Releasing),
            "terminating" => Some(GuardMessage::Terminating),
            "done" => Some(GuardMessage::Done),
            _ => None,
        }
    }
}

/// Runs the guard until the host is done, or is dead and has been cleaned up after.
pub fn run() -> ExitCode {
    // The service's backstop has this priority, and kills what a busy machine has kept us from freezing in time.
    realtime::set_thread_priority();
    realtime::lock_memory();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime.and_then(|runtime| runtime.block_on(Guard::watch_host())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

struct Guard {
    host: Option<(i32, OwnedFd)>,
    /// Start time of each subreaper, by pid.
    subreapers: BTreeMap<i32, u64>,
    /// The subreapers that are left alone for as long as the host lives.
    spared: BTreeSet<i32>,
    services: BTreeSet<HeldService>,
    /// Time of the first kill round.
    first_kill_at: Option<Instant>,
    cgroup: Option<Cgroup>,
    node_dir: PathBuf,
    incarnation: String,
    lease: Option<BootTime>,
    freeze_timeout_ms: u64,
    /// Time at which this guard froze everything after the current lease.
    frozen_at: Option<BootTime>,
    /// The cgroups may be frozen, by this guard or by the one that it replaces.
    needs_thaw: bool,
    /// Expiry of the last lease after which the host confirmed its own freeze.
    confirmed_freeze: Option<BootTime>,
    /// Set once the host has started to release. It may then outlive the lease to send its release message.
    releasing: bool,
    terminating: bool,
    timer: AsyncFd<OwnedFd>,
}

impl Guard {
    fn new() -> io::Result<Guard> {
        let host = getppid().and_then(|pid| Some((pid.as_raw_pid(), pidfd_open(pid, PidfdFlags::empty()).ok()?)));
        Ok(Guard {
            host,
            subreapers: BTreeMap::new(),
            spared: BTreeSet::new(),
            services: BTreeSet::new(),
            first_kill_at: None,
            cgroup: None,
            node_dir: std::env::var_os(NODE_DIR).unwrap_or_default().into(),
            incarnation: std::env::var(INCARNATION).unwrap_or_default(),
            lease: None,
            freeze_timeout_ms: 0,
            frozen_at: None,
            needs_thaw: true,
            confirmed_freeze: None,
            releasing: false,
            terminating: false,
            timer: watch(create_boot_timer()?)?,
        })
    }

    async fn watch_host() -> io::Result<()> {
        // Change the process name so that `pkill quorate` spares the guard, which then stops the systemd services.
        rustix::thread::set_name(c"guard")?;
        // Install no-op handlers, so that terminal signals do not kill the guard.
        for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
            let _ = signal(kind)?;
        }
        let mut guard = Guard::new()?;
        let stdin = pipe::Receiver::from_owned_fd(io::stdin().as_fd().try_clone_to_owned()?)?;
        let mut lines = BufReader::new(stdin).lines();
        loop {
            tokio::select! {
                // Read a renewal that is waiting in the pipe before handling the expiry of the lease.
                biased;
                line = lines.next_line() => match line? {
                    Some(line) => {
                        if guard.handle_line(&line)? {
                            break;
                        }
                    }
                    None => {
                        guard.kill_all().await?;
                        break;
                    }
                },
                ready = guard.timer.readable() => {
                    ready?.clear_ready();
                    guard.handle_timer()?;
                }
            }
        }
        Ok(())
    }

    /// Handles one line from the host. Returns whether the host is done.
    fn handle_line(&mut self, line: &str) -> io::Result<bool> {
        match GuardMessage::decode(line) {
            Some(GuardMessage::Cgroup(path)) => self.cgroup = Some(Cgroup::at(path)),
            Some(GuardMessage::Add { subreaper, start_time }) => {
                self.subreapers.insert(subreaper, start_time);
            }
            Some(GuardMessage::Remove { subreaper }) => {
                self.subreapers.remove(&subreaper);
                self.spared.remove(&subreaper);
            }
            Some(GuardMessage::Spare { subreaper }) => {
                self.spared.insert(subreaper);
            }
            Some(GuardMessage::Service(service)) => {
                self.services.insert(service);
            }
            Some(GuardMessage::ServiceGone(service)) => {
                self.services.remove(&service);
                if self.needs_thaw {
                    // The cgroup is empty, and must not freeze the next start of the service.
                    let _ = service.cgroup().set_frozen(false);
                }
            }
            // Two threads of the host send renewals, so they can arrive out of order.
            Some(GuardMessage::Lease(until)) if self.lease.is_some_and(|known| !supersedes(until, known)) => {}
            Some(GuardMessage::Lease(until)) => self.handle_lease(until)?,
            Some(GuardMessage::FreezeTimeout { ms }) => self.freeze_timeout_ms = ms,
            Some(GuardMessage::Frozen(until)) => self.confirmed_freeze = Some(until),
            Some(GuardMessage::Releasing) => self.releasing = true,
            Some(GuardMessage::Terminating) => self.terminating = true,
            Some(GuardMessage::Done) => return Ok(true),
            // Host and guard are the same binary, so an invalid line was truncated by the host's death.
            None => {}
        }
        Ok(false)
    }

    fn handle_lease(&mut self, until: BootTime) -> io::Result<()> {
        (self.lease, self.frozen_at) = (Some(until), None);
        if self.needs_thaw && boot_now() < until {
            // After an error, the next renewal retries.
            self.needs_thaw = self.freezer().set_roots_frozen(false).is_err();
        }
        set_boot_timer(self.timer.get_ref(), until.plus_ms(HOST_GRACE_MS))
    }

    fn freezer(&self) -> Freezer {
        Freezer::new(self.cgroup.as_ref(), &self.services)
    }

    fn is_subreaper(&self, process: &ProcessStat) -> bool {
        self.subreapers.get(&process.pid) == Some(&process.start_time) && !self.spared.contains(&process.pid)
    }

    fn is_freeze_confirmed(&self) -> bool {
        self.lease.zip(self.confirmed_freeze).is_some_and(|(until, confirmed)| !supersedes(until, confirmed))
    }

    /// Returns the time from which nothing may be left. The host's time to confirm a freeze counts from when this guard
    /// ran, because the whole machine may have been paused.
    fn kill_deadline(&self) -> Option<BootTime> {
        let limit = self.lease?.plus_ms(if self.releasing { 0 } else { self.freeze_timeout_ms });
        let unconfirmed_since = self.frozen_at.filter(|_| !self.is_freeze_confirmed());
        Some(unconfirmed_since.map_or(limit, |since| limit.min(since.plus_ms(FREEZE_CONFIRM_TIMEOUT_MS))))
    }

    /// Freezes everything. Returns false if it has to be called again after the host's unread lines: one of them may be
    /// the confirmation, after which `terminate` runs outside the cgroups.
    fn freeze(&mut self) -> io::Result<bool> {
        let freezer = self.freezer();
        self.needs_thaw = true;
        freezer.set_roots_frozen(true)?;
        Ok(self.is_freeze_confirmed()
            || freezer.kill_escaped(|process| self.is_subreaper(process), || !has_unread_lines())?)
    }

    /// Handles the expiry of the lease. The host's processes are killed even if it has announced the release, because
    /// it may have frozen since (leases C6).
    fn handle_timer(&mut self) -> io::Result<()> {
        let now = boot_now();
        if self.terminating || self.lease.is_none_or(|until| now < until.plus_ms(HOST_GRACE_MS)) {
            return Ok(());
        }
        if self.frozen_at.is_none() && self.kill_deadline() > self.lease {
            match self.freeze() {
                Ok(true) => self.frozen_at = Some(boot_now()),
                Ok(false) => return set_boot_timer(self.timer.get_ref(), now),
                // Whatever cannot be frozen is killed.
                Err(_) => self.freeze_timeout_ms = 0,
            }
        }
        let Some(until) = self.kill_deadline() else { return Ok(()) };
        // A `terminate` dies with its host, so that host gets longer to show that it does not hang.
        let delay_ms = if self.spared.is_empty() { HOST_KILL_DELAY_MS } else { FREEZE_CONFIRM_TIMEOUT_MS };
        let host_deadline = until.plus_ms(delay_ms);
        if now >= host_deadline && !self.releasing {
            self.kill_host();
        } else if now >= until.plus_ms(HOST_GRACE_MS) {
            self.kill_round();
            if has_unread_lines() {
                // The round may have been cut short, so repeat it.
                set_boot_timer(self.timer.get_ref(), now)?;
            } else if now < host_deadline {
                set_boot_timer(self.timer.get_ref(), host_deadline)?;
            }
        } else {
            set_boot_timer(self.timer.get_ref(), until.plus_ms(HOST_GRACE_MS))?;
        }
        Ok(())
    }

    fn kill_host(&self) {
        if let Some((_, handle)) = &self.host {
            // If the host is already gone, the pipe closes anyway.
            let _ = pidfd_send_signal(handle, Signal::KILL);
        }
    }

    async fn kill_all(&mut self) -> io::Result<()> {
        // Kill the host first: a process that it is about to start could still become an orphan.
        self.kill_host();
        self.spared.clear();
        let mut delay = KILL_INTERVAL_MIN;
        // A start that systemd has already begun may still create a process.
        let (quiet, delay_max) = if self.services.is_empty() {
            (Duration::ZERO, KILL_INTERVAL_MAX)
        } else {
            (QUIET_PERIOD, KILL_INTERVAL_MAX_SERVICES)
        };
        let mut last_found = Instant::now();
        loop {
            if self.kill_round() {
                last_found = Instant::now();
            } else if last_found.elapsed() >= quiet {
                break;
            }
            tokio::time::sleep(delay).await;
            delay = (delay * 2).min(delay_max);
        }
        match &self.cgroup {
            Some(cgroup) => cgroup.remove(),
            None => Ok(()),
        }
    }

    fn killable_processes(&self) -> io::Result<Vec<ProcessStat>> {
        let mut processes = os::process::all()?;
        let mut spared = Vec::from_iter(processes.iter().filter(|process| self.spared.contains(&process.pid)).copied());
        spared.extend(os::process::descendants(&spared, &processes));
        processes.retain(|process| !spared.contains(process));
        Ok(processes)
    }

    /// Kills all known processes and removes the client addresses. Returns whether it found anything.
    fn kill_round(&mut self) -> bool {
        // The gates are already closed, or close when the lease expires. An address that cannot be removed disappears
        // when its lifetime ends.
        let mut found = journal::remove_recorded(&self.node_dir).is_ok_and(|removed| !removed.is_empty());
        if let Some(cgroup) = &self.cgroup
            && cgroup.populated()
        {
            found = true;
            // The next round retries.
            let _ = cgroup.kill();
        }
        // Use `count` rather than `any`, so that every service is killed.
        found |= self.services.iter().filter(|service| service.kill()).count() > 0;
        // A process that cannot be read may still be running.
        let Ok(processes) = self.killable_processes() else { return true };
        // An unread line may be `Spare` or `Terminating`, in which case some of these processes run a `terminate`.
        if has_unread_lines() {
            return true;
        }
        let alive = |process: &&ProcessStat| !process.exited;
        let subreapers: Vec<ProcessStat> =
            processes.iter().filter(alive).filter(|process| self.is_subreaper(process)).copied().collect();
        for process in os::process::descendants(&subreapers, &processes).iter().filter(alive) {
            kill_exact(process.pid, process.start_time);
        }
        // Subreapers get time to kill their own descendants, because they may find some that are not visible here.
        if self.first_kill_at.get_or_insert_with(Instant::now).elapsed() > SUBREAPER_EXIT_TIMEOUT {
            subreapers.iter().for_each(|subreaper| kill_exact(subreaper.pid, subreaper.start_time));
        }
        found |= !subreapers.is_empty();
        let marker = EnvMarker { node_dir: &self.node_dir, incarnation: Some(&self.incarnation) };
        let spared = [self.host.as_ref().map(|(pid, _)| *pid), Some(getpid().as_raw_pid())];
        for process in processes.iter().filter(alive).filter(|process| !self.is_subreaper(process)) {
            if !spared.contains(&Some(process.pid))
                && !self.incarnation.is_empty()
                && marker.matches(process.pid).unwrap_or(true)
            {
                found = true;
                marker.kill(process.pid);
            }
        }
        found
    }
}

fn has_unread_lines() -> bool {
    ioctl_fionread(io::stdin()).is_ok_and(|bytes| bytes > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guard_messages_round_trip() {
        let (permit, group) = ("/run/a/web.service".into(), "/sys/fs/cgroup/a b".into());
        let service = HeldService { holder: "00ff".into(), permit, group };
        let lines = [
            GuardMessage::Cgroup(PathBuf::from("/sys/fs/cgroup/a b")),
            GuardMessage::Add { subreaper: 17, start_time: 99 },
            GuardMessage::Remove { subreaper: 17 },
            GuardMessage::Service(service.clone()),
            GuardMessage::ServiceGone(service),
            GuardMessage::Lease(BootTime(5)),
            GuardMessage::FreezeTimeout { ms: 30_000 },
            GuardMessage::Frozen(BootTime(5)),
            GuardMessage::Releasing,
            GuardMessage::Terminating,
            GuardMessage::Done,
        ];
        for line in lines {
            let text = line.encode();
            assert_eq!(GuardMessage::decode(text.strip_suffix('\n').unwrap()), Some(line));
        }
        assert_eq!(GuardMessage::decode("add 17"), None);
        assert_eq!(GuardMessage::decode("lea"), None);
    }
}

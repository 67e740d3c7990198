//! `quorate resource-guard`: the second process, which ends everything when the host cannot (leases 8).
//!
//! The host writes lines to its standard input: what runs, and until when it may. The guard acts in two cases:
//! - the pipe closes without `done`: the host was killed. Everything it ran is killed, until nothing is left;
//! - the lease has ended and the host does not say `done`: it is frozen. First what it ran, then the host itself.
//!
//! It never starts anything and never says Released.

use crate::async_fd::watch;
use crate::lease::clock::{boot_now, create_boot_timer, set_boot_timer};
use crate::lease::supersedes;
use crate::lease::watchdog::{FEED_PERIOD, Watchdog, may_run};
use crate::process::cgroup::Cgroup;
use crate::process::children::SUBREAPER_EXIT_TIMEOUT;
use crate::process::procfs::{self, ProcessStat};
use crate::process::sweep::{EnvMarker, kill_exact};
use crate::services::held_service::{HeldService, QUIET_PERIOD};
use ip_address::journal;
use model::BootTime;
use model::release::{HOST_GRACE_MS, HOST_KILL_DELAY_MS};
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
use tokio::time::interval;

const KILL_INTERVAL_MIN: Duration = Duration::from_millis(5);
const KILL_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// While a service might still be started.
const KILL_INTERVAL_MAX_SERVICES: Duration = Duration::from_millis(20);

/// A line from the host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum GuardMessage {
    /// Everything in this cgroup is the host's.
    Cgroup(PathBuf),
    /// A subreaper that started then.
    Add {
        subreaper: i32,
        start_time: u64,
    },
    /// Nothing is left of it and its family.
    Remove {
        subreaper: i32,
    },
    /// systemd runs it for the host, or is about to.
    Service(HeldService),
    /// Nothing is left of it.
    ServiceGone(HeldService),
    Lease(BootTime),
    /// The host is awake and ends everything itself.
    Releasing,
    /// All that ran under the lease has ended; what runs now only ends the rest, and may do so after the lease.
    Terminating,
    /// Nothing is left at all.
    Done,
}

impl GuardMessage {
    pub(crate) fn encode(&self) -> String {
        match self {
            GuardMessage::Cgroup(path) => format!("cgroup {}\n", path.display()),
            GuardMessage::Add { subreaper, start_time } => format!("add {subreaper} {start_time}\n"),
            GuardMessage::Remove { subreaper } => format!("remove {subreaper}\n"),
            GuardMessage::Service(service) => format!("service {}\n", service.encode()),
            GuardMessage::ServiceGone(service) => format!("service-gone {}\n", service.encode()),
            GuardMessage::Lease(until) => format!("lease {}\n", until.0),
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
            "remove" => Some(GuardMessage::Remove { subreaper: rest.parse().ok()? }),
            "service" => HeldService::decode(rest).map(GuardMessage::Service),
            "service-gone" => HeldService::decode(rest).map(GuardMessage::ServiceGone),
            "lease" => Some(GuardMessage::Lease(BootTime(rest.parse().ok()?))),
            "letting-go" => Some(GuardMessage::Releasing),
            "terminating" => Some(GuardMessage::Terminating),
            "done" => Some(GuardMessage::Done),
            _ => None,
        }
    }
}

/// Runs until the host is done, or gone and nothing of it left.
pub fn run() -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime.and_then(|runtime| runtime.block_on(Guard::watch_host())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

struct Guard {
    host: Option<(i32, OwnedFd)>,
    /// With the start time of each.
    subreapers: BTreeMap<i32, u64>,
    services: BTreeSet<HeldService>,
    /// When everything was first to end.
    first_kill_at: Option<Instant>,
    cgroup: Option<Cgroup>,
    node_dir: PathBuf,
    incarnation: String,
    lease: Option<BootTime>,
    /// The host has begun to let go; it lives on after the lease to say its last word.
    releasing: bool,
    terminating: bool,
    timer: AsyncFd<OwnedFd>,
    watchdog: Option<Watchdog>,
}

impl Guard {
    fn new() -> io::Result<Guard> {
        let host = getppid().and_then(|pid| Some((pid.as_raw_pid(), pidfd_open(pid, PidfdFlags::empty()).ok()?)));
        Ok(Guard {
            host,
            subreapers: BTreeMap::new(),
            services: BTreeSet::new(),
            first_kill_at: None,
            cgroup: None,
            node_dir: std::env::var_os(NODE_DIR).unwrap_or_default().into(),
            incarnation: std::env::var(INCARNATION).unwrap_or_default(),
            lease: None,
            releasing: false,
            terminating: false,
            timer: watch(create_boot_timer()?)?,
            watchdog: Watchdog::open(),
        })
    }

    async fn watch_host() -> io::Result<()> {
        // `pkill quorate` shall not kill the guard, which then ends the services of systemd.
        rustix::thread::set_name(c"guard")?;
        // A handler that does nothing: the signals that end a terminal's processes do not end the guard.
        for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
            let _ = signal(kind)?;
        }
        let mut guard = Guard::new()?;
        let stdin = pipe::Receiver::from_owned_fd(io::stdin().as_fd().try_clone_to_owned()?)?;
        let mut lines = BufReader::new(stdin).lines();
        let mut feeding = interval(FEED_PERIOD);
        loop {
            tokio::select! {
                // A renewal that waits in the pipe comes before the end of the lease that it renews.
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
                _ = feeding.tick(), if guard.watchdog.is_some() => guard.feed_watchdog(),
            }
        }
        guard.watchdog.into_iter().for_each(Watchdog::disarm);
        Ok(())
    }

    fn feed_watchdog(&mut self) {
        let may_run = may_run(boot_now(), self.lease, self.terminating);
        self.watchdog.iter_mut().filter(|_| may_run).for_each(Watchdog::feed);
    }

    /// Whether the host is done.
    fn handle_line(&mut self, line: &str) -> io::Result<bool> {
        match GuardMessage::decode(line) {
            Some(GuardMessage::Cgroup(path)) => self.cgroup = Some(Cgroup::at(path)),
            Some(GuardMessage::Add { subreaper, start_time }) => {
                self.subreapers.insert(subreaper, start_time);
            }
            Some(GuardMessage::Remove { subreaper }) => {
                self.subreapers.remove(&subreaper);
            }
            Some(GuardMessage::Service(service)) => {
                self.services.insert(service);
            }
            Some(GuardMessage::ServiceGone(service)) => {
                self.services.remove(&service);
            }
            // From two threads of the host: an older one may come later.
            Some(GuardMessage::Lease(until)) if self.lease.is_some_and(|known| !supersedes(until, known)) => {}
            Some(GuardMessage::Lease(until)) => {
                self.lease = Some(until);
                set_boot_timer(self.timer.get_ref(), until.plus_ms(HOST_GRACE_MS))?;
            }
            Some(GuardMessage::Releasing) => self.releasing = true,
            Some(GuardMessage::Terminating) => self.terminating = true,
            Some(GuardMessage::Done) => return Ok(true),
            // Host and guard are one program; a line that is not understood was cut by the host's death.
            None => {}
        }
        Ok(false)
    }

    /// A host that says it is letting go may be frozen before it has: at the lease's end what it ran is killed all the same
    /// (leases C6).
    fn handle_timer(&mut self) -> io::Result<()> {
        let Some(until) = self.lease.filter(|_| !self.terminating) else { return Ok(()) };
        let now = boot_now();
        let host_deadline = until.plus_ms(HOST_KILL_DELAY_MS);
        if now >= host_deadline && !self.releasing {
            self.kill_host();
        } else if now >= until.plus_ms(HOST_GRACE_MS) {
            self.kill_round();
            if has_unread_lines() {
                // The round may not have been whole.
                set_boot_timer(self.timer.get_ref(), now)?;
            } else if now < host_deadline {
                set_boot_timer(self.timer.get_ref(), host_deadline)?;
            }
        }
        Ok(())
    }

    fn kill_host(&self) {
        if let Some((_, handle)) = &self.host {
            // It may be gone; then the pipe closes.
            let _ = pidfd_send_signal(handle, Signal::KILL);
        }
    }

    async fn kill_all(&mut self) -> io::Result<()> {
        // What the host was about to start may still become an orphan.
        self.kill_host();
        let mut delay = KILL_INTERVAL_MIN;
        // A start that systemd had begun may still make a process.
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

    /// Kills everything known and takes client addresses off; whether anything was there.
    fn kill_round(&mut self) -> bool {
        // Their gates are shut by now, or shut with the lease; what cannot be taken off is gone when its lifetime ends.
        let mut found = journal::remove_recorded(&self.node_dir).is_ok_and(|removed| !removed.is_empty());
        if let Some(cgroup) = &self.cgroup
            && cgroup.populated()
        {
            found = true;
            // The next round tries again.
            let _ = cgroup.kill();
        }
        // Each of them, also when one was found.
        found |= self.services.iter().filter(|service| service.kill()).count() > 0;
        let processes: Vec<ProcessStat> =
            procfs::all_pids().unwrap_or_default().into_iter().filter_map(procfs::stat).collect();
        let alive = |process: &&ProcessStat| !process.exited;
        let is_subreaper = |process: &ProcessStat| self.subreapers.get(&process.pid) == Some(&process.start_time);
        let subreapers: Vec<ProcessStat> =
            processes.iter().filter(alive).filter(|process| is_subreaper(process)).copied().collect();
        for process in procfs::descendants(&subreapers, &processes).iter().filter(alive) {
            kill_exact(process.pid, process.start_time);
        }
        // They end with their families, and may find more of these than can be seen here.
        if self.first_kill_at.get_or_insert_with(Instant::now).elapsed() > SUBREAPER_EXIT_TIMEOUT {
            subreapers.iter().for_each(|subreaper| kill_exact(subreaper.pid, subreaper.start_time));
        }
        found |= !subreapers.is_empty();
        // One of them may be `Terminating`, and some of these processes the calls that follow it.
        if has_unread_lines() {
            return true;
        }
        let marker = EnvMarker { node_dir: &self.node_dir, incarnation: Some(&self.incarnation) };
        let spared = [self.host.as_ref().map(|(pid, _)| *pid), Some(getpid().as_raw_pid())];
        for process in processes.iter().filter(alive).filter(|process| !is_subreaper(process)) {
            if !spared.contains(&Some(process.pid)) && !self.incarnation.is_empty() && marker.matches(process.pid) {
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

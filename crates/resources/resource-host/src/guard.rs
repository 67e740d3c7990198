//! `quorate resource-guard`: the second process, which ends everything when the host cannot (leases 8).
//!
//! The host writes lines to its standard input: what runs, and until when it may. The guard acts in two cases:
//! - the pipe closes without `done`: the host was killed. Everything it ran is killed, until nothing is left;
//! - the lease has ended and the host does not say `done`: it is frozen. First what it ran, then the host itself.
//!
//! It never starts anything and never says Released.

use crate::cgroup::Cgroup;
use crate::children::SUBREAPER_PATIENCE;
use crate::clock::{boot_now, create_boot_timer, set_boot_timer};
use crate::held_service::{HeldService, QUIET};
use crate::lease::supersedes;
use crate::procfs::{self, ProcessStat};
use crate::readable::watch;
use crate::sweep::{Mark, kill_itself};
use crate::watchdog::{FEED_PERIOD, Watchdog, may_run};
use ip_address::journal;
use model::BootTime;
use model::release::{HOST_LIFE_MS, HOST_PATIENCE_MS};
use resource_types::environment::{INCARNATION, NODE_DIR};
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

const ROUND_MIN: Duration = Duration::from_millis(5);
const ROUND_MAX: Duration = Duration::from_secs(1);
/// While a service might still be started.
const ROUND_MAX_SERVICES: Duration = Duration::from_millis(20);

/// A line from the host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Line {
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
    LettingGo,
    /// All that ran under the lease has ended; what runs now only ends the rest, and may do so after the lease.
    Terminating,
    /// Nothing is left at all.
    Done,
}

impl Line {
    pub(crate) fn encode(&self) -> String {
        match self {
            Line::Cgroup(path) => format!("cgroup {}\n", path.display()),
            Line::Add { subreaper, start_time } => format!("add {subreaper} {start_time}\n"),
            Line::Remove { subreaper } => format!("remove {subreaper}\n"),
            Line::Service(service) => format!("service {}\n", service.encode()),
            Line::ServiceGone(service) => format!("service-gone {}\n", service.encode()),
            Line::Lease(until) => format!("lease {}\n", until.0),
            Line::LettingGo => "letting-go\n".to_owned(),
            Line::Terminating => "terminating\n".to_owned(),
            Line::Done => "done\n".to_owned(),
        }
    }

    fn decode(line: &str) -> Option<Line> {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        match verb {
            "cgroup" => Some(Line::Cgroup(PathBuf::from(rest))),
            "add" => {
                let (subreaper, start_time) = rest.split_once(' ')?;
                Some(Line::Add { subreaper: subreaper.parse().ok()?, start_time: start_time.parse().ok()? })
            }
            "remove" => Some(Line::Remove { subreaper: rest.parse().ok()? }),
            "service" => HeldService::decode(rest).map(Line::Service),
            "service-gone" => HeldService::decode(rest).map(Line::ServiceGone),
            "lease" => Some(Line::Lease(BootTime(rest.parse().ok()?))),
            "letting-go" => Some(Line::LettingGo),
            "terminating" => Some(Line::Terminating),
            "done" => Some(Line::Done),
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
    ending: Option<Instant>,
    cgroup: Option<Cgroup>,
    node_dir: PathBuf,
    incarnation: String,
    lease: Option<BootTime>,
    /// The host has begun to let go; it lives on after the lease to say its last word.
    letting_go: bool,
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
            ending: None,
            cgroup: None,
            node_dir: std::env::var_os(NODE_DIR).unwrap_or_default().into(),
            incarnation: std::env::var(INCARNATION).unwrap_or_default(),
            lease: None,
            letting_go: false,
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
                        if guard.take(&line)? {
                            break;
                        }
                    }
                    None => {
                        guard.end_everything().await?;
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
        guard.watchdog.into_iter().for_each(Watchdog::dismiss);
        Ok(())
    }

    fn feed_watchdog(&mut self) {
        let may_run = may_run(boot_now(), self.lease, self.terminating);
        self.watchdog.iter_mut().filter(|_| may_run).for_each(Watchdog::feed);
    }

    /// Whether the host is done.
    fn take(&mut self, line: &str) -> io::Result<bool> {
        match Line::decode(line) {
            Some(Line::Cgroup(path)) => self.cgroup = Some(Cgroup::at(path)),
            Some(Line::Add { subreaper, start_time }) => {
                self.subreapers.insert(subreaper, start_time);
            }
            Some(Line::Remove { subreaper }) => {
                self.subreapers.remove(&subreaper);
            }
            Some(Line::Service(service)) => {
                self.services.insert(service);
            }
            Some(Line::ServiceGone(service)) => {
                self.services.remove(&service);
            }
            // From two threads of the host: an older one may come later.
            Some(Line::Lease(until)) if self.lease.is_some_and(|known| !supersedes(until, known)) => {}
            Some(Line::Lease(until)) => {
                self.lease = Some(until);
                set_boot_timer(self.timer.get_ref(), until.plus_ms(HOST_PATIENCE_MS))?;
            }
            Some(Line::LettingGo) => self.letting_go = true,
            Some(Line::Terminating) => self.terminating = true,
            Some(Line::Done) => return Ok(true),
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
        let host_lives_until = until.plus_ms(HOST_LIFE_MS);
        if now >= host_lives_until && !self.letting_go {
            self.kill_host();
        } else if now >= until.plus_ms(HOST_PATIENCE_MS) {
            self.kill_round();
            if has_unread_lines() {
                // The round may not have been whole.
                set_boot_timer(self.timer.get_ref(), now)?;
            } else if now < host_lives_until {
                set_boot_timer(self.timer.get_ref(), host_lives_until)?;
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

    async fn end_everything(&mut self) -> io::Result<()> {
        // What the host was about to start may still become an orphan.
        self.kill_host();
        let mut pause = ROUND_MIN;
        // A start that systemd had begun may still make a process.
        let (quiet, pause_max) =
            if self.services.is_empty() { (Duration::ZERO, ROUND_MAX) } else { (QUIET, ROUND_MAX_SERVICES) };
        let mut last_found = Instant::now();
        loop {
            if self.kill_round() {
                last_found = Instant::now();
            } else if last_found.elapsed() >= quiet {
                break;
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(pause_max);
        }
        match &self.cgroup {
            Some(cgroup) => cgroup.remove(),
            None => Ok(()),
        }
    }

    /// Kills everything known and takes client addresses off; whether anything was there.
    fn kill_round(&mut self) -> bool {
        // Their gates are shut by now, or shut with the lease; what cannot be taken off is gone when its lifetime ends.
        let mut found = journal::remove_noted(&self.node_dir).is_ok_and(|removed| !removed.is_empty());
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
        let alive = |process: &&ProcessStat| !process.ended;
        let is_subreaper = |process: &ProcessStat| self.subreapers.get(&process.pid) == Some(&process.start_time);
        let subreapers: Vec<ProcessStat> =
            processes.iter().filter(alive).filter(|process| is_subreaper(process)).copied().collect();
        for process in procfs::below(&subreapers, &processes).iter().filter(alive) {
            kill_itself(process.pid, process.start_time);
        }
        // They end with their families, and may find more of these than can be seen here.
        if self.ending.get_or_insert_with(Instant::now).elapsed() > SUBREAPER_PATIENCE {
            subreapers.iter().for_each(|subreaper| kill_itself(subreaper.pid, subreaper.start_time));
        }
        found |= !subreapers.is_empty();
        // One of them may be `Terminating`, and some of these processes the calls that follow it.
        if has_unread_lines() {
            return true;
        }
        let mark = Mark { node_dir: &self.node_dir, incarnation: Some(&self.incarnation) };
        let spared = [self.host.as_ref().map(|(pid, _)| *pid), Some(getpid().as_raw_pid())];
        for process in processes.iter().filter(alive).filter(|process| !is_subreaper(process)) {
            if !spared.contains(&Some(process.pid)) && !self.incarnation.is_empty() && mark.is_on(process.pid) {
                found = true;
                mark.kill(process.pid);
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
    fn lines_are_read_as_written() {
        let (permit, group) = ("/run/a/web.service".into(), "/sys/fs/cgroup/a b".into());
        let service = HeldService { holder: "00ff".into(), permit, group };
        let lines = [
            Line::Cgroup(PathBuf::from("/sys/fs/cgroup/a b")),
            Line::Add { subreaper: 17, start_time: 99 },
            Line::Remove { subreaper: 17 },
            Line::Service(service.clone()),
            Line::ServiceGone(service),
            Line::Lease(BootTime(5)),
            Line::LettingGo,
            Line::Terminating,
            Line::Done,
        ];
        for line in lines {
            let text = line.encode();
            assert_eq!(Line::decode(text.strip_suffix('\n').unwrap()), Some(line));
        }
        assert_eq!(Line::decode("add 17"), None);
        assert_eq!(Line::decode("lea"), None);
    }
}

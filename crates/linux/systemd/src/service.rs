//! A handle to one systemd service: start, stop, state and properties.

use crate::connection::{MANAGER, PATH, PROPERTIES, Systemd};
use crate::{DropIn, Lifetime, UnitError};
use futures_util::StreamExt;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;
use zbus::{MessageStream, OwnedObjectPath};

pub(crate) const UNIT: &str = "org.freedesktop.systemd1.Unit";
pub(crate) const SERVICE: &str = "org.freedesktop.systemd1.Service";
/// The unit of the cluster service itself.
pub(crate) const CLUSTER_SERVICE: &str = "quorate.service";
/// Interval at which a stop checks whether it is queued behind the cluster service.
const ORDERING_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// An item of `ExecStart`: the program, its arguments, and details of its last run.
pub(crate) type ExecCommand = (String, Vec<String>, bool, u64, u64, u64, u64, u32, i32, i32);

/// The ActiveState of a unit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ActiveState {
    Active,
    /// The unit is activating. A unit that is reloading counts as `Active`.
    Starting,
    Stopping,
    Inactive,
    /// The service is not running, and its last run did not end cleanly.
    Failed,
}

impl ActiveState {
    fn parse(name: &str) -> ActiveState {
        match name {
            "active" | "reloading" | "refreshing" => ActiveState::Active,
            "activating" => ActiveState::Starting,
            "failed" => ActiveState::Failed,
            "inactive" => ActiveState::Inactive,
            // `deactivating`, or a state of a newer systemd: treat it as neither running nor stopped.
            _ => ActiveState::Stopping,
        }
    }

    /// Returns true if the service is running or starting.
    pub fn is_running(self) -> bool {
        matches!(self, ActiveState::Active | ActiveState::Starting)
    }

    /// Returns true if the service is not running and no transition is in progress.
    pub fn is_stopped(self) -> bool {
        matches!(self, ActiveState::Inactive | ActiveState::Failed)
    }
}

/// A service that exists and can be started.
#[derive(Clone, Debug)]
pub struct Service {
    systemd: Systemd,
    path: OwnedObjectPath,
    name: String,
}

impl Service {
    /// Checks that the unit is loaded. `requested` is the name that was looked up, which may be an alias.
    pub(crate) async fn new(systemd: Systemd, path: OwnedObjectPath, requested: String) -> Result<Service, UnitError> {
        let loaded: String = systemd.property(path.as_str(), UNIT, "LoadState").await?;
        match loaded.as_str() {
            "loaded" => {}
            "not-found" => return Err(UnitError::Unknown(requested)),
            "masked" => return Err(UnitError::Masked(requested)),
            _ => return Err(UnitError::Unusable(requested)),
        }
        let name = systemd.property(path.as_str(), UNIT, "Id").await?;
        Ok(Service { systemd, path, name })
    }

    /// Returns the canonical name, even if the service was looked up by an alias.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub async fn active_state(&self) -> Result<ActiveState, UnitError> {
        let state: String = self.systemd.property(self.path.as_str(), UNIT, "ActiveState").await?;
        Ok(ActiveState::parse(&state))
    }

    /// Starts the service and waits until it is active. Returns at once if it already is.
    pub async fn start(&self) -> Result<(), UnitError> {
        let result = self.run_job("StartUnit").await?;
        match self.active_state().await? {
            ActiveState::Active => Ok(()),
            _ => Err(UnitError::NotStarted { service: self.name.clone(), result: self.failure_reason(result).await }),
        }
    }

    /// Stops the service and waits until it has stopped. Returns at once if it is not running.
    pub async fn stop(&self) -> Result<(), UnitError> {
        let result = tokio::select! {
            result = self.run_job("StopUnit") => result?,
            never = self.stop_ahead_of_cluster_service() => match never {},
        };
        match self.active_state().await? {
            state if state.is_stopped() => Ok(()),
            _ => Err(UnitError::NotStopped { service: self.name.clone(), result: self.failure_reason(result).await }),
        }
    }

    /// Avoids a deadlock at shutdown: a bound service is ordered to stop after the cluster service, which waits for
    /// this stop. While the cluster service has a job, this repeats the stop with `ignore-dependencies`. The stop of a
    /// service that is inactive already is ordered too.
    async fn stop_ahead_of_cluster_service(&self) -> std::convert::Infallible {
        loop {
            tokio::time::sleep(ORDERING_CHECK_INTERVAL).await;
            // After a failed query, the next iteration asks again.
            if self.cluster_service_has_job().await == Ok(true) {
                let unordered = (self.name.as_str(), "ignore-dependencies");
                // On failure, the next iteration retries.
                drop(self.systemd.call_manager::<_, OwnedObjectPath>(&self.name, "StopUnit", &unordered).await);
            }
        }
    }

    async fn cluster_service_has_job(&self) -> Result<bool, UnitError> {
        type Job = (u32, String, String, String, OwnedObjectPath, OwnedObjectPath);
        let jobs: Vec<Job> = self.systemd.call_manager(CLUSTER_SERVICE, "ListJobs", &()).await?;
        Ok(jobs.iter().any(|(_, unit, ..)| unit == CLUSTER_SERVICE))
    }

    /// Returns true for `Type=oneshot`: the unit runs a command and then counts as active, so whatever it manages is
    /// outside its cgroup.
    pub async fn is_oneshot(&self) -> Result<bool, UnitError> {
        let kind: String = self.systemd.property(self.path.as_str(), SERVICE, "Type").await?;
        Ok(kind == "oneshot")
    }

    /// Returns false for a unit that has failed without a successful cleanup. systemd counts it as stopped even if
    /// `ExecStop=` has failed, and skips that command after a start that has not finished.
    pub async fn has_cleaned_up(&self) -> Result<bool, UnitError> {
        const EXITED: i32 = 1;
        if self.active_state().await? != ActiveState::Failed {
            return Ok(true);
        }
        let mut results = Vec::new();
        for setting in ["ExecStop", "ExecStopPost"] {
            let commands: Vec<ExecCommand> = self.systemd.property(self.path.as_str(), SERVICE, setting).await?;
            for (_, _, may_fail, started_at, .., code, status) in commands {
                results.extend((started_at != 0).then_some(code == EXITED && (may_fail || status == 0)));
            }
        }
        Ok(!results.is_empty() && !results.contains(&false))
    }

    /// Returns the services for which a oneshot unit only stands, as Debian's `postgresql` does for `postgresql@15-main`.
    /// Their end neither stops it nor is awaited by its stop.
    pub async fn wrapped_services(&self) -> Result<Vec<String>, UnitError> {
        if !self.is_oneshot().await? {
            return Ok(Vec::new());
        }
        let started = self.related_services(&["Wants", "Requires", "BindsTo"]).await?;
        let parts = self.related_services(&["ConsistsOf", "BoundBy"]).await?;
        let commands: Vec<ExecCommand> = self.systemd.property(self.path.as_str(), SERVICE, "ExecStart").await?;
        let does_nothing = commands.iter().all(|(program, ..)| program.rsplit('/').next() == Some("true"));
        Ok(started.into_iter().filter(|service| does_nothing || parts.contains(service)).collect())
    }

    async fn related_services(&self, relations: &[&str]) -> Result<BTreeSet<String>, UnitError> {
        let mut units = BTreeSet::new();
        for relation in relations {
            units.extend(self.systemd.property::<Vec<String>>(self.path.as_str(), UNIT, relation).await?);
        }
        units.retain(|unit| unit.ends_with(".service") && unit != CLUSTER_SERVICE && !unit.starts_with("systemd-"));
        Ok(units)
    }

    /// Disables the service, so that it no longer starts at boot.
    pub async fn disable(&self) -> Result<(), UnitError> {
        let (names, until_the_next_boot) = (&[self.name.as_str()][..], false);
        let disabled = self.systemd.call(PATH, MANAGER, "DisableUnitFiles", &(names, until_the_next_boot)).await;
        disabled.map(drop).map_err(|error| UnitError::from_call(&self.name, error))
    }

    /// Queues a job, waits for it to finish, and returns its result.
    async fn run_job(&self, method: &str) -> Result<String, UnitError> {
        // Subscribe before queuing the job, so that its completion cannot be missed.
        let mut job_removed = self.systemd.signals(PATH, MANAGER, "JobRemoved").await?;
        let job: OwnedObjectPath =
            self.systemd.call_manager(&self.name, method, &(self.name.as_str(), "replace")).await?;
        loop {
            let body = next_signal(&mut job_removed).await?.body();
            let removed: zbus::Result<(u32, OwnedObjectPath, String, String)> = body.deserialize();
            if let Ok((_, removed_job, _, result)) = removed
                && removed_job == job
            {
                return Ok(result);
            }
        }
    }

    /// Explains to the user why a job did not reach its goal.
    async fn failure_reason(&self, job_result: String) -> String {
        let service_result: Result<String, _> = self.systemd.property(self.path.as_str(), SERVICE, "Result").await;
        match (job_result.as_str(), service_result.as_deref()) {
            ("done", Ok("success")) if self.is_oneshot().await == Ok(true) => "it needs RemainAfterExit=yes".into(),
            ("done", Ok("success")) => "it exited immediately".into(),
            ("done" | "failed", Ok(result)) => result.into(),
            // AssertPathExists= and the like.
            ("assert", _) => "a condition in its unit file or in a drop-in forbids it".into(),
            _ => job_result,
        }
    }

    /// Waits until the state satisfies `predicate`, and returns that state.
    pub async fn wait_for_state(&self, predicate: impl Fn(ActiveState) -> bool) -> Result<ActiveState, UnitError> {
        let mut changed = self.systemd.signals(self.path.as_str(), PROPERTIES, "PropertiesChanged").await?;
        loop {
            let state = self.active_state().await?;
            if predicate(state) {
                return Ok(state);
            }
            next_signal(&mut changed).await?;
        }
    }

    /// Returns systemd's result of the last run: `success`, `exit-code`, `signal`, `timeout`, `oom-kill`.
    pub async fn result(&self) -> Result<String, UnitError> {
        self.systemd.property(self.path.as_str(), SERVICE, "Result").await
    }

    /// Returns the PID of the main process, or `None` if none is running.
    pub async fn main_pid(&self) -> Result<Option<u32>, UnitError> {
        let process: u32 = self.systemd.property(self.path.as_str(), SERVICE, "MainPID").await?;
        Ok(Some(process).filter(|process| *process != 0))
    }

    /// Returns the service's path in the cgroup hierarchy, or `None` before its first start.
    pub async fn control_group(&self) -> Result<Option<PathBuf>, UnitError> {
        let group: String = self.systemd.property(self.path.as_str(), SERVICE, "ControlGroup").await?;
        Ok(Some(group).filter(|group| !group.is_empty()).map(PathBuf::from))
    }

    /// Returns the cgroup path that the service will have once it is started.
    pub async fn expected_control_group(&self) -> Result<PathBuf, UnitError> {
        let slice: String = self.systemd.property(self.path.as_str(), SERVICE, "Slice").await?;
        let root: String = self.systemd.property(PATH, MANAGER, "ControlGroup").await?;
        Ok(cgroup_path(&root, &slice, &self.name))
    }

    /// Writes a drop-in and returns true if it changed. Takes effect after [`Systemd::reload`].
    pub fn write_drop_in(&self, lifetime: Lifetime, drop_in: &DropIn) -> Result<bool, UnitError> {
        self.systemd.directories.write(lifetime, &self.name, drop_in)
    }

    /// Removes a drop-in and returns true if it existed. It stays in effect until [`Systemd::reload`].
    pub fn remove_drop_in(&self, lifetime: Lifetime, drop_in: &str) -> Result<bool, UnitError> {
        self.systemd.directories.remove(lifetime, &self.name, drop_in)
    }

    pub fn systemd(&self) -> &Systemd {
        &self.systemd
    }
}

/// Returns the next signal. A stream ends only when the bus is gone.
async fn next_signal(signals: &mut MessageStream) -> Result<zbus::Message, UnitError> {
    match signals.next().await {
        Some(Ok(signal)) => Ok(signal),
        Some(Err(error)) => Err(UnitError::NoSystemd(error.to_string())),
        None => Err(UnitError::NoSystemd("the system bus is gone".into())),
    }
}

/// Returns the cgroup path of a service. `a-b.slice` is nested in `a.slice` (systemd.slice(5)), and `-.slice` is the
/// root.
fn cgroup_path(root: &str, slice: &str, service: &str) -> PathBuf {
    let stem = slice.strip_suffix(".slice").unwrap_or(slice);
    let mut path = PathBuf::from("/").join(root.trim_start_matches('/'));
    if stem != "-" {
        let ends = stem.match_indices('-').map(|(end, _)| end).chain([stem.len()]);
        path.extend(ends.map(|end| format!("{}.slice", &stem[..end])));
    }
    path.join(cgroup_escape(service))
}

/// Prefixes `_` to names that could clash with the kernel's own cgroup files (systemd's `cg_escape`).
fn cgroup_escape(name: &str) -> String {
    const KERNEL_PREFIXES: &[&str] =
        &["blkio", "cgroup", "cpu", "cpuacct", "cpuset", "devices", "freezer", "hugetlb", "io", "memory", "pids"];
    let first = name.split('.').next().unwrap_or(name);
    match name.starts_with(['_', '.']) || KERNEL_PREFIXES.contains(&first) {
        true => format!("_{name}"),
        false => name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cgroup_path_follows_from_slice() {
        let path = |root, slice, service| cgroup_path(root, slice, service).display().to_string();
        assert_eq!(path("", "system.slice", "web.service"), "/system.slice/web.service");
        assert_eq!(path("", "system-db.slice", "db@1.service"), "/system.slice/system-db.slice/db@1.service");
        assert_eq!(path("/outer", "-.slice", "web.service"), "/outer/web.service");
        assert_eq!(path("", "system.slice", "memory.service"), "/system.slice/_memory.service");
    }

    #[test]
    fn unknown_state_is_neither_running_nor_stopped() {
        let later = ActiveState::parse("maintenance");
        assert!(!later.is_running() && !later.is_stopped());
        assert!(ActiveState::parse("reloading").is_running() && ActiveState::parse("failed").is_stopped());
    }
}

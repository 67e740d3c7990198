//! One service of systemd.

use crate::connection::{MANAGER, PATH, PROPERTIES, Systemd};
use crate::{DropIn, Lifetime, UnitError};
use futures_util::StreamExt;
use std::path::PathBuf;
use std::time::Duration;
use zbus::{MessageStream, OwnedObjectPath};

pub(crate) const UNIT: &str = "org.freedesktop.systemd1.Unit";
pub(crate) const SERVICE: &str = "org.freedesktop.systemd1.Service";
/// The cluster's own service.
pub(crate) const CLUSTER_SERVICE: &str = "quorate.service";
/// How often a stop checks whether it waits for that service.
const ORDERING_CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// ActiveState of a unit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ActiveState {
    Active,
    /// Also while it reloads.
    Starting,
    Stopping,
    Inactive,
    /// Nothing of it runs, and its last end was none in order.
    Failed,
}

impl ActiveState {
    fn parse(name: &str) -> ActiveState {
        match name {
            "active" | "reloading" | "refreshing" => ActiveState::Active,
            "activating" => ActiveState::Starting,
            "failed" => ActiveState::Failed,
            "inactive" => ActiveState::Inactive,
            // Of a later version: it is neither up nor over.
            _ => ActiveState::Stopping,
        }
    }

    /// Whether it runs or is about to.
    pub fn is_running(self) -> bool {
        matches!(self, ActiveState::Active | ActiveState::Starting)
    }

    /// Whether nothing of it runs, and nothing is under way.
    pub fn is_stopped(self) -> bool {
        matches!(self, ActiveState::Inactive | ActiveState::Failed)
    }
}

/// A service that there is, and that may be started.
#[derive(Clone, Debug)]
pub struct Service {
    systemd: Systemd,
    path: OwnedObjectPath,
    name: String,
}

impl Service {
    /// `asked`: the name by which it was looked for, which may be an alias.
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

    /// Its own name, also when it was looked for by an alias.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub async fn active_state(&self) -> Result<ActiveState, UnitError> {
        let state: String = self.systemd.property(self.path.as_str(), UNIT, "ActiveState").await?;
        Ok(ActiveState::parse(&state))
    }

    /// Ends when it runs: at once if it does already.
    pub async fn start(&self) -> Result<(), UnitError> {
        let result = self.run_job("StartUnit").await?;
        match self.active_state().await? {
            ActiveState::Active => Ok(()),
            _ => Err(UnitError::NotStarted { service: self.name.clone(), result: self.failure_reason(result).await }),
        }
    }

    /// Ends when nothing of it runs: at once if nothing does.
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

    /// A bound service is ordered to stop after the cluster's own, which waits for this stop. So while that one stops, the order is ignored.
    async fn stop_ahead_of_cluster_service(&self) -> std::convert::Infallible {
        loop {
            tokio::time::sleep(ORDERING_CHECK_INTERVAL).await;
            if self.active_state().await.is_ok_and(ActiveState::is_running)
                && self.cluster_service_has_job().await == Ok(true)
            {
                let unordered = (self.name.as_str(), "ignore-dependencies");
                // The next round asks again.
                drop(self.systemd.call_manager::<_, OwnedObjectPath>(&self.name, "StopUnit", &unordered).await);
            }
        }
    }

    async fn cluster_service_has_job(&self) -> Result<bool, UnitError> {
        type Job = (u32, String, String, String, OwnedObjectPath, OwnedObjectPath);
        let jobs: Vec<Job> = self.systemd.call_manager(CLUSTER_SERVICE, "ListJobs", &()).await?;
        Ok(jobs.iter().any(|(_, unit, ..)| unit == CLUSTER_SERVICE))
    }

    /// It runs a command and is then called active (`Type=oneshot`): what it stands for is outside its control group.
    pub async fn is_oneshot(&self) -> Result<bool, UnitError> {
        let kind: String = self.systemd.property(self.path.as_str(), SERVICE, "Type").await?;
        Ok(kind == "oneshot")
    }

    /// The units that start and stop with it (`PartOf=`).
    pub async fn parts(&self) -> Result<Vec<String>, UnitError> {
        self.systemd.property(self.path.as_str(), UNIT, "ConsistsOf").await
    }

    /// Nothing at boot starts it by itself any more.
    pub async fn disable(&self) -> Result<(), UnitError> {
        let (names, until_the_next_boot) = (&[self.name.as_str()][..], false);
        let disabled = self.systemd.call(PATH, MANAGER, "DisableUnitFiles", &(names, until_the_next_boot)).await;
        disabled.map(drop).map_err(|error| UnitError::from_call(&self.name, error))
    }

    /// Has a job done, and gives back its result.
    async fn run_job(&self, method: &str) -> Result<String, UnitError> {
        // Before it begins, so that its end is not missed.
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

    /// For people.
    async fn failure_reason(&self, job_result: String) -> String {
        let service_result: Result<String, _> = self.systemd.property(self.path.as_str(), SERVICE, "Result").await;
        match (job_result.as_str(), service_result.as_deref()) {
            ("done", Ok("success")) => "it has ended again".into(),
            ("done" | "failed", Ok(result)) => result.into(),
            // AssertPathExists= and the like.
            ("assert", _) => "a condition in its file or in a drop-in forbids it".into(),
            _ => job_result,
        }
    }

    /// Ends when its state is of a kind, and says which it is.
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

    /// How its last run ended, in systemd's words: `exit-code`, `signal`, `timeout`, `oom-kill`; `success` for an end in order.
    pub async fn result(&self) -> Result<String, UnitError> {
        self.systemd.property(self.path.as_str(), SERVICE, "Result").await
    }

    /// `None` when none runs.
    pub async fn main_pid(&self) -> Result<Option<u32>, UnitError> {
        let process: u32 = self.systemd.property(self.path.as_str(), SERVICE, "MainPID").await?;
        Ok(Some(process).filter(|process| *process != 0))
    }

    /// Where its processes are in the hierarchy of control groups; `None` before its first start.
    pub async fn control_group(&self) -> Result<Option<PathBuf>, UnitError> {
        let group: String = self.systemd.property(self.path.as_str(), SERVICE, "ControlGroup").await?;
        Ok(Some(group).filter(|group| !group.is_empty()).map(PathBuf::from))
    }

    /// Where its processes will be once it is started.
    pub async fn expected_control_group(&self) -> Result<PathBuf, UnitError> {
        let slice: String = self.systemd.property(self.path.as_str(), SERVICE, "Slice").await?;
        let root: String = self.systemd.property(PATH, MANAGER, "ControlGroup").await?;
        Ok(cgroup_path(&root, &slice, &self.name))
    }

    /// Writes a drop-in, and says whether it is another one than before. It counts after [`Systemd::reload`].
    pub fn write_drop_in(&self, lifetime: Lifetime, drop_in: &DropIn) -> Result<bool, UnitError> {
        self.systemd.directories.write(lifetime, &self.name, drop_in)
    }

    /// Removes a drop-in by its name, and says whether there was one. It counts until [`Systemd::reload`].
    pub fn remove_drop_in(&self, lifetime: Lifetime, drop_in: &str) -> Result<bool, UnitError> {
        self.systemd.directories.remove(lifetime, &self.name, drop_in)
    }

    pub fn systemd(&self) -> &Systemd {
        &self.systemd
    }
}

/// The bus ends no stream while it is there.
async fn next_signal(signals: &mut MessageStream) -> Result<zbus::Message, UnitError> {
    match signals.next().await {
        Some(Ok(signal)) => Ok(signal),
        Some(Err(error)) => Err(UnitError::NoSystemd(error.to_string())),
        None => Err(UnitError::NoSystemd("the system bus is gone".into())),
    }
}

/// `a-b.slice` lies in `a.slice` (systemd.slice(5)), and `-.slice` is the root.
fn cgroup_path(root: &str, slice: &str, service: &str) -> PathBuf {
    let stem = slice.strip_suffix(".slice").unwrap_or(slice);
    let mut path = PathBuf::from("/").join(root.trim_start_matches('/'));
    if stem != "-" {
        let ends = stem.match_indices('-').map(|(end, _)| end).chain([stem.len()]);
        path.extend(ends.map(|end| format!("{}.slice", &stem[..end])));
    }
    path.join(cgroup_escape(service))
}

/// Names that the kernel could take for a file of its own get a `_` in front (`cg_escape` of systemd).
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

//! Runs the processes of the fake systemd's services, in cgroups where possible.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Mount points of the cgroup v2 hierarchy, in hybrid and in unified mode.
const MOUNTS: [&str; 2] = ["/sys/fs/cgroup/unified", "/sys/fs/cgroup"];

/// Returns a command whose process is killed when the spawning thread exits.
pub(super) fn thread_bound_command(program: &str) -> Command {
    let mut command = Command::new("setpriv");
    command.args(["--pdeathsig", "KILL", program]);
    command
}

/// The cgroup subtree for the services.
pub(super) struct Cgroups {
    mount: PathBuf,
    /// Path relative to the mount point, with a leading slash.
    pub(super) root: String,
}

impl Cgroups {
    /// Creates the subtree, or returns `None` if that is not possible. It is named after the fake's directory, because
    /// a process that exits without dropping the fake leaves both behind.
    pub(super) fn create(directory: &Path) -> Option<Cgroups> {
        let mount = MOUNTS.iter().map(PathBuf::from).find(|mount| mount.join("cgroup.controllers").exists())?;
        let own = fs::read_to_string("/proc/self/cgroup").ok()?;
        let own = own.lines().find_map(|line| line.strip_prefix("0::"))?.trim_end_matches('/').to_owned();
        let root = format!("{own}/stand-in{}", directory.file_name()?.display());
        let groups = Cgroups { mount, root };
        fs::create_dir(groups.path("")).ok()?;
        Some(groups)
    }

    /// Returns the file system path of a cgroup such as `/system.slice/web.service`.
    pub(super) fn path(&self, relative: &str) -> PathBuf {
        self.mount.join(format!("{}{relative}", self.root).trim_start_matches('/'))
    }

    /// Kills a service's remaining processes and removes its cgroup.
    pub(super) fn kill(&self, relative: &str) {
        let path = self.path(relative);
        // The cgroup may not exist.
        let _ = fs::write(path.join("cgroup.kill"), "1");
        while fs::remove_dir(&path).is_err() && path.exists() {
            std::thread::yield_now();
        }
    }
}

impl Drop for Cgroups {
    fn drop(&mut self) {
        let _ = fs::remove_dir(self.path("/system.slice"));
        let _ = fs::remove_dir(self.path(""));
    }
}

/// Starts a shell command with these variables, in the cgroup if one is given.
pub(super) fn start(command: &str, group: Option<&Path>, variables: &[(String, String)]) -> tokio::process::Child {
    let mut start = thread_bound_command("sh");
    if let Some(group) = group {
        fs::create_dir_all(group).expect("a control group can be made below another");
        start.env("STAND_IN_GROUP", group);
    }
    let script = format!("[ -z \"$STAND_IN_GROUP\" ] || echo 0 >\"$STAND_IN_GROUP/cgroup.procs\"; exec {command}");
    start.arg("-c").arg(script).envs(variables.iter().cloned());
    start.stdin(Stdio::null());
    tokio::process::Command::from(start).spawn().expect("a process can be started")
}

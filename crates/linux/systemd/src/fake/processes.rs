//! The processes of the stand-in's services.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Where the hierarchy of version 2 is mounted, alone or beside the older ones.
const MOUNTS: [&str; 2] = ["/sys/fs/cgroup/unified", "/sys/fs/cgroup"];

/// The program is killed with the thread that starts it.
pub(super) fn thread_bound_command(program: &str) -> Command {
    let mut command = Command::new("setpriv");
    command.args(["--pdeathsig", "KILL", program]);
    command
}

/// Where the services' control groups are made.
pub(super) struct Cgroups {
    mount: PathBuf,
    /// From the mount point, with a slash in front.
    pub(super) root: String,
}

impl Cgroups {
    /// `None` where none can be made. They have the name of the stand-in's folder: a process that ends without dropping it leaves both behind.
    pub(super) fn create(directory: &Path) -> Option<Cgroups> {
        let mount = MOUNTS.iter().map(PathBuf::from).find(|mount| mount.join("cgroup.controllers").exists())?;
        let own = fs::read_to_string("/proc/self/cgroup").ok()?;
        let own = own.lines().find_map(|line| line.strip_prefix("0::"))?.trim_end_matches('/').to_owned();
        let root = format!("{own}/stand-in{}", directory.file_name()?.display());
        let groups = Cgroups { mount, root };
        fs::create_dir(groups.path("")).ok()?;
        Some(groups)
    }

    /// Of `/system.slice/web.service` below the root.
    pub(super) fn path(&self, relative: &str) -> PathBuf {
        self.mount.join(format!("{}{relative}", self.root).trim_start_matches('/'))
    }

    /// What is left of a service is killed with it, and its control group goes.
    pub(super) fn kill(&self, relative: &str) {
        let path = self.path(relative);
        // There may be nothing.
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

/// Starts a command of the shell, in a control group if there is one, with these variables.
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

//! Runs the command of one step at most once. An update may replace or restart this very service, so the command runs
//! apart from it, and leaves its output and exit status in files.

use crate::api_handle::ClientApi;
use api::rolling_update::{UpdateRun, UpdateStep};
use cluster_state::State;
use cluster_state::command::StepOutcome;
use model::NodeId;
use os::process::boot_id;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const DIRECTORY: &str = "updates";
/// Runs the file `command` of the directory that the script is in.
const WRAPPER: &str = r#"job=${0%/*}; cd /
/bin/sh "$job/command" >"$job/output" 2>&1 </dev/null
echo $? >"$job/status.new" && mv "$job/status.new" "$job/status"
"#;
/// A shell reports a command that a signal has ended with this status plus the signal's number.
const SIGNALLED: u8 = 128;
const OUTPUT_TAIL_BYTES: u64 = 8_192;

pub(super) struct Job {
    directory: PathBuf,
    node: NodeId,
    node_name: String,
    incarnation: String,
}

#[derive(PartialEq, Debug)]
enum Progress {
    NotStarted,
    Running,
    Ended(StepOutcome),
}

impl Job {
    pub(super) fn new(api: &ClientApi, run: &UpdateRun) -> Job {
        let name = format!("{}-{}", run.revision, run.step.name());
        let directory = api.settings.state_dir.join(DIRECTORY).join(&api.settings.cluster.instance).join(name);
        Job {
            directory,
            node: api.me(),
            node_name: api.settings.node_name.clone(),
            incarnation: api.incarnation.to_string(),
        }
    }

    /// Starts the command if necessary. Returns `None` until it has ended.
    pub(super) fn poll(&self, command: &str, step: UpdateStep, state: &State) -> Option<StepOutcome> {
        match self.progress(command, step) {
            Ok(Progress::Ended(outcome)) => Some(outcome),
            Ok(Progress::Running) => None,
            Ok(Progress::NotStarted) => state
                .obstacle_to_update_command(step, self.node)
                .or_else(|| Some(format!("its command cannot be started: {}", self.start(command).err()?)))
                .map(StepOutcome::Failed),
            Err(error) => Some(StepOutcome::Failed(format!(
                "the result of its command is unknown ({error}); see {}",
                self.directory.display()
            ))),
        }
    }

    /// Fails while the command of an earlier run is still changing this machine: a timeout does not end it.
    pub(super) fn check_no_earlier_job(&self) -> Option<StepOutcome> {
        Some(StepOutcome::Failed(match self.find_running_command() {
            Ok(pid) => format!("the command of an earlier update is still running there, as process {}", pid?),
            Err(error) => format!("it is unknown whether the command of an earlier update has ended ({error})"),
        }))
    }

    fn find_running_command(&self) -> io::Result<Option<i32>> {
        let all_jobs = match self.directory.parent().unwrap_or(&self.directory).canonicalize() {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            found => found?,
        };
        for pid in os::process::all_pids()? {
            let script = os::process::argument(pid, 1)?.unwrap_or_default();
            let script = Path::new(OsStr::from_bytes(&script));
            if script.starts_with(&all_jobs) && script.ends_with("command") {
                return Ok(Some(pid));
            }
        }
        Ok(None)
    }

    fn progress(&self, command: &str, step: UpdateStep) -> io::Result<Progress> {
        let Some(started_by) = self.read("started")? else { return Ok(Progress::NotStarted) };
        let has_booted = !started_by.starts_with(&boot_id()?);
        let status = match self.read("status")?.map(|status| status.trim().parse::<u8>()).transpose() {
            // A hard reboot may have emptied the file.
            Err(_) if has_booted => None,
            status => status.map_err(io::Error::other)?,
        };
        Ok(Progress::Ended(match (step, status) {
            (UpdateStep::Reboot, _) if has_booted => StepOutcome::Succeeded,
            // Another command may restart no more than the service or its container, which keeps the boot id. So any
            // restart has to count. A command that fails before the restart has already ended the run.
            (UpdateStep::Reboot, _)
                if command != UpdateRun::DEFAULT_REBOOT && !started_by.ends_with(&self.incarnation) =>
            {
                StepOutcome::Succeeded
            }
            (UpdateStep::Reboot, Some(0 | SIGNALLED..)) => return Ok(Progress::Running),
            (_, None) if has_booted => StepOutcome::Failed("the machine restarted before its command had ended".into()),
            (_, None) => return Ok(Progress::Running),
            (_, Some(0)) => StepOutcome::Succeeded,
            (UpdateStep::Update, Some(status)) => StepOutcome::Retryable(self.describe_failure(status)),
            (_, Some(status)) => StepOutcome::Failed(self.describe_failure(status)),
        }))
    }

    fn read(&self, file: &str) -> io::Result<Option<String>> {
        os::file::read_text_if_present(self.directory.join(file))
    }

    pub(super) fn output_tail(&self) -> io::Result<Vec<u8>> {
        let (mut file, mut tail) = (File::open(self.directory.join("output"))?, Vec::new());
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(OUTPUT_TAIL_BYTES)))?;
        file.take(OUTPUT_TAIL_BYTES).read_to_end(&mut tail).map(|_| tail)
    }

    fn describe_failure(&self, status: u8) -> String {
        let output =
            self.output_tail().map_or_else(|error| error.to_string(), |tail| String::from_utf8_lossy(&tail).into());
        let last =
            model::name::truncate(output.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no output"), 200);
        format!("its command ended with exit status {status} ({last}); see {}", self.directory.join("output").display())
    }

    fn start(&self, command: &str) -> io::Result<()> {
        os::trusted_program::check(&os::trusted_program::files_of_line(command))?;
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.directory)?;
        let directory = self.directory.canonicalize()?;
        fs::write(directory.join("command"), command)?;
        fs::write(directory.join("run"), WRAPPER)?;
        let started_by = format!("{} {}", boot_id()?, self.incarnation);
        // Durable before the command starts, or a reboot would repeat it.
        let mut started = File::create_new(directory.join("started"))?;
        started.write_all(started_by.as_bytes()).and_then(|()| started.sync_all())?;
        directory.ancestors().take(4).try_for_each(|directory| File::open(directory)?.sync_all())?;

        let has_systemd = rustix::process::getppid().is_some_and(|parent| parent.is_init())
            && Path::new("/run/systemd/system").exists();
        let launcher: &[&str] = if has_systemd && rustix::process::geteuid().is_root() {
            &["systemd-run", "--quiet", "--collect"]
        } else {
            &["setsid", "--fork"]
        };
        let mut launch = Command::new(launcher[0]);
        launch
            .args(&launcher[1..])
            .args(["env", &format!("QUORATE_NODE={}", self.node_name), "/bin/sh"])
            .arg(directory.join("run"));
        let status = launch.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status()?;
        if status.success() { Ok(()) } else { Err(io::Error::other(format!("{} ended with {status}", launcher[0]))) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restart_counts_as_reboot_unless_the_result_is_unknown() {
        let dir = tempfile::tempdir().unwrap();
        let job =
            Job { directory: dir.path().into(), node: NodeId(1), node_name: "n1".into(), incarnation: "new".into() };
        let progress = |boot: &str, status: &str| {
            fs::write(dir.path().join("started"), format!("{boot}\n old")).unwrap();
            fs::write(dir.path().join("status"), status).unwrap();
            job.progress("restart-container", UpdateStep::Reboot)
        };
        let boot = boot_id().unwrap();
        assert!(matches!(progress(&boot, "0\n"), Ok(Progress::Ended(StepOutcome::Succeeded))));
        assert!(matches!(progress(&boot, "1\n"), Ok(Progress::Ended(StepOutcome::Succeeded))));
        assert!(progress(&boot, "").is_err());
        assert!(matches!(progress("earlier", ""), Ok(Progress::Ended(StepOutcome::Succeeded))));
    }
}

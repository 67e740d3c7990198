//! Sets up a new process between the subreaper's `fork` and the `exec` of the program.
//!
//! The process asks the kernel to kill it when its parent dies, then applies the settings of its [`Job`]. The parent
//! watches a status pipe, which closes on a successful `exec` and otherwise carries the error.

use crate::process::cgroup;
use crate::process::identity;
use crate::process::inherited_env;
use crate::process::job::{self, Job};
use nix::sys::signal::SigSet;
use os::{PinnedPath, trusted_program};
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use rustix::process::{Pid, Resource, Rlimit, Signal, getppid, getrlimit, set_parent_process_death_signal, setrlimit};
use std::convert::Infallible;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

/// Size of an error report, which is written atomically: the [`ExecStep`], then the errno in little endian.
pub(crate) const FAILURE_BYTES: usize = 5;

/// The setup step that failed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ExecStep {
    Prepare = 1,
    EnterCgroup = 2,
    Run = 3,
    SetLimits = 4,
    BecomeGroup = 5,
    BecomeUser = 6,
    EnterDirectory = 7,
    /// The program exists, but not the interpreter that it names.
    FindInterpreter = 8,
    /// The same, because the first line ends with a carriage return.
    WindowsLineEnds = 9,
    /// It would run as root by default, and other users can change it.
    TrustProgram = 10,
}

impl ExecStep {
    pub(crate) fn from_number(number: u8) -> ExecStep {
        match number {
            2 => ExecStep::EnterCgroup,
            3 => ExecStep::Run,
            4 => ExecStep::SetLimits,
            5 => ExecStep::BecomeGroup,
            6 => ExecStep::BecomeUser,
            7 => ExecStep::EnterDirectory,
            8 => ExecStep::FindInterpreter,
            9 => ExecStep::WindowsLineEnds,
            10 => ExecStep::TrustProgram,
            _ => ExecStep::Prepare,
        }
    }
}

/// Decodes the content of the status pipe. Returns `None` if the program is running.
pub(crate) fn decode_failure(bytes: &[u8]) -> Option<(ExecStep, i32)> {
    let (step, number) = bytes.split_first()?;
    Some((ExecStep::from_number(*step), i32::from_le_bytes(*number.first_chunk()?)))
}

/// Executes the job in the forked child. On failure, reports the error and exits.
pub(crate) fn run_child(job: &[u8], output: &[OwnedFd; 2], parent: Pid, status_pipe: OwnedFd) -> ! {
    let Err((step, error)) = exec_job(job, output, parent);
    let mut failure = vec![step as u8];
    failure.extend_from_slice(&error.raw_os_error().unwrap_or(Errno::INVAL.raw_os_error()).to_le_bytes());
    // If the parent is gone, nobody needs the report.
    let _ = File::from(status_pipe).write_all(&failure);
    std::process::exit(1)
}

fn enter(directory: &PinnedPath) -> io::Result<()> {
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
    Ok(rustix::process::fchdir(rustix::fs::open(directory.in_directory(), flags, Mode::empty())?)?)
}

fn exec_job(job: &[u8], output: &[OwnedFd; 2], parent: Pid) -> Result<Infallible, (ExecStep, io::Error)> {
    let at = |step: ExecStep| move |error: io::Error| (step, error);
    die_with_parent(parent).map_err(at(ExecStep::Prepare))?;
    let job = job::decode(job).ok_or((ExecStep::Prepare, Errno::INVAL.into()))?;
    prepare(&job, output).map_err(at(ExecStep::Prepare))?;
    for cgroup in &job.cgroups {
        cgroup::enter(cgroup).map_err(at(ExecStep::EnterCgroup))?;
    }
    // Root's rights lead the program into a directory that its user cannot reach, but not by a link of that user.
    let is_reached = PinnedPath::resolve(job.directory.as_ref()).is_ok_and(|pinned| enter(&pinned).is_ok());
    let login_variables = identity::apply(&job.identity)?;
    if !is_reached && !job.identity.start_in_home {
        std::env::set_current_dir(&job.directory).map_err(at(ExecStep::EnterDirectory))?;
    }
    // The kernel clears the parent-death signal when the user changes.
    die_with_parent(parent).map_err(at(ExecStep::Prepare))?;
    if job.identity.user.is_empty() {
        let words = Vec::from_iter([&job.program].into_iter().chain(&job.arguments).map_while(|word| word.to_str()));
        let files = trusted_program::files(&words).into_iter().chain(find_in_own_path(&job));
        trusted_program::check(&Vec::from_iter(files)).map_err(at(ExecStep::TrustProgram))?;
    }
    let mut command = Command::new(&job.program);
    command.args(&job.arguments);
    if !job.identity.user.is_empty() {
        inherited_env::remove_login_variables(&mut command);
    }
    command.envs(job.environment.iter().map(|(name, value)| (name, value)));
    for (name, value) in login_variables {
        if !is_set(&command, name) {
            command.env(name, value);
        }
    }
    if has_windows_line_ends(&job.program) {
        return Err((ExecStep::WindowsLineEnds, Errno::NOENT.into()));
    }
    let error = command.exec();
    let lacks_interpreter =
        error.kind() == io::ErrorKind::NotFound && is_path(&job.program) && Path::new(&job.program).exists();
    Err((if lacks_interpreter { ExecStep::FindInterpreter } else { ExecStep::Run }, error))
}

/// Returns the program if the resource has a PATH of its own, which may name anybody's directory.
fn find_in_own_path(job: &job::Job) -> Option<String> {
    let (_, path) = job.environment.iter().rfind(|(name, _)| name == "PATH").filter(|_| !is_path(&job.program))?;
    let found =
        std::env::split_paths(path).map(|directory| directory.join(&job.program)).find(|file| file.is_file())?;
    found.to_str().map(Into::into)
}

fn is_path(program: &OsStr) -> bool {
    program.as_encoded_bytes().contains(&b'/')
}

/// Returns whether a carriage return would become part of the interpreter's name. After an option it may be harmless.
fn has_windows_line_ends(program: &OsStr) -> bool {
    let mut start = [0; 128];
    if !is_path(program) || File::open(program).and_then(|mut file| file.read(&mut start)).is_err() {
        return false;
    }
    let line = start.split(|byte| *byte == b'\n').next().unwrap_or_default();
    line.starts_with(b"#!")
        && line.ends_with(b"\r")
        && !line.ends_with(b" \r")
        && !line.windows(2).any(|pair| pair == b" -")
}

fn is_set(command: &Command, name: &str) -> bool {
    match command.get_envs().find(|(known, _)| *known == OsStr::new(name)) {
        Some((_, value)) => value.is_some(),
        None => std::env::var_os(name).is_some(),
    }
}

fn die_with_parent(parent: Pid) -> io::Result<()> {
    set_parent_process_death_signal(Some(Signal::KILL))?;
    // If the parent died before that took effect, this process has already been reparented.
    if getppid() != Some(parent) {
        return Err(Errno::SRCH.into());
    }
    Ok(())
}

/// Sets up the process group, signals, output and limits. Standard input is /dev/null, inherited from the parent.
fn prepare(job: &Job, [stdout, stderr]: &[OwnedFd; 2]) -> io::Result<()> {
    rustix::process::setpgid(None, None)?;
    SigSet::empty().thread_set_mask()?;
    rustix::stdio::dup2_stdout(stdout)?;
    rustix::stdio::dup2_stderr(stderr)?;
    // The host raised its own limit, but programs that use select(2) need the original one.
    setrlimit(Resource::Nofile, Rlimit { current: job.file_limit, ..getrlimit(Resource::Nofile) })?;
    // The service may be protected from the OOM killer, but its applications must not be. Lowering the protection is
    // always permitted.
    let _ = std::fs::write("/proc/self/oom_score_adj", "0");
    // The host disables transparent huge pages, but the application may want them.
    let _ = rustix::thread::disable_transparent_huge_pages(false);
    Ok(())
}

//! One call of a program, with a limit to its time and to what it may say.

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// The longest description of Debian's agents has 70 kB.
const OUTPUT_BYTES: u64 = 1024 * 1024;
const LOOK_AGAIN: Duration = Duration::from_millis(5);

pub struct Call<'a> {
    pub program: &'a Path,
    pub argument: &'a str,
    pub variables: &'a [(String, String)],
    pub limit: Duration,
    /// Called again and again with the id of the process while it runs.
    pub meanwhile: &'a dyn Fn(u32),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outcome {
    /// `None`: it did not end in time, and was killed with what it had started in its process group.
    pub status: Option<ExitStatus>,
    pub stdout: String,
    pub stderr: String,
    pub took: Duration,
}

impl Call<'_> {
    /// Background processes that it leaves keep running.
    pub fn run(&self) -> io::Result<Outcome> {
        // Files, because a service that it leaves running may hold a pipe open forever.
        let [stdout, stderr] = [output_file()?, output_file()?];
        let mut command = Command::new(self.program);
        command.arg(self.argument).envs(self.variables.iter().map(|(name, value)| (name, value))).current_dir("/");
        command.stdin(Stdio::null()).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?).process_group(0);
        let begun = Instant::now();
        let mut child = command.spawn()?;
        let ended = self.wait(&mut child, begun, &[&stdout, &stderr]);
        let took = begun.elapsed();
        Ok(Outcome { status: ended?, stdout: text(&stdout)?, stderr: text(&stderr)?, took })
    }

    fn wait(&self, child: &mut Child, begun: Instant, outputs: &[&File]) -> io::Result<Option<ExitStatus>> {
        loop {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(status));
            }
            (self.meanwhile)(child.id());
            let is_late = begun.elapsed() >= self.limit;
            let says_too_much = outputs.iter().any(|file| file.metadata().is_ok_and(|file| file.len() > OUTPUT_BYTES));
            if is_late || says_too_much {
                // An error means that nothing is left of it.
                let _ = kill_process_group(Pid::from_child(child), Signal::KILL);
                child.wait()?;
                return match says_too_much {
                    true => Err(io::Error::other(format!("it wrote more than {OUTPUT_BYTES} bytes"))),
                    false => Ok(None),
                };
            }
            std::thread::sleep(LOOK_AGAIN);
        }
    }
}

fn output_file() -> io::Result<File> {
    Ok(File::from(memfd_create("output", MemfdFlags::CLOEXEC)?))
}

/// The beginning, as much as is shown.
fn text(file: &File) -> io::Result<String> {
    let length = file.metadata()?.len().min(OUTPUT_BYTES) as usize;
    let mut bytes = vec![0; length];
    file.read_exact_at(&mut bytes, 0)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(commands: &str, limit: Duration) -> io::Result<Outcome> {
        let dir = tempfile::tempdir().expect("a folder");
        let script = dir.path().join("script");
        std::fs::write(&script, commands).expect("it can be written");
        let script = script.display().to_string();
        let variables = [("A".to_owned(), "b".to_owned())];
        Call { program: Path::new("/bin/sh"), argument: &script, variables: &variables, limit, meanwhile: &|_| () }
            .run()
    }

    #[test]
    fn a_call_answers_what_it_said_though_something_goes_on() {
        let outcome = run("echo $A; echo why >&2; sleep 5 & exit 3", Duration::from_secs(60)).expect("it ran");
        assert_eq!((outcome.stdout.as_str(), outcome.stderr.as_str()), ("b\n", "why\n"));
        assert_eq!(outcome.status.and_then(|status| status.code()), Some(3));
    }

    #[test]
    fn neither_time_nor_output_is_without_limit() {
        let hangs = run("sleep 1000", Duration::from_millis(50)).expect("it ran");
        assert_eq!(hangs.status, None);
        let floods = run("while :; do echo 0123456789012345678901234567890123456789; done", Duration::from_secs(60));
        assert!(floods.unwrap_err().to_string().contains("more than"));
    }
}

//! Runs a program of this machine with an input, and keeps the end of its errors.

use rustix::process::{Pid, Signal, kill_process_group};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, ChildStderr, ChildStdin, Command};
use tokio::time::timeout;

/// Of what it complains about, the end.
const BYTES_KEPT: usize = 1_024;
/// For what it wrote just before it ended.
const LAST_WORDS: Duration = Duration::from_millis(100);

pub struct Program<'a> {
    pub words: Vec<&'a str>,
    pub variables: Vec<(&'static str, String)>,
    pub input: Vec<u8>,
}

/// How a program has ended.
pub struct Ended {
    pub status: ExitStatus,
    /// The end of its standard error.
    pub errors: String,
    /// The beginning of `errors` is missing, perhaps in the middle of a word.
    pub is_cut: bool,
}

impl Program<'_> {
    /// Runs it with little priority, and waits for its end. Whatever is not exit status 0 is a reason.
    pub async fn run_niced(mut self, limit: Duration) -> Result<(), String> {
        self.words.splice(..0, ["nice", "-n", "10"]);
        let ended = timeout(limit, self.run_to_end()).await;
        let ended = ended.map_err(|_| format!("it took longer than {} s", limit.as_secs()))??;
        if ended.status.success() { Ok(()) } else { Err(in_words(&ended)) }
    }

    /// Dropping the future kills the program, and all that it has started.
    pub async fn run_to_end(self) -> Result<Ended, String> {
        let program = self.words.first().copied().unwrap_or_default();
        let mut command = Command::new(program);
        command.args(self.words.iter().skip(1)).envs(self.variables).current_dir("/").process_group(0);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut group = Group(command.spawn().map_err(|error| format!("{program} cannot be run: {error}"))?);
        let child = &mut group.0;
        if let Some(pid) = child.id() {
            crate::limits::give(pid);
        }
        let (input, output, mut said) = (child.stdin.take(), child.stderr.take(), Vec::new());
        let feed = async {
            feed(input, self.input).await;
            std::future::pending().await
        };
        let status = tokio::select! {
            status = watch(child, output, &mut said) => status,
            status = feed => status,
        };
        let status = status.map_err(|error| format!("what became of it is not known: {error}"))?;
        Ok(Ended { status, errors: String::from_utf8_lossy(&said).into_owned(), is_cut: said.len() == BYTES_KEPT })
    }
}

/// The leader of a process group, which is killed with the value unless the leader has ended.
struct Group(Child);

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(group) = self.0.id().and_then(|pid| Pid::from_raw(pid.cast_signed())) {
            // It may have ended just now.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

/// One that does not read it says so by its status, if it matters.
async fn feed(input: Option<ChildStdin>, text: Vec<u8>) {
    if let Some(mut input) = input {
        drop(input.write_all(&text).await);
    }
}

/// What it leaves running may hold its output open, and is not waited for.
async fn watch(child: &mut Child, output: Option<ChildStderr>, said: &mut Vec<u8>) -> std::io::Result<ExitStatus> {
    let Some(mut output) = output else { return child.wait().await };
    let status = tokio::select! {
        status = child.wait() => status,
        () = listen(&mut output, said) => return child.wait().await,
    };
    let _ = timeout(LAST_WORDS, listen(&mut output, said)).await;
    status
}

async fn listen(output: &mut ChildStderr, said: &mut Vec<u8>) {
    let mut piece = [0; BYTES_KEPT];
    while let Ok(length @ 1..) = output.read(&mut piece).await {
        said.extend_from_slice(&piece[..length]);
        said.drain(..said.len().saturating_sub(BYTES_KEPT));
    }
}

fn in_words(Ended { status, errors, .. }: &Ended) -> String {
    let last = errors.lines().map(str::trim).rfind(|line| !line.is_empty());
    let said = last.map_or(String::new(), |last| format!(": {}", model::name::cut(last, 200)));
    match status.code() {
        Some(code) => format!("it ended with exit status {code}{said}"),
        None => format!("it was killed{said}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn run(line: &str, limit: Duration) -> Result<(), String> {
        let variables = vec![("QUORATE_EVENT_TEXT", "it's Größe".to_owned())];
        let words = vec!["/bin/sh", "-c", line];
        Program { words, variables, input: b"{\"a\":1}".to_vec() }.run_niced(limit).await
    }

    const LONG: Duration = Duration::from_secs(30);

    #[tokio::test]
    async fn a_program_has_the_text_and_the_event() {
        let line = r#"test "$QUORATE_EVENT_TEXT" = "it's Größe" && test "$(cat)" = '{"a":1}' && test "$(nice)" -ge 10"#;
        assert_eq!(run(line, LONG).await, Ok(()));
    }

    #[tokio::test]
    async fn how_it_failed_is_said() {
        let failed = |why: &str| Err(why.to_owned());
        assert_eq!(
            run("echo first >&2; echo no route >&2; exit 3", LONG).await,
            failed("it ended with exit status 3: no route")
        );
        assert_eq!(run("exec sleep 1000", Duration::from_secs(1)).await, failed("it took longer than 1 s"));
    }

    #[tokio::test]
    async fn what_goes_on_behind_it_is_not_waited_for() {
        let folder = tempfile::tempdir().unwrap();
        // The child outlives the call, whatever that takes: it ends with the folder.
        let line = format!("while test -d '{}'; do sleep 0.1; done & exit 0", folder.path().display());
        assert_eq!(run(&line, LONG).await, Ok(()));
    }
}

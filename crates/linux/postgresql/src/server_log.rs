//! Passes the server's log on, and finds in it why the server has exited.

use crate::data_directory::read_if_present;
use std::collections::VecDeque;
use std::fs::File;
use std::io::{BufRead, BufReader, PipeReader, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use tokio::sync::watch;

const KEPT_LINES: usize = 200;
const KEPT_BYTES: u64 = 32 << 10;
/// These errors end one session, and say nothing about the server.
const CLIENT_ERRORS: [&str; 5] = [
    "the database system is",
    "no pg_hba.conf entry",
    "password authentication failed",
    "terminating ",
    "connection to client lost",
];

pub(crate) type Lines = VecDeque<String>;

/// Runs on a thread of its own, because the server blocks when nobody reads its log.
pub(crate) fn forward(log: PipeReader, latest: &watch::Sender<Lines>) {
    for line in BufReader::new(log).split(b'\n').map_while(std::io::Result::ok) {
        let line = String::from_utf8_lossy(&line).into_owned();
        eprintln!("{line}");
        if error_of(&line).is_some() || crashed_process(&line).is_some() {
            latest.send_modify(|lines| {
                lines.push_back(line);
                lines.drain(..lines.len().saturating_sub(KEPT_LINES));
            });
        }
    }
}

/// Returns the file of this format to which `logging_collector` writes, if it is on.
fn collector_file(data: &Path, format: &str) -> Option<PathBuf> {
    let list = read_if_present(&data.join("current_logfiles")).ok()?;
    Some(data.join(list.lines().find(|line| line.starts_with(format))?.split_once(' ')?.1))
}

/// Returns the directory of those files if it is one of their own in the data directory.
pub(crate) fn collector_directory(data: &Path) -> Option<PathBuf> {
    let directory = collector_file(data, "")?.parent()?.to_owned();
    (directory.parent() == Some(data) && directory.file_name().is_some() && !directory.is_symlink())
        .then_some(directory)
}

/// Returns the end of the collector's log.
pub(crate) fn read_collected(data: &Path) -> Option<Lines> {
    let mut file = File::open(collector_file(data, "stderr")?).ok()?;
    file.seek(SeekFrom::Start(file.metadata().ok()?.len().saturating_sub(KEPT_BYTES))).ok()?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    // The file may also have the log of earlier starts.
    Some(text.rsplit("starting PostgreSQL").next()?.lines().map(String::from).collect())
}

fn error_of(line: &str) -> Option<&str> {
    let (_, error) = line.split_once("FATAL:").or(line.split_once("PANIC:"))?;
    Some(error.trim()).filter(|error| !CLIENT_ERRORS.iter().any(|start| error.starts_with(start)))
}

/// Returns the ID and the fate of a process whose exit the postmaster takes for a crash.
fn crashed_process(line: &str) -> Option<(&str, &str)> {
    let (_, report) = line.split_once("LOG:")?;
    let (name, rest) = report.split_once(" (PID ")?;
    let (pid, fate) = rest.split_once(") ")?;
    let is_crash = fate.starts_with("was terminated")
        || fate.starts_with("exited") && (!fate.ends_with(" code 1") || name.contains("startup"));
    is_crash.then_some((pid, report.trim()))
}

pub(crate) fn last_error(lines: &Lines) -> Option<&str> {
    lines.iter().rev().find_map(|line| error_of(line))
}

/// Returns the last words of the process that crashed first, or else what the postmaster says about it.
pub(crate) fn cause_of_exit(lines: &Lines) -> Option<&str> {
    let crash = lines.iter().enumerate().find_map(|(index, line)| Some((index, crashed_process(line)?)));
    let Some((index, (pid, report))) = crash else { return last_error(lines) };
    // `log_line_prefix` may lack the process ID. A process that exits or aborts has just logged why.
    let has_last_words = !report.contains("by signal") || report.contains("by signal 6");
    let mut before = lines.range(..index).rev();
    let own = before.clone().filter(|line| line.contains(&format!("[{pid}]"))).find_map(|line| error_of(line));
    own.or_else(|| before.find_map(|line| error_of(line)).filter(|_| has_last_words)).or(Some(report))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cause_of_exit_is_that_of_the_first_crash() {
        let killed = "server process (PID 9) was terminated by signal 9: Killed";
        for (log, cause) in [
            ("", None),
            ("[1] FATAL:  could not access file \"x\"", Some("could not access file \"x\"")),
            (
                "[4] FATAL:  no directory\n[8] FATAL:  no role\n[1] LOG:  startup process (PID 4) exited with exit code 1",
                Some("no directory"),
            ),
            (
                "PANIC:  disk full\nLOG:  checkpointer process (PID 3) was terminated by signal 6: Aborted\nFATAL:  later",
                Some("disk full"),
            ),
            (&format!("[8] FATAL:  no role\n[1] LOG:  {killed}"), Some(killed)),
            ("LOG:  background worker \"w\" (PID 5) exited with exit code 1\nFATAL:  terminating connection", None),
        ] {
            assert_eq!(cause_of_exit(&log.lines().map(String::from).collect()), cause, "{log}");
        }
    }
}

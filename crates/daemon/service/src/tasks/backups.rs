//! Automatic backups: every node keeps one file for each of the last days, and keeps that of today up to date.

use crate::api_handle::ClientApi;
use cluster_state::State;
use model::{Refusal, Win32Code, shell_word};
use os::Durability::Durable;
use proto::backup::{Backup, encode_backup};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};
use tokio::time::{Instant, sleep};

const DIRECTORY: &str = "backups";
const EXTENSION: &str = "backup";
const FILES_KEPT: usize = 14;
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// Interval for what is no event, such as the data of applications.
const REFRESH_INTERVAL: Duration = Duration::from_secs(3_600);
/// The pause after a backup is this many times as long as the backup took, so a large one leaves the disk to the log.
const PAUSE_FACTOR: u32 = 200;
/// A backup leaves this much free, and room for the next snapshot.
const LOG_BYTES: u64 = 16 << 20;

pub fn encode(state: &State) -> Vec<u8> {
    let (cluster, hive) = (&state.config().cluster, state.hive().clone());
    encode_backup(&Backup {
        cluster_name: cluster.name.clone(),
        instance: cluster.instance,
        index: state.index(),
        taken: state.wall(),
        hive,
    })
}

/// Writes backups until the service exits.
pub async fn watch(api: ClientApi) {
    let mut last: Option<(u64, Instant)> = None;
    loop {
        sleep(POLL_INTERVAL).await;
        let state = api.router.latest.get().state.clone();
        let is_current = last.is_some_and(|(event, at)| event == state.next_event() && at.elapsed() < REFRESH_INTERVAL);
        // A node that is still catching up would replace a backup with an older one.
        if is_current || !api.is_member(&state) {
            continue;
        }
        let (directory, started) = (api.settings.state_dir.join(DIRECTORY), Instant::now());
        last = Some((state.next_event(), started));
        let name = format!("{}-{}", jiff::Timestamp::now().strftime("%Y-%m-%d"), state.config().cluster.instance);
        let stored = tokio::task::spawn_blocking(move || store(&directory, &name, &encode(&state))).await;
        // Only the exit of the service cancels a task.
        if stored.as_ref().is_err_and(|error| error.is_cancelled()) {
            return;
        }
        let error = stored.unwrap_or_else(|error| Err(io::Error::other(error))).err().map(|error| {
            format!(
                "the automatic backup cannot be written to {}: {error}",
                api.settings.state_dir.join(DIRECTORY).display()
            )
        });
        last = last.filter(|_| error.is_none());
        if api.last_validation.backup_error.send_replace(error.clone()) != error {
            error.inspect(|error| tracing::warn!("{error}"));
            *api.last_validation.time.lock().await = None;
        }
        sleep((started.elapsed() * PAUSE_FACTOR).min(REFRESH_INTERVAL)).await;
    }
}

/// Keeps what a restore is about to overwrite. `revert` undoes only the changes of the configuration.
pub async fn keep_before_restore(state_dir: &Path, state: State) -> Result<(), Refusal> {
    let name = format!("before-restore-{}-{:020}", jiff::Timestamp::now().strftime("%Y%m%dT%H%M%S"), state.index());
    let directory = state_dir.join(DIRECTORY);
    let next = format!("df {}", shell_word(&state_dir.to_string_lossy()));
    let stored = tokio::task::spawn_blocking(move || store(&directory, &name, &encode(&state))).await;
    stored.unwrap_or_else(|error| Err(io::Error::other(error))).map_err(|error| {
        let message = format!("The present state cannot be saved before the restore: {error}");
        Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next(next)
    })
}

/// Keeps the latest files whose names have the length of this one.
fn store(directory: &Path, name: &str, backup: &[u8]) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
    if os::file::free_bytes(directory)? < 2 * backup.len() as u64 + LOG_BYTES {
        return Err(io::Error::other("the log needs the room that is left on its disk"));
    }
    let newest = directory.join(name).with_extension(EXTENSION);
    os::file::replace(&newest, backup, 0o600, Durable)?;
    // Files that an administrator has put here have other names.
    let is_automatic =
        |path: &PathBuf| path.extension() == newest.extension() && path.as_os_str().len() == newest.as_os_str().len();
    let paths = fs::read_dir(directory)?.flatten().map(|entry| entry.path());
    let mut older: Vec<PathBuf> = paths.filter(|path| is_automatic(path) && *path != newest).collect();
    older.sort();
    older.iter().rev().skip(FILES_KEPT - 1).try_for_each(fs::remove_file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_oldest_automatic_backups_are_deleted() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("0-mine.backup"), "").unwrap();
        (10..30).for_each(|day| store(dir.path(), &format!("2026-01-{day}"), b"x").unwrap());
        let exists = |name| dir.path().join(name).with_extension(EXTENSION).exists();
        assert_eq!(["0-mine", "2026-01-15", "2026-01-16", "2026-01-29"].map(exists), [true, false, true, true]);
    }
}

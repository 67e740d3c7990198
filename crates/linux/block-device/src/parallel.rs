//! Sends a request to several disks or paths at once, so that a hung one delays no other. The thread of a hung one stays
//! blocked until the process exits.

use crate::Disk;
use crate::reservation::DeviceError;
use std::io;
use std::sync::Arc;
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

/// Selects how long to wait for answers.
#[derive(Clone, Copy)]
pub(crate) enum Wait {
    /// For all, but no longer than this.
    All(Duration),
    /// For all, but no longer than this after the first one that is not a failure of its path.
    AfterFirst(Duration),
    /// For the first one that is not a failure of its path. Each further request is sent only after this delay, or when
    /// the one before has failed.
    First(Duration),
}

/// Returns the result for each disk. It is an error for those that have not answered.
pub(crate) fn in_parallel<T: Send + 'static>(
    disks: &[Disk],
    wait: Wait,
    request: impl Fn(&Disk) -> Result<T, DeviceError> + Send + Sync + 'static,
) -> Vec<Result<T, DeviceError>> {
    let (request, (sender, receiver)) = (Arc::new(request), channel());
    let mut unsent = disks.iter().cloned().enumerate();
    let mut send_next = || {
        let Some((index, disk)) = unsent.next() else { return false };
        let (request, sender) = (Arc::clone(&request), sender.clone());
        // The receiver is gone if the caller has stopped waiting.
        thread::spawn(move || drop(sender.send((index, request(&disk)))));
        true
    };
    let no_answer = || Err(io::Error::new(io::ErrorKind::TimedOut, "it does not answer").into());
    let mut results: Vec<Result<T, DeviceError>> = disks.iter().map(|_| no_answer()).collect();
    let (mut deadline, mut missing) = (None, disks.len());
    while missing > 0 {
        match wait {
            Wait::First(delay) => deadline = send_next().then(|| Instant::now() + delay),
            Wait::All(timeout) => deadline = deadline.or(Some(Instant::now() + timeout)),
            Wait::AfterFirst(_) => {}
        }
        while !matches!(wait, Wait::First(_)) && send_next() {}
        let timeout = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(Instant::now()));
        let Ok((index, result)) = receiver.recv_timeout(timeout) else {
            if matches!(wait, Wait::First(_)) { continue } else { break }
        };
        let has_answered = is_answer(&result);
        (results[index], missing) = (result, missing - 1);
        match wait {
            Wait::First(_) if has_answered => break,
            Wait::AfterFirst(timeout) if has_answered => deadline = deadline.or(Some(Instant::now() + timeout)),
            _ => {}
        }
    }
    results
}

/// Returns true if the result is the disk's own, so that every other path would give it too.
pub(crate) fn is_answer<T>(result: &Result<T, DeviceError>) -> bool {
    !matches!(result, Err(DeviceError::Io(_) | DeviceError::Busy(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Duration = Duration::from_secs(3_600);

    fn answers(names: &[&str], wait: Wait) -> Vec<bool> {
        let disks: Vec<Disk> = names.iter().map(|name| Disk { name: (*name).into(), ..Disk::default() }).collect();
        let request = |disk: &Disk| match disk.name.as_str() {
            "hung" => loop {
                thread::park();
            },
            "failed" => Err(io::Error::other("lost").into()),
            _ => Ok(()),
        };
        in_parallel(&disks, wait, request).iter().map(Result::is_ok).collect()
    }

    #[test]
    fn hung_path_delays_no_other() {
        assert_eq!(answers(&["hung", "failed", "good"], Wait::First(Duration::ZERO)), [false, false, true]);
        assert_eq!(answers(&["hung", "failed", "good"], Wait::AfterFirst(Duration::ZERO)), [false, false, true]);
        assert_eq!(answers(&["hung"], Wait::All(Duration::ZERO)), [false]);
    }

    #[test]
    fn further_paths_are_used_only_when_needed() {
        assert_eq!(answers(&["failed", "good", "good"], Wait::First(LONG)), [false, true, false]);
        assert_eq!(answers(&["failed", "failed"], Wait::First(LONG)), [false, false]);
        assert_eq!(answers(&["good", "good"], Wait::AfterFirst(LONG)), [true, true]);
    }
}

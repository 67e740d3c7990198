//! Group commit: while the leader's disk is busy with earlier entries, requests wait for further ones, so that they share
//! one message and one sync on each follower.

use super::INPUT_BATCH_MAX;
use std::sync::mpsc::Receiver;
use std::time::{Duration, Instant};

/// Adds to a batch of requests for at most `delay`. Any other event ends the wait, including the end of the write.
pub(super) fn extend_batch<E>(
    batch: &mut Vec<E>,
    inbox: &Receiver<E>,
    is_request: impl Fn(&E) -> bool,
    delay: Duration,
) {
    if !batch.iter().all(&is_request) {
        return;
    }
    let deadline = Instant::now() + delay;
    while batch.len() < INPUT_BATCH_MAX
        && batch.last().is_some_and(&is_request)
        && let Ok(event) = inbox.recv_timeout(deadline.saturating_duration_since(Instant::now()))
    {
        batch.push(event);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::sync_channel;

    const LONG: Duration = Duration::from_secs(60);

    /// `r` is a request. Each later event arrives only when the batch asks for it.
    fn batch(first: &str, later: &str, delay: Duration) -> String {
        let ((sender, inbox), mut batch) = (sync_channel(0), Vec::from_iter(first.chars()));
        std::thread::scope(|scope| {
            scope.spawn(|| later.chars().try_for_each(|event| sender.send(event)));
            extend_batch(&mut batch, &inbox, |event| *event == 'r', delay);
            drop(inbox);
        });
        String::from_iter(batch)
    }

    #[test]
    fn requests_share_a_batch_until_the_write_ends() {
        assert_eq!(batch("r", "rrWr", LONG), "rrrW");
    }

    #[test]
    fn other_events_never_wait() {
        assert_eq!(batch("Wr", "rW", LONG), "Wr");
    }

    #[test]
    fn batch_is_limited_in_size_and_time() {
        assert_eq!(batch("r", &"r".repeat(2 * INPUT_BATCH_MAX), LONG).len(), INPUT_BATCH_MAX);
        assert_eq!(batch("r", "", Duration::from_millis(1)), "r");
    }
}

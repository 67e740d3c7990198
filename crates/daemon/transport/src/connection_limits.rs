//! Limits on open connections, per caller and in total. A caller over the limit is turned away before it costs
//! anything.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tonic::transport::server::Connected;

/// Minimum interval between warnings about rejected callers.
const WARN_INTERVAL: Duration = Duration::from_secs(60);

/// Counts open connections and enforces the limits. `K` identifies a caller.
pub struct ConnectionLimiter<K: Ord> {
    total_max: usize,
    per_caller_max: usize,
    counts: Mutex<OpenConnections<K>>,
}

struct OpenConnections<K> {
    total: usize,
    by_caller: BTreeMap<K, usize>,
    warned_at: Option<Instant>,
}

/// Permit for one connection, released on drop.
pub struct ConnectionPermit<K: Ord> {
    limiter: Arc<ConnectionLimiter<K>>,
    caller: K,
}

impl<K: Ord + Clone + std::fmt::Display> ConnectionLimiter<K> {
    pub fn new(total_max: usize, per_caller_max: usize) -> Arc<ConnectionLimiter<K>> {
        let counts = OpenConnections { total: 0, by_caller: BTreeMap::new(), warned_at: None };
        Arc::new(ConnectionLimiter { total_max, per_caller_max, counts: Mutex::new(counts) })
    }

    pub fn try_acquire(self: &Arc<ConnectionLimiter<K>>, caller: K) -> Option<ConnectionPermit<K>> {
        let mut counts = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        let open = counts.by_caller.get(&caller).copied().unwrap_or(0);
        if counts.total >= self.total_max || open >= self.per_caller_max {
            if counts.warned_at.is_none_or(|warned_at| warned_at.elapsed() > WARN_INTERVAL) {
                counts.warned_at = Some(Instant::now());
                tracing::warn!(
                    "{caller} has {open} connections open, of {} in total: new ones are rejected until others close",
                    counts.total
                );
            }
            return None;
        }
        counts.total += 1;
        counts.by_caller.insert(caller.clone(), open + 1);
        Some(ConnectionPermit { limiter: Arc::clone(self), caller })
    }
}

impl<K: Ord> Drop for ConnectionPermit<K> {
    fn drop(&mut self) {
        let mut counts = self.limiter.counts.lock().unwrap_or_else(PoisonError::into_inner);
        counts.total -= 1;
        let remaining = counts.by_caller.get_mut(&self.caller).map(|open| {
            *open -= 1;
            *open
        });
        if remaining == Some(0) {
            counts.by_caller.remove(&self.caller);
        }
    }
}

/// A connection together with its permit.
pub struct LimitedStream<S, K: Ord, I> {
    pub stream: S,
    /// What is known about the caller. The server attaches it to every request on the connection.
    pub caller: I,
    pub permit: ConnectionPermit<K>,
}

impl<S, K: Ord, I: Clone + Send + Sync + 'static> Connected for LimitedStream<S, K, I> {
    type ConnectInfo = I;

    fn connect_info(&self) -> I {
        self.caller.clone()
    }
}

impl<S: AsyncRead + Unpin, K: Ord + Unpin, I: Unpin> AsyncRead for LimitedStream<S, K, I> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl<S: AsyncWrite + Unpin, K: Ord + Unpin, I: Unpin> AsyncWrite for LimitedStream<S, K, I> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[std::io::IoSlice<'_>],
    ) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_apply_per_caller_and_in_total() {
        let limiter = ConnectionLimiter::new(5, 3);
        let greedy: Vec<_> = (0..10).filter_map(|_| limiter.try_acquire("greedy")).collect();
        assert_eq!(greedy.len(), 3);
        let others = [limiter.try_acquire("a"), limiter.try_acquire("b"), limiter.try_acquire("c")];
        assert_eq!(others.iter().map(Option::is_some).collect::<Vec<_>>(), [true, true, false]);
        drop(greedy);
        assert!(limiter.try_acquire("c").is_some() && limiter.try_acquire("greedy").is_some());
        drop(others);
        let remaining = limiter.counts.lock().expect("no test panics with it");
        assert_eq!((remaining.total, remaining.by_caller.len()), (0, 0));
    }
}

//! Places for connections: one caller has so many, and all together. A caller that finds none is sent away before it costs anything.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tonic::transport::server::Connected;

/// Callers that are sent away are named once in this time.
const SAID_AGAIN: Duration = Duration::from_secs(60);

/// `K` says who a caller is.
pub struct Places<K: Ord> {
    all: usize,
    for_one: usize,
    taken: Mutex<Taken<K>>,
}

struct Taken<K> {
    all: usize,
    by: BTreeMap<K, usize>,
    said: Option<Instant>,
}

/// Free again when this is dropped.
pub struct Place<K: Ord> {
    of: Arc<Places<K>>,
    by: K,
}

impl<K: Ord + Clone + std::fmt::Display> Places<K> {
    pub fn new(all: usize, for_one: usize) -> Arc<Places<K>> {
        let taken = Taken { all: 0, by: BTreeMap::new(), said: None };
        Arc::new(Places { all, for_one, taken: Mutex::new(taken) })
    }

    pub fn take(self: &Arc<Places<K>>, by: K) -> Option<Place<K>> {
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        let open = taken.by.get(&by).copied().unwrap_or(0);
        if taken.all >= self.all || open >= self.for_one {
            if taken.said.is_none_or(|said| said.elapsed() > SAID_AGAIN) {
                taken.said = Some(Instant::now());
                tracing::warn!(
                    "{by} has {open} connections open, and all have {}: more are closed at once until others end",
                    taken.all
                );
            }
            return None;
        }
        taken.all += 1;
        taken.by.insert(by.clone(), open + 1);
        Some(Place { of: Arc::clone(self), by })
    }
}

impl<K: Ord> Drop for Place<K> {
    fn drop(&mut self) {
        let mut taken = self.of.taken.lock().unwrap_or_else(PoisonError::into_inner);
        taken.all -= 1;
        let left = taken.by.get_mut(&self.by).map(|open| {
            *open -= 1;
            *open
        });
        if left == Some(0) {
            taken.by.remove(&self.by);
        }
    }
}

/// A connection and its place.
pub struct Placed<S, K: Ord> {
    pub stream: S,
    pub place: Place<K>,
}

impl<S: Connected, K: Ord> Connected for Placed<S, K> {
    type ConnectInfo = S::ConnectInfo;

    fn connect_info(&self) -> S::ConnectInfo {
        self.stream.connect_info()
    }
}

impl<S: AsyncRead + Unpin, K: Ord + Unpin> AsyncRead for Placed<S, K> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl<S: AsyncWrite + Unpin, K: Ord + Unpin> AsyncWrite for Placed<S, K> {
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
    fn one_caller_leaves_places_for_others_and_gives_his_back() {
        let places = Places::new(5, 3);
        let greedy: Vec<_> = (0..10).filter_map(|_| places.take("greedy")).collect();
        assert_eq!(greedy.len(), 3);
        let others = [places.take("a"), places.take("b"), places.take("c")];
        assert_eq!(others.iter().map(Option::is_some).collect::<Vec<_>>(), [true, true, false]);
        drop(greedy);
        assert!(places.take("c").is_some() && places.take("greedy").is_some());
        drop(others);
        let left = places.taken.lock().expect("no test panics with it");
        assert_eq!((left.all, left.by.len()), (0, 0));
    }
}

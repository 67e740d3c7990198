//! Orders the programs that wait for a new subreaper, so that a group of high priority does not wait behind thousands of
//! others.

use std::cell::{Cell, RefCell};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;
use tokio::sync::oneshot;

/// Enough requests to keep the fork server busy.
const PERMITS: usize = 16;

/// A semaphore that serves the highest priority first, and equal priorities in the order of arrival.
#[derive(Default)]
pub(crate) struct SpawnQueue {
    taken: Cell<usize>,
    arrivals: Cell<u64>,
    waiting: RefCell<BTreeMap<Position, oneshot::Sender<Permit>>>,
}

type Position = (Reverse<u32>, u64);

pub(crate) struct Permit(Rc<SpawnQueue>);

impl SpawnQueue {
    pub(crate) async fn acquire(self: &Rc<Self>, priority: u32) -> Permit {
        if self.taken.get() < PERMITS {
            self.taken.update(|taken| taken + 1);
            return Permit(Rc::clone(self));
        }
        let (sender, receiver) = oneshot::channel();
        self.arrivals.update(|arrivals| arrivals + 1);
        self.waiting.borrow_mut().insert((Reverse(priority), self.arrivals.get()), sender);
        receiver.await.expect("only cancelled requests are dropped")
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let queue = &self.0;
        let next = std::iter::from_fn(|| queue.waiting.borrow_mut().pop_first()).find(|(_, it)| !it.is_closed());
        match next {
            Some((_, sender)) => drop(sender.send(Permit(Rc::clone(queue)))),
            None => queue.taken.update(|taken| taken - 1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::task::{Context, Poll, Waker};

    #[test]
    fn high_priority_overtakes_and_cancelled_requests_keep_no_permit() {
        let (queue, context) = (Rc::new(SpawnQueue::default()), &mut Context::from_waker(Waker::noop()));
        let request = |priority| Box::pin(queue.acquire(priority));
        let mut held = Vec::from_iter((0..PERMITS).map(|_| request(1).as_mut().poll(context)));
        assert!(held.iter().all(Poll::is_ready));
        let mut waiting = Vec::from([1, 1, 3, 4].map(request));
        assert!(waiting.iter_mut().all(|it| it.as_mut().poll(context).is_pending()));
        waiting.pop();
        for expected in [2, 0] {
            held.pop();
            let results = Vec::from_iter(waiting.iter_mut().map(|it| it.as_mut().poll(context)));
            assert_eq!(results.iter().position(Poll::is_ready), Some(expected));
            drop(waiting.remove(expected));
            held.extend(results.into_iter().filter(Poll::is_ready));
        }
        drop((held, waiting));
        assert_eq!(queue.taken.get(), 0);
    }
}

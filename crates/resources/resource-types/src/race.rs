//! Waits for the first of several futures.

use crate::Call;
use std::future::poll_fn;
use std::task::Poll;

/// Returns the result of the first call that completes, and drops the others.
pub(crate) async fn first_of<T>(mut calls: Vec<Call<'_, T>>) -> T {
    poll_fn(|context| {
        let completed = calls.iter_mut().find_map(|call| match call.as_mut().poll(context) {
            Poll::Ready(value) => Some(value),
            Poll::Pending => None,
        });
        completed.map_or(Poll::Pending, Poll::Ready)
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::pin::pin;
    use std::task::{Context, Waker};

    #[test]
    fn first_completed_call_wins() {
        let mut context = Context::from_waker(Waker::noop());
        let pending = || -> Call<'_, u8> { Box::pin(std::future::pending()) };
        let ready = |value| -> Call<'_, u8> { Box::pin(std::future::ready(value)) };
        assert_eq!(pin!(first_of(vec![pending(), ready(2), ready(3)])).poll(&mut context), Poll::Ready(2));
        assert_eq!(pin!(first_of(vec![pending(), pending()])).poll(&mut context), Poll::Pending);
    }
}

//! Limits on the size and rate of HTTP requests, each for one node. docs/http-api.md states them.

use super::response::HttpError;
use axum::body::{Body, Bytes, HttpBody, to_bytes};
use axum::http::StatusCode;
use model::{BootTime, Refusal, Win32Code};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

pub const BODY_BYTES_MAX: usize = 1 << 20;
/// Maximum size of the request line with the headers, and of a login.
pub(super) const HEAD_BYTES_MAX: usize = 64 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// For each account, and for each address whose requests have none.
pub const REQUESTS_PER_SECOND: u64 = 50;
pub const BURST: u64 = 200;
/// Requests in progress, including streams. Most of them occupy a thread.
pub(super) const OPEN_REQUESTS_MAX: usize = 128;
pub const OPEN_REQUESTS_PER_ACCOUNT: usize = 32;
/// For HTTP and HTTPS separately, so that other machines cannot lock out this one.
pub(super) const CONNECTIONS_MAX: usize = 256;
pub(super) const CONNECTIONS_PER_ADDRESS: usize = 64;

/// A token bucket for each caller, stored as the time at which it is full again.
#[derive(Default)]
pub(super) struct RateLimiter(Mutex<BTreeMap<String, BootTime>>);

impl RateLimiter {
    pub fn admit(&self, caller: String, now: BootTime) -> Result<(), HttpError> {
        const COST_MS: u64 = 1_000 / REQUESTS_PER_SECOND;
        let mut buckets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        buckets.retain(|_, full_at| *full_at > now);
        let full_at = buckets.entry(caller).or_insert(now);
        if full_at.plus_ms(COST_MS) > now.plus_ms(BURST * COST_MS) {
            return Err(too_many(format!("The limit is {REQUESTS_PER_SECOND} requests a second")));
        }
        *full_at = full_at.plus_ms(COST_MS);
        Ok(())
    }
}

pub(super) fn too_many(message: String) -> HttpError {
    HttpError::new(StatusCode::TOO_MANY_REQUESTS, Refusal::new(Win32Code::ERROR_BUSY, message + "; try again shortly"))
}

pub(super) async fn read_body(body: Body, bytes_max: usize) -> Result<Bytes, HttpError> {
    let error = |status, message| HttpError::new(status, Refusal::new(Win32Code::ERROR_INVALID_DATA, message));
    let too_large = || error(StatusCode::PAYLOAD_TOO_LARGE, format!("The request is larger than {bytes_max} bytes"));
    if body.size_hint().lower() > bytes_max as u64 {
        return Err(too_large());
    }
    let too_slow =
        |_| error(StatusCode::REQUEST_TIMEOUT, format!("The request was not complete after {BODY_TIMEOUT:?}"));
    tokio::time::timeout(BODY_TIMEOUT, to_bytes(body, bytes_max)).await.map_err(too_slow)?.map_err(|_| too_large())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_caller_gets_a_burst_and_then_the_rate() {
        let limiter = RateLimiter::default();
        let admitted = |caller: &str, ms| {
            (0..1_000).filter(|_| limiter.admit(caller.into(), BootTime(1).plus_ms(ms)).is_ok()).count() as u64
        };
        assert_eq!(admitted("a", 0), BURST);
        assert_eq!(admitted("b", 0), BURST);
        assert_eq!(admitted("a", 1_000), REQUESTS_PER_SECOND);
        assert_eq!(admitted("a", 60_000), BURST);
    }
}

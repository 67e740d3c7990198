//! The Idempotency-Key header: a repeated request gets the first response, and is not executed again.
//!
//! Keys are in the cluster database, because a retry may reach another node. Every reader sees that database, so a
//! record is named and encrypted with keys that are derived from the request's token.

use super::response::{HttpError, json_response};
use crate::router::Router;
use crate::secrets::random;
use crate::system::clock::wall_time;
use api::command::BatchStep;
use api::https::IDEMPOTENCY_KEYS;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::response::Response;
use model::hive::{self, join};
use model::{Refusal, Value, Win32Code};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::hmac;
use serde_json::{Value as Json, json};

const KEY_BYTES_MAX: usize = 255;
const RETENTION_MS: u64 = 24 * 3_600_000;
/// Beyond this number, the oldest record goes before its time.
const RECORDS_MAX: usize = 1_000;
const RESPONSE_BYTES_MAX: usize = 8 << 10;
/// The values of a record. It has no response until its request has ended.
const FINGERPRINT: &str = "Fingerprint";
const RESPONSE: &str = "Response";

pub(super) struct Key {
    path: String,
    fingerprint: Value,
    cipher: LessSafeKey,
}

impl Key {
    pub fn of(request: &Parts, body: &[u8]) -> Result<Option<Key>, HttpError> {
        let (Some(key), Some(token)) = (request.headers.get("idempotency-key"), request.headers.get(AUTHORIZATION))
        else {
            return Ok(None);
        };
        if !(1..=KEY_BYTES_MAX).contains(&key.len()) {
            return Err(invalid(
                StatusCode::BAD_REQUEST,
                format!("An Idempotency-Key has 1 to {KEY_BYTES_MAX} characters"),
            ));
        }
        let secret =
            hmac::Key::new(hmac::HMAC_SHA256, &[&token.as_bytes().to_ascii_lowercase(), key.as_bytes()].join(&b'\n'));
        let content = [format!("{} {}\n", request.method, request.uri).as_bytes(), body].concat();
        let cipher =
            UnboundKey::new(&CHACHA20_POLY1305, hmac::sign(&secret, b"cipher").as_ref()).expect("both have 32 bytes");
        Ok(Some(Key {
            path: join(IDEMPOTENCY_KEYS, &hex::encode(hmac::sign(&secret, b"name"))),
            fingerprint: Value::Sz(hex::encode(hmac::sign(&secret, &content))),
            cipher: LessSafeKey::new(cipher),
        }))
    }

    pub async fn execute_once(
        self,
        router: Router,
        handler: impl Future<Output = Response> + Send + 'static,
    ) -> Result<Response, HttpError> {
        // A task of its own records the response even if the client has gone, which is when it will retry.
        let task = tokio::spawn(async move {
            if let Some(earlier) = self.claim(&router).await? {
                return Ok(earlier);
            }
            let (head, body) = handler.await.into_parts();
            let body = to_bytes(body, usize::MAX).await.map_err(|_| outcome_unknown())?;
            if let Err(refusal) = router.batch(self.steps_to_record(head.status, &body)).await {
                tracing::warn!("the response for an idempotency key was not recorded: {}", refusal.message);
            }
            Ok(Response::from_parts(head, Body::from(body)))
        });
        task.await.map_err(|_| outcome_unknown())?
    }

    /// Creates the record, or returns the response that it has.
    async fn claim(&self, router: &Router) -> Result<Option<Response>, HttpError> {
        // Without the database, nobody knows whether an earlier attempt was executed.
        let unavailable = |refusal| HttpError { status: StatusCode::SERVICE_UNAVAILABLE, refusal, outcome: "unknown" };
        loop {
            let published = router.read().await.map_err(unavailable)?;
            let hive = published.state.hive();
            if let Some(record) = hive.key(&self.path) {
                return self.replay(record).map(Some);
            }
            let mut steps =
                hive.key(IDEMPOTENCY_KEYS).map(|all| steps_to_prune(all, wall_time().0)).unwrap_or_default();
            steps.extend([
                BatchStep::KeyNotExists { path: self.path.clone() },
                BatchStep::CreateKey { path: self.path.clone() },
                BatchStep::SetValue { name: FINGERPRINT.into(), value: self.fingerprint.clone() },
            ]);
            match router.batch(steps).await {
                Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {}
                result => return result.map(|()| None).map_err(unavailable),
            }
        }
    }

    fn replay(&self, record: &hive::Key) -> Result<Response, HttpError> {
        if record.value(FINGERPRINT) != Some(&self.fingerprint) {
            return Err(invalid(
                StatusCode::UNPROCESSABLE_ENTITY,
                "This Idempotency-Key was used for another request".into(),
            ));
        }
        let mut response = record.value(RESPONSE).and_then(|sealed| self.unseal(sealed)).ok_or_else(outcome_unknown)?;
        response.headers_mut().insert("idempotent-replayed", HeaderValue::from_static("true"));
        Ok(response)
    }

    fn steps_to_record(&self, status: StatusCode, body: &Bytes) -> Vec<BatchStep> {
        let (path, parsed) = (self.path.clone(), serde_json::from_slice::<Json>(body).unwrap_or_default());
        // A refusal has changed nothing, so the request may be tried again.
        if parsed["outcome"] == "refused" {
            return vec![BatchStep::DeleteKey { path }];
        }
        let value = match body.len() {
            0..=RESPONSE_BYTES_MAX => self.seal(status, body),
            _ => self.seal(status, summary(&parsed).to_string().as_bytes()),
        };
        vec![
            BatchStep::KeyExists { path: path.clone() },
            BatchStep::CreateKey { path },
            BatchStep::SetValue { name: RESPONSE.into(), value },
        ]
    }

    fn seal(&self, status: StatusCode, body: &[u8]) -> Value {
        let (nonce, mut data) = (random::<NONCE_LEN>(), [status.as_str().as_bytes(), body].concat());
        self.cipher
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut data)
            .expect("the body is small");
        Value::Binary([&nonce[..], &data].concat().into())
    }

    fn unseal(&self, sealed: &Value) -> Option<Response> {
        let Value::Binary(sealed) = sealed else { return None };
        let (nonce, mut data) = sealed.split_first_chunk().map(|(nonce, data)| (*nonce, data.to_vec()))?;
        let (status, body) = self
            .cipher
            .open_in_place(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut data)
            .ok()?
            .split_at_checked(3)?;
        Some(json_response(StatusCode::from_bytes(status).ok()?, body.to_vec()))
    }
}

/// Returns what is kept of a response that is too large.
fn summary(response: &Json) -> Json {
    let code = Win32Code(response["code"].as_u64().unwrap_or_default() as u32);
    let message = "This request was executed before; its response was too large to keep";
    json!({ "code": code.number(), "name": code.name(), "message": message, "next": "quorate history", "outcome": response["outcome"] })
}

/// Deletes the records that have expired, and makes room for one more.
fn steps_to_prune(all: &hive::Key, now_ms: u64) -> Vec<BatchStep> {
    let mut records: Vec<&hive::Key> = all.subkeys().collect();
    records.sort_by_key(|record| record.last_write());
    let expired = records.partition_point(|record| record.last_write().0 + RETENTION_MS < now_ms);
    let excess = (records.len() + 1).saturating_sub(RECORDS_MAX);
    let paths = records[..expired.max(excess)].iter().map(|record| join(IDEMPOTENCY_KEYS, record.name()));
    paths.flat_map(|path| [BatchStep::KeyExists { path: path.clone() }, BatchStep::DeleteKey { path }]).collect()
}

fn invalid(status: StatusCode, message: String) -> HttpError {
    HttpError::new(status, Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message))
}

fn outcome_unknown() -> HttpError {
    let message = "The first request with this Idempotency-Key is still in progress, or was interrupted";
    let refusal = Refusal::new(Win32Code::ERROR_IO_PENDING, message).next("quorate events");
    HttpError { status: StatusCode::CONFLICT, refusal, outcome: "unknown" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Hive, WallTime};

    #[test]
    fn oldest_and_expired_records_are_pruned() {
        let mut hive = Hive::new(WallTime(0));
        for time in 0..RECORDS_MAX as u64 {
            hive.create_key(&join(IDEMPOTENCY_KEYS, &time.to_string()), WallTime(time)).unwrap();
        }
        let pruned = |now_ms| steps_to_prune(hive.key(IDEMPOTENCY_KEYS).unwrap(), now_ms).pop();
        assert_eq!(pruned(RETENTION_MS), Some(BatchStep::DeleteKey { path: join(IDEMPOTENCY_KEYS, "0") }));
        assert_eq!(pruned(RETENTION_MS + 20), Some(BatchStep::DeleteKey { path: join(IDEMPOTENCY_KEYS, "19") }));
    }
}

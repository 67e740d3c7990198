//! Ends a login before it expires. A login over HTTPS is valid on every node, so the cluster database records its end.

use super::auth::WebSession;
use super::response::HttpError;
use crate::router::Router;
use crate::system::clock::wall_time;
use api::https::LOGOUTS;
use axum::Extension;
use axum::http::StatusCode;
use model::{Hive, Refusal, Value, Win32Code};

/// A reader must not be able to fill the database. Beyond this number, all older logins of the account end too.
const LOGOUTS_PER_ACCOUNT: usize = 100;
const ATTEMPTS_MAX: usize = 5;

/// An account's logins are told apart by the time at which they expire.
#[derive(Clone)]
pub(super) struct Login {
    pub account: String,
    pub expires_ms: u64,
}

impl Login {
    pub(super) fn has_ended(&self, hive: &Hive) -> bool {
        let ended = expiry_times(hive.value(LOGOUTS, &self.account));
        ended.contains(&self.expires_ms) || ended.len() >= LOGOUTS_PER_ACCOUNT && self.expires_ms < ended[0]
    }

    async fn end(&self, router: &Router) -> Result<(), Refusal> {
        let stored = router.read().await?.state.hive().value(LOGOUTS, &self.account).cloned();
        let mut ended = expiry_times(stored.as_ref());
        ended.retain(|at| *at > wall_time().0);
        ended.push(self.expires_ms);
        ended.sort_unstable();
        ended.drain(..ended.len().saturating_sub(LOGOUTS_PER_ACCOUNT));
        let value = Value::MultiSz(ended.iter().map(u64::to_string).collect());
        router.replace_value(LOGOUTS, &self.account, stored, value).await?;
        // This node has to know before it answers.
        router.read().await.map(drop)
    }
}

fn expiry_times(stored: Option<&Value>) -> Vec<u64> {
    stored.into_iter().flat_map(Value::texts).filter_map(|text| text.parse().ok()).collect()
}

/// A request with a bearer token has no login, and so nothing to end.
pub(super) async fn handle(Extension(session): Extension<WebSession>) -> Result<StatusCode, HttpError> {
    let Some(login) = &session.login else { return Ok(StatusCode::NO_CONTENT) };
    let mut attempts = 1..ATTEMPTS_MAX;
    loop {
        match login.end(session.router()).await {
            Ok(()) => return Ok(StatusCode::NO_CONTENT),
            Err(refusal)
                if refusal.code == Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED
                    && attempts.next().is_some() => {}
            Err(refusal) => return Err(HttpError::new(StatusCode::SERVICE_UNAVAILABLE, refusal)),
        }
    }
}

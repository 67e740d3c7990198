//! Identifies the user of each request, by a bearer token or by a session's signature
//! (docs/decisions/0021-web-console.md). The console and the HTTP API are implemented elsewhere, and use the client API
//! with the rights of that user.

use super::limits::{self, BODY_BYTES_MAX, OPEN_REQUESTS_MAX, OPEN_REQUESTS_PER_ACCOUNT, RateLimiter};
use super::logout::{self, Login};
use super::response::HttpError;
use super::{RemoteAddr, idempotency, login, origin};
use crate::access::local_connector::LocalConnector;
use crate::access::{Access, Principal, REVOCATION_POLL_INTERVAL};
use crate::api_handle::ClientApi;
use crate::system::clock::{boot_time, wall_time};
use crate::web_login::sessions::{Sessions, expiry_of};
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use axum::routing::post;
use axum::{Extension, Router};
use model::security::access::Rights;
use model::{Refusal, Win32Code};
use std::net::IpAddr;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use transport::{ConnectionLimiter, ConnectionPermit};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scheme {
    Http,
    Https,
}

/// The authenticated user of a web request. The request counts as open until all clones are dropped.
#[derive(Clone)]
pub struct WebSession {
    auth: Arc<Authenticator>,
    principal: Principal,
    pub(super) login: Option<Login>,
    _permit: Arc<ConnectionPermit<String>>,
}

impl WebSession {
    /// Opens a connection to the client API with the user's rights.
    pub fn open(&self) -> std::io::Result<UnixStream> {
        self.auth.connector.open(self.principal.clone())
    }

    /// Returns the SID of the user's account.
    pub fn account(&self) -> String {
        self.principal.account()
    }

    pub fn require(&self, rights: Rights) -> Result<(), Refusal> {
        if self.login.as_ref().is_some_and(|login| self.auth.has_ended(login)) {
            return Err(login::log_in_again());
        }
        self.auth.access.check(&self.principal, rights).map(drop)
    }

    pub(super) fn router(&self) -> &crate::router::Router {
        &self.auth.api.router
    }

    /// Resolves when the user has lost these rights, or has logged out. The client API knows nothing of the latter.
    pub async fn revoked(&self, rights: Rights) -> Refusal {
        loop {
            match self.require(rights) {
                Ok(()) => tokio::time::sleep(REVOCATION_POLL_INTERVAL).await,
                Err(refusal) => return refusal,
            }
        }
    }
}

pub(super) struct Authenticator {
    pub api: ClientApi,
    pub access: Access,
    pub scheme: Scheme,
    pub sessions: Arc<Sessions>,
    pub rates: RateLimiter,
    open_requests: Arc<ConnectionLimiter<String>>,
    connector: LocalConnector,
}

pub(super) fn routes(api: &ClientApi, connector: LocalConnector, scheme: Scheme, sessions: Arc<Sessions>) -> Router {
    let (page, access) = (api.web.page.clone(), Access::new(api.router.clone()));
    let (rates, open_requests) =
        (RateLimiter::default(), ConnectionLimiter::new(OPEN_REQUESTS_MAX, OPEN_REQUESTS_PER_ACCOUNT));
    let auth = Arc::new(Authenticator { api: api.clone(), access, scheme, sessions, rates, open_requests, connector });
    let protected = page
        .protected
        .route("/logout", post(logout::handle))
        .route_layer(from_fn_with_state(auth.clone(), authenticate));
    page.files.merge(login::routes(auth.clone())).merge(protected).route_layer(from_fn_with_state(auth, origin::check))
}

async fn authenticate(
    State(auth): State<Arc<Authenticator>>,
    Extension(RemoteAddr(from)): Extension<RemoteAddr>,
    request: Request,
    next: Next,
) -> Result<Response, HttpError> {
    let (mut parts, body) = request.into_parts();
    let body = limits::read_body(body, BODY_BYTES_MAX).await?;
    let identified = auth.identify(&parts, &body, from);
    auth.rates.admit(
        identified.as_ref().map_or_else(|_| from.to_string(), |(principal, _)| principal.account()),
        boot_time(),
    )?;
    let (principal, login) = identified.map_err(|refusal| HttpError::new(StatusCode::UNAUTHORIZED, refusal))?;
    let permit = auth.open_requests.try_acquire(principal.account());
    let permit = permit.ok_or_else(|| limits::too_many("Too many requests and streams are open".into()))?;
    let session = WebSession { auth: auth.clone(), principal, login, _permit: Arc::new(permit) };
    // A key is recorded in the database, to which a reader must not add anything.
    let may_change = !parts.method.is_safe() && session.require(Rights::OPERATE).is_ok();
    let key = if may_change { idempotency::Key::of(&parts, &body)? } else { None };
    parts.extensions.insert(session);
    let handler = next.run(Request::from_parts(parts, Body::from(body)));
    match key {
        Some(key) => key.execute_once(auth.api.router.clone(), handler).await,
        None => Ok(handler.await),
    }
}

impl Authenticator {
    fn identify(&self, parts: &Parts, body: &[u8], address: IpAddr) -> Result<(Principal, Option<Login>), Refusal> {
        let denied = |message, next| Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next(next);
        let no_token =
            || denied("The request has no valid bearer token", "sudo quorate access token NAME read --bearer");
        let header = parts.headers.get(AUTHORIZATION).and_then(|header| header.to_str().ok());
        let (scheme, credentials) = header.and_then(|header| header.split_once(' ')).ok_or_else(no_token)?;
        let may_read = |principal: &Principal| self.access.check(principal, Rights::READ).is_ok();
        let (mut principal, login) = match scheme.to_ascii_lowercase().as_str() {
            "quorate" => {
                let signed = self.verify_signature(credentials, parts, body);
                let valid = signed.filter(|(principal, login)| may_read(principal) && !self.has_ended(login));
                valid.map(|(principal, login)| (principal, Some(login))).ok_or_else(login::log_in_again)?
            }
            "bearer" if self.scheme == Scheme::Https => {
                (login::holder_of(credentials).filter(may_read).ok_or_else(no_token)?, None)
            }
            "bearer" => {
                let message =
                    "Bearer tokens need HTTPS, because another user can listen on this port while the service is down";
                return Err(denied(message, "quorate web enable"));
            }
            _ => return Err(no_token()),
        };
        if let Principal::Remote { from, .. } = &mut principal {
            *from = Some(address).filter(|address| !address.is_loopback());
        }
        Ok((principal, login))
    }

    fn has_ended(&self, login: &Login) -> bool {
        login.has_ended(self.api.router.latest.get().state.hive())
    }

    fn verify_signature(&self, credentials: &str, parts: &Parts, body: &[u8]) -> Option<(Principal, Login)> {
        let (name, signature) = credentials.split_once(' ')?;
        let request_head = format!("{}\n{}\n", parts.method, parts.uri.path_and_query()?);
        let request = [request_head.as_bytes(), body].concat();
        let principal = self.sessions.verify_request(name, signature, &request, wall_time().0)?;
        let login = Login { account: principal.account(), expires_ms: expiry_of(name)? };
        Some((principal, login))
    }
}

//! Access control for the web page: only browsers on this machine, and only known users
//! (docs/decisions/0021-web-page.md). The page itself is implemented elsewhere, and uses the client API with the rights
//! of the logged-in user.

use super::RemoteAddr;
use crate::access::local_connector::LocalConnector;
use crate::access::{Access, Principal};
use crate::api_handle::ClientApi;
use crate::system::clock::{boot_time, wall_time};
use crate::web_login::sessions::SessionCredentials;
use crate::web_login::{Web, listen_address};
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{
    AUTHORIZATION, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, HeaderName, ORIGIN, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::{Extension, Router};
use model::security::access::Rights;
use model::security::sid::Account;
use model::{Refusal, Win32Code};
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde::Deserialize;
use serde_json::json;
use std::net::IpAddr;
use std::os::unix::net::UnixStream;
use std::sync::Arc;

/// Maximum size of a request body, which is a command line or a token file.
const BODY_BYTES_MAX: usize = 64 * 1024;
/// Scheme of the Authorization header.
const AUTH_SCHEME: &str = "Quorate ";
/// Content security policy: load everything from this service, and never run user-supplied content.
const CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; \
                      form-action 'none'; frame-ancestors 'none'";
const SECURITY_HEADERS: [(HeaderName, &str); 5] = [
    (CONTENT_SECURITY_POLICY, CSP),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    (REFERRER_POLICY, "no-referrer"),
    (CACHE_CONTROL, "no-cache"),
];

/// The authenticated user of a web request.
#[derive(Clone)]
pub struct WebSession {
    entrance: LocalConnector,
    principal: Principal,
}

impl WebSession {
    /// Opens a connection to the client API with the user's rights.
    pub fn open(&self) -> std::io::Result<UnixStream> {
        self.entrance.open(self.principal.clone())
    }

    /// Returns the SID of the user's account.
    pub fn account(&self) -> String {
        self.principal.account()
    }
}

struct Authenticator {
    web: Web,
    access: Access,
    entrance: LocalConnector,
}

pub(super) fn routes(api: &ClientApi, entrance: LocalConnector) -> Router {
    let (web, access) = (api.web.clone(), Access::new(api.router.clone()));
    let auth = Arc::new(Authenticator { web: web.clone(), access, entrance });
    let login =
        Router::new().route("/login", post(login)).route("/life", post(prove_identity)).with_state(auth.clone());
    let protected = web.page.protected.route_layer(from_fn_with_state(auth.clone(), require_signature));
    web.page.files.merge(login).merge(protected).route_layer(from_fn_with_state(auth, require_local))
}

/// Rejects requests from other machines, with foreign host names (DNS rebinding), or from other sites. Adds the
/// security headers to every response.
async fn require_local(
    State(auth): State<Arc<Authenticator>>,
    Extension(RemoteAddr(from)): Extension<RemoteAddr>,
    request: Request,
    next: Next,
) -> Response {
    let node = &auth.web.node_name;
    let mut response = if !from.ip().to_canonical().is_loopback() {
        let port = listen_address().map_or(0, |served| served.port());
        let text = format!(
            "The page of {node} is only for browsers on {node}, because its traffic would cross the network \
             unencrypted.\n\nFrom your machine: ssh -N -L {port}:127.0.0.1:{port} {node}\nand then, on {node}: \
             quorate web\n"
        );
        (StatusCode::FORBIDDEN, text).into_response()
    } else if !is_same_origin_loopback(request.headers()) {
        let text = "This page is served only at http://127.0.0.1 or http://localhost.\n";
        (StatusCode::MISDIRECTED_REQUEST, text).into_response()
    } else {
        next.run(request).await
    };
    for (name, value) in SECURITY_HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Returns true if Host is a loopback name and Origin, if present, matches it. Any port is accepted, since it may
/// belong to a tunnel.
fn is_same_origin_loopback(headers: &HeaderMap) -> bool {
    let text = |name| headers.get(name).map(|value: &HeaderValue| value.to_str().unwrap_or(""));
    let Some(host) = text(HOST) else { return false };
    let name = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |(name, _)| name);
    let is_origin = |origin: &str| origin.strip_prefix("http://") == Some(host);
    let is_loopback = |name: &str| name.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    (name == "localhost" || is_loopback(name)) && text(ORIGIN).is_none_or(is_origin)
}

async fn require_signature(State(auth): State<Arc<Authenticator>>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let Ok(body) = to_bytes(body, BODY_BYTES_MAX).await else {
        return StatusCode::PAYLOAD_TOO_LARGE.into_response();
    };
    let Some(principal) = auth.authenticate(&parts, &body) else {
        return refusal_response(StatusCode::UNAUTHORIZED, &log_in_again());
    };
    parts.extensions.insert(WebSession { entrance: auth.entrance.clone(), principal });
    next.run(Request::from_parts(parts, Body::from(body))).await
}

impl Authenticator {
    fn authenticate(&self, parts: &Parts, body: &[u8]) -> Option<Principal> {
        let header = parts.headers.get(AUTHORIZATION)?.to_str().ok()?;
        let (name, signature) = header.strip_prefix(AUTH_SCHEME)?.split_once(' ')?;
        let request_head = format!("{}\n{}\n", parts.method, parts.uri.path_and_query()?);
        self.web.sessions.verify_request(name, signature, &[request_head.as_bytes(), body].concat(), wall_time().0)
    }

    fn log_in(&self, request: &LoginRequest) -> Result<SessionCredentials, Refusal> {
        let principal = match request {
            LoginRequest { ticket: Some(ticket), .. } => {
                self.web.sessions.redeem(ticket, boot_time()).ok_or_else(|| {
                    let message = "This link was used before, or is older than ten minutes";
                    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate web")
                })?
            }
            LoginRequest { token: Some(file), .. } => {
                let key = parse_token(file).ok_or_else(|| {
                    let message = "This text has no token in the format that quorate access token prints";
                    Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("sudo quorate access token NAME read")
                })?;
                Principal::Remote { key: Some(Account::of_key(&key)), from: None }
            }
            LoginRequest { .. } => return Err(log_in_again()),
        };
        self.access.check(&principal, Rights::READ)?;
        self.web.sessions.start_session(&principal, wall_time().0).ok_or_else(log_in_again)
    }
}

fn log_in_again() -> Refusal {
    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, "Your session is no longer valid").next("quorate web")
}

/// Returns the public key of the token in a cluster file or a PEM key file.
fn parse_token(file: &str) -> Option<[u8; 32]> {
    let words: Vec<&str> = file.trim_start_matches('\u{feff}').split_whitespace().collect();
    let named = words.windows(2).find(|pair| pair[0].eq_ignore_ascii_case("token")).map(|pair| pair[1]);
    let digits = named.or(words.first().filter(|_| words.len() == 1).copied());
    let seed = digits
        .and_then(|digits| hex::decode(digits).ok())
        .or_else(|| tls::seed_of_pem(file.as_bytes()).map(|seed| seed.to_vec()))?;
    Ed25519KeyPair::from_seed_unchecked(&seed).ok()?.public_key().as_ref().try_into().ok()
}

/// The body of a login request.
#[derive(Deserialize)]
struct LoginRequest {
    ticket: Option<String>,
    /// The content of a token file.
    token: Option<String>,
}

async fn login(State(auth): State<Arc<Authenticator>>, body: Bytes) -> Response {
    let request = serde_json::from_slice(&body).unwrap_or(LoginRequest { ticket: None, token: None });
    match auth.log_in(&request) {
        Ok(SessionCredentials { name, key }) => json_response(StatusCode::OK, &json!({ "name": name, "key": key })),
        Err(refusal) => refusal_response(StatusCode::FORBIDDEN, &refusal),
    }
}

#[derive(Deserialize)]
struct ChallengeRequest {
    name: String,
    nonce: String,
}

/// Proves the service's identity to a browser before the browser sends it any signed request.
async fn prove_identity(State(auth): State<Arc<Authenticator>>, body: Bytes) -> Response {
    let challenge: Option<ChallengeRequest> = serde_json::from_slice(&body).ok();
    let known = challenge.as_ref().and_then(|it| auth.web.sessions.prove_identity(&it.name, &it.nonce, wall_time().0));
    match known {
        Some((incarnation, proof)) => json_response(StatusCode::OK, &json!({ "life": incarnation, "proof": proof })),
        None => refusal_response(StatusCode::UNAUTHORIZED, &log_in_again()),
    }
}

fn json_response(status: StatusCode, value: &serde_json::Value) -> Response {
    (status, [(CONTENT_TYPE, "application/json")], value.to_string()).into_response()
}

/// Returns a refusal in the format of `quorate -o json`.
fn refusal_response(status: StatusCode, refusal: &Refusal) -> Response {
    let Refusal { code, message, next } = refusal;
    let (code, name) = (code.number(), code.name());
    json_response(
        status,
        &json!({ "code": code, "name": name, "message": message, "next": next, "outcome": "refused" }),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_same_origin_loopback_requests_are_accepted() {
        let request = |host: &str, origin: Option<&str>| {
            let headers = [(HOST, Some(host)), (ORIGIN, origin)].into_iter();
            is_same_origin_loopback(&headers.filter_map(|(name, value)| Some((name, value?.parse().ok()?))).collect())
        };
        for host in ["127.0.0.1:3345", "localhost:8080", "[::1]:3345", "localhost"] {
            assert!(request(host, None) && request(host, Some(&format!("http://{host}"))), "{host}");
            assert!(!request(host, Some("https://evil.example")) && !request(host, Some("null")), "{host}");
        }
        for host in ["", "evil.example:3345", "127.0.0.1.evil.example", "10.0.0.1:3345", "localhost:80:80"] {
            assert!(!request(host, None), "{host}");
        }
        assert!(!is_same_origin_loopback(&HeaderMap::new()));
    }

    #[test]
    fn token_is_parsed_despite_bom_crlf_and_case() {
        let seed = "07".repeat(32);
        let key = parse_token(&seed).expect("a key");
        let file = format!(
            "\u{feff}# Cluster lab, for ada\r\n# This is a secret: it gives access to the cluster.\r\ntoken {seed}\r\nn1:3343 {}\r\n",
            "01".repeat(32)
        );
        assert_eq!(parse_token(&file), Some(key));
        assert_eq!(parse_token(&file.to_uppercase()), Some(key));
        for text in ["", "token", "token key.pem", &file[..60], &seed[2..]] {
            assert_eq!(parse_token(text), None, "{text}");
        }
    }
}

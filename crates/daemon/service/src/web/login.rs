//! The login of a browser, with a ticket or a token, and the proof of identity that it asks of the service.

use super::RemoteAddr;
use super::auth::{Authenticator, Scheme};
use super::limits::{HEAD_BYTES_MAX, read_body};
use super::response::{HttpError, json_response};
use crate::access::Principal;
use crate::system::clock::{boot_time, wall_time};
use crate::web_login::sessions::{SessionCredentials, SessionUser};
use crate::web_login::tickets::issuer_of;
use axum::body::Body;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use axum::routing::post;
use axum::{Extension, Router};
use model::security::access::Rights;
use model::security::sid::Account;
use model::{Refusal, Win32Code};
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const ISSUER_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn routes(auth: Arc<Authenticator>) -> Router {
    Router::new().route("/login", post(login)).route("/life", post(prove_identity)).with_state(auth)
}

#[derive(Deserialize, Default)]
struct LoginRequest {
    ticket: Option<String>,
    /// The content of a token file.
    token: Option<String>,
}

async fn login(
    State(auth): State<Arc<Authenticator>>,
    Extension(RemoteAddr(from)): Extension<RemoteAddr>,
    body: Body,
) -> Result<Response, HttpError> {
    auth.rates.admit(from.to_string(), boot_time())?;
    let request = serde_json::from_slice(&read_body(body, HEAD_BYTES_MAX).await?).unwrap_or_default();
    let SessionCredentials { name, key } =
        start_session(&auth, request).await.map_err(|refusal| HttpError::new(StatusCode::FORBIDDEN, refusal))?;
    Ok(json_response(StatusCode::OK, json!({ "name": name, "key": key }).to_string()))
}

async fn start_session(auth: &Authenticator, request: LoginRequest) -> Result<SessionCredentials, Refusal> {
    let principal = match request {
        LoginRequest { ticket: Some(ticket), .. } => redeem(auth, ticket).await?.into_principal(),
        LoginRequest { token: Some(file), .. } => holder_of(&file).ok_or_else(|| {
            let message = "This text has no token in the format that quorate access token prints";
            Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("sudo quorate access token NAME read")
        })?,
        LoginRequest { .. } => return Err(log_in_again()),
    };
    auth.access.check(&principal, Rights::READ)?;
    auth.sessions.start_session(&principal, wall_time().0).ok_or_else(log_in_again)
}

/// Over HTTPS, the cluster's address may lead to another node than the one that has issued the ticket.
async fn redeem(auth: &Authenticator, ticket: String) -> Result<SessionUser, Refusal> {
    let denied = |message| Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate web");
    let user = match issuer_of(&ticket).filter(|issuer| *issuer != auth.api.me() && auth.scheme == Scheme::Https) {
        None => auth.api.web.tickets.redeem(&ticket, boot_time()),
        Some(issuer) => match timeout(ISSUER_TIMEOUT, auth.api.router.links.redeem_ticket(issuer, ticket)).await {
            Ok(Ok(user)) => user.parse().ok(),
            _ => return Err(denied("The node that made this link does not answer")),
        },
    };
    user.ok_or_else(|| denied("This link was used before, or is older than ten minutes"))
}

pub(super) fn holder_of(token: &str) -> Option<Principal> {
    Some(Principal::Remote { key: Some(Account::of_key(&parse_token(token)?)), from: None })
}

pub(super) fn log_in_again() -> Refusal {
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

#[derive(Deserialize)]
struct ChallengeRequest {
    name: String,
    nonce: String,
}

/// Proves the service's identity to a browser before the browser sends it any signed request.
async fn prove_identity(State(auth): State<Arc<Authenticator>>, body: Body) -> Result<Response, HttpError> {
    let challenge: Option<ChallengeRequest> = serde_json::from_slice(&read_body(body, HEAD_BYTES_MAX).await?).ok();
    let known = challenge.as_ref().and_then(|it| auth.sessions.prove_identity(&it.name, &it.nonce, wall_time().0));
    let (incarnation, proof) = known.ok_or_else(|| HttpError::new(StatusCode::UNAUTHORIZED, log_in_again()))?;
    Ok(json_response(StatusCode::OK, json!({ "life": incarnation, "proof": proof }).to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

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

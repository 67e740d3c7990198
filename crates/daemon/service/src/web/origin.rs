//! Keeps other sites, and on plain HTTP other machines, away from the web console (docs/decisions/0021-web-console.md).

use super::RemoteAddr;
use super::auth::{Authenticator, Scheme};
use crate::web_login::listen_address;
use axum::Extension;
use axum::extract::{Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, HOST, HeaderName, ORIGIN, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
    X_FRAME_OPTIONS,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use std::net::IpAddr;
use std::sync::Arc;

/// Content security policy: load everything from this service, and never run user-supplied content.
const CSP: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; \
                      form-action 'none'; frame-ancestors 'none'";
const SECURITY_HEADERS: [(HeaderName, &str); 5] = [
    (CONTENT_SECURITY_POLICY, CSP),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    (REFERRER_POLICY, "no-referrer"),
    (CACHE_CONTROL, "no-store"),
];

/// Also adds the security headers to every response. Over HTTPS, the certificate rules out DNS rebinding, and another
/// site has no credentials to send, because there are no cookies.
pub(super) async fn check(
    State(auth): State<Arc<Authenticator>>,
    Extension(RemoteAddr(from)): Extension<RemoteAddr>,
    request: Request,
    next: Next,
) -> Response {
    let mut response = match auth.scheme {
        Scheme::Http if !from.is_loopback() => {
            let (node, port) = (&auth.api.web.node_name, listen_address().map_or(0, |served| served.port()));
            let text = format!(
                "The page of {node} is only for browsers on {node}, because its traffic would cross the network \
                 unencrypted.\n\nTo turn on HTTPS, run on {node}: quorate web enable\n\nOr, from your machine: \
                 ssh -N -L {port}:127.0.0.1:{port} {node}\nand then, on {node}: quorate web\n"
            );
            (StatusCode::FORBIDDEN, text).into_response()
        }
        Scheme::Http if !is_same_origin_loopback(request.headers()) => {
            let text = "This page is served only at http://127.0.0.1 or http://localhost.\n";
            (StatusCode::MISDIRECTED_REQUEST, text).into_response()
        }
        _ => next.run(request).await,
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
}

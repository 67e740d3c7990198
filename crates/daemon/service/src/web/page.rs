//! Who gets to the web page: browsers of this machine, and only known users (docs/decisions/0026-web-page.md). The page itself is made elsewhere; it
//! uses the client API with the rights of its visitor.

use super::visitors::{Pass, Visitors};
use super::{Peer, served_at};
use crate::access::{Access, Who};
use crate::api::ClientApi;
use crate::clock::{boot_time, wall_time};
use crate::entrance::Entrance;
use crate::vault::{NodeSecret, random};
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
use model::{Refusal, Win32Code, from_hex};
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde::Deserialize;
use serde_json::json;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::net::UnixStream;
use std::sync::Arc;

/// A command line, or the file of a token.
const BODY_BYTES_MAX: usize = 64 * 1024;
/// Before the names in the header of a request.
const SCHEME: &str = "Quorate ";
/// Everything comes from this service, and nothing of what users have written is ever run.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; \
                      form-action 'none'; frame-ancestors 'none'";
const HEADERS: [(HeaderName, &str); 5] = [
    (CONTENT_SECURITY_POLICY, POLICY),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    (REFERRER_POLICY, "no-referrer"),
    (CACHE_CONTROL, "no-cache"),
];

/// What is served of the page.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// Its files, for every visitor: nothing of the cluster is in them.
    pub files: Router,
    /// What it asks; each request has a [`Visit`].
    pub inside: Router,
}

/// A visit to the page.
#[derive(Clone)]
pub struct Visit {
    entrance: Entrance,
    who: Who,
}

impl Visit {
    /// A connection to the client API with the rights of the visitor.
    pub fn open(&self) -> std::io::Result<UnixStream> {
        self.entrance.open(self.who.clone())
    }

    /// The SID of the visitor's account.
    pub fn account(&self) -> String {
        self.who.account()
    }
}

/// The page of this node, and who may see it.
#[derive(Clone)]
pub struct Web {
    page: Page,
    visitors: Arc<Visitors>,
    node_name: Arc<str>,
}

impl Web {
    /// Without a secret of the node, a visit ends with this process.
    pub fn new(page: Page, secret: Option<&NodeSecret>, node_name: &str) -> Web {
        let secret = secret.map_or_else(random, NodeSecret::of_visitors);
        Web { page, visitors: Arc::new(Visitors::new(secret)), node_name: node_name.into() }
    }

    /// The URL that lets one browser of this machine in, as `who`.
    pub fn open(&self, who: &Who) -> Result<String, Refusal> {
        let refuse = |why: &str| {
            let message = format!("{} serves no page: {why}", self.node_name);
            Refusal::new(Win32Code::ERROR_SERVICE_NOT_ACTIVE, message).next("quorate node status")
        };
        let address = served_at().ok_or_else(|| refuse("web_listen in its settings is empty, or the port is taken"))?;
        let address = as_seen_from_here(address)
            .ok_or_else(|| refuse("web_listen in its settings is not on 127.0.0.1, where the page is served"))?;
        let unknown = || refuse("who calls over client_listen is not known");
        let ticket = self.visitors.ticket(who, boot_time()).ok_or_else(unknown)?;
        Ok(format!("http://{address}/#ticket={ticket}"))
    }
}

/// `None` when this machine reaches it by no address of loopback.
fn as_seen_from_here(served: SocketAddr) -> Option<SocketAddr> {
    let ip = match served.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    ip.is_loopback().then(|| SocketAddr::new(ip, served.port()))
}

struct Door {
    web: Web,
    access: Access,
    entrance: Entrance,
}

pub(super) fn routes(api: &ClientApi, entrance: Entrance) -> Router {
    let (web, access) = (api.web.clone(), Access::new(api.router.clone()));
    let door = Arc::new(Door { web: web.clone(), access, entrance });
    let login = Router::new().route("/login", post(login)).route("/life", post(introduce)).with_state(door.clone());
    let inside = web.page.inside.route_layer(from_fn_with_state(door.clone(), only_signed));
    web.page.files.merge(login).merge(inside).route_layer(from_fn_with_state(door, only_from_here))
}

/// Refuses what comes from other machines, or from pages that are not ours: names that lead here (DNS rebinding), and requests across sites.
async fn only_from_here(
    State(door): State<Arc<Door>>,
    Extension(Peer(from)): Extension<Peer>,
    request: Request,
    next: Next,
) -> Response {
    let node = &door.web.node_name;
    let mut response = if !from.ip().to_canonical().is_loopback() {
        let port = served_at().map_or(0, |served| served.port());
        let said = format!(
            "The page of {node} is for browsers on {node} alone, because what it says would go over the network in the clear.\n\n\
             From your machine: ssh -N -L {port}:127.0.0.1:{port} {node}\nand then, on {node}: quorate web\n"
        );
        (StatusCode::FORBIDDEN, said).into_response()
    } else if !is_ours(request.headers()) {
        let said = "This page is at http://127.0.0.1 or http://localhost, and answers no other one.\n";
        (StatusCode::MISDIRECTED_REQUEST, said).into_response()
    } else {
        next.run(request).await
    };
    for (name, value) in HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

/// It is asked for by a name that only this machine has, and by no page of another one. The port may be that of a tunnel.
fn is_ours(headers: &HeaderMap) -> bool {
    let text = |name| headers.get(name).map(|value: &HeaderValue| value.to_str().unwrap_or(""));
    let Some(host) = text(HOST) else { return false };
    let name = host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |(name, _)| name);
    let is_origin = |origin: &str| origin.strip_prefix("http://") == Some(host);
    let is_here = |name: &str| name.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    (name == "localhost" || is_here(name)) && text(ORIGIN).is_none_or(is_origin)
}

async fn only_signed(State(door): State<Arc<Door>>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let Ok(body) = to_bytes(body, BODY_BYTES_MAX).await else {
        return StatusCode::PAYLOAD_TOO_LARGE.into_response();
    };
    let Some(who) = door.who_signed(&parts, &body) else {
        return refused(StatusCode::UNAUTHORIZED, &log_in_again());
    };
    parts.extensions.insert(Visit { entrance: door.entrance.clone(), who });
    next.run(Request::from_parts(parts, Body::from(body))).await
}

impl Door {
    fn who_signed(&self, parts: &Parts, body: &[u8]) -> Option<Who> {
        let said = parts.headers.get(AUTHORIZATION)?.to_str().ok()?;
        let (name, signature) = said.strip_prefix(SCHEME)?.split_once(' ')?;
        let asked = format!("{}\n{}\n", parts.method, parts.uri.path_and_query()?);
        self.web.visitors.who_signed(name, signature, &[asked.as_bytes(), body].concat(), wall_time().0)
    }

    fn let_in(&self, asked: &Asked) -> Result<Pass, Refusal> {
        let who = match asked {
            Asked { ticket: Some(ticket), .. } => self.web.visitors.redeem(ticket, boot_time()).ok_or_else(|| {
                let message = "This link was used before, or is older than ten minutes";
                Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("quorate web")
            })?,
            Asked { token: Some(file), .. } => {
                let key = token_in(file).ok_or_else(|| {
                    let message = "There is no token in this text, as quorate access token prints it";
                    Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("sudo quorate access token NAME read")
                })?;
                Who::Remote { key: Some(Account::of_key(&key)), from: None }
            }
            Asked { .. } => return Err(log_in_again()),
        };
        self.access.check(&who, Rights::READ)?;
        self.web.visitors.let_in(&who, wall_time().0).ok_or_else(log_in_again)
    }
}

fn log_in_again() -> Refusal {
    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, "This service does not know you any more").next("quorate web")
}

/// The public half of the key in the file of a cluster, or in that of a certificate.
fn token_in(file: &str) -> Option<[u8; 32]> {
    let words: Vec<&str> = file.trim_start_matches('\u{feff}').split_whitespace().collect();
    let named = words.windows(2).find(|pair| pair[0].eq_ignore_ascii_case("token")).map(|pair| pair[1]);
    let digits = named.or(words.first().filter(|_| words.len() == 1).copied());
    let seed = digits.and_then(from_hex).or_else(|| tls::seed_of_pem(file.as_bytes()).map(|seed| seed.to_vec()))?;
    Ed25519KeyPair::from_seed_unchecked(&seed).ok()?.public_key().as_ref().try_into().ok()
}

/// What a browser says to be let in.
#[derive(Deserialize)]
struct Asked {
    ticket: Option<String>,
    /// The text of the file.
    token: Option<String>,
}

async fn login(State(door): State<Arc<Door>>, body: Bytes) -> Response {
    let asked = serde_json::from_slice(&body).unwrap_or(Asked { ticket: None, token: None });
    match door.let_in(&asked) {
        Ok(Pass { name, key }) => answer(StatusCode::OK, &json!({ "name": name, "key": key })),
        Err(refusal) => refused(StatusCode::FORBIDDEN, &refusal),
    }
}

#[derive(Deserialize)]
struct Greeting {
    name: String,
    nonce: String,
}

/// The service proves who it is before a browser says anything to it.
async fn introduce(State(door): State<Arc<Door>>, body: Bytes) -> Response {
    let greeting: Option<Greeting> = serde_json::from_slice(&body).ok();
    let known = greeting.as_ref().and_then(|it| door.web.visitors.introduce(&it.name, &it.nonce, wall_time().0));
    match known {
        Some((life, proof)) => answer(StatusCode::OK, &json!({ "life": life, "proof": proof })),
        None => refused(StatusCode::UNAUTHORIZED, &log_in_again()),
    }
}

fn answer(status: StatusCode, value: &serde_json::Value) -> Response {
    (status, [(CONTENT_TYPE, "application/json")], value.to_string()).into_response()
}

/// As `quorate -o json` writes it.
fn refused(status: StatusCode, refusal: &Refusal) -> Response {
    let Refusal { code, message, next } = refusal;
    let (code, name) = (code.number(), code.name());
    answer(status, &json!({ "code": code, "name": name, "message": message, "next": next, "outcome": "refused" }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pages_of_this_machine_are_answered() {
        let asked = |host: &str, origin: Option<&str>| {
            let headers = [(HOST, Some(host)), (ORIGIN, origin)].into_iter();
            is_ours(&headers.filter_map(|(name, value)| Some((name, value?.parse().ok()?))).collect())
        };
        for host in ["127.0.0.1:3345", "localhost:8080", "[::1]:3345", "localhost"] {
            assert!(asked(host, None) && asked(host, Some(&format!("http://{host}"))), "{host}");
            assert!(!asked(host, Some("https://evil.example")) && !asked(host, Some("null")), "{host}");
        }
        for host in ["", "evil.example:3345", "127.0.0.1.evil.example", "10.0.0.1:3345", "localhost:80:80"] {
            assert!(!asked(host, None), "{host}");
        }
        assert!(!is_ours(&HeaderMap::new()));
    }

    #[test]
    fn the_page_is_where_a_browser_of_this_machine_finds_it() {
        let seen = |served: &str| as_seen_from_here(served.parse().expect("an address")).map(|seen| seen.to_string());
        assert_eq!(seen("0.0.0.0:3345").as_deref(), Some("127.0.0.1:3345"));
        assert_eq!(seen("[::]:3345").as_deref(), Some("[::1]:3345"));
        assert_eq!(seen("127.0.0.2:9").as_deref(), Some("127.0.0.2:9"));
        assert_eq!(seen("10.0.0.1:3345"), None);
    }

    #[test]
    fn a_token_is_found_however_its_file_was_saved() {
        let seed = "07".repeat(32);
        let key = token_in(&seed).expect("a key");
        let file = format!(
            "\u{feff}# Cluster lab, for ada\r\n# This is a secret: it gives access to the cluster.\r\ntoken {seed}\r\nn1:3343 {}\r\n",
            "01".repeat(32)
        );
        assert_eq!(token_in(&file), Some(key));
        assert_eq!(token_in(&file.to_uppercase()), Some(key));
        for text in ["", "token", "token key.pem", &file[..60], &seed[2..]] {
            assert_eq!(token_in(text), None, "{text}");
        }
    }
}

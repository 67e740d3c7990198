//! What a node serves over HTTP: metrics for Prometheus, whether it is well for load balancers, and the web page. On this machine alone, unless the
//! settings say otherwise.
//!
//! A service without its port runs as well as with it, so nothing here ends it.

mod health;
mod page;
mod visitors;

pub use page::{Page, Visit, Web};

use crate::api::ClientApi;
use crate::clock::boot_time;
use crate::entrance::Entrance;
use crate::metrics::{self, Whose};
use axum::Router;
use axum::extract::{Path, RawQuery, State};
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use bytes::Bytes;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use model::BootTime;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};
use tokio::time::sleep;
use tower::ServiceExt;

/// Further connections wait. Each open page keeps one.
const CONNECTIONS: usize = 256;
/// A connection on which no request has come within this time is closed.
const SILENCE_LIMIT: Duration = Duration::from_secs(60);
/// While another program has the port.
const LISTEN_AGAIN: Duration = Duration::from_secs(10);
/// When the system cannot take another connection.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);
/// However many scrape, a page is made once in this time.
const PAGE_LIFE_MS: u64 = 1_000;

/// Where this process serves, once it does.
static SERVED_AT: OnceLock<SocketAddr> = OnceLock::new();

pub fn served_at() -> Option<SocketAddr> {
    SERVED_AT.get().copied()
}

/// As long as the service runs.
pub async fn serve(api: ClientApi, entrance: Entrance) {
    let Some(address) = api.settings.web_address() else { return };
    let listener = listen(address).await;
    let (routes, places) = (routes(api, entrance), Arc::new(Semaphore::new(CONNECTIONS)));
    while let Ok(place) = places.clone().acquire_owned().await {
        match listener.accept().await {
            Ok((stream, from)) => drop(tokio::spawn(answer(stream, Peer(from), routes.clone(), place))),
            Err(error) => {
                tracing::warn!("a connection to {address} cannot be taken in: {error}");
                sleep(ACCEPT_AGAIN).await;
            }
        }
    }
}

async fn listen(address: SocketAddr) -> TcpListener {
    let mut said = false;
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => {
                if let Ok(address) = listener.local_addr() {
                    SERVED_AT.get_or_init(|| address);
                    tracing::info!("metrics are served at http://{address}/metrics, and the web page: quorate web");
                }
                return listener;
            }
            Err(error) if !said => {
                tracing::warn!(
                    "there are no metrics and no web page yet, because the service cannot listen on {address}: {error}; web_listen in the settings sets another port"
                );
                said = true;
            }
            Err(_) => {}
        }
        sleep(LISTEN_AGAIN).await;
    }
}

/// Where a request comes from.
#[derive(Clone, Copy)]
struct Peer(SocketAddr);

async fn answer(stream: TcpStream, from: Peer, routes: Router, place: OwnedSemaphorePermit) {
    let routes = routes.map_request(move |mut request: http::Request<Incoming>| {
        request.extensions_mut().insert(from);
        request
    });
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(SILENCE_LIMIT);
    // A client that has gone needs no answer.
    drop(server.serve_connection(TokioIo::new(stream), TowerToHyperService::new(routes)).await);
    drop(place);
}

#[derive(Clone)]
struct Served {
    api: ClientApi,
    /// Of all, and of this node's own.
    pages: Arc<[Mutex<Option<Scraped>>; 2]>,
}

/// The latest one.
struct Scraped {
    made: BootTime,
    text: Bytes,
}

fn routes(api: ClientApi, entrance: Entrance) -> Router {
    let page = page::routes(&api, entrance);
    let served = Served { api, pages: Arc::default() };
    let router = Router::new()
        .route("/metrics", get(metrics_page))
        .route("/health", get(node_health))
        .route("/health/{group}", get(group_health));
    router.with_state(served).merge(page)
}

/// `/metrics?own` leaves out groups and resources of other nodes.
async fn metrics_page(State(served): State<Served>, RawQuery(query): RawQuery) -> Response {
    let is_own = query.is_some_and(|query| query.split('&').any(|word| word == "own" || word == "own=1"));
    let mut page = served.pages[usize::from(is_own)].lock().await;
    let fresh =
        page.as_ref().filter(|page| boot_time() < page.made.plus_ms(PAGE_LIFE_MS)).map(|page| page.text.clone());
    let text = match fresh {
        Some(text) => text,
        None => {
            let api = served.api.clone();
            let whose = if is_own { Whose::Own(api.me()) } else { Whose::All };
            let made = tokio::task::spawn_blocking(move || metrics::page(&api, whose)).await;
            let Ok(text) = made.map(Bytes::from) else { return StatusCode::INTERNAL_SERVER_ERROR.into_response() };
            *page = Some(Scraped { made: boot_time(), text: text.clone() });
            text
        }
    };
    ([(CONTENT_TYPE, metrics::CONTENT_TYPE)], text).into_response()
}

async fn node_health(State(served): State<Served>) -> Response {
    said(health::of_node(&served.api))
}

async fn group_health(State(served): State<Served>, Path(group): Path<String>) -> Response {
    said(health::of_group(&served.api, &group))
}

fn said(health: Result<String, String>) -> Response {
    match health {
        Ok(text) => (StatusCode::OK, text + "\n").into_response(),
        Err(text) => (StatusCode::SERVICE_UNAVAILABLE, text + "\n").into_response(),
    }
}

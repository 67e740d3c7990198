//! The node's HTTP server: metrics for Prometheus, health checks for load balancers, and the web page. Listens on
//! loopback only, unless the settings say otherwise.
//!
//! The service works without this port, so no error here is fatal.

mod auth;
mod health;

pub use auth::WebSession;

use crate::access::local_connector::LocalConnector;
use crate::api_handle::ClientApi;
use crate::metrics::{self, MetricsScope};
use crate::system::clock::boot_time;
use crate::web_login::set_listen_address;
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
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};
use tokio::time::sleep;
use tower::ServiceExt;

/// Maximum number of connections; further ones wait. Each open page uses one.
const CONNECTIONS_MAX: usize = 256;
/// A connection that sends no request for this long is closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Retry interval while another program holds the port.
const BIND_RETRY_INTERVAL: Duration = Duration::from_secs(10);
/// Delay after a failed `accept`.
const ACCEPT_RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Lifetime of a cached metrics page, however many scrapers there are.
const METRICS_CACHE_TTL_MS: u64 = 1_000;

/// Serves HTTP until the service stops.
pub async fn serve(api: ClientApi, entrance: LocalConnector) {
    let Some(address) = api.settings.web_address() else { return };
    let listener = listen(address).await;
    let (routes, permits) = (routes(api, entrance), Arc::new(Semaphore::new(CONNECTIONS_MAX)));
    while let Ok(permit) = permits.clone().acquire_owned().await {
        match listener.accept().await {
            Ok((stream, from)) => {
                drop(tokio::spawn(serve_connection(stream, RemoteAddr(from), routes.clone(), permit)))
            }
            Err(error) => {
                tracing::warn!("cannot accept a connection on {address}: {error}");
                sleep(ACCEPT_RETRY_INTERVAL).await;
            }
        }
    }
}

async fn listen(address: SocketAddr) -> TcpListener {
    let mut warned = false;
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => {
                if let Ok(address) = listener.local_addr() {
                    set_listen_address(address);
                    tracing::info!("metrics are served at http://{address}/metrics, and the web page: quorate web");
                }
                return listener;
            }
            Err(error) if !warned => {
                tracing::warn!(
                    "there are no metrics and no web page yet, because the service cannot listen on {address}: {error}; web_listen in the settings sets another port"
                );
                warned = true;
            }
            Err(_) => {}
        }
        sleep(BIND_RETRY_INTERVAL).await;
    }
}

/// The remote address of a request.
#[derive(Clone, Copy)]
struct RemoteAddr(SocketAddr);

async fn serve_connection(stream: TcpStream, from: RemoteAddr, routes: Router, permit: OwnedSemaphorePermit) {
    let routes = routes.map_request(move |mut request: http::Request<Incoming>| {
        request.extensions_mut().insert(from);
        request
    });
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT);
    // Errors only mean that the client has gone.
    drop(server.serve_connection(TokioIo::new(stream), TowerToHyperService::new(routes)).await);
    drop(permit);
}

#[derive(Clone)]
struct HttpState {
    api: ClientApi,
    /// Cached pages for `/metrics` and `/metrics?own`.
    pages: Arc<[Mutex<Option<CachedMetrics>>; 2]>,
}

/// The most recently rendered metrics page.
struct CachedMetrics {
    rendered_at: BootTime,
    text: Bytes,
}

fn routes(api: ClientApi, entrance: LocalConnector) -> Router {
    let page = auth::routes(&api, entrance);
    let state = HttpState { api, pages: Arc::default() };
    let router = Router::new()
        .route("/metrics", get(metrics_page))
        .route("/health", get(node_health))
        .route("/health/{group}", get(group_health));
    router.with_state(state).merge(page)
}

/// Serves `/metrics`. With `?own`, the groups and resources of other nodes are omitted.
async fn metrics_page(State(state): State<HttpState>, RawQuery(query): RawQuery) -> Response {
    let is_own = query.is_some_and(|query| query.split('&').any(|word| word == "own" || word == "own=1"));
    let mut page = state.pages[usize::from(is_own)].lock().await;
    let fresh = page
        .as_ref()
        .filter(|page| boot_time() < page.rendered_at.plus_ms(METRICS_CACHE_TTL_MS))
        .map(|page| page.text.clone());
    let text = match fresh {
        Some(text) => text,
        None => {
            let api = state.api.clone();
            let scope = if is_own { MetricsScope::Own(api.me()) } else { MetricsScope::All };
            let rendered = tokio::task::spawn_blocking(move || metrics::page(&api, scope)).await;
            let Ok(text) = rendered.map(Bytes::from) else { return StatusCode::INTERNAL_SERVER_ERROR.into_response() };
            *page = Some(CachedMetrics { rendered_at: boot_time(), text: text.clone() });
            text
        }
    };
    ([(CONTENT_TYPE, metrics::CONTENT_TYPE)], text).into_response()
}

async fn node_health(State(state): State<HttpState>) -> Response {
    health_response(health::check_node(&state.api))
}

async fn group_health(State(state): State<HttpState>, Path(group): Path<String>) -> Response {
    health_response(health::check_group(&state.api, &group))
}

fn health_response(health: Result<String, health::Unhealthy>) -> Response {
    match health {
        Ok(text) => (StatusCode::OK, text + "\n").into_response(),
        Err(why) => (StatusCode::SERVICE_UNAVAILABLE, format!("{why}\n")).into_response(),
    }
}

//! The node's HTTP server: metrics for Prometheus, health checks for load balancers, and the web console. Listens on
//! loopback only, unless the settings say otherwise. [`https`] serves the console and the HTTP API to other machines.
//!
//! The service works without this port, so no error here is fatal.

mod auth;
pub mod certificates;
mod connection;
mod health;
mod https;
mod idempotency;
pub mod limits;
mod login;
mod logout;
mod name_constraints;
mod origin;
mod response;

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
use model::BootTime;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::time::sleep;

/// Retry interval while another program holds the port.
const BIND_RETRY_INTERVAL: Duration = Duration::from_secs(10);
/// Lifetime of a cached metrics page, however many scrapers there are.
const METRICS_CACHE_TTL_MS: u64 = 1_000;

/// Serves HTTP and HTTPS until the service stops.
pub async fn serve(api: ClientApi, connector: LocalConnector) {
    tokio::spawn(https::serve(api.clone(), connector.clone()));
    if let Some(address) = api.settings.web_address() {
        connection::accept_http(listen(address).await, routes(api, connector)).await;
    }
}

async fn listen(address: SocketAddr) -> TcpListener {
    let mut warned = false;
    loop {
        match connection::bind(address) {
            Ok(listener) => {
                if let Ok(address) = listener.local_addr() {
                    set_listen_address(address);
                    tracing::info!("metrics are served at http://{address}/metrics, and the web console: quorate web");
                }
                return listener;
            }
            Err(error) if !warned => {
                tracing::warn!(
                    "there are no metrics and no web console yet, because the service cannot listen on {address}: {error}; web_listen in the settings sets another port"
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
struct RemoteAddr(IpAddr);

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

fn routes(api: ClientApi, connector: LocalConnector) -> Router {
    let page = auth::routes(&api, connector, auth::Scheme::Http, api.web.sessions.clone());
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

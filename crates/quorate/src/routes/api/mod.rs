//! The HTTP API (docs/http-api.md). [`table`] gives a route to each command that is offered. Everything else follows
//! from the definition of that command: the [`parameter`]s, how a [`request`] is read, the [`openapi`]
//! description, and from that the forms of the console.

mod equivalent;
mod handler;
mod local;
mod openapi;
mod operation;
mod parameter;
#[cfg(test)]
mod reference;
mod request;
mod response;
mod table;
#[cfg(test)]
mod tests;

pub(crate) use local::LocalRequest;

use crate::exit_status::Failure;
use axum::Router;
use axum::http::StatusCode;
use axum::routing::{MethodFilter, any, get, on};
use model::Win32Code;
use std::sync::LazyLock;

const BASE_PATH: &str = "/api/v1";

pub(super) fn routes() -> Router {
    table::OPERATIONS.iter().fold(Router::new(), |router, operation| {
        let method = MethodFilter::try_from(operation.method()).expect("the table has standard methods");
        let handle = move |session, path, query, body| handler::handle(operation, session, path, query, body);
        router.route(&format!("{BASE_PATH}{}", operation.path()), on(method, handle))
    })
}

/// The routes that need no login, because they tell nothing about a cluster.
pub(super) fn public_routes() -> Router {
    static DESCRIPTION: LazyLock<String> = LazyLock::new(|| openapi::document().to_string());
    let describe = async || match tokio::task::spawn_blocking(|| DESCRIPTION.as_str()).await {
        Ok(text) => response::json(StatusCode::OK, text),
        Err(_) => response::failure(&response::interrupted()),
    };
    let unknown = async || {
        let message = format!("There is no such route; {BASE_PATH}/openapi.json lists them");
        response::failure(&Failure::refused(Win32Code::ERROR_PATH_NOT_FOUND, message))
    };
    Router::new().route(&format!("{BASE_PATH}/openapi.json"), get(describe)).route("/api/{*rest}", any(unknown))
}

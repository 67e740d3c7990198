//! Backend of the web page, which is one more front end of this program: it sends the command lines that users type and
//! receives a stream of changes. The service authenticates visitors and connects each to the client API under their own
//! account (docs/decisions/0021-web-page.md).
//!
//! Start reading at [`command`] and [`live`]. The page itself is in this crate's `web/` directory.

mod assets;
mod command;
mod live;
#[cfg(test)]
mod tests;

use axum::Router;
use axum::routing::{get, post};
use client::Endpoint;
use service::{Page, WebSession};

pub(crate) fn page() -> Page {
    Page {
        files: assets::routes(),
        protected: Router::new().route("/ask", post(command::handle)).route("/live", get(live::handle)),
    }
}

/// Returns an endpoint for the client API with the visitor's rights.
fn endpoint(visit: WebSession) -> Endpoint {
    Endpoint::within(move || visit.open())
}

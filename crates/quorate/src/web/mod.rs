//! The web page: one more output of this program. It asks with the command lines that people type, and is told what changes. The service checks
//! who is let in, and connects each visitor to the client API under his own account (docs/decisions/0026-web-page.md).
//!
//! Start reading at [`ask`] and [`live`]; the page itself is in `web/` of this crate.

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

/// The client API, with the rights of the visitor.
fn endpoint(visit: WebSession) -> Endpoint {
    Endpoint::within(move || visit.open())
}

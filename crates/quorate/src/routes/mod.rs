//! The HTTP API and the web console, which are further front ends of this program: a request runs a command, and gets
//! what `-o json` prints. The service authenticates the users and connects each to the client API under their own
//! account (docs/decisions/0021-web-console.md).
//!
//! Start reading at [`api`]. The console is in this crate's `web/` directory, and also uses [`live`].

mod api;
mod assets;
mod live;
#[cfg(test)]
mod tests;

pub(crate) use api::LocalRequest;

use axum::routing::get;
use client::Endpoint;
use service::{Page, WebSession};

pub(crate) fn page() -> Page {
    Page {
        files: assets::routes().merge(api::public_routes()),
        protected: api::routes().route("/live", get(live::handle)),
    }
}

/// Returns an endpoint for the client API with the user's rights.
fn endpoint(session: WebSession) -> Endpoint {
    Endpoint::within(move || session.open())
}

//! Tests of the web console, of HTTPS and of the HTTP API, with Chromium and curl as clients.

mod console;
mod edits;
pub(crate) mod fixture;
mod http_api;
mod https;

//! Contract tests for the transport between nodes, on real loopback sockets.

mod links;
mod processes;
mod support;
mod trust;

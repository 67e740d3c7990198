//! Warnings about listeners that other machines can reach without encryption.

use crate::settings::Settings;
use std::net::SocketAddr;

/// Returns one warning for each insecure aspect of how this service listens.
pub fn warnings(settings: &Settings) -> Vec<String> {
    let clients = settings.client_listen.filter(is_non_loopback).map(|address| {
        format!("The service serves clients of other machines on {address}, in the clear, and the access list determines what they may do; with a token they need no port of their own: quorate access token")
    });
    Vec::from_iter(clients)
}

pub fn is_non_loopback(address: &SocketAddr) -> bool {
    !address.ip().is_loopback()
}

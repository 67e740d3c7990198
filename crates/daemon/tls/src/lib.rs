//! Mutual TLS with pinned keys, between nodes and for clients on other machines. There is no certificate authority: the
//! cluster state says who owns a key (docs/decisions/0014-links.md).
//!
//! Out of scope: authorization.

mod credentials;
mod stream;

pub use credentials::{Credentials, is_key_mismatch, key_of_certificate, key_of_pem, provider, seed_of_pem};
pub use rustls::ServerConfig;
pub use stream::{MaybeTls, TlsPeerInfo, accept, connect, open};

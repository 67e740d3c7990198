//! TLS where both sides are known by their keys: nodes among each other, and clients on other machines. There is no certificate authority; whose a
//! key is, is known from the cluster's state (docs/decisions/0014-links.md).
//!
//! Never here: who may do what.

mod credentials;
mod stream;

pub use credentials::{Credentials, is_key_mismatch, key_of_certificate, key_of_pem, seed_of_pem};
pub use rustls::ServerConfig;
pub use stream::{MaybeTls, TlsMode, TlsPeerInfo, accept, connect, open};

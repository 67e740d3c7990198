//! This node's secret ([`key_file`]) and the cryptography built on it ([`crypto`]). Needs no cluster state.

pub(crate) mod crypto;
pub(crate) mod key_file;

pub use crypto::random;
pub use key_file::NodeSecret;

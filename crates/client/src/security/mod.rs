//! Access control and secrets: the access list, tokens for remote clients, and encryption with the cluster's key.

pub(crate) mod access;
pub(crate) mod encryption;
pub(crate) mod secret;
pub(crate) mod token;

//! Simulated users of the cluster: clients, the administrator who changes its configuration, and the operator who adds
//! and evicts nodes.

pub(crate) mod administrator;
pub(crate) mod client;
pub(crate) mod configuration;
pub(crate) mod copies_and_checks;
pub(crate) mod operator;
pub(crate) mod witness_setup;

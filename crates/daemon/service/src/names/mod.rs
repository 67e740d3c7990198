//! The names of Network Names, as far as it is the service's: it tells the resource host where they are registered ([`server`]), removes what deleted
//! ones have there ([`removal`]), and keeps /etc/hosts where that is wanted ([`hosts_file`]).
//!
//! Never here: when a name is registered, and with which addresses. That is for its type, in the resource host.

pub(crate) mod dns_cleanup;
pub(crate) mod dns_server;
pub(crate) mod hosts_file;

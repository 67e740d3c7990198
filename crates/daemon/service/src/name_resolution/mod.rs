//! The service's part of Network Name resources: passes the name server to the resource host ([`dns_server`]), removes
//! the DNS records of deleted resources ([`dns_cleanup`]), and maintains /etc/hosts if that is enabled
//! ([`hosts_file`]).
//!
//! Out of scope: when a name is registered, and with which addresses. The resource type decides that, in the resource
//! host.

pub(crate) mod dns_cleanup;
pub(crate) mod dns_server;
pub(crate) mod hosts_file;

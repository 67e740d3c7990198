//! Default ports of the cluster service.

/// Port for traffic between nodes.
pub const DEFAULT_NODE_PORT: u16 = 3343;
/// Port that the C interface tries when it is given only a host name.
pub const DEFAULT_CLIENT_PORT: u16 = 3344;
/// Port for metrics, health checks and the web console.
pub const DEFAULT_WEB_PORT: u16 = 3345;
/// Port for the web console and the HTTP API over HTTPS, once that is enabled.
pub const DEFAULT_HTTPS_PORT: u16 = 3346;

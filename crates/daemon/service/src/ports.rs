//! Default ports on which the service listens. The port between nodes has no default here: the settings name it.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// Default address for metrics, health checks and the web page.
pub(crate) const DEFAULT_WEB_LISTEN: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 3345);

//! What the client API and the HTTP server share about the web page: its routes, its address and its [`sessions`].

pub(crate) mod sessions;

use crate::access::Principal;
use crate::secrets::{NodeSecret, random};
use crate::system::clock::boot_time;
use axum::Router;
use model::{Refusal, Win32Code};
use sessions::Sessions;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, OnceLock};

/// The bound address, once this process is listening.
static LISTEN_ADDRESS: OnceLock<SocketAddr> = OnceLock::new();

pub fn listen_address() -> Option<SocketAddr> {
    LISTEN_ADDRESS.get().copied()
}

/// Records the address that the HTTP server has bound.
pub fn set_listen_address(address: SocketAddr) {
    LISTEN_ADDRESS.get_or_init(|| address);
}

/// The routes of the web page.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// Static files, served without a login. They contain no cluster data.
    pub files: Router,
    /// Routes that require a login. Each request has a `WebSession` extension.
    pub protected: Router,
}

/// This node's web page and its sessions.
#[derive(Clone)]
pub struct Web {
    pub page: Page,
    pub sessions: Arc<Sessions>,
    pub node_name: Arc<str>,
}

impl Web {
    /// Without a node secret, sessions end with this process.
    pub fn new(page: Page, secret: Option<&NodeSecret>, node_name: &str) -> Web {
        let secret = secret.map_or_else(random, NodeSecret::web_session_key);
        Web { page, sessions: Arc::new(Sessions::new(secret)), node_name: node_name.into() }
    }

    /// Returns a one-time URL that logs a local browser in as `principal`.
    pub fn login_url(&self, principal: &Principal) -> Result<String, Refusal> {
        let refuse = |why: &str| {
            let message = format!("{} serves no page: {why}", self.node_name);
            Refusal::new(Win32Code::ERROR_SERVICE_NOT_ACTIVE, message).next("quorate node status")
        };
        let address =
            listen_address().ok_or_else(|| refuse("web_listen in its settings is empty, or the port is taken"))?;
        let address = loopback_address(address)
            .ok_or_else(|| refuse("web_listen in its settings is not on 127.0.0.1, where the page is served"))?;
        let unknown = || refuse("callers on client_listen are anonymous");
        let ticket = self.sessions.issue_ticket(principal, boot_time()).ok_or_else(unknown)?;
        Ok(format!("http://{address}/#ticket={ticket}"))
    }
}

/// Returns the loopback address at which the server is reachable, if there is one.
fn loopback_address(served: SocketAddr) -> Option<SocketAddr> {
    let ip = match served.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    ip.is_loopback().then(|| SocketAddr::new(ip, served.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn login_url_uses_a_loopback_address() {
        let seen = |served: &str| loopback_address(served.parse().expect("an address")).map(|seen| seen.to_string());
        assert_eq!(seen("0.0.0.0:3345").as_deref(), Some("127.0.0.1:3345"));
        assert_eq!(seen("[::]:3345").as_deref(), Some("[::1]:3345"));
        assert_eq!(seen("127.0.0.2:9").as_deref(), Some("127.0.0.2:9"));
        assert_eq!(seen("10.0.0.1:3345"), None);
    }
}

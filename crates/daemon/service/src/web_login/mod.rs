//! What the client API and the HTTP server share about the web console: its routes, its address and its [`sessions`].

pub(crate) mod sessions;
pub(crate) mod tickets;

use crate::access::Principal;
use crate::secrets::{NodeSecret, random};
use crate::system::clock::boot_time;
use axum::Router;
use model::{NodeId, Refusal, Win32Code};
use sessions::{SessionUser, Sessions};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tickets::Tickets;
use tokio::sync::watch;
use tokio::time::timeout;

const HTTPS_SETUP_TIMEOUT: Duration = Duration::from_secs(5);

/// The bound address, once this process is listening.
static LISTEN_ADDRESS: OnceLock<SocketAddr> = OnceLock::new();

pub fn listen_address() -> Option<SocketAddr> {
    LISTEN_ADDRESS.get().copied()
}

/// Records the address that the HTTP server has bound.
pub fn set_listen_address(address: SocketAddr) {
    LISTEN_ADDRESS.get_or_init(|| address);
}

/// The routes of the web console.
#[derive(Clone, Debug, Default)]
pub struct Page {
    /// Static files, served without a login. They contain no cluster data.
    pub files: Router,
    /// Routes that require a login. Each request has a `WebSession` extension.
    pub protected: Router,
}

/// This node's web console and its sessions.
#[derive(Clone)]
pub struct Web {
    pub page: Page,
    /// The sessions on loopback. Those over HTTPS have a key of the cluster.
    pub sessions: Arc<Sessions>,
    pub tickets: Arc<Tickets>,
    pub https: watch::Sender<HttpsStatus>,
    /// The index of the state on which `https` is based.
    pub https_index: watch::Sender<u64>,
    pub node_name: Arc<str>,
}

#[derive(Clone, PartialEq, Default)]
pub struct HttpsStatus {
    /// Present while this node serves HTTPS.
    pub url: Option<String>,
    /// What `quorate validate` warns of.
    pub problem: Option<String>,
}

impl Web {
    /// Without a node secret, sessions end with this process.
    pub fn new(page: Page, secret: Option<&NodeSecret>, node_name: &str) -> Web {
        let secret = secret.map_or_else(random, NodeSecret::web_session_key);
        Web {
            page,
            sessions: Arc::new(Sessions::new(secret)),
            tickets: Arc::default(),
            https: watch::Sender::default(),
            https_index: watch::Sender::default(),
            node_name: node_name.into(),
        }
    }

    /// Returns the problem of HTTPS once the server has acted on the state with this index.
    pub async fn https_problem(&self, index: u64) -> Option<String> {
        match timeout(HTTPS_SETUP_TIMEOUT, self.https_index.subscribe().wait_for(|seen| *seen >= index)).await {
            Ok(_) => self.https.borrow().problem.clone(),
            Err(_) => Some("the settings of HTTPS are not applied yet".into()),
        }
    }

    /// Returns a one-time URL that logs a browser in as `principal`: on loopback if possible, or else over HTTPS.
    pub fn login_url(&self, me: NodeId, principal: &Principal) -> Result<String, Refusal> {
        let refuse = |why: &str| {
            let message = format!("{} serves no page: {why}", self.node_name);
            Refusal::new(Win32Code::ERROR_SERVICE_NOT_ACTIVE, message).next("quorate node status")
        };
        let base = match (listen_address().map(loopback_address), self.https.borrow().url.clone()) {
            (Some(Some(address)), _) => format!("http://{address}/"),
            (_, Some(url)) => url,
            (None, _) => return Err(refuse("web_listen in its settings is empty, or the port is taken")),
            _ => return Err(refuse("web_listen in its settings is not on 127.0.0.1, where the page is served")),
        };
        let user =
            SessionUser::from_principal(principal).ok_or_else(|| refuse("callers on client_listen are anonymous"))?;
        Ok(format!("{base}#ticket={}", self.tickets.issue(me, user, boot_time())))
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

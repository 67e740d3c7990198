//! Serves the web console and the HTTP API over HTTPS while the cluster database says so.

use super::auth::{self, Scheme};
use super::certificates::{CertificateError, Identity, PermittedNames, inspect, is_valid_name};
use super::connection;
use crate::access::local_connector::LocalConnector;
use crate::api_handle::ClientApi;
use crate::web_login::HttpsStatus;
use crate::web_login::sessions::Sessions;
use api::https::{HttpsSettings, KEY};
use api::keys;
use cluster_state::State;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;

/// Minimum time between two looks at a changing state.
const STATE_POLL_INTERVAL: Duration = Duration::from_millis(200);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// The date changes without a change of the state.
const DATE_POLL_INTERVAL: Duration = Duration::from_secs(60);
const EXPIRY_WARNING: SignedDuration = SignedDuration::from_hours(14 * 24);

#[derive(Debug, thiserror::Error)]
enum HttpsError {
    #[error("its keys cannot be decrypted: {0}")]
    Sealed(String),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("the service cannot listen on port {0}: {1}")]
    Listen(u16, std::io::Error),
}

/// Everything from which the server is set up.
#[derive(PartialEq)]
struct Config {
    settings: HttpsSettings,
    /// The addresses in Cluster Group.
    cluster_addresses: Vec<String>,
    cluster_name: String,
    /// Makes the node renew its certificate every day.
    day: i64,
}

struct Server {
    /// The port and the session key. A change of either closes all connections.
    started_with: (u16, String),
    acceptor: watch::Sender<TlsAcceptor>,
    task: JoinHandle<()>,
}

pub(super) async fn serve(api: ClientApi, connector: LocalConnector) {
    let (mut latest, mut applied, mut server) = (api.router.latest.clone(), Some(None), None);
    loop {
        let published = latest.get();
        let (config, index) = (Config::read(&published.state), published.state.index());
        drop(published);
        if applied.as_ref() != Some(&config) {
            let result = reconfigure(&api, &connector, config.as_ref(), &mut server).await;
            applied = result.is_ok().then_some(config);
            publish(
                &api,
                result.unwrap_or_else(|error| HttpsStatus {
                    url: None,
                    problem: Some(format!("HTTPS cannot be set up, because {error}")),
                }),
            );
        }
        api.web.https_index.send_replace(index);
        sleep(STATE_POLL_INTERVAL).await;
        if timeout(if applied.is_some() { DATE_POLL_INTERVAL } else { RETRY_INTERVAL }, latest.changed()).await
            == Ok(false)
        {
            return;
        }
    }
}

fn publish(api: &ClientApi, status: HttpsStatus) {
    match &status {
        _ if api.web.https.send_replace(status.clone()) == status => {}
        HttpsStatus { problem: Some(problem), .. } => tracing::warn!("{problem}"),
        HttpsStatus { url: Some(url), .. } => tracing::info!("the web console is served at {url}"),
        HttpsStatus { .. } => tracing::info!("HTTPS is off"),
    }
}

async fn reconfigure(
    api: &ClientApi,
    connector: &LocalConnector,
    config: Option<&Config>,
    server: &mut Option<Server>,
) -> Result<HttpsStatus, HttpsError> {
    let wanted = config.map(|config| (config.settings.port, config.settings.session_key.clone()));
    if let Some(old) = server.take_if(|server| Some(&server.started_with) != wanted.as_ref()) {
        old.task.abort();
        drop(old.task.await);
    }
    let (Some(config), Some(started_with)) = (config, wanted) else { return Ok(HttpsStatus::default()) };
    let (identity, address) = (config.identity(api)?, config.listen_address(api));
    let acceptor = TlsAcceptor::from(Arc::new(identity.server_config()?));
    if let Some(server) = server {
        server.acceptor.send_replace(acceptor);
    } else {
        let sessions = Arc::new(Sessions::new(unseal(api, &config.settings.session_key)?));
        let listener = connection::bind(address).map_err(|error| HttpsError::Listen(address.port(), error))?;
        let (routes, (acceptor, current)) =
            (auth::routes(api, connector.clone(), Scheme::Https, sessions), watch::channel(acceptor));
        *server = Some(Server {
            started_with,
            acceptor,
            task: tokio::spawn(connection::accept_https(listener, current, routes)),
        });
    }
    let expires = inspect(&identity.certificate)?.expires;
    let problem = (expires < Timestamp::now() + EXPIRY_WARNING)
        .then(|| format!("the certificate for HTTPS is valid only until {expires:.0}"))
        .or_else(|| config.authority_problem(api));
    Ok(HttpsStatus { url: Some(config.url(api)), problem })
}

fn unseal(api: &ClientApi, sealed: &str) -> Result<String, HttpsError> {
    let state = &api.router.latest.get().state;
    let owner = state
        .config()
        .cluster
        .cluster_name_resource
        .ok_or_else(|| HttpsError::Sealed("the cluster has no name resource".into()))?;
    api.vault.decrypt_text(state, owner, sealed).map_err(|refusal| HttpsError::Sealed(refusal.message))
}

/// Returns the host at which the other nodes reach this one.
fn own_host(api: &ClientApi) -> String {
    let state = &api.router.latest.get().state;
    let host = state.config().nodes.get(&api.me()).and_then(|node| node.address.rsplit_once(':'));
    host.map_or(&api.settings.node_name[..], |(host, _)| host.trim_matches(['[', ']'])).to_owned()
}

impl Config {
    /// Returns `None` while HTTPS is off.
    fn read(state: &State) -> Option<Config> {
        let (key, config) = (state.hive().key(KEY)?, state.config());
        let settings = Some(HttpsSettings::read(|name| key.value(name).cloned())).filter(HttpsSettings::is_enabled)?;
        let name_resource = config.cluster.cluster_name_resource.and_then(|id| config.resources.get(&id));
        let resources = name_resource.into_iter().flat_map(|resource| &config.groups[&resource.group].resources);
        let addresses = resources.filter_map(|resource| state.private_sz(*resource, keys::ADDRESS));
        let cluster_addresses = addresses.filter(|address| address.parse::<IpAddr>().is_ok()).collect();
        Some(Config {
            settings,
            cluster_addresses,
            cluster_name: config.cluster.name.clone(),
            day: Timestamp::now().as_second() / 86_400,
        })
    }

    /// Nodes on loopback, as in `quorate dev`, share a machine. They stay on loopback, and use consecutive ports.
    fn listen_address(&self, api: &ClientApi) -> SocketAddr {
        match api.settings.peer_listen.ip() {
            own if own.is_loopback() => (own, self.settings.port.saturating_add((api.me().0 - 1) as u16)).into(),
            _ => (Ipv6Addr::UNSPECIFIED, self.settings.port).into(),
        }
    }

    fn url(&self, api: &ClientApi) -> String {
        let host =
            self.settings.names.first().or(self.cluster_addresses.first()).cloned().unwrap_or_else(|| own_host(api));
        let host = if host.contains(':') { format!("[{host}]") } else { host };
        format!("https://{host}:{}/", self.listen_address(api).port())
    }

    fn identity(&self, api: &ClientApi) -> Result<Identity, HttpsError> {
        let (settings, node) = (&self.settings, &api.settings.node_name);
        if !settings.certificate.is_empty() {
            return Ok(Identity {
                certificate: settings.certificate.clone(),
                private_key: unseal(api, &settings.private_key)?,
            });
        }
        let host_name = rustix::system::uname().nodename().to_string_lossy().into_owned();
        let mut names =
            BTreeSet::from([node.clone(), host_name, own_host(api), self.cluster_name.clone(), "localhost".into()]);
        names.extend(settings.names.iter().chain(&self.cluster_addresses).cloned());
        names.extend(if_addrs::get_if_addrs().into_iter().flatten().map(|interface| interface.ip().to_string()));
        let ca = Identity {
            certificate: settings.ca_certificate.clone(),
            private_key: unseal(api, &settings.ca_private_key)?,
        };
        // One name that the authority may not vouch for would spoil the certificate for all.
        let permitted = PermittedNames::of(&ca.certificate);
        names.retain(|name| is_valid_name(name) && permitted.includes(name));
        Ok(ca.issue(node, names.into_iter().collect(), Timestamp::now())?)
    }

    fn authority_problem(&self, api: &ClientApi) -> Option<String> {
        let permitted = PermittedNames::of(&self.settings.ca_certificate);
        let mut needed = self
            .settings
            .names
            .iter()
            .chain(&self.cluster_addresses)
            .cloned()
            .chain([own_host(api)])
            .chain(Some(self.cluster_name.clone()).filter(|name| is_valid_name(name)));
        let problem = match needed.find(|name| !permitted.includes(name)) {
            _ if !self.settings.certificate.is_empty() => return None,
            Some(name) => format!("cannot vouch for {name}"),
            None if permitted.is_unlimited() => "can vouch for any site".to_owned(),
            None => return None,
        };
        Some(format!("the certificate authority {problem}; replace it with `quorate web enable --new-ca`"))
    }
}

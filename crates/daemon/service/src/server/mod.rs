//! Binds the service's sockets and starts its servers on them: the client API, the web console and the node-to-node
//! service.

pub(crate) mod peer_handler;

use crate::access::local_connector::LocalConnector;
use crate::access::warnings::is_non_loopback;
use crate::access::{Access, AuthorizeLayer, MODE_OWNER_ONLY, Principal, set_mode, sync_socket_mode};
use crate::api::{AlreadyMember, is_state_client, serve_states};
use crate::api_handle::ClientApi;
use crate::event_loop::hand_over::Inherited;
use crate::runtime::event::{Event, EventSender};
use crate::settings::Settings;
use host_proto::handover::v1::Descriptor;
use proto::MESSAGE_BYTES_MAX;
use proto::client::cluster_server::ClusterServer;
use proto::join::joining_server::JoiningServer;
use proto::join::setup_server::SetupServer;
use proto::joining::JOINING_BYTES_MAX;
use std::io::{Error, ErrorKind, Result};
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::time::Duration;
use sys::Caller;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use tonic::service::{LayerExt, Routes};
use tonic::transport::Server;
use transport::{FIRST_BYTE_TIMEOUT, LimitedStream, PeerService};

/// Interval of keepalive pings to an idle TCP client, and the timeout for its response.
const KEEPALIVE: Duration = Duration::from_secs(30);
/// Retry delay after `accept` fails, typically for lack of descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// All sockets of the service. They are bound before the log is read, so that a port in use is reported immediately.
pub struct Listeners {
    pub udp: UdpSocket,
    pub unix: UnixListener,
    pub peer: TcpListener,
    pub client: Option<TcpListener>,
}

impl Listeners {
    /// Binds the sockets, reusing those of a predecessor so that no client is refused during a hand-over. Refuses a
    /// client address beyond loopback unless the settings allow it, because that traffic is unencrypted.
    pub fn bind(settings: &Settings, inherited: Option<&mut Inherited>) -> Result<Listeners> {
        if let Some(address) = settings.client_listen.filter(is_non_loopback)
            && !settings.allow_beyond_loopback
        {
            let reason = format!(
                "{address} is reachable from other machines, and client traffic to it is sent in the clear; set \
                 allow_beyond_loopback = true in the settings to serve it anyway"
            );
            return Err(Error::new(ErrorKind::PermissionDenied, reason));
        }
        let (at, client_at) = (settings.peer_listen, settings.client_listen);
        let (mut peer, mut udp, mut client, mut unix) = (None, None, None, None);
        if let Some(inherited) = inherited {
            peer = inherited.tcp_listener(Descriptor::PeerListener, at);
            udp = inherited.heartbeats(at);
            client = client_at.and_then(|at| inherited.tcp_listener(Descriptor::ClientListener, at));
            unix = inherited.client_socket(&settings.socket);
        }
        let peer = peer.map_or_else(|| with_address_context(at, TcpListener::bind(at)), Ok)?;
        let udp = udp.map_or_else(|| with_address_context(at, UdpSocket::bind(at)), Ok)?;
        let client = match (client, client_at) {
            (None, Some(at)) => Some(with_address_context(at, TcpListener::bind(at))?),
            (client, _) => client,
        };
        let unix = unix.map_or_else(|| bind_socket(&settings.socket), Ok)?;
        peer.set_nonblocking(true)?;
        if let Some(client) = &client {
            client.set_nonblocking(true)?;
        }
        Ok(Listeners { udp, unix, peer, client })
    }
}

fn with_address_context<T>(address: SocketAddr, bound: Result<T>) -> Result<T> {
    bound.map_err(|error| Error::new(error.kind(), format!("cannot listen on {address}: {error}")))
}

/// Binds the client API's Unix socket, at first accessible to its owner only. A socket file without a listener was left
/// by a killed service and is replaced.
pub fn bind_socket(path: &Path) -> Result<UnixListener> {
    if let Some(directory) = path.parent() {
        std::fs::create_dir_all(directory)
            .map_err(|error| Error::new(error.kind(), format!("{} cannot be created: {error}", directory.display())))?;
    }
    if std::os::unix::net::UnixStream::connect(path).is_ok() {
        return Err(Error::new(ErrorKind::AddrInUse, format!("another service serves {}", path.display())));
    }
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = UnixListener::bind(path)
        .map_err(|error| Error::new(error.kind(), format!("cannot listen on {}: {error}", path.display())))?;
    set_mode(path, MODE_OWNER_ONLY)?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// The node-to-node server on the address with which this node was added.
pub struct PrimaryServer {
    /// The routes that are served next to the peer links, for reuse on this node's other addresses.
    pub routes: Routes,
    /// Connections wait in the backlog until this is dropped.
    pub hold: oneshot::Sender<()>,
}

/// Serves clients and peers until the runtime shuts down.
pub fn serve(
    runtime: &Runtime,
    unix: UnixListener,
    client: Option<TcpListener>,
    peer: TcpListener,
    api: ClientApi,
    peers: PeerService,
    events: &EventSender,
) -> Result<PrimaryServer> {
    let _on_runtime = runtime.enter();
    let access = Access::new(api.router.clone());
    runtime.spawn(sync_socket_mode(api.settings.socket.clone(), api.router.latest.clone()));
    let (connector, unix_clients) = LocalConnector::new(runtime.handle().clone());
    runtime.spawn(accept_local(tokio::net::UnixListener::from_std(unix)?, connector.clone(), api.clone()));
    runtime.spawn(crate::web::serve(api.clone(), connector));
    let member = AlreadyMember { settings: api.settings.clone() };
    let joining = JoiningServer::new(member.clone()).max_decoding_message_size(JOINING_BYTES_MAX);
    let setup = SetupServer::new(member).max_decoding_message_size(JOINING_BYTES_MAX);
    let api_server = |is_local| {
        let api = ClusterServer::new(ClientApi { is_secure: is_local, ..api.clone() });
        // No keepalive for local clients: they may be suspended for any time, and their exit is always noticed.
        let keepalive = (!is_local).then_some(KEEPALIVE);
        Server::builder()
            .http2_keepalive_interval(keepalive)
            .http2_keepalive_timeout(keepalive)
            .layer(AuthorizeLayer(access.clone()))
            .add_service(api.max_decoding_message_size(MESSAGE_BYTES_MAX).max_encoding_message_size(MESSAGE_BYTES_MAX))
    };
    let local = api_server(true).add_service(setup);
    runtime.spawn(supervise(events.clone(), "the client API", local.serve_with_incoming(unix_clients)));
    if let Some(client) = client {
        let incoming = transport::incoming(tokio::net::TcpListener::from_std(client)?);
        runtime.spawn(supervise(events.clone(), "the client API", api_server(false).serve_with_incoming(incoming)));
    }
    let peer = tokio::net::TcpListener::from_std(peer)?;
    let remote = ClusterServer::new(api)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    let extra_routes = Routes::new(joining).add_service(AuthorizeLayer(access).named_layer(remote));
    let ((hold, released), routes) = (oneshot::channel(), extra_routes.clone());
    runtime.spawn(supervise(events.clone(), "the node-to-node service", async move {
        let _ = released.await;
        transport::serve(peer, peers, routes, std::future::pending()).await
    }));
    Ok(PrimaryServer { routes: extra_routes, hold })
}

/// Accepts connections on the Unix socket and passes them to the gRPC server. Connections that use the non-gRPC state
/// protocol are served here; silent ones and those over the limit are closed.
async fn accept_local(listener: tokio::net::UnixListener, connector: LocalConnector, api: ClientApi) {
    loop {
        let accepted = listener.accept().await.and_then(|(stream, _)| Ok((Caller::of(&stream)?, stream)));
        let (caller, stream) = match accepted {
            Ok((caller, stream)) => (Principal::from_caller(caller), stream),
            Err(error) => {
                tracing::warn!("a client connection cannot be accepted: {error}");
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            }
        };
        let Some(permit) = connector.reserve_slot(&caller) else { continue };
        let (connector, api) = (connector.clone(), api.clone());
        tokio::spawn(async move {
            match tokio::time::timeout(FIRST_BYTE_TIMEOUT, is_state_client(&stream)).await {
                Ok(Ok(true)) => {
                    // Errors need no handling: the connection closes, and the client notices.
                    drop(serve_states(&api, stream, &caller).await);
                    drop(permit);
                }
                Ok(Ok(false)) => connector.admit(LimitedStream { stream, caller, permit }).await,
                Ok(Err(_)) | Err(_) => {}
            }
        });
    }
}

/// Runs a server, and treats its failure as fatal for the service.
async fn supervise<E: std::fmt::Display>(
    events: EventSender,
    name: &'static str,
    server: impl Future<Output = std::result::Result<(), E>>,
) {
    if let Err(error) = server.await {
        events.send(Event::Fatal(format!("{name} ended: {error}")));
    }
}

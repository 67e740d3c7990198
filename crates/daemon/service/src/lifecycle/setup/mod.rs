//! The service before its machine is a node. It waits for `quorate cluster create` on the machine itself, or for a
//! cluster to add it over the network (docs/decisions/0006-joining.md), then writes its settings and switches to normal
//! service.
//!
//! Start reading at [`join_code`] (authentication), then [`machine`] (validation and settings) and [`grpc`].

mod grpc;
mod join_code;
mod machine;
mod rebuild;
mod reset;
mod unconfigured_cluster;

pub use reset::{ResetOutcome, reset};

use crate::runtime::signals::StopRequests;
use crate::server::bind_socket;
use grpc::SetupService;
use machine::UnconfiguredMachine;
use proto::MESSAGE_BYTES_MAX;
use proto::client::cluster_server::ClusterServer;
use proto::join::joining_server::JoiningServer;
use proto::join::setup_server::SetupServer;
use proto::joining::JOINING_BYTES_MAX;
use std::io::{Error, ErrorKind, Result};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio_stream::wrappers::{TcpListenerStream, UnixListenerStream};
use tonic::transport::Server;
use unconfigured_cluster::UnconfiguredCluster;

/// Timeout for one call. Each is a single request and response, and a slower client would block others.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
const CONCURRENT_CALLS_MAX: usize = 8;
/// Time for in-flight responses to reach their callers before the servers shut down.
const SHUTDOWN_GRACE: Duration = Duration::from_millis(500);

/// Command-line options of the service. Once it is configured, the settings file supplies the rest.
#[derive(Clone, Debug)]
pub struct StartOptions {
    /// Path of the settings file, which does not exist until this machine is configured.
    pub settings: PathBuf,
    /// State directory for the settings that are yet to be written.
    pub state_dir: PathBuf,
    pub socket: PathBuf,
    /// Address at which the service waits to be configured over the network.
    pub listen: SocketAddr,
    /// If the cluster starts with this node, nothing is brought online (policies 8.8).
    pub ignore_persistent_state: bool,
    /// The web console that a node serves.
    pub page: crate::web_login::Page,
}

/// Result of waiting for configuration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SetupOutcome {
    /// The settings were written.
    Configured,
    Stopped,
}

/// Serves until this machine is configured or the service is asked to stop.
pub fn run(options: &StartOptions, stop: &StopRequests) -> Result<SetupOutcome> {
    let listener = bind(options.listen)?;
    let unix = bind_socket(&options.socket)?;
    let machine = Arc::new(UnconfiguredMachine::new(options.clone(), listener.local_addr()?)?);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    announce(&machine);
    let outcome = runtime.block_on(wait(&machine, listener, unix, stop.clone()));
    runtime.shutdown_timeout(SHUTDOWN_GRACE);
    drop(std::fs::remove_file(&options.socket));
    if let Ok(SetupOutcome::Configured) = outcome {
        tracing::info!("this machine was configured: {} is written", options.settings.display());
    }
    outcome
}

async fn wait(
    machine: &Arc<UnconfiguredMachine>,
    tcp: TcpListener,
    unix: UnixListener,
    mut stop: StopRequests,
) -> Result<SetupOutcome> {
    let (shutdown_sender, shutdown) = watch::channel(false);
    let servers = serve(machine, tcp, unix, shutdown)?;
    tokio::pin!(servers);
    let mut configured = machine.configured();
    let outcome = tokio::select! {
        _ = configured.wait_for(|configured| *configured) => SetupOutcome::Configured,
        _ = stop.requested() => SetupOutcome::Stopped,
        result = &mut servers => return Err(result.err().unwrap_or_else(|| Error::other("a server stopped unexpectedly"))),
    };
    // Finish in-flight requests before the listeners are closed.
    shutdown_sender.send_replace(true);
    drop(tokio::time::timeout(SHUTDOWN_GRACE, servers).await);
    Ok(outcome)
}

/// Starts both servers: the Unix socket offers everything to root on this machine, and the TCP port offers only joining
/// by code.
fn serve(
    machine: &Arc<UnconfiguredMachine>,
    tcp: TcpListener,
    unix: UnixListener,
    shutdown: watch::Receiver<bool>,
) -> Result<impl Future<Output = Result<()>> + use<>> {
    let service = SetupService(machine.clone());
    let server = || {
        Server::builder().tcp_nodelay(true).timeout(CALL_TIMEOUT).concurrency_limit_per_connection(CONCURRENT_CALLS_MAX)
    };
    let joining = JoiningServer::new(service.clone()).max_decoding_message_size(JOINING_BYTES_MAX);
    let cluster = ClusterServer::new(UnconfiguredCluster(machine.clone())).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let setup = SetupServer::new(service).max_decoding_message_size(JOINING_BYTES_MAX);
    let unix = UnixListenerStream::new(tokio::net::UnixListener::from_std(unix)?);
    let tcp = TcpListenerStream::new(tokio::net::TcpListener::from_std(tcp)?);
    let local =
        server().add_service(cluster).add_service(setup).serve_with_incoming_shutdown(unix, shutdown_signal(&shutdown));
    let network = server().add_service(joining).serve_with_incoming_shutdown(tcp, shutdown_signal(&shutdown));
    Ok(async move { tokio::try_join!(local, network).map(|_| ()).map_err(Error::other) })
}

fn shutdown_signal(shutdown: &watch::Receiver<bool>) -> impl Future<Output = ()> + use<> {
    let mut shutdown = shutdown.clone();
    async move { drop(shutdown.wait_for(|shutdown| *shutdown).await) }
}

/// Binds the TCP listener. `[::]` accepts IPv4 too (ipv6(7), bindv6only); without IPv6 it falls back to all IPv4
/// addresses.
fn bind(listen: SocketAddr) -> Result<TcpListener> {
    let no_ipv6 = |error: &Error| !matches!(error.kind(), ErrorKind::AddrInUse | ErrorKind::PermissionDenied);
    let listener = match TcpListener::bind(listen) {
        Err(error) if listen.ip() == Ipv6Addr::UNSPECIFIED && no_ipv6(&error) => {
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, listen.port()))
        }
        bound => bound,
    };
    let listener = listener.map_err(|error| Error::new(error.kind(), format!("cannot listen on {listen}: {error}")))?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// Returns whether a node has left a log or snapshots in this directory.
fn has_leftover_state(state_dir: &Path) -> bool {
    ["log", "snapshots"].iter().any(|name| state_dir.join(name).exists())
}

fn announce(machine: &UnconfiguredMachine) {
    let options = machine.options();
    tracing::warn!(
        socket = %options.socket.display(),
        listen = %machine.listen(),
        "this machine is not a node of a cluster yet, because there is no {}: create a cluster with `quorate \
         cluster create NAME`, or show the code for adding this machine to a cluster with `quorate node join-code`",
        options.settings.display()
    );
    if let Err(refusal) = machine.check_no_leftover_state() {
        tracing::warn!("{}; {}", refusal.message, refusal.next);
    }
    crate::system::systemd_notify::ready("not configured: quorate cluster create, or quorate node join-code");
}

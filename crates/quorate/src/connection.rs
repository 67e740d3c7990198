//! Chooses the cluster that a command applies to, and connects to it.

use crate::args::Global;
use crate::dev::directory::{self, DevCluster};
use crate::exit_status::Failure;
use crate::output::Output;
use crate::shell;
use client::{Client, Consistency, Endpoint};
use model::Win32Code;
use std::os::unix::fs::FileTypeExt;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::Duration;

/// Socket of this machine's service.
pub(crate) const LOCAL_SOCKET: &str = "/run/quorate/quorate.sock";

const START_COMMAND: &str = "systemctl start quorate";
/// Settings file, which exists if this machine is a node.
const SETTINGS_FILE: &str = "/etc/quorate/node.toml";
const UNIT_FILES: [&str; 2] = ["/usr/lib/systemd/system/quorate.service", "/lib/systemd/system/quorate.service"];

/// Maximum time for one request, including retries.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Connects to the cluster named on the command line or in the environment, or else to the default one.
pub(crate) async fn open(global: &Global, output: &Output) -> Result<Client, Failure> {
    let Target { endpoint, next } = match (global.request.as_ref().and_then(|it| it.endpoint.clone()), &global.cluster)
    {
        (Some(endpoint), _) => Target { endpoint, next: String::new() },
        (None, Some(text)) => match parse_target(text) {
            Ok(target) => target,
            Err(unknown) => own_cluster(text).await.ok_or(unknown)?,
        },
        (None, None) => default_target(Some(output)),
    };
    let client = Client::connect(&endpoint).await.map_err(|refusal| match refusal.code {
        Win32Code::RPC_S_SERVER_UNAVAILABLE => Failure::from(refusal).next(next),
        _ => refusal.into(),
    })?;
    let consistency = if global.local { Consistency::Local } else { Consistency::Linearizable };
    let client = client.with_reason(global.reason.as_deref().unwrap_or_default());
    Ok(client.with_consistency(consistency).with_request_timeout(global.timeout.min(REQUEST_TIMEOUT)))
}

/// Connects silently, for shell completion.
pub(crate) async fn for_completion() -> Option<Client> {
    let endpoint = match std::env::var("QUORATE_CLUSTER") {
        Ok(text) => parse_target(&text).ok()?.endpoint,
        Err(_) => default_target(None).endpoint,
    };
    let client = Client::connect(&endpoint).await.ok()?;
    Some(client.with_consistency(Consistency::Local))
}

struct Target {
    endpoint: Endpoint,
    /// Command to suggest if the endpoint is unreachable.
    next: String,
}

fn parse_target(text: &str) -> Result<Target, Failure> {
    let path = Path::new(text);
    if path.is_dir()
        && let Some(cluster) = directory::load(path)?
    {
        return Ok(Target { endpoint: dev_endpoint(&cluster), next: shell::quorate(&["dev", "--dir", text]) });
    }
    // A socket in the working directory has no slash in its name.
    let is_socket = path.metadata().is_ok_and(|found| found.file_type().is_socket());
    let endpoint = if is_socket { Endpoint::unix(path) } else { Endpoint::parse(text)? };
    Ok(Target { endpoint, next: START_COMMAND.to_owned() })
}

/// Returns the default cluster if it has this name. On a node, its own cluster needs no token file.
async fn own_cluster(name: &str) -> Option<Target> {
    let own = default_target(None);
    let client = Client::connect(&own.endpoint).await.ok()?.with_consistency(Consistency::Local);
    let cluster = client.cluster().await.ok()?;
    model::fold::equals(&cluster.name, name).then_some(own)
}

/// Returns this machine's service or, if there is none, this user's `quorate dev` cluster.
fn default_target(output: Option<&Output>) -> Target {
    // If the package is installed, the user means its service, even while it is stopped.
    let installed = [LOCAL_SOCKET, SETTINGS_FILE].into_iter().chain(UNIT_FILES).any(|path| Path::new(path).exists());
    let next = if installed { START_COMMAND } else { "quorate dev" };
    let local = Target { endpoint: Endpoint::unix(LOCAL_SOCKET), next: next.to_owned() };
    if Path::new(LOCAL_SOCKET).exists() {
        return local;
    }
    let Some(dir) = directory::default_dir() else { return local };
    match directory::load(&dir) {
        Ok(Some(cluster)) if cluster.nodes.iter().any(|node| is_listening(&node.socket)) => {
            if let Some(output) = output.filter(|output| output.error_terminal && !output.is_json()) {
                output.note(&format!("(using the quorate dev cluster in {})", dir.display()));
            }
            Target { endpoint: dev_endpoint(&cluster), ..local }
        }
        _ => local,
    }
}

/// Returns an endpoint with all nodes of a `quorate dev` cluster, the listening ones first.
pub(crate) fn dev_endpoint(cluster: &DevCluster) -> Endpoint {
    let sockets = cluster.nodes.iter().map(|node| &node.socket);
    let (listening, not_listening): (Vec<_>, Vec<_>) = sockets.partition(|socket| is_listening(socket));
    let endpoints = listening.into_iter().chain(not_listening).map(Endpoint::unix);
    endpoints.reduce(Endpoint::or).unwrap_or_default()
}

fn is_listening(socket: &Path) -> bool {
    UnixStream::connect(socket).is_ok()
}

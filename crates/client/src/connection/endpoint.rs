//! Selects a cluster and resolves it to the addresses of its services.

use crate::connection::cluster_file::{self, RemoteNode};
use model::{Refusal, Win32Code};
use std::fmt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Socket of the local service.
const LOCAL_SOCKET: &str = "/run/quorate/quorate.sock";
/// Environment variable that selects the default cluster.
const CLUSTER_VARIABLE: &str = "QUORATE_CLUSTER";
/// Environment variable with the socket of the node's service. Programs that a cluster runs get this, and the cluster's
/// name in `CLUSTER_VARIABLE`.
const SOCKET_VARIABLE: &str = "QUORATE_SOCKET";

/// The addresses of a cluster: one or more services, tried in turn.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Endpoint {
    targets: Vec<Target>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Target {
    Unix(PathBuf),
    /// `host:port`
    Tcp(String),
    Remote(RemoteNode),
    InProcess(InProcessConnector),
}

/// Opens connections to a service that runs in this process.
#[derive(Clone)]
pub(crate) struct InProcessConnector(Arc<dyn Fn() -> std::io::Result<UnixStream> + Send + Sync>);

impl InProcessConnector {
    pub(crate) fn open(&self) -> std::io::Result<UnixStream> {
        (self.0)()
    }
}

impl PartialEq for InProcessConnector {
    fn eq(&self, other: &InProcessConnector) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for InProcessConnector {}

impl fmt::Debug for InProcessConnector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InProcessConnector")
    }
}

impl Target {
    /// Returns the host name or IP address of a network target.
    fn host(&self) -> Option<&str> {
        let (Target::Tcp(address) | Target::Remote(RemoteNode { address, .. })) = self else { return None };
        address.rsplit_once(':').map(|(host, _)| host.trim_matches(['[', ']']))
    }
}

impl Default for Endpoint {
    /// Returns the endpoint of the local service's socket.
    fn default() -> Endpoint {
        Endpoint::unix(LOCAL_SOCKET)
    }
}

impl Endpoint {
    /// Creates an endpoint for the service that listens on a Unix socket.
    pub fn unix(path: impl Into<PathBuf>) -> Endpoint {
        Endpoint { targets: vec![Target::Unix(path.into())] }
    }

    /// Returns an endpoint for unencrypted TCP. `address` is `host:port`.
    pub fn tcp(address: impl Into<String>) -> Endpoint {
        Endpoint { targets: vec![Target::Tcp(address.into())] }
    }

    /// Returns an endpoint for a service in this process. `open` is called for each new connection.
    pub fn within(open: impl Fn() -> std::io::Result<UnixStream> + Send + Sync + 'static) -> Endpoint {
        Endpoint { targets: vec![Target::InProcess(InProcessConnector(Arc::new(open)))] }
    }

    /// Parses an endpoint given by a user: the path of a socket or cluster file (anything with a `/`), `host:port`, the
    /// directory of a `quorate dev` cluster, or the name of a file in `~/.config/quorate/clusters` or
    /// `/etc/quorate/clusters`.
    pub fn parse(text: &str) -> Result<Endpoint, Refusal> {
        match dev_cluster(Path::new(text)) {
            Some(endpoint) => Ok(endpoint),
            None => Endpoint::parse_with(text, &cluster_file::cluster_dirs()),
        }
    }

    /// Returns the default cluster: the one named by `QUORATE_CLUSTER`, else the local service if its socket exists,
    /// else this user's `quorate dev` cluster.
    pub fn meant() -> Result<Endpoint, Refusal> {
        if let Some(name) = std::env::var(CLUSTER_VARIABLE).ok().filter(|name| !name.is_empty()) {
            return Endpoint::parse(&name);
        }
        if Path::new(LOCAL_SOCKET).exists() {
            return Ok(Endpoint::default());
        }
        Ok(default_dev_dir().and_then(|dir| dev_cluster(&dir)).unwrap_or_default())
    }

    /// Returns the clusters whose file on this machine has a matching name, followed by those that list a matching
    /// host. An unreadable file is an error if its name matches, and is skipped otherwise.
    pub fn written_down(
        is_name: impl Fn(&str) -> bool,
        is_host: impl Fn(&str) -> bool,
    ) -> Result<Vec<Endpoint>, Refusal> {
        Endpoint::search_cluster_files(&cluster_file::cluster_dirs(), is_name, is_host)
    }

    fn search_cluster_files(
        dirs: &[PathBuf],
        is_name: impl Fn(&str) -> bool,
        is_host: impl Fn(&str) -> bool,
    ) -> Result<Vec<Endpoint>, Refusal> {
        let (mut by_name, mut by_host) = (Vec::new(), Vec::new());
        for dir in dirs {
            let Ok(entries) = std::fs::read_dir(dir) else { continue };
            let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
            files.sort();
            for file in files.iter().filter(|file| file.is_file()) {
                match from_file(file) {
                    found if file.file_name().and_then(|name| name.to_str()).is_some_and(&is_name) => {
                        by_name.push(found?)
                    }
                    Ok(found) if found.targets.iter().filter_map(Target::host).any(&is_host) => by_host.push(found),
                    _ => {}
                }
            }
        }
        by_name.extend(by_host);
        Ok(by_name)
    }

    fn parse_with(text: &str, clusters: &[PathBuf]) -> Result<Endpoint, Refusal> {
        match parse_address(text) {
            Some(Target::Unix(path)) if path.is_file() => from_file(&path),
            Some(target) => Ok(Endpoint { targets: vec![target] }),
            None => from_name(text, clusters),
        }
    }

    /// Appends the services of `other` as fallbacks.
    #[must_use]
    pub fn or(mut self, other: Endpoint) -> Endpoint {
        self.targets.extend(other.targets);
        self
    }

    pub(crate) fn targets(&self) -> &[Target] {
        &self.targets
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.targets.iter().map(Target::to_string)).join(", "))
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Unix(path) => write!(f, "{}", path.display()),
            Target::Tcp(address) | Target::Remote(RemoteNode { address, .. }) => f.write_str(address),
            Target::InProcess(_) => f.write_str("this service"),
        }
    }
}

/// Returns the default directory of a `quorate dev` cluster.
fn default_dev_dir() -> Option<PathBuf> {
    let absolute = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let state = absolute("XDG_STATE_HOME").or_else(|| absolute("HOME").map(|home| home.join(".local/state")))?;
    Some(state.join("quorate/dev"))
}

/// Returns the services of the `quorate dev` cluster in `dir`, listening ones first, or `None` if there are none.
fn dev_cluster(dir: &Path) -> Option<Endpoint> {
    let sockets = (1..).map(|node| dir.join(format!("node{node}/quorate.sock"))).take_while(|socket| socket.exists());
    let (listening, stopped): (Vec<_>, Vec<_>) = sockets.partition(|socket| UnixStream::connect(socket).is_ok());
    listening.into_iter().chain(stopped).map(Endpoint::unix).reduce(Endpoint::or)
}

/// Parses a socket path or `host:port`. Returns `None` for anything else, such as a cluster name.
pub(crate) fn parse_address(text: &str) -> Option<Target> {
    if text.contains('/') {
        return Some(Target::Unix(PathBuf::from(text)));
    }
    let (host, port) = text.rsplit_once(':')?;
    let valid = !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port != 0);
    valid.then(|| Target::Tcp(text.to_owned()))
}

/// Returns the cluster that runs this program, if it has this name.
fn own_cluster(name: &str) -> Option<Endpoint> {
    let is_own = std::env::var(CLUSTER_VARIABLE).is_ok_and(|own| own == name);
    std::env::var_os(SOCKET_VARIABLE).filter(|socket| is_own && !socket.is_empty()).map(Endpoint::unix)
}

fn from_name(name: &str, clusters: &[PathBuf]) -> Result<Endpoint, Refusal> {
    if name.is_empty() || name.starts_with('.') {
        return Err(Refusal::new(
            Win32Code::ERROR_INVALID_NAME,
            format!("'{name}' is not a socket path, host:port or cluster name"),
        ));
    }
    let mut files = clusters.iter().map(|dir| dir.join(name));
    if let Some(file) = files.clone().find(|file| file.is_file()) {
        return from_file(&file);
    }
    own_cluster(name).ok_or_else(|| {
        let file = files.next_back().unwrap_or_else(|| name.into());
        Refusal::new(Win32Code::RPC_S_SERVER_UNAVAILABLE, format!("No cluster is known by the name '{name}'")).next(
            format!(
                "write the output of quorate access token, or the cluster's addresses (one host:port per line), to {}",
                file.display()
            ),
        )
    })
}

fn from_file(file: &Path) -> Result<Endpoint, Refusal> {
    let targets = cluster_file::read(file)?;
    if targets.is_empty() {
        let message = format!("{} lists no cluster service", file.display());
        return Err(Refusal::new(Win32Code::RPC_S_SERVER_UNAVAILABLE, message)
            .next("add the cluster's addresses to it, one host:port per line"));
    }
    Ok(Endpoint { targets })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parse_distinguishes_paths_from_addresses() {
        for (text, expected) in [
            ("/run/x.sock", Endpoint::unix("/run/x.sock")),
            ("./x.sock", Endpoint::unix("./x.sock")),
            ("host:3344", Endpoint::tcp("host:3344")),
            ("[::1]:3344", Endpoint::tcp("[::1]:3344")),
        ] {
            assert_eq!(Endpoint::parse_with(text, &[]), Ok(expected));
        }
    }

    #[test]
    fn dev_directory_resolves_to_all_services() {
        let directory = tempfile::tempdir().expect("a directory");
        let parsed = || Endpoint::parse(directory.path().to_str().expect("text")).map(|found| found.to_string());
        let socket = |node: u32| directory.path().join(format!("node{node}/quorate.sock"));
        assert_eq!(parsed(), Ok(directory.path().display().to_string()));
        for node in 1..=2 {
            std::fs::create_dir(directory.path().join(format!("node{node}"))).expect("made");
        }
        std::fs::write(socket(1), "a socket that was left behind").expect("written");
        let _listens = std::os::unix::net::UnixListener::bind(socket(2)).expect("bound");
        assert_eq!(parsed(), Ok(format!("{}, {}", socket(2).display(), socket(1).display())));
    }

    #[test]
    fn cluster_files_match_by_name_or_host() {
        let directory = tempfile::tempdir().expect("a directory");
        for (name, text) in [("lab", "alpha:3344"), ("shop", "[::1]:3344\n/run/x.sock"), ("bad", "alpha")] {
            std::fs::write(directory.path().join(name), text).expect("written");
        }
        let dirs = ["/nonexistent".into(), directory.path().to_owned()];
        let found = |name: &'static str, host: &'static str| {
            let found = Endpoint::search_cluster_files(&dirs, |of| of == name, |of| of == host);
            found.map(|found| found.iter().map(Endpoint::to_string).collect::<Vec<_>>()).map_err(|refusal| refusal.code)
        };
        assert_eq!(found("shop", "alpha"), Ok(vec!["[::1]:3344, /run/x.sock".to_owned(), "alpha:3344".to_owned()]));
        assert_eq!(found("", "::1"), Ok(vec!["[::1]:3344, /run/x.sock".to_owned()]));
        assert_eq!(found("none", "none"), Ok(Vec::new()));
        assert_eq!(found("bad", ""), Err(Win32Code::ERROR_INVALID_DATA));
    }

    #[test]
    fn name_resolves_to_cluster_file() {
        let directory = tempfile::tempdir().expect("a directory");
        let file = "# the lab\nalpha:3344\n\n/run/x.sock # local\nbeta:3344";
        std::fs::write(directory.path().join("lab"), file).expect("written");
        std::fs::write(directory.path().join("bad"), "alpha").expect("written");
        std::fs::write(directory.path().join("none"), "# nothing").expect("written");
        let parse = |name| Endpoint::parse_with(name, &["/nonexistent".into(), directory.path().to_owned()]);
        let lab = parse("lab").expect("known");
        assert_eq!(lab.to_string(), "alpha:3344, /run/x.sock, beta:3344");
        let code = |name| parse(name).expect_err("refused").code;
        assert_eq!(code("bad"), Win32Code::ERROR_INVALID_DATA);
        assert_eq!(code("none"), Win32Code::RPC_S_SERVER_UNAVAILABLE);
        assert_eq!(code("unknown"), Win32Code::RPC_S_SERVER_UNAVAILABLE);
        assert_eq!(code("host:0"), Win32Code::RPC_S_SERVER_UNAVAILABLE);
        assert_eq!(code(".."), Win32Code::ERROR_INVALID_NAME);
        assert_eq!(code(""), Win32Code::ERROR_INVALID_NAME);
    }
}

//! Arguments of `quorate dev`, `quorate serve` and the demo web server.

use clap::{Args, ValueEnum};
use std::net::SocketAddr;
use std::path::PathBuf;

#[derive(Args, Clone, Debug)]
pub(crate) struct Dev {
    /// Number of nodes [default: that of the cluster in the directory, or 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=5))]
    pub(crate) nodes: Option<u32>,
    /// Directory for the cluster, created if needed; the next start resumes the same cluster
    ///
    /// The default is quorate/dev in $XDG_STATE_HOME or ~/.local/state.
    #[arg(long, value_name = "DIR")]
    pub(crate) dir: Option<PathBuf>,
    /// First port to use for a new cluster [default: any free ports]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) base_port: Option<u16>,
    /// Do not create the demo group Web
    #[arg(long)]
    pub(crate) no_demo: bool,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct Serve {
    /// Settings file of this node; if it does not exist, the service waits for the machine to become a node
    #[arg(long, value_name = "FILE", default_value = "/etc/quorate/node.toml")]
    pub(crate) settings: PathBuf,
    /// Data directory to use if there is no settings file yet
    #[arg(long, value_name = "DIR", default_value = "/var/lib/quorate")]
    pub(crate) state_dir: PathBuf,
    /// Client socket to use if there is no settings file yet
    #[arg(long, value_name = "PATH", default_value = "/run/quorate/quorate.sock")]
    pub(crate) socket: PathBuf,
    /// Address on which to wait for `quorate node add` if there is no settings file yet
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "[::]:3343")]
    pub(crate) listen: SocketAddr,
    /// Do not start any groups if this node starts the cluster
    ///
    /// Acts like IgnorePersistentStateOnStartup=1 for a single start. Pass it on every node that you start. The groups
    /// stay offline until you run `quorate group online` or the cluster starts again.
    #[arg(long)]
    pub(crate) ignore_persistent_state: bool,
    /// Format of the log on stderr
    #[arg(long, value_enum, default_value_t = LogFormat::Human, value_name = "FORMAT")]
    pub(crate) log_format: LogFormat,
    /// Stop when standard input is closed, which means that the parent process has exited
    #[arg(long, hide = true)]
    pub(crate) stop_with_input: bool,
    /// Take over from the previous program in this process (hand-over)
    #[arg(long, hide = true)]
    pub(crate) successor: bool,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LogFormat {
    Human,
    Json,
}

#[derive(Args, Clone, Debug)]
pub(crate) struct DemoWeb {
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub(crate) listen: SocketAddr,
}

//! Command-line syntax, with one file per top-level command. The doc comments here become the `--help` text, the man
//! pages and docs/commands.md.

pub(crate) mod access;
pub(crate) mod configuration;
pub(crate) mod db;
pub(crate) mod dev;
pub(crate) mod help;
pub(crate) mod import;
pub(crate) mod json;
pub(crate) mod monitoring;
pub(crate) mod plan;
pub(crate) mod properties;
pub(crate) mod property_help;
pub(crate) mod secret;
pub(crate) mod storage;
pub(crate) mod topology;
mod value_error;
pub(crate) mod web;
pub(crate) mod workloads;

use clap::builder::styling::{AnsiColor, Styles};
use clap::{Args, Parser, Subcommand, ValueEnum};
use serde::Deserialize;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::LazyLock;
use std::time::Duration;
use value_error::ValueError;

/// Maximum width of the help text, in columns.
const HELP_COLUMNS: usize = 100;

const EXAMPLES: &str = "\
Examples:
  quorate dev                              run a local three-node cluster, without root
  quorate status                           show problems and quorum
  quorate group move Web                   move a group to another node
  quorate group set Web FailoverThreshold=2
  quorate events --follow                  watch what happens, and why

Exit status: 0 success, 1 refused or failed, 2 usage error, 3 unreachable, 4 outcome unknown.";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().bold())
    .usage(AnsiColor::Green.on_default().bold())
    .literal(AnsiColor::Cyan.on_default().bold())
    .placeholder(AnsiColor::Cyan.on_default());

/// One line that begins with the version, which scripts take as its second word.
static LONG_VERSION: LazyLock<String> = LazyLock::new(|| {
    format!(
        "{} (commit {}, functional {})",
        model::PRODUCT_VERSION,
        env!("QUORATE_BUILD_COMMIT"),
        model::level::SUPPORTED_VERSIONS
    )
});

/// Failover clustering for Linux
#[derive(Parser, Debug)]
#[command(
    name = "quorate",
    version,
    long_version = LONG_VERSION.as_str(),
    max_term_width = HELP_COLUMNS,
    after_help = EXAMPLES,
    styles = STYLES,
    subcommand_required = true,
    arg_required_else_help = true,
    infer_subcommands = false
)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    /// Cluster to connect to: a socket path, HOST:PORT, a `quorate dev` directory, or the path or name of a `quorate
    /// access token` file
    ///
    /// Token files are looked up by name in ~/.config/quorate/clusters and /etc/quorate/clusters.
    ///
    /// The default is this machine's service (/run/quorate/quorate.sock), or else this user's `quorate dev` cluster.
    #[arg(long, global = true, env = "QUORATE_CLUSTER", hide_env_values = true, value_name = "CLUSTER")]
    pub(crate) cluster: Option<String>,
    /// Output format for results and errors
    #[arg(short, long, global = true, value_enum, default_value_t = Format::Human, value_name = "FORMAT")]
    pub(crate) output: Format,
    /// Same as `-o json`, for users of other tools
    #[arg(long, global = true, hide = true)]
    pub(crate) json: bool,
    /// Read the local state of the connected node; works without quorum, but may be stale
    #[arg(long, global = true)]
    pub(crate) local: bool,
    /// Return as soon as a long operation has started instead of waiting for it
    #[arg(long, global = true)]
    pub(crate) no_wait: bool,
    /// How long to wait for a long operation to finish: 30, 30s, 500ms, 5m
    #[arg(long, global = true, default_value = "5m", value_name = "TIME", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
    /// Reason for the change, shown with its events; up to 512 characters
    #[arg(long, global = true, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
    /// Show what would change, and which groups would move, stop or start, without changing anything
    #[arg(long, global = true, conflicts_with = "if_unchanged")]
    pub(crate) plan: bool,
    /// Same as `--plan`; `apply`, `revert` and `role create` show only the changes, and check them
    #[arg(long, global = true, conflicts_with = "if_unchanged")]
    pub(crate) dry_run: bool,
    /// Make the change only if its effect still matches the `--plan` output that printed this token
    #[arg(long, global = true, value_name = "TOKEN")]
    pub(crate) if_unchanged: Option<String>,
    /// The raw arguments after `quorate`.
    #[arg(skip)]
    pub(crate) typed: Vec<String>,
    /// Present if the command runs inside the service, for an HTTP request.
    #[arg(skip)]
    pub(crate) request: Option<RequestContext>,
    /// The file of `apply` or `secret set`, once it has been read; for an HTTP request, its body.
    #[arg(skip)]
    pub(crate) input: Rc<OnceCell<Vec<u8>>>,
    /// Makes the first change conditional: it is applied only if nothing has happened since this event.
    #[arg(skip)]
    pub(crate) only_at: Option<u64>,
    /// If set, receives the plan instead of standard output.
    #[arg(skip)]
    pub(crate) keep_plan: Option<crate::commands::PlanSlot>,
}

/// What replaces the surroundings of the process for an HTTP request.
#[derive(Clone, Debug)]
pub(crate) struct RequestContext {
    pub(crate) endpoint: Option<client::Endpoint>,
    pub(crate) environment: BTreeMap<String, String>,
}

impl Global {
    pub(crate) fn environment_variable(&self, name: &str) -> Option<String> {
        match &self.request {
            Some(request) => request.environment.get(name).cloned(),
            None => std::env::var(name).ok(),
        }
    }

    /// Reads the input only once, because `--if-unchanged` runs a command twice, and the input may be a pipe.
    pub(crate) fn input_or(&self, read: impl FnOnce() -> std::io::Result<Vec<u8>>) -> std::io::Result<Vec<u8>> {
        match self.input.get() {
            Some(input) => Ok(input.clone()),
            None => read().map(|input| self.input.get_or_init(|| input).clone()),
        }
    }

    /// Returns the options for a step that must finish before the next one begins. A plan never waits, because it shows
    /// the settled state at once.
    pub(crate) fn waiting(&self) -> Self {
        Self { no_wait: self.plan, ..self.clone() }
    }

    pub(crate) fn format(&self) -> Format {
        if self.json { Format::Json } else { self.output }
    }
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Format {
    /// Text and tables
    #[default]
    Human,
    /// An array for lists, an object for `show`; errors are objects on stderr
    Json,
}

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Command {
    /// Manage the cluster itself: creation, state, name, properties, leader
    #[command(subcommand)]
    Cluster(topology::cluster::ClusterCommand),
    /// Manage nodes: list, add, drain, resume, evict, reset
    #[command(subcommand)]
    Node(topology::node::NodeCommand),
    /// Manage node checks: probes that every node runs, and that steer groups away from unhealthy nodes
    ///
    /// A group names its checks in the property NodeChecks: NAME forbids a node where the check fails, and NAME:WEIGHT
    /// lowers its rank.
    #[command(subcommand)]
    NodeCheck(topology::node_check::NodeCheckCommand),
    /// Show the primaries and standbys of replicated resources
    #[command(subcommand)]
    Replica(workloads::replica::ReplicaCommand),
    /// Manage groups, the units of ownership and failover
    #[command(subcommand)]
    Group(workloads::group::GroupCommand),
    /// Manage group sets, which control the order in which groups start
    #[command(subcommand)]
    GroupSet(workloads::group_set::GroupSetCommand),
    /// Manage resources, which groups run
    #[command(subcommand)]
    Resource(workloads::resource::ResourceCommand),
    /// Manage resource types
    #[command(subcommand)]
    ResourceType(workloads::resource_type::ResourceTypeCommand),
    /// Manage roles: a group with everything it needs, in one command
    #[command(subcommand)]
    Role(workloads::role::RoleCommand),
    /// Manage scheduled tasks: commands that run at set times, once in the cluster
    #[command(subcommand)]
    Task(workloads::task::TaskCommand),
    /// Manage the libvirt domains that the cluster runs: show or change their XML, or give them back to libvirt
    #[command(subcommand)]
    #[serde(skip)]
    Domain(workloads::domain::DomainCommand),
    /// Manage affinity rules, which keep groups together or apart
    #[command(subcommand)]
    Affinity(workloads::affinity::AffinityCommand),
    /// Manage fault domains: the sites, racks and chassis of the nodes
    #[command(subcommand)]
    FaultDomain(topology::fault_domain::FaultDomainCommand),
    /// Operate sites: show, drain and resume one, practise its loss, or take over from a lost one
    #[command(subcommand)]
    Site(topology::site::SiteCommand),
    /// Manage networks: the subnets and interfaces of the nodes
    #[command(subcommand)]
    Network(topology::network::NetworkCommand),
    /// Manage shared disks
    #[command(subcommand)]
    Disk(storage::disk::DiskCommand),
    /// Manage shared volumes: disks that every node mounts at the same path
    #[command(subcommand)]
    Volume(storage::volume::VolumeCommand),
    /// Choose the authoritative replica of a DRBD disk
    #[command(subcommand)]
    #[serde(skip)]
    Drbd(storage::drbd::DrbdCommand),
    /// Read and change the keys and values of the cluster database
    #[command(subcommand)]
    #[serde(skip)]
    Db(db::DbCommand),
    /// Control who may read or change the cluster
    #[command(subcommand)]
    Access(access::AccessCommand),
    /// Manage secrets: passwords and keys that only the resources which refer to them get
    ///
    /// Refer to a secret as ${secret:NAME} in a private property, such as Environment='PGPASSWORD=${secret:db}'.
    #[command(subcommand)]
    Secret(secret::SecretCommand),
    /// Manage votes and the witness, or force quorum without a majority
    #[command(subcommand)]
    Quorum(topology::quorum::QuorumCommand),
    /// Manage health faults: problems reported by monitors
    #[command(subcommand)]
    Health(monitoring::health::HealthCommand),
    /// Manage alerts: who is notified of which events, and how
    #[command(subcommand)]
    Alert(monitoring::alert::AlertCommand),
    /// Export the configuration as a file: groups, resources, rules, alerts and the settings of the cluster
    Export(configuration::Export),
    /// Change the cluster to match a file; if any part is refused, nothing changes
    Apply(configuration::Apply),
    /// Show what applying a file would change
    Diff(configuration::Diff),
    /// Convert the configuration of other cluster software into a file for `apply`
    #[command(subcommand)]
    #[serde(skip)]
    Import(import::ImportCommand),
    /// Show who changed the configuration, and when, how and why
    History(configuration::History),
    /// Undo a configuration change
    Revert(configuration::Revert),
    /// Show what happened, and why
    Events(monitoring::events::Events),
    /// Show which group ran where and when, as far as the retained events tell
    Timeline {
        /// Name or ID [default: the groups that have changed last]
        group: Option<String>,
        /// Number of groups to show; 0 for all
        #[arg(long, value_name = "N", default_value_t = 20)]
        limit: u32,
    },
    /// Show the lease margins and the replication lag of the last hour; `-o json` has all samples
    Trends,
    /// Find an address or any other text in the names and properties of objects
    Search {
        /// What to find, in upper or lower case
        text: String,
        /// Number of matches to show, up to 1000
        #[arg(long, value_name = "N", default_value_t = 100)]
        limit: u32,
    },
    /// Print a one-line status for a monitoring system such as Icinga or Zabbix
    #[command(after_help = monitoring::check::EXAMPLES)]
    #[serde(skip)]
    Check(monitoring::check::Check),
    /// Explain why something runs where it does or is not running, and what to do about it
    Explain(monitoring::explain::Explain),
    /// Show what would happen if nodes failed, were drained or were stopped; for other commands, use `--plan`
    #[command(subcommand)]
    Plan(plan::PlanCommand),
    /// Show the cluster's problems and whether it has quorum
    Status {
        /// For monitoring: exit with status 0 only if everything is running as expected
        #[arg(long)]
        check: bool,
    },
    /// Look for problems before they cause an outage
    ///
    /// Checks disks, clocks, links, names and votes, and looks for groups that only one node can run. On a machine that
    /// is not yet a node, it checks only that machine.
    Validate {
        /// Exit with status 0 only if no problems are found
        #[arg(long)]
        check: bool,
    },
    /// Wait until a group, resource or node is in a state, or until everything runs as expected
    Wait {
        /// Names, IDs or KIND:NAME [default: the whole cluster, as `status --check` sees it]
        #[arg(value_name = "OBJECT")]
        objects: Vec<String>,
        /// State to wait for, such as offline or paused [default: online, and up for a node]
        #[arg(long = "for", visible_alias = "state", value_name = "STATE", requires = "objects")]
        state: Option<String>,
        /// Also wait until this node is the owner
        #[arg(long, value_name = "NODE", requires = "objects")]
        on: Option<String>,
    },
    /// Write one archive with the status, events and configuration, without secrets
    Report {
        /// File to write [default: quorate-report-TIME.tar.gz]
        file: Option<PathBuf>,
        /// Add the logs of all nodes and resources, command lines and variables, which can all hold passwords
        #[arg(long)]
        #[serde(default)]
        private: bool,
    },
    /// Print a one-time URL that logs a browser in to the web console, or set up HTTPS
    ///
    /// The console has the rights of the user who runs this command. The URL works once, within ten minutes. Without
    /// HTTPS, it works on the node itself or through a tunnel to it.
    #[serde(skip)]
    Web {
        #[command(subcommand)]
        command: Option<web::WebCommand>,
    },
    /// Run a whole cluster on this machine, in the foreground, without root
    #[serde(skip)]
    Dev(dev::Dev),
    /// Run the cluster service of one node
    #[serde(skip)]
    Serve(dev::Serve),
    /// Print the completion script for a shell
    #[serde(skip)]
    Completions {
        #[arg(value_enum)]
        shell: clap_complete::Shell,
    },
    /// Write the man pages to a directory
    #[serde(skip)]
    Man {
        /// Directory for quorate.1, quorate-group.1 and so on; created if needed
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
    },
    /// Run the demo web server of `quorate dev`
    #[command(hide = true)]
    #[serde(skip)]
    DemoWeb(dev::DemoWeb),
    /// Run a request of the HTTP API on this machine
    #[command(hide = true)]
    #[serde(skip)]
    Request(crate::routes::LocalRequest),
}

impl Command {
    pub(crate) fn has_own_dry_run(&self) -> bool {
        matches!(self, Command::Apply(_) | Command::Revert(_) | Command::Role(workloads::role::RoleCommand::Create(_)))
    }

    /// Returns whether the command waits for something outside the cluster database between two changes.
    pub(crate) fn has_several_changes(&self) -> bool {
        use storage::volume::VolumeCommand;
        use topology::node::NodeCommand;
        use workloads::role::{RoleCommand, RoleKind};
        match self {
            Command::Role(RoleCommand::Create(RoleKind::VirtualMachine(machine))) => machine.domain.is_some(),
            Command::Volume(VolumeCommand::Add { .. } | VolumeCommand::Remove { .. })
            | Command::Node(NodeCommand::Add { .. } | NodeCommand::Replace { .. } | NodeCommand::PowerAgent { .. })
            | Command::Quorum(topology::quorum::QuorumCommand::Set(_))
            | Command::Web { command: Some(web::WebCommand::Enable(_)), .. } => true,
            _ => false,
        }
    }
}

/// Parses a duration such as `30`, `30s`, `500ms`, `5m` or `1h`.
fn parse_duration(text: &str) -> Result<Duration, ValueError> {
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let number: u64 = digits.parse().map_err(|source| ValueError::Duration { text: text.to_owned(), source })?;
    let unit_ms = match &text[digits.len()..] {
        "ms" => 1,
        "" | "s" => 1000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        unit => return Err(ValueError::TimeUnit(unit.to_owned())),
    };
    Ok(Duration::from_millis(number.saturating_mul(unit_ms)))
}

#[cfg(test)]
mod tests;

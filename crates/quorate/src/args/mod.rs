//! What can be typed. One file per noun; the help texts here are the man pages.

pub(crate) mod access;
pub(crate) mod configuration;
pub(crate) mod db;
pub(crate) mod dev;
pub(crate) mod monitoring;
pub(crate) mod plan;
pub(crate) mod properties;
pub(crate) mod property_help;
pub(crate) mod storage;
pub(crate) mod topology;
pub(crate) mod workloads;

use clap::builder::styling::{AnsiColor, Styles};
use clap::{Args, Parser, Subcommand, ValueEnum};
use std::path::PathBuf;
use std::time::Duration;

/// The columns that help and tables fit into by default.
const HELP_COLUMNS: usize = 100;

const EXAMPLES: &str = "\
Examples:
  quorate dev                              a three-node cluster on this machine, no root
  quorate status                           what is wrong, and whether there is quorum
  quorate group move Web                   moves a group to another node
  quorate group set Web FailoverThreshold=2
  quorate events --follow                  what happens, and why

Exit status: 0 done, 1 refused, 2 wrong usage, 3 cluster not reachable, 4 not known whether it was done.";

const STYLES: Styles = Styles::styled()
    .header(AnsiColor::Green.on_default().bold())
    .usage(AnsiColor::Green.on_default().bold())
    .literal(AnsiColor::Cyan.on_default().bold())
    .placeholder(AnsiColor::Cyan.on_default());

/// Failover clustering for Linux
#[derive(Parser, Debug)]
#[command(
    name = "quorate",
    version,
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

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Global {
    /// The cluster: a socket's path, HOST:PORT, the folder of a `quorate dev`, a file of `quorate access token`, or its name
    ///
    /// Files with names are in ~/.config/quorate/clusters and /etc/quorate/clusters.
    ///
    /// The default is the service of this machine (/run/quorate/quorate.sock), or the `quorate dev` cluster of this user.
    #[arg(long, global = true, env = "QUORATE_CLUSTER", hide_env_values = true, value_name = "CLUSTER")]
    pub(crate) cluster: Option<String>,
    /// Format of answers and errors
    #[arg(short, long, global = true, value_enum, default_value_t = Format::Human, value_name = "FORMAT")]
    pub(crate) output: Format,
    /// As `-o json`: its name in other programs
    #[arg(long, global = true, hide = true)]
    pub(crate) json: bool,
    /// Answer with what the asked node knows: works without quorum, and may be outdated
    #[arg(long, global = true)]
    pub(crate) local: bool,
    /// Return as soon as a long operation has begun (997), not when it has ended
    #[arg(long, global = true)]
    pub(crate) no_wait: bool,
    /// How long to wait for the end of a long operation: 30, 30s, 500ms, 5m
    #[arg(long, global = true, default_value = "5m", value_name = "TIME", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
    /// Why: shown with the events of the change, at most 512 characters
    #[arg(long, global = true, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
    /// Show which groups the change would move, stop and start, and change nothing
    #[arg(long, global = true, conflicts_with = "if_unchanged")]
    pub(crate) plan: bool,
    /// Make the change only if it still does what `--plan` showed with this token
    #[arg(long, global = true, value_name = "TOKEN")]
    pub(crate) if_unchanged: Option<String>,
    /// The words behind `quorate`.
    #[arg(skip)]
    pub(crate) typed: Vec<String>,
    /// The cluster, when a program has chosen it and not who typed the words.
    #[arg(skip)]
    pub(crate) endpoint: Option<client::Endpoint>,
    /// The first change is made only if nothing has happened since this event.
    #[arg(skip)]
    pub(crate) only_at: Option<u64>,
    /// Where a plan goes that is not to be printed.
    #[arg(skip)]
    pub(crate) keep_plan: Option<crate::commands::PlanSlot>,
}

impl Global {
    pub(crate) fn format(&self) -> Format {
        if self.json { Format::Json } else { self.output }
    }
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Format {
    /// Sentences and tables
    Human,
    /// Arrays for lists, one object for `show`; errors as objects on stderr
    Json,
}

#[derive(Subcommand, Debug)]
pub(crate) enum Command {
    /// The cluster itself: create, state, name, properties, leader
    #[command(subcommand)]
    Cluster(topology::cluster::ClusterCommand),
    /// Nodes: list, add, drain, resume, evict, reset
    #[command(subcommand)]
    Node(topology::node::NodeCommand),
    /// Groups: the unit that has an owner and fails over
    #[command(subcommand)]
    Group(workloads::group::GroupCommand),
    /// Group sets: groups that start before or after others
    #[command(subcommand)]
    GroupSet(workloads::group_set::GroupSetCommand),
    /// Resources: what a group runs
    #[command(subcommand)]
    Resource(workloads::resource::ResourceCommand),
    /// Resource types
    #[command(subcommand)]
    ResourceType(workloads::resource_type::ResourceTypeCommand),
    /// Roles: a group with all that it needs, in one command
    #[command(subcommand)]
    Role(workloads::role::RoleCommand),
    /// Affinity rules: which groups run together, and which apart
    #[command(subcommand)]
    Affinity(workloads::affinity::AffinityCommand),
    /// Fault domains: the sites, racks and chassis of the nodes
    #[command(subcommand)]
    FaultDomain(topology::fault_domain::FaultDomainCommand),
    /// Networks: the subnets of the nodes, and their interfaces
    #[command(subcommand)]
    Network(topology::network::NetworkCommand),
    /// Disks that the nodes share
    #[command(subcommand)]
    Disk(storage::disk::DiskCommand),
    /// Shared volumes: disks that every node has at the same path
    #[command(subcommand)]
    Volume(storage::volume::VolumeCommand),
    /// Disks that DRBD replicates: which copy counts
    #[command(subcommand)]
    Drbd(storage::drbd::DrbdCommand),
    /// The cluster database: keys and values
    #[command(subcommand)]
    Db(db::DbCommand),
    /// Who may read and who may change the cluster
    #[command(subcommand)]
    Access(access::AccessCommand),
    /// Votes and witness; how to continue without a majority
    #[command(subcommand)]
    Quorum(topology::quorum::QuorumCommand),
    /// Health faults: problems that monitors found
    #[command(subcommand)]
    Health(monitoring::health::HealthCommand),
    /// Alerts: who is told of which events, and how
    #[command(subcommand)]
    Alert(monitoring::alert::AlertCommand),
    /// Write the configuration as a file: groups with their resources and properties, rules, fault domains
    Export(configuration::Export),
    /// Change the cluster to match a file: completely, or not at all if a part is refused
    Apply(configuration::Apply),
    /// Show what applying a file would change
    Diff(configuration::Diff),
    /// Show who changed the configuration, when, how and why
    History(configuration::History),
    /// Undo a change of the configuration
    Revert(configuration::Revert),
    /// Show what happened, and why
    Events(monitoring::events::Events),
    /// Answer in one line, for a monitoring system such as Icinga or Zabbix
    #[command(after_help = monitoring::check::EXAMPLES)]
    Check(monitoring::check::Check),
    /// Explain why something runs where it does, or does not run, and what helps
    Explain(monitoring::explain::Explain),
    /// See what would happen if nodes failed, were drained or were stopped; `--plan` shows it for other commands
    #[command(subcommand)]
    Plan(plan::PlanCommand),
    /// Show what is wrong in the cluster, and whether it has quorum
    Status {
        /// For monitoring: exit status 0 only if everything runs as wanted
        #[arg(long)]
        check: bool,
    },
    /// Look for problems before they stop the cluster
    ///
    /// Checks disks, clocks, links, names, votes, and groups that only one node can run; on a machine that is no node yet, only the machine.
    Validate {
        /// Exit status 0 only if nothing is found
        #[arg(long)]
        check: bool,
    },
    /// Print the URL of the web page, which lets one browser in
    ///
    /// The page has the rights of the user who runs the command. The URL works once, within ten minutes, on the machine of the node, or through a
    /// tunnel to it.
    Web,
    /// Run a whole cluster on this machine, in the foreground, without root
    Dev(dev::Dev),
    /// Run the cluster service of one node
    Serve(dev::Serve),
    /// Print the completions for a shell
    Completions {
        #[arg(value_enum)]
        shell: clap_complete::Shell,
    },
    /// Write the man pages to a folder
    Man {
        /// Folder for quorate.1, quorate-group.1 and so on; created if needed
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
    },
    /// The web page that `quorate dev` runs as its demo
    #[command(hide = true)]
    DemoWeb(dev::DemoWeb),
}

/// `30`, `30s`, `500ms`, `5m`, `1h`.
fn parse_duration(text: &str) -> Result<Duration, String> {
    let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let number: u64 = digits.parse().map_err(|_| format!("{text:?} is not a time such as 30s, 500ms or 5m"))?;
    let unit_ms = match &text[digits.len()..] {
        "ms" => 1,
        "" | "s" => 1000,
        "m" => 60_000,
        "h" => 3_600_000,
        unit => return Err(format!("{unit:?} is no unit of time; ms, s, m and h are")),
    };
    Ok(Duration::from_millis(number.saturating_mul(unit_ms)))
}

#[cfg(test)]
mod tests;

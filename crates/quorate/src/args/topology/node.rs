//! Arguments of `quorate node`.

use crate::args::ValueError;
use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Args, Subcommand, ValueEnum};
use model::ObjectKind;
use serde::Deserialize;
use std::path::PathBuf;

const ADD_EXAMPLES: &str = "\
Examples:
  quorate node add n2 --address 10.0.0.2 --code K7QF-2MPA-XWZ3-LD5T
  quorate node add n2 --address 10.0.0.2:3343 --settings n2.toml     then start the service manually";

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NodeCommand {
    /// List the nodes
    List,
    /// Show the local status of the connected node's service; works without quorum
    Status,
    /// Show a node
    Show {
        /// Name or ID
        node: String,
    },
    /// Add a machine to the cluster
    ///
    /// First install the package on that machine and get its code with `quorate node join-code`. This command then
    /// configures the machine over the network, connecting from where you run it, and waits until the node is Up.
    #[command(after_long_help = ADD_EXAMPLES)]
    Add {
        /// Node name, a DNS label: up to 63 letters, digits and hyphens
        name: String,
        /// Address at which the other nodes reach it [default port: 3343]
        #[arg(long, value_name = "IP[:PORT]")]
        address: String,
        /// The machine's join code
        #[arg(long, value_name = "CODE", conflicts_with = "settings")]
        code: Option<String>,
        /// Storage generation of the node; each new data disk needs a new number [default: chosen by the cluster]
        #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
        storage: Option<u32>,
        /// Do not add the unused disks that all nodes see to Available Storage
        #[arg(long)]
        no_storage: bool,
        /// Write the node's settings to this file instead of configuring it over the network; `-` for standard output
        #[arg(long, value_name = "FILE")]
        settings: Option<PathBuf>,
        /// With --settings: data directory of the new node
        #[arg(long, value_name = "DIR", default_value = "/var/lib/quorate")]
        state_dir: PathBuf,
        /// With --settings: client socket of the new node
        #[arg(long, value_name = "PATH", default_value = "/run/quorate/quorate.sock")]
        socket: PathBuf,
    },
    /// Replace a permanently failed node with another machine
    ///
    /// Adds the machine as `quorate node add` does, gives it the old node's votes, properties and positions in owner
    /// lists, and evicts the old node. The new node gets a new ID.
    Replace {
        /// Name or ID of the failed node
        node: String,
        /// Name of the new node, a DNS label
        #[arg(long, value_name = "NAME")]
        with: String,
        /// Address at which the other nodes reach it [default port: 3343]
        #[arg(long, value_name = "IP[:PORT]")]
        address: String,
        /// The machine's join code
        #[arg(long, value_name = "CODE")]
        code: String,
    },
    /// Show the code needed to add this machine to a cluster
    ///
    /// Run this as root on a machine that is not yet a node. The code changes whenever the service starts, and after
    /// five failed attempts.
    JoinCode,
    /// Remove all cluster state from this machine
    ///
    /// Deletes the node's settings and data and stops anything it left running, so that the machine can become a node
    /// again. Evict the node and stop its service first.
    Reset {
        /// Confirm the reset
        #[arg(long)]
        force: bool,
        /// Settings file of the node
        #[arg(long, value_name = "FILE", default_value = "/etc/quorate/node.toml")]
        settings: PathBuf,
        /// Data directory to use if there is no settings file
        #[arg(long, value_name = "DIR", default_value = "/var/lib/quorate")]
        state_dir: PathBuf,
    },
    /// Upgrade the running service to the installed version; everything on the node keeps running
    ///
    /// Package upgrades do this automatically, as does `systemctl reload quorate`. Run it as root; it acts on this
    /// machine's service and waits until the new version has taken over. If the new version fails to take over, the
    /// node's groups move to other nodes.
    HandOver,
    /// Start no new groups on a node; its groups keep running unless you use --drain
    ///
    /// A paused node keeps its vote and stays paused when its service restarts. With --drain, the command waits until
    /// the groups have moved.
    Pause {
        /// Name or ID
        node: String,
        #[command(flatten)]
        #[serde(flatten)]
        options: PauseOptions,
    },
    /// Pause a node and move its groups to other nodes
    Drain {
        /// Name or ID
        node: String,
        #[command(flatten)]
        #[serde(flatten)]
        options: DrainOptions,
    },
    /// Resume a paused node
    ///
    /// Also cancels a drain in progress.
    Resume {
        /// Names or IDs
        #[arg(required = true, value_name = "NODE")]
        nodes: Vec<String>,
        /// Which of the drained groups to move back
        #[arg(long, value_enum, default_value_t = Failback::None, value_name = "KIND")]
        failback: Failback,
    },
    /// End the quarantine of a node
    ///
    /// A node whose service exits unexpectedly several times within an hour is avoided for a while (see
    /// QuarantineThreshold and QuarantineDuration).
    ClearQuarantine {
        /// Name or ID
        node: String,
    },
    /// Confirm that a node's machine is powered off
    ///
    /// Scripts, agents and whatever else can outlive a lease wait for a node that has not confirmed their stop. This
    /// command starts them now. It is refused while the node answers, but silence proves nothing: power the machine off
    /// first.
    ConfirmOff {
        /// Name or ID
        node: String,
    },
    /// Set the fence agent that powers off an unresponsive node
    ///
    /// Scripts, agents and whatever else can outlive a lease need this, or a watchdog, to leave a dead node by themselves.
    /// The leader powers the machine off with this program from the fence-agents package, verifies that it is off, and
    /// starts its groups elsewhere. Install the package on every node. The options are stored encrypted.
    PowerAgent {
        /// Name or ID
        node: String,
        /// The fence agent, such as fence_ipmilan, fence_redfish or fence_vmware_rest
        #[arg(required_unless_present = "none", conflicts_with = "none")]
        agent: Option<String>,
        /// Options for the agent: ip=10.0.0.9 username=admin password=...
        #[arg(value_name = "NAME=VALUE", value_parser = parse_agent_option)]
        options: Vec<String>,
        /// First switch the drained node off and on again with this agent, which an unknown agent requires
        #[arg(long, conflicts_with = "none")]
        test: bool,
        /// Remove the power agent
        #[arg(long)]
        none: bool,
    },
    /// Remove a node from the cluster
    ///
    /// The node is also removed from all owner lists; the command prints the affected lists first. A node added later
    /// under the same name gets these positions back.
    Evict {
        /// Name or ID
        node: String,
    },
    /// Set properties of a node
    #[command(after_long_help = property_help::common(ObjectKind::Node))]
    Set {
        /// Name or ID
        node: String,
        #[command(flatten)]
        #[serde(flatten)]
        set: Set,
    },
    /// List the properties of a node with their values
    Properties {
        /// Name or ID
        node: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct PauseOptions {
    /// Move its groups to other nodes
    #[arg(long)]
    pub(crate) drain: bool,
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) options: DrainOptions,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct DrainOptions {
    /// Name or ID of the node to move the groups to [default: chosen by the cluster]
    #[arg(long, value_name = "NODE")]
    pub(crate) target: Option<String>,
    /// Keep a group running on the node if it cannot run anywhere else, instead of stopping it
    #[arg(long)]
    pub(crate) remain_on_error: bool,
    /// Afterwards, place groups on this node only as a last resort, until the next pause or drain
    #[arg(long)]
    pub(crate) avoid_placement: bool,
    /// When another node comes up, retry the groups that could not be moved
    #[arg(long)]
    pub(crate) retry: bool,
    /// Do not ask before stopping a group that cannot run anywhere else
    #[arg(long)]
    pub(crate) force: bool,
}

impl DrainOptions {
    /// Returns true if any drain option is set. These options make no sense for a plain pause.
    pub(crate) fn any_set(&self) -> bool {
        self.target.is_some() || self.remain_on_error || self.avoid_placement || self.retry || self.force
    }
}

#[derive(ValueEnum, Deserialize, Clone, Copy, PartialEq, Eq, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Failback {
    /// No groups
    None,
    /// All groups, immediately
    Immediate,
    /// Groups that have AutoFailbackType=1 and prefer this node, at any time of day
    Policy,
}

/// Validates a fence agent option. The agent reads one `NAME=VALUE` per line.
fn parse_agent_option(text: &str) -> Result<String, ValueError> {
    let is_valid = text.split_once('=').is_some_and(|(name, _)| !name.is_empty()) && !text.contains(['\n', '\r']);
    if is_valid { Ok(text.to_owned()) } else { Err(ValueError::AgentOption) }
}

//! `quorate node`.

use crate::args::properties::{Properties, Set};
use crate::args::property_help;
use clap::{Args, Subcommand, ValueEnum};
use model::ObjectKind;
use std::path::PathBuf;

const ADD_EXAMPLES: &str = "\
Examples:
  quorate node add n2 --address 10.0.0.2 --code K7QF-2MPA-XWZ3-LD5T
  quorate node add n2 --address 10.0.0.2:3343 --settings n2.toml     the service is started with the file by hand";

#[derive(Subcommand, Debug)]
pub(crate) enum NodeCommand {
    /// List the nodes
    List,
    /// Show what one service knows about itself; works without quorum
    Status,
    /// Show one node
    Show {
        /// Name or ID
        node: String,
    },
    /// Add a machine to the cluster
    ///
    /// Install the package there, and get the code with `quorate node join-code`. The command configures the machine over the network, from the machine
    /// on which you type it, and waits until the node is Up.
    #[command(after_long_help = ADD_EXAMPLES)]
    Add {
        /// A DNS label: letters, digits and hyphens, at most 63
        name: String,
        /// Where the other nodes reach it [default port: 3343]
        #[arg(long, value_name = "IP[:PORT]")]
        address: String,
        /// The join code of the machine
        #[arg(long, value_name = "CODE", conflicts_with = "settings")]
        code: Option<String>,
        /// Number of its storage, a new one for each disk of the node [default: the cluster chooses]
        #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u32).range(1..))]
        storage: Option<u32>,
        /// Do not put the unused disks that all nodes see into Available Storage
        #[arg(long)]
        no_storage: bool,
        /// Instead of configuring it over the network, write its settings to this file; `-` is standard output
        #[arg(long, value_name = "FILE")]
        settings: Option<PathBuf>,
        /// With --settings: where its service keeps its data
        #[arg(long, value_name = "DIR", default_value = "/var/lib/quorate")]
        state_dir: PathBuf,
        /// With --settings: where its service listens for clients
        #[arg(long, value_name = "PATH", default_value = "/run/quorate/quorate.sock")]
        socket: PathBuf,
    },
    /// Replace a node that is down for good with another machine
    ///
    /// Adds the machine like `quorate node add`, gives it the votes, properties and places in owner lists of the old node, and evicts that one. The new
    /// node has an ID of its own.
    Replace {
        /// Name or ID of the node that is down
        node: String,
        /// Name of the new node: a DNS label
        #[arg(long, value_name = "NAME")]
        with: String,
        /// Where the other nodes reach it [default port: 3343]
        #[arg(long, value_name = "IP[:PORT]")]
        address: String,
        /// The join code of the machine
        #[arg(long, value_name = "CODE")]
        code: String,
    },
    /// Show the code that is needed to add this machine to a cluster
    ///
    /// Works as root, on a machine whose service is not a node yet. The code changes when the service starts, and after five wrong tries.
    JoinCode,
    /// Make this machine forget that it was a node
    ///
    /// Removes the settings and data of the node, and ends what it left running, so that the machine can become a node again. Evict the node and stop its
    /// service first.
    Reset {
        /// Confirm it
        #[arg(long)]
        force: bool,
        /// The settings of the node
        #[arg(long, value_name = "FILE", default_value = "/etc/quorate/node.toml")]
        settings: PathBuf,
        /// Where its data is, if there are no settings
        #[arg(long, value_name = "DIR", default_value = "/var/lib/quorate")]
        state_dir: PathBuf,
    },
    /// Upgrade the running service to the installed program; everything on the node keeps running
    ///
    /// An upgrade of the package does this, and so does `systemctl reload quorate`. Works as root, for the service of this machine, and waits until the new
    /// program has taken over. If it does not, the groups of the node move to other nodes.
    HandOver,
    /// Start nothing new on a node; its groups keep running, or move away with --drain
    ///
    /// A paused node keeps its vote, and stays paused when its service restarts. With --drain the command waits until the groups have moved.
    Pause {
        /// Name or ID
        node: String,
        #[command(flatten)]
        options: PauseOptions,
    },
    /// Move the groups of a node away and pause it
    Drain {
        /// Name or ID
        node: String,
        #[command(flatten)]
        options: DrainOptions,
    },
    /// Use a paused node again
    ///
    /// Also ends a drain in progress.
    Resume {
        /// Name or ID
        node: String,
        /// Which of the drained groups come back
        #[arg(long, value_enum, default_value_t = Failback::None, value_name = "KIND")]
        failback: Failback,
    },
    /// Let a quarantined node join again
    ///
    /// A node whose service ended several times within an hour without being stopped may not join for a while
    /// (QuarantineThreshold, QuarantineDuration).
    ClearQuarantine {
        /// Name or ID
        node: String,
    },
    /// Confirm that the machine of a node is off
    ///
    /// If `terminate` of a resource failed on a node whose service has ended, something of the resource may still run there, so its group starts nowhere
    /// until the node has joined again. This command starts it now. Nothing checks that the machine is off: switch it off first.
    ConfirmOff {
        /// Name or ID
        node: String,
    },
    /// Switch the machine of a silent node off automatically
    ///
    /// Not required: a silent node stops what it runs by itself. Where the others would have to wait for long, as after a failed `terminate`, the leader
    /// switches the machine off with this program of the package fence-agents, checks that it is off, and starts its groups elsewhere. Install the
    /// package on every node. The options are stored encrypted.
    PowerAgent {
        /// Name or ID
        node: String,
        /// fence_ipmilan, fence_redfish, fence_vmware_rest ...
        #[arg(required_unless_present = "none", conflicts_with = "none")]
        agent: Option<String>,
        /// Its options: ip=10.0.0.9 username=admin password=...
        #[arg(value_name = "NAME=VALUE", value_parser = parse_agent_option)]
        options: Vec<String>,
        /// Remove the power agent
        #[arg(long)]
        none: bool,
    },
    /// Remove a node from the cluster
    ///
    /// It is also removed from the lists of owners, which the command names first. A node that is added under the same name gets its places back.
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
        set: Set,
    },
    /// List the properties of a node with their values
    Properties {
        /// Name or ID
        node: String,
        #[command(flatten)]
        which: Properties,
    },
}

#[derive(Args, Debug)]
pub(crate) struct PauseOptions {
    /// Move its groups to other nodes
    #[arg(long)]
    pub(crate) drain: bool,
    #[command(flatten)]
    pub(crate) options: DrainOptions,
}

#[derive(Args, Debug)]
pub(crate) struct DrainOptions {
    /// Move them to this node, name or ID [default: the cluster chooses]
    #[arg(long, value_name = "NODE")]
    pub(crate) target: Option<String>,
    /// Keep a group running that can run nowhere else, instead of stopping it
    #[arg(long)]
    pub(crate) remain_on_error: bool,
    /// Afterwards, place groups on the node only if there is no other, until the next pause or drain
    #[arg(long)]
    pub(crate) avoid_placement: bool,
    /// Try again, when another node comes up, to move what could not be moved
    #[arg(long)]
    pub(crate) retry: bool,
    /// Stop a group that can run nowhere else without asking
    #[arg(long)]
    pub(crate) force: bool,
}

impl DrainOptions {
    /// They mean nothing to a node that is only paused.
    pub(crate) fn any_set(&self) -> bool {
        self.target.is_some() || self.remain_on_error || self.avoid_placement || self.retry || self.force
    }
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Failback {
    /// Nothing
    None,
    /// All, at once
    Immediate,
    /// Those whose AutoFailbackType is 1 and that prefer the node, at any hour
    Policy,
}

/// What a program reads on a line of its own.
fn parse_agent_option(text: &str) -> Result<String, String> {
    let is_valid = text.split_once('=').is_some_and(|(name, _)| !name.is_empty()) && !text.contains(['\n', '\r']);
    if is_valid { Ok(text.to_owned()) } else { Err("an option is NAME=VALUE, on one line".into()) }
}

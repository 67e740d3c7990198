//! Arguments of `quorate disk`.

use crate::args::json;
use clap::{Args, Subcommand, ValueEnum};
use model::disk_controls::is_size;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DiskCommand {
    /// List the disks that the nodes see, what uses them, and why any cannot be clustered
    List,
    /// Add a disk as a resource and bring it online
    Add(NewDisk),
    /// Extend an online disk after its LUN has grown: its partition, LUKS, logical volume and file system
    Grow {
        /// Name of the disk's resource, or its ID from `quorate disk list`
        disk: String,
        /// Mount point or logical volume to extend [default: all of them]
        volume: Option<String>,
        #[command(flatten)]
        #[serde(flatten)]
        size: NewSize,
    },
    /// Ask the other nodes about a disk, on behalf of the resource host; fails unless the answer is yes
    #[command(hide = true)]
    #[serde(skip)]
    AskPeers { question: PeerQuestion, subject: String },
}

#[derive(ValueEnum, Clone, Copy, Debug)]
pub(crate) enum PeerQuestion {
    /// Have all of them released the resource with this ID?
    Released,
    /// Does one of them reach the disk with this ID?
    Reachable,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct NewSize {
    /// New size of the logical volume, such as 200G or +50G [default: all free space of its volume group]
    #[arg(long, value_parser = parse_size)]
    #[serde(deserialize_with = "json::size")]
    pub(crate) size: Option<String>,
}

pub(crate) fn parse_size(text: &str) -> Result<String, &'static str> {
    is_size(text).then(|| text.to_owned()).ok_or("expected a size with a unit, such as 200G or +50G")
}

#[derive(Args, Deserialize, Clone, Default, Debug)]
pub(crate) struct NewDisk {
    /// Disk ID from `quorate disk list`, or the device if it is the same on all nodes
    #[arg(required_unless_present = "all_available")]
    pub(crate) disk: Option<String>,
    /// Add every unused disk that all nodes see
    #[arg(long, conflicts_with_all = ["disk", "mount", "name", "luks_secret", "logical_volume", "additional_disk"])]
    pub(crate) all_available: bool,
    /// Name or ID of the group to add it to [default: Available Storage]
    #[arg(long, value_name = "GROUP")]
    pub(crate) group: Option<String>,
    /// Mount its file system on this directory; with several partitions or logical volumes, name one, as in
    /// 2=/srv/log or log=/srv/log
    #[arg(long, value_name = "DIR")]
    pub(crate) mount: Vec<String>,
    /// Unlock LUKS on the disk with this secret; see `quorate secret set`
    #[arg(long, value_name = "SECRET")]
    pub(crate) luks_secret: Option<String>,
    /// Activate this logical volume without mounting it
    #[arg(long, value_name = "NAME")]
    pub(crate) logical_volume: Vec<String>,
    /// Another disk of its volume group; needed only if it is encrypted, or if a node also sees snapshots of it
    #[arg(long, value_name = "DISK")]
    pub(crate) additional_disk: Vec<String>,
    /// Name of the resource [default: Cluster Disk 1 and so on]
    #[arg(long)]
    pub(crate) name: Option<String>,
    /// Allow a disk that does not support reservations; its group then waits until an unresponsive node returns or is
    /// known to be off
    #[arg(long)]
    pub(crate) without_reservations: bool,
}

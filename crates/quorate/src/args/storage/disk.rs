//! Arguments of `quorate disk`.

use clap::{Args, Subcommand};

#[derive(Subcommand, Debug)]
pub(crate) enum DiskCommand {
    /// List the disks that the nodes see, what uses them, and why any cannot be clustered
    List,
    /// Add a disk as a resource and bring it online
    Add(NewDisk),
}

#[derive(Args, Default, Debug)]
pub(crate) struct NewDisk {
    /// Disk ID from `quorate disk list`, or the device if it is the same on all nodes
    #[arg(required_unless_present = "all_available")]
    pub(crate) disk: Option<String>,
    /// Add every unused disk that all nodes see
    #[arg(long, conflicts_with_all = ["disk", "mount", "name"])]
    pub(crate) all_available: bool,
    /// Name or ID of the group to add it to [default: Available Storage]
    #[arg(long, value_name = "GROUP")]
    pub(crate) group: Option<String>,
    /// Mount its file system on this directory; with several partitions, prefix the partition number, as in 2=/srv/log
    #[arg(long, value_name = "DIR")]
    pub(crate) mount: Vec<String>,
    /// Name of the resource [default: Cluster Disk 1 and so on]
    #[arg(long)]
    pub(crate) name: Option<String>,
    /// Allow a disk that does not support reservations; its group then waits until an unresponsive node returns or is
    /// known to be off
    #[arg(long)]
    pub(crate) without_reservations: bool,
}

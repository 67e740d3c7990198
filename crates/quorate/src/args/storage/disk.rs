//! `quorate disk`.

use clap::{Args, Subcommand};

#[derive(Subcommand, Debug)]
pub(crate) enum DiskCommand {
    /// List the disks that the nodes see, who has them, and why the others cannot be clustered
    List,
    /// Make a disk a resource, and bring it online
    Add(NewDisk),
}

#[derive(Args, Default, Debug)]
pub(crate) struct NewDisk {
    /// Its ID from `quorate disk list`, or its device where that is the same on all nodes
    #[arg(required_unless_present = "all_available")]
    pub(crate) disk: Option<String>,
    /// Every disk that all nodes see and that is not in use
    #[arg(long, conflicts_with_all = ["disk", "mount", "name"])]
    pub(crate) all_available: bool,
    /// Name or ID of its group [default: Available Storage]
    #[arg(long, value_name = "GROUP")]
    pub(crate) group: Option<String>,
    /// Mount its file system at this folder; with several partitions each with its number, as 2=/srv/log
    #[arg(long, value_name = "FOLDER")]
    pub(crate) mount: Vec<String>,
    /// Name of the resource [default: Cluster Disk 1 and so on]
    #[arg(long)]
    pub(crate) name: Option<String>,
    /// Also if it takes no reservations: then its group waits until a silent node is back, or known to be off
    #[arg(long)]
    pub(crate) without_reservations: bool,
}

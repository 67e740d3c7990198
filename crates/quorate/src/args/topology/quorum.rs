//! Arguments of `quorate quorum`.

use clap::{Args, Subcommand};
use serde::Deserialize;
use std::path::PathBuf;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum QuorumCommand {
    /// Show the voters, the number of votes needed, and which failures would lose quorum
    Show,
    /// Set the witness, which adds a vote to those of the nodes
    ///
    /// A two-node cluster with a witness survives the loss of any one of the three. The witness can be a cloud bucket,
    /// an empty disk connected to every node, or a directory on a file share that no node serves and every node mounts
    /// at the same path. The cluster writes a few small records there when a node is lost.
    ///
    /// For an S3 bucket, set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION. For an Azure container, set
    /// AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. The cluster stores the credentials encrypted.
    Set(Witness),
    /// Continue with this node alone after the majority is permanently lost
    ///
    /// Run this as root on the node, with its service stopped. The node continues from its own data as a new cluster
    /// with the same name; changes that only the other nodes had are lost. Power those nodes off first, or whatever
    /// they are still running will run twice. Add them again afterwards.
    Force {
        /// Confirm that all other nodes are powered off or reset
        #[arg(long)]
        others_are_off: bool,
        /// Settings file of the node
        #[arg(long, value_name = "FILE", default_value = "/etc/quorate/node.toml")]
        settings: PathBuf,
    },
    /// Keep this node from forming a majority with its own data, from its next start
    ///
    /// Run this as root on a node whose data may be old, such as one that was restored from a disk image, before you
    /// start its service. It then counts for no majority until a leader has brought it up to date, or all nodes with a
    /// vote are running.
    Prevent {
        /// Settings file of the node
        #[arg(long, value_name = "FILE", default_value = "/etc/quorate/node.toml")]
        settings: PathBuf,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(skip)]
pub(crate) struct Witness {
    /// A shared directory that every node mounts at this path
    #[arg(long, value_name = "DIRECTORY", required_unless_present_any = ["cloud", "disk", "none"])]
    pub(crate) file_share: Option<String>,
    /// An S3 bucket (s3://BUCKET) or an Azure container (az://ACCOUNT/CONTAINER)
    #[arg(long, value_name = "URL", conflicts_with = "file_share")]
    pub(crate) cloud: Option<String>,
    /// Endpoint of another S3- or Azure-compatible provider: https://HOST:PORT
    #[arg(long, value_name = "URL", requires = "cloud")]
    pub(crate) endpoint: Option<String>,
    /// An empty disk: its resource name in Available Storage, or its ID from `quorate disk list`
    #[arg(long, value_name = "DISK", conflicts_with_all = ["file_share", "cloud"])]
    pub(crate) disk: Option<String>,
    /// Remove the witness, so that only the nodes vote
    #[arg(long, conflicts_with_all = ["file_share", "cloud", "disk"])]
    pub(crate) none: bool,
}

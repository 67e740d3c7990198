//! `quorate quorum`.

use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Subcommand, Debug)]
pub(crate) enum QuorumCommand {
    /// Show who votes, how many votes are needed, and which loss would end the quorum
    Show,
    /// Choose a witness: a vote besides those of the nodes
    ///
    /// A cluster of two nodes with a witness survives the loss of any one of the three. The witness is a directory on a share that none of the nodes
    /// serves, mounted under the same path on every node, a bucket in a cloud, or an empty disk that every node is connected to. A few small records
    /// are written there when a node is lost.
    ///
    /// For a bucket, set AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION; for a container, AZURE_STORAGE_KEY or
    /// AZURE_STORAGE_SAS_TOKEN. The cluster stores them encrypted.
    Set(Witness),
    /// Continue with this node alone after the majority is lost for good
    ///
    /// Works as root, on the machine of the node, with its service stopped. The node continues with its own data, as a new cluster with the same name; what
    /// only the other nodes had is lost. Switch them off first, because what they still run would run twice, and add them again afterwards.
    Force {
        /// Confirm that every other node is off, or reset
        #[arg(long)]
        others_are_off: bool,
        /// The settings of the node
        #[arg(long, value_name = "FILE", default_value = "/etc/quorate/node.toml")]
        settings: PathBuf,
    },
}

#[derive(Args, Debug)]
#[group(skip)]
pub(crate) struct Witness {
    /// A directory that every node has under this path
    #[arg(long, value_name = "DIRECTORY", required_unless_present_any = ["cloud", "disk", "none"])]
    pub(crate) file_share: Option<String>,
    /// A bucket of S3, s3://BUCKET, or a container of Azure, az://ACCOUNT/CONTAINER
    #[arg(long, value_name = "URL", conflicts_with = "file_share")]
    pub(crate) cloud: Option<String>,
    /// Another provider with the interface of S3 or Azure: https://HOST:PORT
    #[arg(long, value_name = "URL", requires = "cloud")]
    pub(crate) endpoint: Option<String>,
    /// An empty disk: name of its resource in Available Storage, or its ID from `quorate disk list`
    #[arg(long, value_name = "DISK", conflicts_with_all = ["file_share", "cloud"])]
    pub(crate) disk: Option<String>,
    /// No witness: only the nodes vote
    #[arg(long, conflicts_with_all = ["file_share", "cloud", "disk"])]
    pub(crate) none: bool,
}

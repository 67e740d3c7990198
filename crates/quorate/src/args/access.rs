//! Arguments of `quorate access`.

use crate::args::json;
use clap::{Subcommand, ValueEnum};
use client::Rights;
use serde::Deserialize;
use std::path::PathBuf;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum AccessCommand {
    /// List who may read or change the cluster
    ///
    /// On a node, root and the service's user always have full access and are not listed.
    List,
    /// Allow an account to read or change the cluster
    ///
    /// Grants are cumulative, but a blocked account stays blocked. Callers on a client port that the settings open
    /// (client_listen) get the rights of Everyone and of S-1-5-7 (anonymous users).
    Grant {
        #[command(flatten)]
        #[serde(flatten)]
        account: AccountName,
        /// Access level
        #[arg(value_enum)]
        rights: GrantedRights,
    },
    /// Create a token that lets a user on another machine read or change the cluster
    ///
    /// Prints a token file. It contains a secret that the cluster does not store. Save it on the other machine as
    /// ~/.config/quorate/clusters/NAME, readable only by that user. `quorate --cluster NAME` then connects to the
    /// cluster on port 3343, encrypted. To revoke the token, run `quorate access remove key:NAME`.
    Token {
        /// Name of the token in the access list and in events, such as ada-laptop
        name: String,
        /// Access level
        #[arg(value_enum)]
        rights: GrantedRights,
        /// Use this PEM certificate with an Ed25519 key; the token file then contains no secret
        #[arg(long, value_name = "FILE")]
        certificate: Option<PathBuf>,
        /// Print only the secret, for the Authorization header of the HTTP API
        #[arg(long, conflicts_with = "certificate")]
        bearer: bool,
        /// Refuse the token after this time, such as 90d [default: never]
        #[arg(long, value_name = "TIME", value_parser = crate::args::parse_duration)]
        #[serde(deserialize_with = "json::duration")]
        expires: Option<std::time::Duration>,
    },
    /// Deny an account all access, regardless of any grants
    Block {
        #[command(flatten)]
        #[serde(flatten)]
        account: AccountName,
    },
    /// Remove all entries for an account
    Remove {
        #[command(flatten)]
        #[serde(flatten)]
        account: AccountName,
    },
}

#[derive(clap::Args, Deserialize, Clone, Debug)]
pub(crate) struct AccountName {
    /// A user, a group (@GROUP), a token (key:NAME), Everyone, or a SID
    ///
    /// S-1-22-1-1000 is the user with UID 1000, and S-1-22-2-1000 is the group with GID 1000. Names are resolved on
    /// this machine; every node then uses the numeric ID.
    pub(crate) account: String,
}

#[derive(ValueEnum, Deserialize, Clone, Copy, PartialEq, Eq, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum GrantedRights {
    /// View all states and events, and the settings that cannot hold a password
    Read,
    /// Also start, stop, restart and move groups and resources, and pause, drain and resume nodes
    Operate,
    /// Change everything; this includes running any program as root on every node
    Full,
}

impl GrantedRights {
    pub(crate) fn rights(self) -> Rights {
        match self {
            GrantedRights::Read => Rights::READ,
            GrantedRights::Operate => Rights::OPERATE,
            GrantedRights::Full => Rights::ALL,
        }
    }
}

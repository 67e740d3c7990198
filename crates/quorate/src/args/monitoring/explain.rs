//! Arguments of `quorate explain`.

use crate::args::json;
use crate::input::timestamp;
use clap::{Args, ValueEnum};
use jiff::Timestamp;
use model::ObjectKind;
use serde::Deserialize;

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Explain {
    /// A group, resource, node or network, by name or ID [default: the cluster]
    #[arg(value_name = "OBJECT")]
    pub(crate) name: Option<String>,
    /// Kind of object, if several objects have this name
    #[arg(long, value_enum, value_name = "KIND")]
    pub(crate) kind: Option<Kind>,
    /// Explain the state at a past time, from the recorded events: 2h, yesterday, 14:00, "2026-01-31 14:00" (UTC)
    #[arg(long, value_name = "TIME", value_parser = timestamp::parse, allow_hyphen_values = true)]
    #[serde(deserialize_with = "json::timestamp")]
    pub(crate) at: Option<Timestamp>,
}

/// Kinds of object, in the order in which a name is looked up.
#[derive(ValueEnum, Deserialize, Clone, Copy, PartialEq, Eq, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Kind {
    Group,
    Resource,
    Node,
    Network,
    Cluster,
}

impl From<Kind> for ObjectKind {
    fn from(kind: Kind) -> ObjectKind {
        match kind {
            Kind::Group => ObjectKind::Group,
            Kind::Resource => ObjectKind::Resource,
            Kind::Node => ObjectKind::Node,
            Kind::Network => ObjectKind::Network,
            Kind::Cluster => ObjectKind::Cluster,
        }
    }
}

//! `quorate explain`.

use crate::input::timestamp;
use clap::{Args, ValueEnum};
use jiff::Timestamp;
use model::ObjectKind;

#[derive(Args, Debug)]
pub(crate) struct Explain {
    /// A group, resource, node or network, by name or ID [default: the cluster]
    #[arg(value_name = "OBJECT")]
    pub(crate) name: Option<String>,
    /// What the name is of, if several objects have it
    #[arg(long, value_enum, value_name = "KIND")]
    pub(crate) kind: Option<Kind>,
    /// What the events know of this time: 2h, yesterday, 14:00, "2026-01-31 14:00" (UTC)
    #[arg(long, value_name = "TIME", value_parser = timestamp::parse, allow_hyphen_values = true)]
    pub(crate) at: Option<Timestamp>,
}

/// In the order in which a name is looked for.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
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

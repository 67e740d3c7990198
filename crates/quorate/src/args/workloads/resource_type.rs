//! `quorate resource-type`.

use crate::args::properties::{Assignment, Properties, Set, parse_assignment};
use crate::args::property_help;
use clap::Subcommand;
use model::ObjectKind;

#[derive(Subcommand, Debug)]
pub(crate) enum ResourceTypeCommand {
    /// List the resource types
    List {
        /// The OCF agents that are installed on this machine; each is a type as soon as a resource is created of it
        #[arg(long)]
        agents: bool,
    },
    /// Try a library, a script or an OCF agent on this machine: is it started, checked, stopped and killed as a cluster needs it?
    ///
    /// Starts and stops the service several times. No cluster is needed, and none is touched: a library gets a temporary one of its own.
    /// Exit status 0 only if every step succeeds.
    Test {
        /// The path of a resource library (.so) or of a Generic Script, or ocf:PROVIDER:NAME
        #[arg(value_name = "LIBRARY|SCRIPT|AGENT")]
        subject: String,
        /// The type that a library is asked for [default: the name of its file, without lib and .so]
        #[arg(long, value_name = "TYPE")]
        name: Option<String>,
        /// The properties of the resource
        #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
        properties: Vec<Assignment>,
    },
    /// Show one resource type
    Show {
        #[arg(value_name = "TYPE")]
        type_name: String,
    },
    /// Create a resource type
    Create {
        #[arg(value_name = "TYPE")]
        type_name: String,
        /// What runs resources of the type (its DllName property)
        #[arg(long = "dll-name", value_name = "IMPLEMENTATION")]
        dll_name: String,
        /// Name to display [default: the name of the type]
        #[arg(long, value_name = "NAME")]
        display_name: Option<String>,
        /// LooksAlivePollInterval in milliseconds
        #[arg(long, value_name = "MS", default_value_t = 5000)]
        looks_alive_ms: u32,
        /// IsAlivePollInterval in milliseconds
        #[arg(long, value_name = "MS", default_value_t = 60_000)]
        is_alive_ms: u32,
    },
    /// Delete a resource type without resources
    Delete {
        #[arg(value_name = "TYPE")]
        type_name: String,
    },
    /// Set properties of a resource type
    #[command(after_long_help = property_help::common(ObjectKind::ResourceType))]
    Set {
        #[arg(value_name = "TYPE")]
        type_name: String,
        #[command(flatten)]
        set: Set,
    },
    /// List the properties of a resource type with their values
    Properties {
        #[arg(value_name = "TYPE")]
        type_name: String,
        #[command(flatten)]
        which: Properties,
    },
}

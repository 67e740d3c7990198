//! Arguments of `quorate resource-type`.

use crate::args::json;
use crate::args::properties::{Assignment, Properties, Set, parse_assignment};
use crate::args::property_help;
use clap::Subcommand;
use model::ObjectKind;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ResourceTypeCommand {
    /// List the resource types
    List {
        /// List the OCF agents installed on this machine; each becomes a resource type when it is first used
        #[arg(long)]
        agents: bool,
    },
    /// Test on this machine whether a library, script or OCF agent handles start, health checks, stop and kill
    /// correctly
    ///
    /// Starts and stops the service several times. No cluster is needed or affected; a library is tested in a temporary
    /// cluster. Exits with status 0 only if every step passes.
    Test {
        /// Path of a resource library (.so) or a Generic Script, or ocf:PROVIDER:NAME
        #[arg(value_name = "LIBRARY|SCRIPT|AGENT")]
        subject: String,
        /// Type name to request from the library [default: its file name without lib and .so]
        #[arg(long, value_name = "TYPE")]
        name: Option<String>,
        /// Properties of the test resource
        #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
        #[serde(deserialize_with = "json::assignments")]
        properties: Vec<Assignment>,
    },
    /// Show a resource type
    Show {
        #[arg(value_name = "TYPE")]
        type_name: String,
    },
    /// Create a resource type
    Create {
        #[arg(value_name = "TYPE")]
        type_name: String,
        /// Implementation that runs resources of this type (the DllName property)
        #[arg(long = "dll-name", value_name = "IMPLEMENTATION")]
        dll_name: String,
        /// Display name [default: the name of the type]
        #[arg(long, value_name = "NAME")]
        display_name: Option<String>,
        /// LooksAlivePollInterval in milliseconds
        #[arg(long, value_name = "MS", default_value_t = 5000)]
        looks_alive_ms: u32,
        /// IsAlivePollInterval in milliseconds
        #[arg(long, value_name = "MS", default_value_t = 60_000)]
        is_alive_ms: u32,
    },
    /// Delete a resource type that has no resources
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
        #[serde(flatten)]
        set: Set,
    },
    /// List the properties of a resource type with their values
    Properties {
        #[arg(value_name = "TYPE")]
        type_name: String,
        #[command(flatten)]
        #[serde(flatten)]
        which: Properties,
    },
}

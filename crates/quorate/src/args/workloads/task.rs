//! Arguments of `quorate task`.

use crate::args::json;
use crate::args::properties::{Assignment, parse_assignment};
use clap::Subcommand;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum TaskCommand {
    /// List the tasks with their last results
    List,
    /// Show the last results of a task; `quorate resource log` has its output
    Show {
        /// Name or ID
        task: String,
    },
    /// Create a task, as a resource of the type Scheduled Task
    Create {
        /// Name of the task
        name: String,
        /// When it runs, as in a crontab, in the time zone of its first node: "30 2 * * *", @hourly
        #[arg(long, value_name = "TIMES")]
        schedule: String,
        /// Command line, which /bin/sh runs
        #[arg(long, value_name = "LINE")]
        command: String,
        /// Run it on the owner of this group, while that is online [default: a new group]
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
        /// Further properties, such as User=backup or RunTimeout=1h
        #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
        #[serde(deserialize_with = "json::assignments")]
        properties: Vec<Assignment>,
    },
    /// Change the schedule, the command or other properties of a task
    Set {
        /// Name or ID
        task: String,
        /// When it runs, as in a crontab
        #[arg(long, value_name = "TIMES")]
        schedule: Option<String>,
        /// Command line, which /bin/sh runs
        #[arg(long, value_name = "LINE")]
        command: Option<String>,
        /// Further properties, such as User=backup or RunTimeout=1h
        #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_assignment)]
        #[serde(deserialize_with = "json::assignments")]
        properties: Vec<Assignment>,
        /// Reset the properties to their defaults; give only their names
        #[arg(long, conflicts_with_all = ["schedule", "command"])]
        reset: bool,
        /// In JSON, a missing value is an explicit null.
        #[arg(skip)]
        #[serde(skip, default = "json::yes")]
        resets_without_value: bool,
    },
    /// Run a task now, and wait for its result
    Run {
        /// Name or ID
        task: String,
    },
    /// Delete a task, and its group if that was created for it
    Delete {
        /// Name or ID
        task: String,
    },
}

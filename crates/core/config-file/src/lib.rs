//! The cluster configuration as a YAML file that people can read, keep in version control and apply.
//!
//! Everything here is a pure function of the cluster database. [`export()`] writes a file, [`desired_config`] computes
//! the database that a file describes, [`difference`] and [`DiffFormatter`] describe the changes, and [`plan_steps`]
//! returns the commands that make them. [`revert_change`] computes the database without an earlier change, and
//! [`restored_config`] the one that a backup leads to.
//!
//! Out of scope: connecting to a cluster, so that any program with a connection can use this crate.

mod desired;
mod diff;
mod error;
mod export;
mod file_format;
mod json_schema;
mod properties;
mod relations;
mod restore;
mod revert;
mod scope;
mod steps;
mod stored;
mod value;
pub mod writer;
mod yaml_parser;

pub use desired::{DesiredConfig, desired_config};
pub use diff::{DiffFormatter, DisplayedValue, ObjectDiff, ValueDiff, difference};
pub use error::{ConfigFileError, Position};
pub use export::{Exported, export};
pub use json_schema::schema;
pub use restore::restored_config;
pub use revert::revert_change;
pub use scope::{are_all_ids_known, ids_in_changes, names_in_file};
pub use steps::{PlannedCommand, plan_steps};
pub use stored::kind_at;

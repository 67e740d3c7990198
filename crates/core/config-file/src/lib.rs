//! The configuration of a cluster as a file: what people read, keep in version control and apply.
//!
//! Everything here is a pure function of the cluster database. [`export`] writes a file, [`wanted`] says what a file makes of the database,
//! [`difference`] and [`DiffFormatter`] tell that in words, and [`steps`] are the commands that lead there. [`undone`] takes a change back. The connection
//! to a cluster is elsewhere, so that every program with one can use this.

mod desired;
mod diff;
mod error;
mod export;
mod file_format;
mod json_schema;
mod properties;
mod relations;
mod revert;
mod steps;
mod stored;
mod value;
mod writer;
mod yaml_parser;

pub use desired::{DesiredConfig, desired_config};
pub use diff::{DiffFormatter, DisplayedValue, ObjectDiff, ValueDiff, difference};
pub use error::{ConfigFileError, Position};
pub use export::{Exported, export};
pub use json_schema::schema;
pub use revert::revert_change;
pub use steps::{PlannedCommand, plan_steps};

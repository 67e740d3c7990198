//! Runs one PostgreSQL server as a replica: follows the cluster's instructions, and reports the result (decision 0026).
//!
//! Out of scope: which replica is the primary, which the crate `replication` decides, and the connection to the cluster.
//!
//! Start reading at `supervisor`.

mod config;
mod config_files;
mod connection;
mod data_directory;
mod error;
mod programs;
mod server;
mod slots;
mod supervisor;
pub mod wal_files;

pub use config::Config;
pub use error::Error;
pub use supervisor::supervise;

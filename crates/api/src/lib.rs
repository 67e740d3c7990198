//! Types shared by clients and the cluster: commands, replies, and the layout of objects in the cluster database.
//!
//! Out of scope: the wire format (`proto`) and the execution of commands (`cluster-state`).

pub mod alert;
pub mod answer;
pub mod classification;
pub mod command;
pub mod copies;
pub mod creation;
pub mod history;
pub mod hooks;
pub mod https;
pub mod keys;
pub mod migration;
pub mod name_server;
pub mod new_ids;
pub mod node_check;
pub mod record;
pub mod rolling_update;
pub mod sealed;
pub mod stored;
pub mod token;

pub use command::Command;

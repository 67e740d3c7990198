//! Exported functions that act on the cluster as a whole: opening, creating and destroying it, quorum, upgrades,
//! backups, accounts, health faults and shared volumes.

pub mod account;
pub mod app_instance;
pub mod backup;
pub mod cloud;
pub mod connection;
pub mod health;
pub mod lifecycle;
pub mod quorum;
pub mod shared_volume;
pub mod storage_node;
pub mod upgrade;
pub mod version;

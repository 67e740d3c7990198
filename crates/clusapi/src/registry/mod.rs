//! The ClusterReg* functions: keys, values, security descriptors and batches of the cluster database.

pub mod batch;
pub mod batch_notify;
pub mod key;
pub mod key_security;
mod secrets;
pub mod value;
pub mod value_tree;

//! Tests of the functions that act on the cluster as a whole.

pub(crate) mod configuration;
pub(crate) mod connection;
pub(crate) mod health_faults;
pub(crate) mod read_your_writes;
pub(crate) mod shared_volumes;
pub(crate) mod simple_calls;

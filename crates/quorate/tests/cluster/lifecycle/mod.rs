//! Tests of the life cycle of nodes and services: joining, eviction, upgrade, shutdown, and integration with the
//! service manager.

pub(crate) mod budgets;
mod cluster_size;
mod each_limit;
mod every_kind;
pub(crate) mod joining;
pub(crate) mod limits;
mod rebuild;
mod released;
mod rolling_update;
pub(crate) mod sd_notify;
pub(crate) mod shutdown;
pub(crate) mod upgrade;

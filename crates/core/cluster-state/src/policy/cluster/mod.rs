//! Policies for the cluster as a whole: startup, shutdown and the comparison of the nodes' states.

pub mod comparison;
pub(crate) mod shutdown;
pub(crate) mod startup;
pub mod stop_order;

//! Commands on the cluster as a whole and on its nodes: creation, adding and evicting nodes, upgrades, the witness,
//! forced quorum, health faults and destruction.

pub(crate) mod commands;
pub(crate) mod destroy;
pub(crate) mod force_quorum;
pub(crate) mod form;
pub(crate) mod health_faults;
pub(crate) mod node;
pub(crate) mod node_address;
pub(crate) mod owner_positions;
mod rebuild;
pub(crate) mod upgrade;
pub(crate) mod witness;

//! Commands that constrain where groups run: affinity rules, fault domains and possible owners.

pub(crate) mod affinity;
pub(crate) mod fault_domain;
pub(crate) mod possible_owners;

//! Cluster storage: shared disks, shared volumes and DRBD replicas.

pub(crate) mod disk;
pub(crate) mod drbd;
pub(crate) mod shared_volume;

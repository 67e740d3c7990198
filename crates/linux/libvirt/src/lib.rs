//! The libvirt of this machine: reads and rewrites the XML of a domain, finds the storage that a domain writes to, and
//! talks to libvirt through `virsh` (docs/decisions/0024-libvirt.md).
//!
//! Out of scope: leases, and which disks belong to the cluster. Whatever may hang is done by a program, which the
//! caller runs ([`Programs`]).
//!
//! Start reading at [`Definition`].

mod definition;
pub mod devices;
mod error;
pub mod migration;
mod partition;
mod programs;
pub mod replaced_images;
pub mod rpc;
pub mod snapshots;
pub mod status;
pub mod storage;
pub mod tpm;
mod virsh;

pub use definition::{Definition, ImageRecord, Purpose, Snapshot, StorageUse};
pub use error::Error;
pub use partition::Partition;
pub use programs::{ChildProcesses, Programs};
pub use virsh::{DomainInfo, DomainState, VIRSH, Virsh, definition_file, runs_outside_cluster};

//! Protobuf messages between the processes of one node: a service and its resource host, and a service and its
//! successor in a hand-over.

pub(crate) mod generated {
    #![allow(unreachable_pub, clippy::large_enum_variant, clippy::doc_lazy_continuation)]
    include!("generated/generated.rs");
}

/// `proto/host.proto`: between a service and its resource host.
pub use generated::quorate::host::v1 as host;
/// `proto/library.proto`: between a resource host and the process of a resource library.
pub use generated::quorate::library::v1 as library;

mod attempts;
pub mod handover;
mod start;

pub use attempts::{attempts_from_wire, attempts_to_wire};
pub use start::{start_from_wire, start_to_wire};

//! Protobuf messages between nodes: Raft messages, forwarded requests and heartbeat datagrams.
//!
//! Start reading at `proto/peer.proto` and [`message`].

pub(crate) mod generated {
    #![allow(unreachable_pub, clippy::large_enum_variant, clippy::doc_lazy_continuation)]
    include!("generated/generated.rs");
}

/// `proto/heartbeat.proto`: datagrams.
pub use generated::quorate::heartbeat::v1 as heartbeat;
/// `proto/peer.proto`: calls.
pub use generated::quorate::peer::v1 as peer;

pub mod datagram;
pub mod forward;
pub mod message;

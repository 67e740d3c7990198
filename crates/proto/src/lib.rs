//! Wire format of the client API: protobuf messages, and their conversions from and to the types of `api`.
//!
//! Decoding never panics: invalid input is a [`DecodeError`].
//!
//! Out of scope: sockets, policy, defaults for fields that the sender omitted, messages between nodes, and data on
//! disk.
//!
//! Start reading at `proto/client.proto`, then `proto/log.proto` and [`command`].

pub(crate) mod generated {
    #![allow(unreachable_pub, clippy::large_enum_variant, clippy::doc_lazy_continuation)]
    include!("generated/generated.rs");
}

/// `proto/client.proto`: the calls of a client.
pub use generated::quorate::client::v1 as client;
/// `proto/hive.proto`: keys and values of the cluster database.
pub use generated::quorate::hive::v1 as hive;
/// `proto/joining.proto`: how a machine becomes a node.
pub use generated::quorate::joining::v1 as join;
/// `proto/log.proto`: commands. The replicated log stores them in the same form.
pub use generated::quorate::log::v1 as log;

pub mod answer;
mod assessment;
pub mod backup;
pub mod checkpoint;
pub mod command;
pub mod error;
pub mod history;
pub mod joining;
pub mod key_pages;
pub mod states;
mod views;
pub mod watchdog;

pub use command::{command_from_wire, command_to_wire};
pub use error::DecodeError;

/// Maximum size of a gRPC message that clients and services accept, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Returns whether the encoded message is within [`MESSAGE_BYTES_MAX`].
pub fn fits(message: &impl prost::Message) -> bool {
    message.encoded_len() <= MESSAGE_BYTES_MAX
}

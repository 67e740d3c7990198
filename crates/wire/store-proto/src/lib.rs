//! On-disk formats: entries of the replicated log, and snapshots of the state.
//!
//! Decoding never panics: invalid input is a [`proto::DecodeError`]. Data written by any earlier release must remain
//! readable.
//!
//! Start reading at [`command`] and [`snapshot`].

pub(crate) mod generated {
    #![allow(unreachable_pub, clippy::large_enum_variant, clippy::doc_lazy_continuation)]
    include!("generated/generated.rs");
}

pub mod command;
mod replica;
pub mod snapshot;

pub use command::{
    command_from_wire, command_to_wire, decode_entry, decode_entry_and_result, encode_entry, with_result,
};
pub use proto::DecodeError;

//! What is kept on disk: entries of the replicated log, and snapshots of the state.
//!
//! Every conversion from bytes is total: what does not fit is a [`proto::DecodeError`], never a panic. What was stored once is read forever.
//!
//! Start reading at [`command`] and [`snapshot`].

pub(crate) mod generated {
    #![allow(unreachable_pub, clippy::large_enum_variant, clippy::doc_lazy_continuation)]
    include!("generated/generated.rs");
}

pub mod command;
pub mod snapshot;

pub use command::{command_from_wire, command_to_wire, decode_entry, encode_entry};

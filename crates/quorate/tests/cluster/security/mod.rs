//! Tests of access control, authentication of clients and peers, and handling of invalid input.

pub(crate) mod access_list;
pub(crate) mod bad_input;
pub(crate) mod node_keys;
mod operator;
mod paths;
mod readers;
mod secrets;
pub(crate) mod tokens;

//! Tests of the control functions and their codes.

pub(crate) mod basic;
pub(crate) mod codes;
pub(crate) mod common_rules;
pub(crate) mod on_node;

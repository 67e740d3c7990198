//! Tests of the resutils functions for property lists, property tables and parameter blocks.

pub(crate) mod private_properties;
pub(crate) mod property_lists;
pub(crate) mod property_tables;

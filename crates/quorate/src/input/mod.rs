//! Parsers for the values and files that users pass on the command line.

pub(crate) mod cloud_witness;
pub(crate) mod nagios_range;
pub(crate) mod node_check;
pub(crate) mod property_value;
pub(crate) mod role;
pub(crate) mod text_file;
pub(crate) mod timestamp;
pub(crate) mod tsig_key;

//! Property lists, property tables and parameter blocks: their encoding, and the resutils functions that read and write
//! them.

pub mod cursor;
pub mod encoding;
pub mod expand_sz;
pub mod find;
pub mod list_buffer;
pub mod parameter_block;
pub mod private_properties;
pub mod property_table;

//! Tests of the functions that enumerate cluster objects.

pub(crate) mod items_ex;
pub(crate) mod large_lists;
pub(crate) mod names;

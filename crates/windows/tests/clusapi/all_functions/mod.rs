//! Generated sweeps that call every function of the C interface with invalid arguments and boundary buffer sizes.

pub(crate) mod invalid_arguments;
pub(crate) mod output_buffers;
pub(crate) mod scratch;

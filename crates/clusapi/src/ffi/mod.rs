//! Building blocks for the exported functions: the handle table, marshalling of strings and times, fork-safe state, and
//! the runtime that blocks on the async client.

pub mod file_time;
pub mod handle;
pub mod marshal;
pub mod mutex;
pub mod per_process;
pub mod runtime;

//! Reads processes and mounts from `/proc`, runs programs for their output, and replaces files atomically.
//! [`PinnedPath`] is the way to a file whose path other users may control.
//!
//! An error means that the answer is unknown. Callers must not take it for empty, absent or stopped. Names from the
//! kernel are bytes, and need not be UTF-8.
//!
//! Out of scope: processes that run under the lease, which the resource host starts.

pub mod file;
mod identity;
pub mod mounts;
mod pinned_path;
pub mod process;
mod program;
mod stamp;
pub mod trusted_program;
pub mod write_probe;
pub mod write_queue;

pub use file::Durability;
pub use identity::Identified;
pub use pinned_path::{Held, PathCheck, PinnedPath};
pub use program::{Output, Program, ProgramError};
pub use stamp::Stamp;

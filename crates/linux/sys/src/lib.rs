//! Safe wrappers for the system calls that no library of ours wraps: the credentials of a socket's peer, `fork(2)`,
//! `mlock2(2)`, and the timeout of a watchdog.

mod caller;
mod fork;
mod memory;
pub mod watchdog;

pub use caller::Caller;
pub use fork::{fork, fork_sibling};
pub use memory::lock_code;

//! Safe wrappers for the two system calls that no library of ours wraps: the credentials of a socket's peer, and `fork(2)`.

mod caller;
mod fork;

pub use caller::Caller;
pub use fork::fork;

//! Starts, tracks and kills the processes of resources. None outlives its attempt, or runs without a lease.
//!
//! Start reading at `attempt`, then `children` and `subreaper`.

pub(crate) mod attempt;
pub(crate) mod cgroup;
pub(crate) mod children;
pub(crate) mod exec;
pub(crate) mod freezer;
pub(crate) mod identity;
pub(crate) mod inherited_env;
pub(crate) mod job;
pub(crate) mod origin;
pub(crate) mod output;
mod quota;
pub(crate) mod shared_programs;
pub(crate) mod spawn_queue;
pub(crate) mod subreaper;
pub(crate) mod sweep;
pub(crate) mod usage;

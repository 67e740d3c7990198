//! Decides whether the cluster is healthy: whether this node's states can be trusted ([`freshness`]), and what is wrong
//! in them ([`problems`]). `status`, `check`, `wait`, `/health`, the metrics, the web console and the C interface only
//! show the result.

mod freshness;
pub mod problems;

pub use freshness::stale_refusal;

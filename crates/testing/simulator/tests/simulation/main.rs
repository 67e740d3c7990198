//! Seeded runs of whole clusters, and the canaries that prove that these runs detect bugs.

mod canaries;
mod rule_coverage;
mod seeds;

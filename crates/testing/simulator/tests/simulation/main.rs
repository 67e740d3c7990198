//! Seeded runs of whole clusters, and the canaries that prove that these runs detect bugs.

mod canaries;
mod replicas;
mod rule_coverage;
mod seeds;

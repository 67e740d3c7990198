//! Seeded runs of whole clusters, and the canaries that prove that such runs find faults.

mod canaries;
mod rule_coverage;
mod seeds;

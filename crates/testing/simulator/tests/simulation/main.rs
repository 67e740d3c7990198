//! Seeded runs of whole clusters, and the canaries that prove that such runs find faults.

mod canaries;
mod rules;
mod seeds;

//! Tests of the state machine through its public interface: policy cases, random histories and limits.

mod case_error;
mod cases;
mod config_commands;
mod growth;
mod invariants;
mod limits;
mod networks;
mod properties;
mod random;
mod scale;
mod world;

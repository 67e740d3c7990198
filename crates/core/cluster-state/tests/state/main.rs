//! Tests of the state machine through its public interface: policy cases, random histories and limits.

mod archive;
mod budgets;
mod case_error;
mod cases;
mod config_commands;
mod endless_recovery;
mod every_command;
mod failover_timing;
mod growth;
mod invariants;
mod limits;
mod networks;
mod never_twice;
mod node_loss;
mod properties;
mod random;
mod rebuild;
mod recorded_logs;
mod scale;
mod world;

/// The random tests spend much of their time on allocations.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

//! Tests of the log on a real disk and on a simulated one.

mod contract;
mod disk;
mod log_loss;
mod power_loss;

//! The log on a real and on a simulated disk.

mod contract;
mod disk;
mod log_loss;
mod power_loss;

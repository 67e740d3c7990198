//! Upgrade of the service while resources keep running.

pub mod hand_over;

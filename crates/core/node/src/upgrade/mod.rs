//! Upgrade of the service while resources keep running: the hand-over, and compatibility with an older resource host.

pub mod hand_over;
pub mod older_host;

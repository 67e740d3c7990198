//! The log from outside: whole clusters in memory, under one seed, with a network and disks that behave as badly as asked.

mod harness;

mod chaos;
mod elections;
mod invalid_messages;
mod log_loss;
mod reads;
mod replication;
mod restarts;
mod snapshots;
mod voter_changes;

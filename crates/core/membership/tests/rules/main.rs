//! One test per rule of docs/decisions/0002-leases.md, at the machine's boundary.

mod bench;
mod extra_voter;
mod grants;
mod hand_over;
mod hostile;
mod lease;
mod many;
mod removal;

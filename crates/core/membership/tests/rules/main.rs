//! One test per rule of docs/decisions/0002-leases.md, at the machine's boundary.

mod arbitrary_input;
mod extra_voter;
mod fixture;
mod grants;
mod hand_over;
mod lease;
mod relay;
mod removal;

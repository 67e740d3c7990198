//! Black-box tests of the lease machine, one per rule of docs/decisions/0002-leases.md.

mod arbitrary_input;
mod extra_voter;
mod fixture;
mod grants;
mod hand_over;
mod lease;
mod pauses;
mod relay;
mod removal;

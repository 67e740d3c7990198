//! Tests with several node cores.

mod fixture;
mod internal_errors;
mod joining;
mod replay;
mod ticks;

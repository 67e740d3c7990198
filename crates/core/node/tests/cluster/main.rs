//! Tests with several node cores.

mod fixture;
mod hand_over;
mod internal_errors;
mod joining;
mod levels;
mod replay;
mod stop;
mod ticks;

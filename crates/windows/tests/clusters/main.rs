//! Tests of the C interface that each have a cluster of their own, or need none. Tests that set a variable of the environment are separate programs.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

mod access;
mod eviction;
mod failures;
mod libraries;
mod memory;
mod source_compatibility;

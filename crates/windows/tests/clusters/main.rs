//! Tests of the C interface that each start their own cluster, or need none. Tests that set environment variables are
//! in separate binaries.

#![cfg(not(windows))]

#[path = "../services/mod.rs"]
mod services;

mod access;
mod assessment;
mod eviction;
mod failures;
mod libraries;
mod library_notifications;
mod memory;
mod source_compatibility;

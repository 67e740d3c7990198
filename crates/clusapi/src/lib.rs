//! The C interface of failover clustering: every function of clusapi, resutils and ntlanman, with the names, signatures
//! and conventions of WSFC, implemented on the Rust client.
//!
//! A typical function reads its arguments, makes one or two calls to [`client`] and writes the results to the caller's
//! buffers. [`table`] lists all functions.
//!
//! No panic escapes a function ([`boundary`]). A handle that is null, of the wrong kind, closed or forged yields
//! ERROR_INVALID_HANDLE ([`ffi::handle`]). Calls block the calling thread ([`ffi::runtime`]), and no callback runs
//! while a lock is held.
//!
//! Out of scope: cluster decisions, and any access to the cluster that bypasses the client.
//!
//! Start reading at [`boundary`], then [`cluster::connection`].
//!
//! # Safety
//!
//! All exported functions are `unsafe` for the same reason: each pointer must point to what WSFC documents for it and
//! stay valid during the call. A null pointer is always safe.

#![cfg(not(windows))]
#![allow(clippy::missing_safety_doc, reason = "it is the same for all, and stands above")]
// The functions keep their WSFC names.
#![allow(non_snake_case)]

#[macro_use]
pub mod boundary;
pub mod sys;
pub mod table;

#[cfg(feature = "call-coverage")]
pub mod call_coverage;

pub mod session;

pub mod cluster;
pub mod control;
pub mod ffi;
pub mod notify;
pub mod objects;
pub mod properties;
pub mod reason;
pub mod registry;
pub mod resutils;
pub mod win32;

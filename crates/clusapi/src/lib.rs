//! The C interface of failover clustering: every function of clusapi, resutils and ntlanman, by the names, signatures and
//! conventions of WSFC, over the Rust client.
//!
//! A function here reads its arguments, has one or two calls of [`client`] made, and writes what it learned where the caller wants it.
//! [`table`] lists all of them.
//!
//! Never here: decisions, and any other door to the cluster than the client. No panic leaves a function ([`boundary`]); a handle that is
//! null, of another kind, closed or made up is ERROR_INVALID_HANDLE ([`handle`]). The thread that calls waits ([`runtime`]); no
//! callback is made while a lock is held.
//!
//! Start reading at [`boundary`], then [`connection`].
//!
//! # Safety
//!
//! All of these functions are `unsafe` for the same reason: what a pointer points at has to be what WSFC asks for, and live as
//! long as the call. A null pointer is always safe.

#![cfg(not(windows))]
#![allow(clippy::missing_safety_doc, reason = "it is the same for all, and stands above")]
// Their names are WSFC's.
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

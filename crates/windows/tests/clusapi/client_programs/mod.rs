//! Tests that build and run real client programs in C, C++ and Python.

pub(crate) mod shared_library;
pub(crate) mod windows_consoles;

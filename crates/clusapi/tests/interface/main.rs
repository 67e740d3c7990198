//! The C interface without a cluster: its headers, its tables, and programs that are built against it.

mod contract;
mod control_codes;
mod header;
mod libraries;
mod table;
mod texts;
mod windows;

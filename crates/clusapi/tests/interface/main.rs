//! Tests of the C interface that need no cluster: its headers, its tables, and programs built against it.

mod compile;
mod control_codes;
mod header;
mod resource_abi;
mod resource_libraries;
mod table;
mod win32_programs;

//! Replaces `windows` 0.59 in a manifest that stays as it is: see docs/programs.md.
//!
//! Out of scope: everything but the name. Start reading at `quorate-windows`.

#[cfg(windows)]
compile_error!("this patch is for Linux; docs/programs.md of Quorate has a manifest for both systems");

pub use quorate_windows::*;

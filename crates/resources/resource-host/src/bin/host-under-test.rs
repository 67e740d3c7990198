//! A binary with only the internal subcommands, for this crate's tests. In production they are part of `quorate`.

use std::process::ExitCode;

fn main() -> ExitCode {
    resource_host::dispatch(|_, _| Err(std::io::ErrorKind::Unsupported.into())).unwrap_or(ExitCode::from(2))
}

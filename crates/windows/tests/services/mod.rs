//! Starts clusters of real services for this crate's tests.

#![allow(dead_code, reason = "each test program uses a part of it")]

mod calls;
pub mod programs;

pub use lab::Services;

use lab::wait;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Timeout for anything that a test waits for.
pub const DEADLINE: Duration = Duration::from_secs(60);
/// Environment variable with a directory of prebuilt programs, so that tests built with a sanitizer can run
/// uninstrumented services.
const PROGRAMS_ENV: &str = "QUORATE_TEST_PROGRAMS";

/// Starts a cluster of nodes n1, n2, ... with long leases in an empty directory called `name`, and waits until all are
/// up.
pub fn start_cluster(name: &str, count: u32) -> Services {
    calls::save_at_exit();
    Services::bootstrap(&program(), &fresh_dir(name), count).with_lease(lab::Lease::Long)
}

/// Starts `count` unconfigured services in an empty directory called `name`.
pub fn unconfigured(name: &str, count: u32) -> Services {
    calls::save_at_exit();
    Services::unconfigured(&program(), &fresh_dir(name), count)
}

fn fresh_dir(name: &str) -> PathBuf {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).expect("the folder can be made");
    dir
}

/// Waits until `condition` returns a value. `what` describes the condition in the timeout message.
pub fn wait_until<T>(what: &str, condition: impl FnMut() -> Option<T>) -> T {
    wait::until(what, DEADLINE, condition)
}

/// Returns the path of the `quorate` binary of this build.
pub fn program() -> PathBuf {
    binary_path("quorate")
}

/// Creates a socket that only root can connect to. It listens until the returned value is dropped.
pub fn forbidden_socket(path: &Path) -> UnixListener {
    let _ = std::fs::remove_file(path);
    let listener = UnixListener::bind(path).expect("the folder can be written");
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o000)).expect("it is ours");
    listener
}

/// Runs `call` in a thread that lacks root's file access.
pub fn as_unprivileged_user<T: Send>(call: impl FnOnce() -> T + Send) -> T {
    /// The uid of "nobody".
    const NOBODY: libc::uid_t = 65_534;
    let unprivileged = || {
        // SAFETY: setfsuid takes no pointers and affects only this thread.
        unsafe { libc::setfsuid(NOBODY) };
        call()
    };
    std::thread::scope(|scope| scope.spawn(unprivileged).join().expect("no panic"))
}

/// Returns the path of a binary from another package of this build.
pub fn binary_path(program: &str) -> PathBuf {
    match std::env::var_os(PROGRAMS_ENV) {
        Some(dir) => PathBuf::from(dir).join(program),
        None => lab::workspace_binary(program).unwrap_or_else(|error| panic!("{error}")),
    }
}

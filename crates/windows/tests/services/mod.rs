//! A cluster of real services for the tests of this crate.

#![allow(dead_code, reason = "each test program uses a part of it")]

mod calls;
pub mod programs;

pub use lab::Services;

use lab::wait;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The longest that a test waits for something that has to happen.
pub const DEADLINE: Duration = Duration::from_secs(60);
/// Names a folder with the programs, for tests that are built with what services are not to be slowed down by.
const PROGRAMS_ENV: &str = "QUORATE_TEST_PROGRAMS";

/// A new cluster of nodes n1, n2, ..., all of them up and with long leases, in an empty folder of this name.
pub fn start_cluster(name: &str, count: u32) -> Services {
    calls::save_at_exit();
    Services::bootstrap(&program(), &fresh_dir(name), count).with_lease(lab::Lease::Long)
}

/// Services of so many machines that are no nodes yet, in an empty folder of this name.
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

/// Waits until `condition` gives something. `what` says what was waited for, when the time is over.
pub fn wait_until<T>(what: &str, condition: impl FnMut() -> Option<T>) -> T {
    wait::until(what, DEADLINE, condition)
}

/// The program of the same build.
pub fn program() -> PathBuf {
    binary_path("quorate")
}

/// A socket that only the administrator of the machine could connect to. It ends with what is returned.
pub fn forbidden_socket(path: &Path) -> UnixListener {
    let _ = std::fs::remove_file(path);
    let listener = UnixListener::bind(path).expect("the folder can be written");
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o000)).expect("it is ours");
    listener
}

/// In a thread that may open no file as an administrator.
pub fn as_unprivileged_user<T: Send>(call: impl FnOnce() -> T + Send) -> T {
    /// "nobody"
    const NOBODY: libc::uid_t = 65_534;
    let unprivileged = || {
        // SAFETY: it takes a number, and is about this thread alone.
        unsafe { libc::setfsuid(NOBODY) };
        call()
    };
    std::thread::scope(|scope| scope.spawn(unprivileged).join().expect("no panic"))
}

/// A program of another package and of the same build.
pub fn binary_path(program: &str) -> PathBuf {
    match std::env::var_os(PROGRAMS_ENV) {
        Some(dir) => PathBuf::from(dir).join(program),
        None => lab::workspace_binary(program).unwrap_or_else(|error| panic!("{error}")),
    }
}

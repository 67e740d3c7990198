//! Locates and runs the external programs that the lab needs, and its own helper binary.

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

/// Needs `moto_server`, and takes a port.
pub const FAKE_S3: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/fake-s3");

/// The lab's error: one line that says what failed or is missing on this machine. Tests may use it as the reason to
/// skip.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Skip(pub String);

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Skip {}

impl From<std::io::Error> for Skip {
    fn from(error: std::io::Error) -> Skip {
        Skip(error.to_string())
    }
}

/// Directories that hold `ip` and `nft` on Debian but are not on an ordinary user's `PATH`.
const SYSTEM_DIRS: &[&str] = &["/usr/sbin", "/sbin", "/usr/local/sbin"];

/// Install commands for the programs that a minimal Debian lacks.
const INSTALL_HINTS: &[(&str, &str)] = &[
    ("aiosmtpd", "pip install aiosmtpd"),
    ("azurite-blob", "npm install --global azurite"),
    ("cc", "apt-get install gcc"),
    ("chromium", "apt-get install chromium"),
    ("dbus-daemon", "apt-get install dbus"),
    ("ip", "apt-get install iproute2"),
    ("mkfs.ext4", "apt-get install e2fsprogs"),
    ("moto_server", "pip install 'moto[server,s3]'"),
    ("nft", "apt-get install nftables"),
    ("node", "install Node.js 26 and npm"),
    ("nsenter", "apt-get install util-linux"),
    ("openssl", "apt-get install openssl"),
    ("python3", "apt-get install python3"),
    ("tc", "apt-get install iproute2"),
    ("unshare", "apt-get install util-linux"),
];

/// Returns `PATH` with the system directories appended.
pub(crate) fn search_path() -> String {
    format!("{}:{}", std::env::var("PATH").unwrap_or_default(), SYSTEM_DIRS.join(":"))
}

/// Returns the path of a program. The error says how to install it.
pub(crate) fn find(name: &str) -> Result<PathBuf, Skip> {
    std::env::split_paths(&search_path()).map(|dir| dir.join(name)).find(|file| file.is_file()).ok_or_else(|| {
        match INSTALL_HINTS.iter().find(|(program, _)| *program == name) {
            Some((_, command)) => Skip(format!("the program {name} is missing: {command}")),
            None => Skip(format!("the program {name} is missing")),
        }
    })
}

/// Runs a command to completion. Returns its stdout, or its stderr as the error.
pub(crate) fn run(command: &mut Command) -> Result<String, Skip> {
    let output = command.stdin(Stdio::null()).output().map_err(|error| Skip(format!("{command:?}: {error}")))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(Skip(format!("{command:?}: {}: {}", output.status, String::from_utf8_lossy(&output.stderr).trim())))
}

/// Returns the lab's helper binary (`lab hold`, `probe`, `echo`, `spawn`, `keep`) from the same build as the caller.
/// `QUORATE_LAB_TOOL` overrides the path.
pub fn tool() -> Result<&'static Path, Skip> {
    static TOOL: OnceLock<Result<PathBuf, Skip>> = OnceLock::new();
    let from_env = || std::env::var_os("QUORATE_LAB_TOOL").map(PathBuf::from);
    TOOL.get_or_init(|| from_env().map_or_else(|| workspace_binary("lab"), Ok)).as_deref().map_err(Clone::clone)
}

/// Returns a binary of this workspace from the same build as the running test or benchmark.
///
/// Cargo passes the path of a binary only to the tests of its own package, but `cargo test --workspace` builds all
/// binaries before it runs any test.
pub fn workspace_binary(program: &str) -> Result<PathBuf, Skip> {
    let found = build_folders().map(|folder| folder.join(program)).find(|file| file.is_file());
    found.ok_or_else(|| Skip(format!("the program {program} is not built: cargo test --workspace --no-run")))
}

/// Returns the shared library of a package that the running test depends on. For tests, Cargo leaves it in a folder
/// that is named by a hash, and tells nobody which: so this is the latest build.
pub fn workspace_library(package: &str) -> PathBuf {
    let builds = build_folders().filter_map(|folder| folder.join("build").join(package).read_dir().ok()).flatten();
    let libraries = builds.filter_map(|build| Some(build.ok()?.path().join(format!("out/lib{package}.so"))));
    let by_age = libraries.filter_map(|library| Some((library.metadata().ok()?.modified().ok()?, library)));
    by_age.max().unwrap_or_else(|| panic!("lib{package}.so is not built")).1
}

/// The folders from the running program up to its profile's. A test is in `PROFILE/build/PACKAGE/HASH/out`.
fn build_folders() -> impl Iterator<Item = PathBuf> {
    let caller = std::env::current_exe().expect("this program has a path");
    Vec::from_iter(caller.ancestors().skip(1).take(5).map(Path::to_path_buf)).into_iter()
}

/// Returns `chrt` and its arguments if this user may use real-time priority, and nothing otherwise.
pub(crate) fn permitted_real_time() -> &'static [&'static str] {
    static PREFIX: OnceLock<&'static [&'static str]> = OnceLock::new();
    PREFIX.get_or_init(|| {
        const CHRT: &[&str] = &["chrt", "--fifo", "6"];
        if run(Command::new(CHRT[0]).args(&CHRT[1..]).arg("true")).is_ok() { CHRT } else { &[] }
    })
}

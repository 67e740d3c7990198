//! The programs of other people that the lab needs, and its own one.

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

/// Why there is no lab on this machine: one line that names what is missing.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Skip(pub String);

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Skip {}

/// Folders that are on no ordinary user's `PATH`, and hold `ip` and `nft` on Debian.
const SYSTEM_DIRS: &[&str] = &["/usr/sbin", "/sbin", "/usr/local/sbin"];

/// How to get the programs that a bare Debian lacks.
const INSTALL_HINTS: &[(&str, &str)] = &[
    ("aiosmtpd", "pip install aiosmtpd"),
    ("azurite-blob", "npm install --global azurite"),
    ("chromium", "apt-get install chromium"),
    ("dbus-daemon", "apt-get install dbus"),
    ("ip", "apt-get install iproute2"),
    ("mkfs.ext4", "apt-get install e2fsprogs"),
    ("moto_server", "pip install 'moto[server,s3]'"),
    ("nft", "apt-get install nftables"),
    ("node", "apt-get install nodejs npm"),
    ("nsenter", "apt-get install util-linux"),
    ("openssl", "apt-get install openssl"),
    ("python3", "apt-get install python3"),
    ("tc", "apt-get install iproute2"),
    ("unshare", "apt-get install util-linux"),
];

/// `PATH`, and the system folders after it.
pub(crate) fn search_path() -> String {
    format!("{}:{}", std::env::var("PATH").unwrap_or_default(), SYSTEM_DIRS.join(":"))
}

/// Where a program is, or how to install it.
pub(crate) fn find(name: &str) -> Result<PathBuf, Skip> {
    std::env::split_paths(&search_path()).map(|dir| dir.join(name)).find(|file| file.is_file()).ok_or_else(|| {
        match INSTALL_HINTS.iter().find(|(program, _)| *program == name) {
            Some((_, command)) => Skip(format!("the program {name} is missing: {command}")),
            None => Skip(format!("the program {name} is missing")),
        }
    })
}

/// Runs a command to its end; what it printed, or what it complained of.
pub(crate) fn run(command: &mut Command) -> Result<String, Skip> {
    let output = command.stdin(Stdio::null()).output().map_err(|error| Skip(format!("{command:?}: {error}")))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(Skip(format!("{command:?}: {}: {}", output.status, String::from_utf8_lossy(&output.stderr).trim())))
}

/// The lab's own program (`lab hold`, `probe`, `echo`, `spawn`, `keep`), of the same build as the caller. `QUORATE_LAB_TOOL` names another one.
pub fn tool() -> Result<&'static Path, Skip> {
    static TOOL: OnceLock<Result<PathBuf, Skip>> = OnceLock::new();
    let from_env = || std::env::var_os("QUORATE_LAB_TOOL").map(PathBuf::from);
    TOOL.get_or_init(|| from_env().map_or_else(|| workspace_binary("lab"), Ok)).as_deref().map_err(Clone::clone)
}

/// A program of this workspace, of the same build as the running test or benchmark.
///
/// Cargo gives the path of a binary only to the tests of its own package, but `cargo test --workspace` builds them all before it runs any test.
pub fn workspace_binary(program: &str) -> Result<PathBuf, Skip> {
    let caller = std::env::current_exe().map_err(|error| Skip(error.to_string()))?;
    // Tests are one folder deeper than programs.
    let mut candidates = caller.ancestors().skip(1).take(2).map(|dir| dir.join(program));
    candidates
        .find(|file| file.is_file())
        .ok_or_else(|| Skip(format!("the program {program} is not built: cargo test --workspace --no-run")))
}

/// `chrt` and its arguments, if this user may run something at a real-time priority.
pub(crate) fn permitted_real_time() -> &'static [&'static str] {
    static PREFIX: OnceLock<&'static [&'static str]> = OnceLock::new();
    PREFIX.get_or_init(|| {
        const CHRT: &[&str] = &["chrt", "--fifo", "6"];
        if run(Command::new(CHRT[0]).args(&CHRT[1..]).arg("true")).is_ok() { CHRT } else { &[] }
    })
}

//! Finds the commit for `--version`. Set `QUORATE_COMMIT` to build without the Git history.

use std::path::Path;
use std::process::Command;

/// Returns `None` without Git or the project's own repository. An unpacked archive may lie within another one.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").arg("--git-dir=../../.git").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn checked_out_commit() -> Option<String> {
    let branch = git(&["rev-parse", "--symbolic-full-name", "HEAD"])?;
    // A packed branch has no file, but its next commit changes the reflog.
    for name in ["HEAD", "logs/HEAD", &branch] {
        let path = git(&["rev-parse", "--git-path", name])?;
        if Path::new(&path).exists() {
            println!("cargo:rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=8", "HEAD"])
}

fn main() {
    println!("cargo:rerun-if-env-changed=QUORATE_COMMIT");
    let commit = std::env::var("QUORATE_COMMIT").ok().or_else(checked_out_commit);
    println!("cargo:rustc-env=QUORATE_BUILD_COMMIT={}", commit.as_deref().unwrap_or("unknown"));
}

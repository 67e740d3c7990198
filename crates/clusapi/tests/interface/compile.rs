//! Compiles programs written for Windows, with the flags that pkg-config provides for them.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use tempfile::TempDir;

pub fn crate_path(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

/// The contents of `libclusapi-windows.a`, compiled once.
static ARCHIVE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = folder.path().join("archive.a");
    assert!(Command::new(crate_path("windows/make-archive")).arg(&archive).status().expect("it runs").success());
    std::fs::read(archive).expect("it was made")
});

/// Creates a temporary directory with both libraries.
pub fn library_dir() -> TempDir {
    let dir = tempfile::tempdir().expect("a folder");
    let library = lab::workspace_library("clusapi");
    for name in ["libclusapi.so", "libclusapi.so.0"] {
        symlink(&library, dir.path().join(name)).expect("linked");
    }
    std::fs::write(dir.path().join("libclusapi-windows.a"), &*ARCHIVE).expect("the folder can be written");
    dir
}

/// Compiles and links `tests/c/<source>`, with warnings as errors.
pub fn compile_program(dir: &TempDir, source: &str, name: &str, language: &str, extra_flags: &[&str]) -> PathBuf {
    let (compiler, standard) = if language == "c" { ("gcc", "-std=c11") } else { ("g++", "-std=c++17") };
    let program = dir.path().join(name);
    let mut build = Command::new(compiler);
    build
        .args([
            standard,
            "-Wall",
            "-Wextra",
            "-Werror",
            "-Wno-unknown-pragmas",
            "-Wno-cast-function-type",
            "-fshort-wchar",
            "-x",
            language,
        ])
        .args(extra_flags);
    build.arg("-I").arg(crate_path("include/windows")).arg(crate_path("tests/c").join(source));
    build.arg("-o").arg(&program).arg("-L").arg(dir.path());
    build.args(["-Wl,-u,quorate_library", "-lclusapi-windows", "-lclusapi"]);
    let output = build.output().expect("a compiler");
    assert!(output.status.success(), "{build:?}: {}", String::from_utf8_lossy(&output.stderr));
    program
}

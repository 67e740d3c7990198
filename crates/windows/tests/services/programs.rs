//! Programs in C and C++, built against the library of the same build.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

/// Has more arguments for the compilers, between blanks: what a library needs that is built for a tool.
const CFLAGS_ENV: &str = "QUORATE_TEST_CFLAGS";

/// The two languages: compiler, language and standard, and by which of its names the library is linked.
pub const LANGUAGES: [(&str, &str, &str, &str); 2] =
    [("gcc", "c", "-std=gnu11", "-lclusapi"), ("g++", "c++", "-std=gnu++17", "-lresutils")];

/// An empty folder, with the library under each of its names.
pub fn library_dir(name: &str) -> PathBuf {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).expect("the folder can be made");
    let test = std::env::current_exe().expect("a test is a program");
    let library = test.parent().expect("a folder").join("libclusapi.so");
    for name in ["libclusapi.so.0", "libclusapi.so", "libresutils.so", "libntlanman.so"] {
        std::os::unix::fs::symlink(&library, dir.join(name)).expect("linked");
    }
    dir
}

/// As [`libraries`], with `libclusapi-windows.a` too, which is compiled once.
pub fn windows_library_dir(name: &str) -> PathBuf {
    const NAME: &str = "libclusapi-windows.a";
    static ARCHIVE: LazyLock<Vec<u8>> = LazyLock::new(|| {
        let archive = library_dir(&format!("archive-{}", env!("CARGO_CRATE_NAME"))).join(NAME);
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../clusapi/windows/make-archive");
        assert!(Command::new(script).arg(&archive).status().expect("it runs").success());
        std::fs::read(archive).expect("it was made")
    });
    let dir = library_dir(name);
    std::fs::write(dir.join(NAME), &*ARCHIVE).expect("the folder can be written");
    dir
}

pub fn extra_cflags() -> Vec<String> {
    std::env::var(CFLAGS_ENV).unwrap_or_default().split_whitespace().map(str::to_owned).collect()
}

/// Builds `tests/c/<source>` as C or as C++, without a warning.
pub fn compile(source: &str, libraries: &Path, language: (&str, &str, &str, &str)) -> PathBuf {
    let (compiler, language, standard, link) = language;
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let program = libraries.join(format!("{source}-{compiler}"));
    let mut build = Command::new(compiler);
    build.args([standard, "-Wall", "-Wextra", "-Werror", "-x", language, "-o"]).arg(&program);
    build.arg(here.join("tests/c").join(source)).arg("-I").arg(here.join("../clusapi/include"));
    let output = build.arg("-L").arg(libraries).arg(link).args(extra_cflags()).output().expect("a compiler is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    program
}

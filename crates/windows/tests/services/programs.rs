//! Compiles C and C++ programs against the library of this build.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

/// Environment variable with extra compiler flags, separated by spaces, as needed to link a library that is built with
/// a sanitizer.
const CFLAGS_ENV: &str = "QUORATE_TEST_CFLAGS";

/// The compiler, language, standard and link flag for C and for C++. Each links the library under a different name.
pub const LANGUAGES: [(&str, &str, &str, &str); 2] =
    [("gcc", "c", "-std=gnu11", "-lclusapi"), ("g++", "c++", "-std=gnu++17", "-lresutils")];

/// Creates a fresh directory with a symlink to the library under each of its names.
pub fn library_dir(name: &str) -> PathBuf {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).expect("the folder can be made");
    let library = lab::workspace_library("clusapi");
    for name in ["libclusapi.so.0", "libclusapi.so", "libresutils.so", "libntlanman.so"] {
        std::os::unix::fs::symlink(&library, dir.join(name)).expect("linked");
    }
    dir
}

/// Like [`library_dir`], but also adds `libclusapi-windows.a`, which is compiled only once.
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

/// Compiles `tests/c/<source>` as C or C++ with warnings as errors, and returns the path of the binary.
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

//! Builds and runs Windows programs, as C and as C++, that use 16-bit strings and the Win32 functions for strings,
//! input, threads and processes.

use std::fs::File;
use std::path::PathBuf;
use std::process::{Command, Output};

use crate::compile::{compile_program, crate_path, library_dir};

fn run(command: &mut Command) -> Output {
    let output = command.output().expect("it runs");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    output
}

/// Builds `tests/c/<name>.c` in both languages, runs it with `input` as stdin, and compares its output.
fn check(name: &str, input: Option<PathBuf>) {
    let dir = library_dir();
    let expected = std::fs::read_to_string(crate_path(&format!("tests/c/{name}.txt"))).expect("it is there");
    for language in ["c", "c++"] {
        // With _FORTIFY_SOURCE, libc substitutes checked variants of its functions, which must not be picked up.
        for flags in [&["-O0"][..], &["-O2", "-D_FORTIFY_SOURCE=2"]] {
            let program = compile_program(&dir, &format!("{name}.c"), name, language, flags);
            let mut command = Command::new(program);
            command.arg("Größe").env("LD_LIBRARY_PATH", dir.path());
            if let Some(input) = &input {
                command.stdin(File::open(input).expect("it is there"));
            }
            assert_eq!(String::from_utf8_lossy(&run(&mut command).stdout), expected, "{language} {flags:?}");
        }
    }
}

#[test]
fn string_functions_match_windows() {
    check("texts", None);
}

#[test]
fn input_functions_match_windows() {
    check("input", Some(crate_path("tests/c/input.in")));
}

#[test]
fn names_beyond_the_metadata_work() {
    check("sdk_names", Some(crate_path("tests/c/sdk_names.in")));
}

#[test]
fn threads_events_and_locks_match_windows() {
    check("threads", None);
}

#[test]
fn processes_files_and_timers_match_windows() {
    check("processes", None);
}

#[test]
fn header_rejects_32_bit_wchar() {
    let mut build = Command::new("gcc");
    build.args(["-fsyntax-only", "-I"]).arg(crate_path("include/windows")).arg(crate_path("tests/c/texts.c"));
    let output = build.output().expect("a compiler");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && stderr.contains("compile with -fshort-wchar"), "{stderr}");
}

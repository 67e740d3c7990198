//! Runs the C programs that look for leaks, data races and out-of-bounds reads, with small workloads.
//! `crates/windows/test-memory` runs them at full size under sanitizers and valgrind.

use crate::services::programs::{LANGUAGES, compile, library_dir};
use crate::services::start_cluster;
use std::collections::BTreeSet;
use std::process::Command;

const THREADS: &str = "32";

/// Compiles a C program, runs it against a new cluster and returns its stdout.
fn run(name: &str, source: &str, arguments: &[&str]) -> String {
    let libraries = library_dir(&format!("{name}-libraries"));
    let program = compile(source, &libraries, LANGUAGES[0]);
    let services = start_cluster(name, 3);
    let mut program = Command::new(program);
    program.env("LD_LIBRARY_PATH", &libraries).arg(&services.dir).args(arguments);
    let output = program.output().expect("it runs");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{source}: {}: {stderr}", output.status);
    String::from_utf8(output.stdout).expect("text")
}

/// Returns the handle types that the C header declares.
fn handle_types() -> BTreeSet<&'static str> {
    let header = include_str!("../../../clusapi/include/clusapi.h");
    let types = header.lines().filter_map(|line| line.strip_prefix("typedef ptrdiff_t ")?.strip_suffix(';'));
    types.chain(["HKEY", "HANDLE"]).collect()
}

#[test]
fn handles_do_not_leak() {
    let stdout = run("memory-handles", "handles.c", &["20"]);
    let covered: BTreeSet<&str> = stdout.split_whitespace().collect();
    let missing: Vec<_> = handle_types().into_iter().filter(|kind| !covered.contains(kind)).collect();
    assert!(covered.len() > missing.len() && missing.is_empty(), "{missing:?} are kinds that handles.c does not know");
}

#[test]
fn threads_share_a_connection_and_its_handles() {
    assert_eq!(run("memory-threads", "hammer.c", &[THREADS, "1"]), format!("{THREADS} threads\n"));
}

#[test]
fn list_readers_stay_in_bounds() {
    let stdout = run("memory-lists", "cut_lists.c", &[]);
    assert!(stdout.starts_with("25 functions, "), "{stdout}");
}

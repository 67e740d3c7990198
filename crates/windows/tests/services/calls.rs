//! Records which C functions this test binary called, for the coverage check in `tests/witnessed`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::PathBuf;
use std::sync::Once;

/// The status codes that each function has returned.
pub type Calls = BTreeMap<String, BTreeSet<u32>>;

/// Arranges for the calls to be written to a file when this process exits.
pub fn save_at_exit() {
    static ONCE: Once = Once::new();
    extern "C" fn save() {
        // After a skipped test the record would be incomplete.
        if lab::skipped() > 0 {
            return;
        }
        let mut text = String::new();
        for (name, codes) in clusapi::call_coverage::calls() {
            let codes: Vec<String> = codes.iter().map(u32::to_string).collect();
            let _ = writeln!(text, "{name} {}", codes.join(" "));
        }
        let file = run_dir().join(program());
        let _ = std::fs::create_dir_all(run_dir()).and_then(|()| std::fs::write(file, text));
    }
    // SAFETY: the handler takes no arguments and does not unwind.
    ONCE.call_once(|| assert_eq!(unsafe { libc::atexit(save) }, 0));
}

/// Returns the name of this test binary, without the hash in its file name `name-hash`.
fn program() -> String {
    let file = std::env::current_exe().expect("a test is a program");
    let name = file.file_name().expect("it has a name").to_string_lossy().into_owned();
    name.rsplit_once('-').map_or(name.clone(), |(name, _)| name.to_owned())
}

/// Loads the calls that `program` recorded in this cargo run. Returns `None` if it did not run, or skipped a test.
pub fn load(program: &str) -> Option<Calls> {
    let mut calls = Calls::new();
    let text = std::fs::read_to_string(run_dir().join(program)).ok()?;
    for line in text.lines() {
        let mut fields = line.split(' ');
        let codes = calls.entry(fields.next().expect("a name").to_owned()).or_default();
        codes.extend(fields.map(|code| code.parse::<u32>().expect("a code")));
    }
    Some(calls)
}

/// Returns a directory that is unique to this run of cargo, the parent of all test binaries, so that earlier runs do
/// not count.
fn run_dir() -> PathBuf {
    let parent = std::os::unix::process::parent_id();
    let stat = std::fs::read_to_string(format!("/proc/{parent}/stat")).unwrap_or_default();
    // proc(5): field 22 is the start time. Field 2, in parentheses, may contain spaces.
    let started = stat.rsplit(')').next().and_then(|rest| rest.split_whitespace().nth(19)).unwrap_or_default();
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("calls").join(format!("{parent}-{started}"))
}

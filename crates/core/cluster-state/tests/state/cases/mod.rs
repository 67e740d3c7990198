//! Policy cases: golden-file tests with a state and commands as input, and decisions and events as output.
//!
//! A case is a text file `cases/<section>/<rule>.case`. It contains comments (`#`), steps, and the state machine's
//! response to each step (`->`, written by the runner). Steps before the line `---` are setup: they record no output
//! and must not be refused. `cases/README.md` lists the steps.
//!
//! The runner replays the steps and compares the whole text. `UPDATE_CASES=1` rewrites the files; review the diff
//! before committing it.

mod broken_application;
mod checkpoints;
mod command;
mod descriptions;
mod explained;
mod fencing;
mod networks;
mod next_command;
mod node_checks;
mod registry;
mod replicas;
mod rolling_update;
mod rules;
pub(crate) mod script;
mod services;
mod sets;
mod tokenizer;
mod transactions;
mod transcript;
mod volumes;

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

#[test]
fn cases_match_recorded_output() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("cases");
    let update = std::env::var_os("UPDATE_CASES").is_some();
    let only = std::env::var("CASE").unwrap_or_default();
    let mut files = Vec::new();
    collect_case_files(&root, &mut files);
    files.retain(|file| file.to_string_lossy().contains(&only));
    files.sort();
    assert!(!files.is_empty(), "no case found under {}", root.display());
    let (next, failures) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
    let worker = || {
        while let Some(file) = files.get(next.fetch_add(1, Ordering::Relaxed)) {
            if let Some(failure) = run_case(&root, file, update) {
                failures.lock().unwrap_or_else(PoisonError::into_inner).push(failure);
            }
        }
    };
    std::thread::scope(|scope| {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        (0..threads).for_each(|_| drop(scope.spawn(worker)));
    });
    let mut failures = failures.into_inner().unwrap_or_else(PoisonError::into_inner);
    failures.sort();
    let (failed, all) = (failures.len(), files.len());
    assert!(
        failures.is_empty(),
        "{failed} of {all} cases differ (UPDATE_CASES=1 records):\n\n{}",
        failures.join("\n\n")
    );
}

/// Runs one case and returns its failure, if any.
fn run_case(root: &Path, file: &Path, update: bool) -> Option<String> {
    let name = file.strip_prefix(root).unwrap_or(file).display().to_string();
    let recorded = fs::read_to_string(file).unwrap_or_else(|error| panic!("{name}: {error}"));
    match catch_unwind(AssertUnwindSafe(|| script::run(&recorded))) {
        Err(_) => Some(format!("{name}: panicked (see above)")),
        Ok(Err(problem)) => Some(format!("{name}: {problem}")),
        Ok(Ok(text)) if text == recorded => None,
        Ok(Ok(text)) if update => fs::write(file, text).err().map(|error| format!("{name}: {error}")),
        Ok(Ok(text)) => Some(format!("{name}:\n{}", diff(&recorded, &text))),
    }
}

#[test]
fn cases_cite_rules_and_rules_page_is_current() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("cases");
    let mut files = Vec::new();
    collect_case_files(&root, &mut files);
    files.sort();
    let read = |file: &Path| fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let name = |file: &Path| file.strip_prefix(&root).unwrap_or(file).with_extension("").display().to_string();
    let cases: Vec<(String, String)> = files.iter().map(|file| (name(file), read(file))).collect();
    let docs = root.join("../../../../docs");
    let update = std::env::var_os("UPDATE_CASES").is_some();
    let problems = rules::check(&cases, &read(&root.join("rules.txt")), &docs, update);
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

pub(crate) fn collect_case_files(directory: &Path, files: &mut Vec<PathBuf>) {
    let entries = fs::read_dir(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
    for entry in entries {
        let path = entry.unwrap_or_else(|error| panic!("{}: {error}", directory.display())).path();
        if path.is_dir() {
            collect_case_files(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "case") {
            files.push(path);
        }
    }
}

/// Formats a diff from the first to the last differing line.
fn diff(recorded: &str, actual: &str) -> String {
    let (recorded, actual): (Vec<&str>, Vec<&str>) = (recorded.lines().collect(), actual.lines().collect());
    let same_start = recorded.iter().zip(&actual).take_while(|(a, b)| a == b).count();
    let rest = recorded.len().min(actual.len()) - same_start;
    let same_end = recorded.iter().rev().zip(actual.iter().rev()).take(rest).take_while(|(a, b)| a == b).count();
    let context = recorded[same_start.saturating_sub(3)..same_start].iter().map(|line| format!("    {line}"));
    let removed = recorded[same_start..recorded.len() - same_end].iter().map(|line| format!("  - {line}"));
    let added = actual[same_start..actual.len() - same_end].iter().map(|line| format!("  + {line}"));
    context.chain(removed).chain(added).collect::<Vec<_>>().join("\n")
}

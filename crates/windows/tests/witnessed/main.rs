//! Checks the coverage of the C interface. Tests against real services must call every function successfully, and
//! provoke each of its documented errors (`documented.txt`). `not_provoked.txt` lists the exceptions with their
//! reasons, and must not list an error that is provoked.
//!
//! The other test binaries of this package record their calls. Cargo runs them before this one.

#![cfg(not(windows))]

#[path = "../services/calls.rs"]
#[allow(dead_code, reason = "the other test programs use the rest")]
mod calls;

use calls::Calls;
use clusapi::table::AREAS;
use model::Win32Code;
use std::collections::{BTreeMap, BTreeSet};

/// The test binaries that record calls.
const PROGRAMS: &[&str] = &["backup", "clusapi", "clusters", "lifecycle", "local"];

/// Functions that always fail, as in WSFC.
const ALWAYS_REFUSED: &[&str] = &["SetClusterNetworkPriorityOrder", "SetClusterServiceAccountPassword"];

/// The source of the program that calls the functions that need a real shared volume. It runs in the emulated machine
/// of `./check full volumes`.
const WITH_SHARED_VOLUME: &str = include_str!("../c/shared_volume.c");

#[test]
fn every_function_is_called_by_a_test() {
    let Some(calls) = all_calls() else { return };
    let mut failures = Vec::new();
    for name in AREAS.iter().flat_map(|area| area.functions) {
        let succeeds_here = calls.get(*name).is_some_and(|codes| codes.contains(&0));
        let succeeds_with_volume = WITH_SHARED_VOLUME.contains(&format!("EXPECT(0, {name}("));
        match (succeeds_here || succeeds_with_volume, ALWAYS_REFUSED.contains(name)) {
            (false, false) => failures.push(format!("{name} is never called with success")),
            (true, true) => failures.push(format!("{name} succeeds, and needs no exemption")),
            _ => {}
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_documented_error_is_provoked_by_a_test() {
    let Some(calls) = all_calls() else { return };
    let (excused, optional) = (
        not_provoked(|heading| !heading.starts_with(MACHINE_DEPENDENT)),
        not_provoked(|heading| heading.starts_with(MACHINE_DEPENDENT)),
    );
    let (mut missing, mut stale, mut seen, mut all) = (Vec::new(), Vec::new(), 0, 0);
    for (name, errors) in &documented() {
        for error in errors {
            let code = Win32Code::named(error).unwrap_or_else(|| panic!("{error} is no code")).number();
            let provoked = calls.get(name).is_some_and(|codes| codes.contains(&code));
            let pair = (name.clone(), error.clone());
            all += 1;
            seen += usize::from(provoked);
            match (provoked, excused.contains(&pair)) {
                (false, false) if !optional.contains(&pair) => missing.push(format!("{name} {error}")),
                (true, true) => stale.push(format!("{name} {error}")),
                _ => {}
            }
        }
    }
    println!("{seen} of {all} documented errors are provoked");
    assert!(missing.is_empty(), "{} of {all} are neither provoked nor excused:\n{}", missing.len(), missing.join("\n"));
    assert!(stale.is_empty(), "these are provoked and need no excuse:\n{}", stale.join("\n"));
}

/// Merges the calls of all test binaries. Returns `None` if a record is missing and this test is skipped.
fn all_calls() -> Option<Calls> {
    let mut all = Calls::new();
    for program in PROGRAMS {
        let skip_reason =
            || format!("it needs every test of `{program}` to have run: cargo test --workspace, with nothing skipped");
        for (function, codes) in lab::or_skip(calls::load(program).ok_or_else(|| lab::Skip(skip_reason())))? {
            all.entry(function).or_default().extend(codes);
        }
    }
    Some(all)
}

/// Returns the documented errors of each function.
fn documented() -> BTreeMap<String, Vec<String>> {
    let lines = include_str!("documented.txt").lines().filter(|line| !line.starts_with('#'));
    let fields = lines.map(|line| line.split(' ').map(str::to_owned));
    fields.map(|mut fields| (fields.next().expect("a name"), fields.collect())).collect()
}

/// Prefix of the heading for errors that can be provoked only on some machines.
const MACHINE_DEPENDENT: &str = "# Shown where";

/// Returns the `FUNCTION ERROR` pairs from the sections of `not_provoked.txt` whose heading matches `filter`.
fn not_provoked(filter: impl Fn(&str) -> bool) -> BTreeSet<(String, String)> {
    let paragraphs = include_str!("not_provoked.txt").split("\n\n").filter(|paragraph| filter(paragraph));
    let lines = paragraphs.flat_map(str::lines).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let pairs = lines.map(|line| line.split_once(' ').expect("a function and an error"));
    pairs.map(|(function, error)| (function.to_owned(), error.to_owned())).collect()
}

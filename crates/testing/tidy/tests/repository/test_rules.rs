//! Rules for tests: wait for conditions instead of sleeping, assert causes instead of durations, skip through one
//! function, and never be disabled by a manifest.

use std::path::{Path, PathBuf};

/// Returns the lines of test code in a file, numbered from 1: all of a test file, otherwise everything from
/// `#[cfg(test)] mod .. {` on.
fn test_code(file: &str, text: &str) -> Vec<(usize, String)> {
    let lines: Vec<&str> = text.lines().collect();
    let is_test_file = file.contains("/tests/") || file.ends_with("/tests.rs");
    let opens_tests = |pair: &[&str]| pair[0] == "#[cfg(test)]" && pair[1].contains("mod ") && pair[1].ends_with('{');
    let first = if is_test_file { 0 } else { lines.windows(2).position(opens_tests).unwrap_or(lines.len()) };
    (1..).zip(lines).skip(first).map(|(number, line)| (number, line.to_owned())).collect()
}

/// Fails with every line of test code that `violates` matches. The predicate gets the line and all lines before it.
fn assert_none(rule: &str, exempt: &[&str], violates: fn(&str, &[&str]) -> bool) {
    let mut errors = Vec::new();
    for path in
        tidy::rust_sources().iter().filter(|path| !exempt.iter().chain(&[file!()]).any(|file| path.ends_with(file)))
    {
        let (file, text) = tidy::read(path);
        let code = test_code(&file, &text);
        let lines: Vec<&str> = code.iter().map(|(_, line)| line.as_str()).collect();
        let found = (0..lines.len()).filter(|at| violates(lines[*at], &lines[..*at]));
        errors.extend(found.map(|at| format!("{file}:{}: {}", code[at].0, lines[at].trim())));
    }
    assert!(errors.is_empty(), "{rule}:\n{}", errors.join("\n"));
}

/// Detects a sleep that is not part of a polling loop, that is, not inside a `while` or `loop` of the same function.
/// Nesting is inferred from the indentation.
fn is_fixed_sleep(line: &str, before: &[&str]) -> bool {
    let indentation = |line: &str| line.len() - line.trim_start().len();
    let mut depth = indentation(line);
    let encloses = |outer: &&&str| {
        let is_outer = !outer.trim().is_empty() && indentation(outer) < depth;
        depth = if is_outer { indentation(outer) } else { depth };
        is_outer
    };
    let mut blocks = before.iter().rev().filter(encloses).take_while(|outer| !outer.contains("fn "));
    let calls_sleep = [" sleep(", "::sleep(", "sleep_until("].iter().any(|call| line.contains(call));
    calls_sleep && !blocks.any(|outer| outer.trim_start().starts_with("while ") || outer.ends_with("loop {"))
}

/// Detects an assertion of an upper bound on elapsed time. The deadline of a wait does not count.
fn bounds_wall_time(line: &str, _: &[&str]) -> bool {
    let is_measured = ["elapsed() <", "took <", "gap_ms < ", "lost_ms < "].iter().any(|bound| line.contains(bound));
    line.contains("assert!(") && is_measured && !line.contains("DEADLINE")
}

fn skips_manually(line: &str, _: &[&str]) -> bool {
    line.contains("\"CI\"")
        || ["skipped", "left out", "not shown"].iter().any(|word| line.contains(&format!("println!(\"{word}")))
}

#[test]
fn no_test_sleeps_for_a_fixed_time() {
    // In these files the sleep is the subject of the test: a stalled process, and a timer.
    let exempt = ["crates/client/src/connection/dial.rs", "crates/clusapi/src/ffi/runtime.rs"];
    assert_none("wait for a condition instead", &exempt, is_fixed_sleep);
}

#[test]
fn no_test_bounds_wall_time() {
    assert_none("assert the cause instead, and measure the time in bench/", &[], bounds_wall_time);
}

#[test]
fn tests_skip_through_one_function() {
    assert_none("call lab::skip instead", &[], skips_manually);
}

#[test]
fn rules_detect_violations() {
    assert!(is_fixed_sleep("    thread::sleep(SECOND);", &["fn test() {", "    while waits() {", "    }"]));
    assert!(is_fixed_sleep("        sleep(SECOND).await;", &["fn test() {", "    for _ in 0..3 {"]));
    assert!(!is_fixed_sleep("        thread::sleep(PAUSE);", &["fn test() {", "    while waits() {"]));
    assert!(bounds_wall_time("assert!(begun.elapsed() < Duration::from_secs(1));", &[]));
    assert!(skips_manually("eprintln!(\"skipped: no root\");", &[]));
    assert_eq!(test_code("crates/a/src/b.rs", "fn a() {}\n#[cfg(test)]\nmod tests {\n}").len(), 3);
}

/// A package without unit tests or doctests disables them to save a build. It must enable them again when it gets some.
#[test]
fn no_package_disables_tests_that_it_has() {
    for manifest in tidy::files_below("crates", "toml").iter().filter(|path| path.ends_with("Cargo.toml")) {
        let (name, text) = tidy::read(manifest);
        let Some(library) = text.split("\n\n").find(|section| section.starts_with("[lib]")) else { continue };
        let sources: Vec<PathBuf> = tidy::files_below(&Path::new(&name).with_file_name("src").to_string_lossy(), "rs");
        let sources: String = sources.iter().map(|path| tidy::read(path).1).collect();
        let fences = sources
            .lines()
            .filter_map(|line| line.trim_start().strip_prefix("//")?.get(1..)?.trim().strip_prefix("```"));
        let has_doctests = fences.step_by(2).any(|language| !["text", "toml"].contains(&language));
        assert!(!(has_doctests && library.contains("\ndoctest = false")), "{name}: its doctests do not run");
        assert!(
            !(sources.contains("#[test]") && library.contains("\ntest = false")),
            "{name}: its unit tests do not run"
        );
    }
}

//! Checks for vague module names and for markers of unfinished work. The terms of the project are in docs/glossary.md.

/// Module names that do not say what the module is for.
const VAGUE_NAMES: &[&str] = &["manager", "util", "utils", "common", "misc", "helper", "helpers"];

#[test]
fn no_module_has_a_vague_name() {
    let mut errors = Vec::new();
    for path in tidy::rust_sources() {
        let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or("").to_lowercase();
        if VAGUE_NAMES.contains(&stem.as_str()) {
            errors.push(format!("{}: the name says nothing of what it is for", path.display()));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn no_markers_of_unfinished_work() {
    // Each marker is split in two, so that the test does not match this file.
    let markers = [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("todo", "!("), concat!("unimplemented", "!(")];
    let mut errors = Vec::new();
    for path in tidy::rust_sources() {
        let (file, text) = tidy::read(&path);
        for (number, line) in text.lines().enumerate() {
            if let Some(marker) = markers.iter().find(|marker| line.contains(**marker)) {
                errors.push(format!("{file}:{}: {marker}", number + 1));
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

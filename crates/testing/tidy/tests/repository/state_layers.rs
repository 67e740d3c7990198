//! Imports between the top-level modules of the state machine run one way: data, `State`, what changes it, and what
//! only reads it.

const SOURCES: &str = "crates/core/cluster-state/src";

/// Modules, and those that they must not import.
const FORBIDDEN: &[(&[&str], &[&str])] = &[
    (&["runtime", "command", "outcome"], &["state", "apply", "admin", "policy", "view", "explain", "plan"]),
    (&["state", "config"], &["apply", "admin", "policy", "view", "explain", "plan"]),
    (&["apply", "dispatch", "admin", "policy", "migration", "old_logs"], &["explain"]),
];

#[test]
fn modules_import_only_from_lower_layers() {
    let mut errors = Vec::new();
    for path in tidy::files_below(SOURCES, "rs") {
        let (file, text) = tidy::read(&path);
        let module = file[SOURCES.len() + 1..].split(['/', '.']).next().unwrap_or_default();
        let Some((_, above)) = FORBIDDEN.iter().find(|(modules, _)| modules.contains(&module)) else { continue };
        for (line, number) in text.lines().zip(1..) {
            for import in tidy::imports(line).filter(|import| import.is_empty() || above.contains(import)) {
                errors.push(format!("{file}:{number}: `crate::{import}` is not a module below `{module}`"));
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

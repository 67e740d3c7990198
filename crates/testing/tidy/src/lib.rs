//! Checks on the repository itself: dependencies between crates, the length of files and functions, naming, and that
//! documentation and generated files are up to date. They are tests, so `cargo test --workspace` runs them.
//!
//! Out of scope: anything that a product crate uses.

use std::path::{Path, PathBuf};

/// Returns the root directory of the repository.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").canonicalize().expect("the crate is in the workspace")
}

/// Returns the sorted paths of all Rust sources that are not generated.
pub fn rust_sources() -> Vec<PathBuf> {
    let mut found = Vec::new();
    for top in ["crates", "bench"] {
        collect(&root().join(top), "rs", &mut found);
    }
    found
}

/// Returns the sorted paths of all files with this extension below `directory`, excluding build output.
pub fn files_below(directory: &str, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    collect(&root().join(directory), extension, &mut found);
    found
}

fn collect(directory: &Path, wanted: &str, found: &mut Vec<PathBuf>) {
    // A rule would hold for all files of a directory that has been renamed.
    let entries = std::fs::read_dir(directory).unwrap_or_else(|error| panic!("{}: {error}", directory.display()));
    let mut paths: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    paths.sort();
    for path in paths {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or("");
        if path.is_dir() {
            if !["target", "generated", "node_modules"].contains(&name) && !name.starts_with('.') {
                collect(&path, wanted, found);
            }
        } else if path.extension().is_some_and(|extension| extension == wanted) {
            found.push(path);
        }
    }
}

/// Reads a file, and returns its path relative to the root and its content.
pub fn read(path: &Path) -> (String, String) {
    let name = path.strip_prefix(root()).unwrap_or(path).display().to_string();
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{name} cannot be read: {error}"));
    (name, text)
}

/// Returns the code below `src` without its tests.
pub fn product_sources() -> Vec<(String, String)> {
    let sources = rust_sources().into_iter().map(|path| read(&path));
    let product =
        sources.filter(|(name, _)| name.contains("/src/") && !name.ends_with("/tests.rs") && !name.contains("/tests/"));
    product
        .map(|(name, text)| (name, text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().to_owned()))
        .collect()
}

/// Returns the name after each `crate::` in a line. It is empty for a group, such as `crate::{a, b}`.
pub fn imports(line: &str) -> impl Iterator<Item = &str> {
    let code = if line.trim_start().starts_with("//") { "" } else { line };
    code.split("crate::").skip(1).filter_map(|path| path.split(|c: char| !c.is_alphanumeric() && c != '_').next())
}

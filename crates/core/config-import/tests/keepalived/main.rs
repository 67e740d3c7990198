//! Imports small keepalived files from memory.

mod checks;
mod groups;
mod hooks;
mod syntax;

use config_import::{Import, ImportError, Verdict, keepalived};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Imports `files`, of which the first `main_count` are main files.
fn import_files(files: &[(&str, &[u8])], main_count: usize, nodes: &[&str]) -> Result<Import, ImportError> {
    let contents: BTreeMap<PathBuf, Vec<u8>> =
        files.iter().map(|(path, bytes)| (path.into(), bytes.to_vec())).collect();
    let paths: Vec<PathBuf> = files[..main_count].iter().map(|(path, _)| path.into()).collect();
    keepalived::import(&contents, &paths, &nodes.iter().map(ToString::to_string).collect::<Vec<_>>())
}

fn import(text: &str) -> Import {
    import_files(&[("a", text.as_bytes())], 1, &[]).unwrap()
}

fn import_pair(a: &str, b: &str, nodes: &[&str]) -> Import {
    import_files(&[("a", a.as_bytes()), ("b", b.as_bytes())], 2, nodes).unwrap()
}

/// Returns the instance V, with `lines` from its second line on.
fn instance(lines: &str) -> String {
    format!("vrrp_instance V {{\n{lines}\ninterface eth0\nvirtual_ipaddress {{\n192.0.2.1/24\n}}\n}}\n")
}

#[track_caller]
fn accepted(import: &Import) -> Value {
    assert_eq!(import.report.count(Verdict::Refused), 0, "{}", import.report);
    import.configuration.to_json()
}

#[track_caller]
fn properties(import: &Import) -> Value {
    accepted(import)["groups"]["V"]["properties"].take()
}

#[track_caller]
fn assert_reports(import: &Import, start: &str, part: &str) {
    let report = import.report.to_string();
    assert!(report.lines().any(|line| line.starts_with(start) && line.contains(part)), "{start} {part}:\n{report}");
}

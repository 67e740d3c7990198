//! Known faults of the product, which a run counts without failing.

const LIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../system-tests/expected-failures");

/// Returns the names of the violations that the list excuses.
pub(crate) fn load() -> Vec<String> {
    let path = std::env::var("QUORATE_EXPECTED_FAILURES").unwrap_or_else(|_| LIST.into());
    let list = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("cannot read {path}: {error}"));
    let names = list.lines().filter_map(|line| line.strip_prefix("simulator/")?.split_whitespace().next());
    names.map(String::from).collect()
}

//! The list of known faults of the product, which a run reports without failing.

use crate::finding::Kind;
use clap::ValueEnum;
use lab::Skip;
use std::collections::BTreeSet;
use std::path::Path;

pub fn read(path: &Path) -> Result<BTreeSet<Kind>, Skip> {
    let text = std::fs::read_to_string(path).map_err(|error| Skip(format!("{}: {error}", path.display())))?;
    parse(&text)
}

fn parse(text: &str) -> Result<BTreeSet<Kind>, Skip> {
    let names = text.lines().filter_map(|line| line.split_whitespace().next()?.strip_prefix("chaos/"));
    let kind = |name| Kind::from_str(name, false).map_err(|_| Skip(format!("unknown expected failure chaos/{name}")));
    names.map(kind).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_of_this_suite_count() {
        let list = "# chaos/panic\n\nupgrade/runs-twice text\nchaos/restore-fails text\n";
        assert_eq!(parse(list).unwrap(), [Kind::RestoreFails].into());
    }

    #[test]
    fn unknown_name_is_an_error() {
        assert!(parse("chaos/terminate text").is_err());
    }
}

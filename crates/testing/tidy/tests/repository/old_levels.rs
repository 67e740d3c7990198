//! Only the reader of old logs and the migration know the functional levels before the previous release's (decision
//! 0008). The limits here may fall, and never rise.

use regex::Regex;

/// The reader and the migration.
const OWNERS: &[&str] = &["cluster-state/src/old_logs/", "cluster-state/src/migration/", "api/src/migration.rs"];

/// An old level in prose, or as a number that code compares or stores.
const OLD_LEVEL: &str = r"(?-u:\b)[Ll]evels? [1-3](?-u:\b)|(first|second|third) (functional )?level(?-u:\b)|level(\.into\(\))? ?[:<>=]=? [1-3](?-u:\b)";

fn matching_lines(files: impl IntoIterator<Item = (String, String)>, pattern: &str) -> Vec<String> {
    let pattern = Regex::new(pattern).unwrap();
    let mut found = Vec::new();
    for (name, text) in files {
        let lines = text.lines().zip(1..).filter(|(line, _)| pattern.is_match(line));
        found.extend(lines.map(|(line, number)| format!("{name}:{number}: {}", line.trim())));
    }
    found
}

#[track_caller]
fn assert_at_most(limit: usize, found: &[String]) {
    assert!(found.len() <= limit, "{} lines, of at most {limit}:\n{}", found.len(), found.join("\n"));
}

fn sources_of_today() -> impl Iterator<Item = (String, String)> {
    let is_today = |name: &str| name.starts_with("crates/") && !OWNERS.iter().any(|owner| name.contains(owner));
    tidy::product_sources().into_iter().filter(move |(name, _)| is_today(name) && !name.starts_with("crates/testing/"))
}

#[test]
fn few_lines_call_the_reader_or_know_an_old_level() {
    assert_at_most(50, &matching_lines(sources_of_today(), &format!("^[^/]*old_logs|{OLD_LEVEL}")));
}

#[test]
fn nothing_is_kept_for_old_programs() {
    let debt = r"#\[deprecated|older_host|start\.level|(has|require)_level\(|TlsMode|\.encrypted|\.since\([0-9]\)";
    assert_at_most(0, &matching_lines(sources_of_today(), debt));
}

#[test]
fn few_comments_tell_of_other_releases() {
    let history =
        r"//.*([Ll]evels? [1-4]|(older|earlier|previous|first) release|older (program|host|service|version|node))";
    assert_at_most(17, &matching_lines(sources_of_today(), history));
}

/// After a hand-over, the resource host is of the previous release, and the cluster is told so.
#[test]
fn few_lines_know_the_version_of_the_resource_host() {
    assert_at_most(6, &matching_lines(sources_of_today(), "host_version"));
}

/// These stand in the rules for one release.
#[test]
fn few_conditions_ask_for_the_newest_level() {
    assert_at_most(24, &matching_lines(sources_of_today(), r"supports\((model::)?Feature::"));
}

#[test]
fn no_policy_case_runs_at_an_old_level() {
    let cases = tidy::files_below("crates/core/cluster-state/cases", "case");
    assert_at_most(0, &matching_lines(cases.iter().map(|path| tidy::read(path)), "^level [1-3]"));
}

#[test]
fn only_the_upgrade_page_and_the_decisions_name_old_levels() {
    let below = ["docs", "bench", "crates", "system-tests", "packaging"].map(|it| tidy::files_below(it, "md"));
    let top = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md"].map(|page| tidy::root().join(page));
    let pages = below.iter().flatten().chain(&top).map(|path| tidy::read(path));
    let others = pages.filter(|(name, _)| name != "docs/upgrade.md" && !name.starts_with("docs/decisions/"));
    assert_at_most(0, &matching_lines(others, OLD_LEVEL));
}

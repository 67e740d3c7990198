//! Checks that the documentation matches the repository: crates, decisions and pages are listed, and links and paths
//! resolve.

#[test]
fn architecture_names_every_crate() {
    let (_, text) = tidy::read(&tidy::root().join("ARCHITECTURE.md"));
    for manifest in tidy::files_below("crates", "toml").iter().filter(|path| path.ends_with("Cargo.toml")) {
        let name = manifest.parent().and_then(|directory| directory.file_name()).expect("a crate").to_string_lossy();
        assert!(text.contains(&format!("`{name}`")), "ARCHITECTURE.md does not name the crate {name}");
    }
}

#[test]
fn every_decision_is_listed() {
    let (_, index) = tidy::read(&tidy::root().join("docs/decisions/README.md"));
    for path in tidy::files_below("docs/decisions", "md") {
        let name = path.file_name().and_then(|name| name.to_str()).expect("a plain name");
        assert!(name == "README.md" || index.contains(name), "docs/decisions/README.md does not list {name}");
    }
}

#[test]
fn decision_numbers_are_unique() {
    let mut numbers = std::collections::BTreeSet::new();
    for path in tidy::files_below("docs/decisions", "md") {
        let name = path.file_name().and_then(|name| name.to_str()).expect("a plain name").to_owned();
        let number = name.split('-').next().expect("a first part").to_owned();
        assert!(name == "README.md" || numbers.insert(number), "another decision has the number of {name}");
    }
}

/// Returns all documentation pages: the manual, and the Markdown files next to the code.
fn pages() -> impl Iterator<Item = std::path::PathBuf> {
    let below = ["docs", "bench", "crates"].into_iter().flat_map(|directory| tidy::files_below(directory, "md"));
    below.chain(
        ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md"]
            .map(|page| tidy::root().join(page)),
    )
}

#[test]
fn links_between_documents_resolve() {
    let mut errors = Vec::new();
    for page in pages() {
        let (name, text) = tidy::read(&page);
        for link in text.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            let (target, heading) = link.split_once('#').unwrap_or((link, ""));
            if target.contains("://") {
                continue;
            }
            let directory = page.parent().expect("a page is in a folder");
            let path = if target.is_empty() { page.clone() } else { directory.join(target) };
            let resolves = path.exists() && (heading.is_empty() || anchors(&path).contains(&heading.to_owned()));
            if !resolves {
                errors.push(format!("{name}: {link}"));
            }
        }
    }
    assert!(errors.is_empty(), "broken links:\n{}", errors.join("\n"));
}

/// A code span that starts with a top-level directory is treated as a path, unless it has a placeholder.
#[test]
fn paths_in_documents_exist() {
    const DIRECTORIES: &[&str] = &["bench/", "crates/", "docs/", "examples/", "fuzz/", "packaging/", "system-tests/"];
    let (mut count, mut errors) = (0, Vec::new());
    for page in pages() {
        let (name, text) = tidy::read(&page);
        let code = text.split('`').skip(1).step_by(2).filter_map(|code| code.split_whitespace().next());
        let paths = code.filter(|code| DIRECTORIES.iter().any(|directory| code.starts_with(directory)));
        for path in paths.filter(|path| !path.contains(['<', '*', '{'])) {
            count += 1;
            if !tidy::root().join(path).exists() {
                errors.push(format!("{name}: {path}"));
            }
        }
    }
    assert!(errors.is_empty(), "these do not exist:\n{}", errors.join("\n"));
    assert!(count > 50, "only {count} paths were found");
}

/// Returns the anchors that GitHub generates for a page's headings: lower case, hyphens for spaces, and no other
/// punctuation.
fn anchors(page: &std::path::Path) -> Vec<String> {
    let text = std::fs::read_to_string(page).unwrap_or_default();
    let headings = text.lines().filter(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#').trim());
    let plain = |heading: &str| heading.to_lowercase().replace(' ', "-");
    headings.map(|heading| plain(heading).replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")).collect()
}

#[test]
fn navigation_lists_every_manual_page() {
    let (own, summary) = tidy::read(&tidy::root().join("docs/SUMMARY.md"));
    for path in tidy::files_below("docs", "md") {
        let (name, _) = tidy::read(&path);
        let is_listed = summary.contains(&format!("({})", name.trim_start_matches("docs/")));
        assert!(is_listed || name == own || name.starts_with("docs/decisions/"), "{own} does not list {name}");
    }
}

#[test]
fn packages_and_changelog_have_the_product_version() {
    let version = model::PRODUCT_VERSION;
    for (file, line) in [
        ("crates/quorate/Cargo.toml", format!("version = \"{version}\"")),
        ("packaging/ansible/galaxy.yml", format!("version: {version}")),
        ("CHANGELOG.md", format!("## {version} (")),
    ] {
        let (_, text) = tidy::read(&tidy::root().join(file));
        assert!(text.lines().any(|it| it.starts_with(&line)), "{file} lacks: {line}");
    }
}

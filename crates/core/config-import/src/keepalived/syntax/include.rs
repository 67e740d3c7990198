//! Finds the files that an `include` line names.

use super::Budget;
use crate::{Construct, Files, ImportError, Report};
use glob::{MatchOptions, Pattern};
use std::path::{Component, Path, PathBuf};

pub(super) const KEYWORDS: [&str; 6] = ["include", "includer", "includem", "includew", "includeb", "includea"];
const WILDCARDS: [char; 3] = ['*', '?', '['];

/// The search for the files of one `include` line.
pub(super) struct Search<'a> {
    pub files: &'a dyn Files,
    pub budget: &'a mut Budget,
    pub report: &'a mut Report,
    pub construct: &'a Construct,
    /// The directory of the node's main file.
    pub root: &'a Path,
    /// The directory of the file with the line.
    pub directory: &'a Path,
}

impl Search<'_> {
    /// Returns the files in the order in which keepalived reads them.
    pub(super) fn run(mut self, keyword: &str, pattern: &str) -> Result<Vec<PathBuf>, ImportError> {
        let needs_match = matches!(keyword, "includem" | "includew" | "includea");
        let (mut found, mut pending) = (Vec::new(), vec![pattern.to_owned()]);
        while let Some(pattern) = pending.pop() {
            let Some((before, choices, after)) = innermost_braces(&pattern) else {
                found.extend(self.find(&pattern)?);
                continue;
            };
            for choice in choices.rsplit(',') {
                self.budget.spend(&self.construct.location, pattern.len())?;
                pending.push(format!("{before}{choice}{after}"));
            }
        }
        if needs_match && found.is_empty() {
            self.report.refuse(self.construct, format!("{keyword} needs a match, but the files are missing"));
        }
        // Nested braces yield their outer choices more than once.
        let mut seen = std::collections::BTreeSet::new();
        found.retain(|path| seen.insert(path.clone()));
        Ok(found)
    }

    fn find(&mut self, pattern: &str) -> Result<Vec<PathBuf>, ImportError> {
        let original = Path::new(pattern);
        let relocated = self.relocate(original);
        let (base, relative) = relocated.map_or((self.directory, original), |below| (self.root, below));
        let wanted = base.join(relative);
        let has_directory = wanted.parent().is_some_and(|directory| self.files.list(directory).is_ok());
        let may_be_empty = pattern.contains(WILDCARDS) && has_directory;
        let mut found = self.glob(base, relative)?;
        if found.is_empty() && relocated.is_some() && !may_be_empty {
            found = self.glob(base, original)?;
            if !found.is_empty() {
                let reason = format!("read from this machine, since there is no copy at {}", wanted.display());
                self.report.approximate(self.construct, reason);
            }
        }
        let wanted = wanted.display();
        match (found.is_empty(), may_be_empty) {
            (false, _) => self.report.exact(self.construct, format!("read from {wanted}")),
            (true, true) => self.report.approximate(self.construct, format!("no file matches {wanted}")),
            (true, false) => self.report.refuse(self.construct, format!("{wanted} is missing; copy it from the node")),
        }
        Ok(found)
    }

    /// Returns the part of `pattern` below a directory such as /etc/keepalived, if the main file was copied away from
    /// there. The files at the original path would then be those of the wrong node.
    fn relocate<'p>(&self, pattern: &'p Path) -> Option<&'p Path> {
        let home = pattern.ancestors().skip(1).find(|directory| directory.ends_with("keepalived"))?;
        pattern.strip_prefix(home).ok().filter(|_| pattern.is_absolute() && !self.root.starts_with(home))
    }

    fn glob(&mut self, base: &Path, pattern: &Path) -> Result<Vec<PathBuf>, ImportError> {
        let options = MatchOptions { require_literal_leading_dot: true, ..MatchOptions::new() };
        let mut paths = vec![base.to_owned()];
        for component in pattern.components().filter(|component| *component != Component::CurDir) {
            let part = component.as_os_str().to_string_lossy();
            let wildcard = Pattern::new(&part).ok().filter(|_| part.contains(WILDCARDS));
            for directory in std::mem::take(&mut paths) {
                let names = match wildcard {
                    Some(_) => self.list(&directory),
                    None => vec![part.to_string()],
                };
                for name in names {
                    self.budget.spend(&self.construct.location, directory.as_os_str().len() + name.len())?;
                    if wildcard.as_ref().is_none_or(|wildcard| wildcard.matches_with(&name, options)) {
                        paths.push(directory.join(name));
                    }
                }
            }
        }
        paths.retain(|path| self.files.is_file(path));
        paths.sort();
        Ok(paths)
    }

    fn list(&mut self, directory: &Path) -> Vec<String> {
        self.files.list(directory).unwrap_or_else(|error| {
            if !matches!(error.kind(), std::io::ErrorKind::NotFound | std::io::ErrorKind::NotADirectory) {
                self.report.refuse(self.construct, format!("cannot list {}: {error}", directory.display()));
            }
            Vec::new()
        })
    }
}

fn innermost_braces(pattern: &str) -> Option<(&str, &str, &str)> {
    let (start, after) = pattern.split_once('}')?;
    let (before, choices) = start.rsplit_once('{')?;
    Some((before, choices, after))
}

/// Resolves `.` and `..` without the file system. A cycle through symbolic links ends at the limit of nesting instead.
pub(super) fn normalize(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if normal.file_name().is_some() => _ = normal.pop(),
            other => normal.push(other),
        }
    }
    normal
}

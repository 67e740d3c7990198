//! Resolves everything that works on whole lines: comments, includes, `$NAME=` parameters, `@ID` conditions and loops.

use super::budget::{Budget, check_depth, check_line};
use super::include::{self, Search, normalize};
use super::lexer::strip_comment;
use super::repetition::Repetition;
use crate::files::read_text;
use crate::{Construct, Files, ImportError, Location, Report, placeholder};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub(crate) struct Line {
    pub location: Location,
    pub text: String,
}

/// The config IDs that `@ID` and `@^ID` lines name.
#[derive(Default)]
pub(crate) struct Conditions {
    pub first_uses: BTreeMap<String, Construct>,
}

pub(crate) struct Preprocessor<'a> {
    files: &'a dyn Files,
    main: &'a Path,
    id: Option<&'a str>,
    budget: &'a mut Budget,
    report: &'a mut Report,
    /// The chain of files that are being read, outermost first.
    open_files: Vec<PathBuf>,
    parameters: BTreeMap<String, String>,
    conditions: Conditions,
    lines: Vec<Line>,
}

impl<'a> Preprocessor<'a> {
    pub(crate) fn new(
        files: &'a dyn Files,
        main: &'a Path,
        id: Option<&'a str>,
        budget: &'a mut Budget,
        report: &'a mut Report,
    ) -> Self {
        let predefined = [("_HASH", "#"), ("_BANG", "!")].into_iter().chain(id.map(|id| ("_INSTANCE", id)));
        let parameters = predefined.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let (open_files, conditions, lines) = Default::default();
        Preprocessor { files, main, id, budget, report, open_files, parameters, conditions, lines }
    }

    /// Expands the text of the main file.
    pub(crate) fn run(mut self, text: &str) -> Result<(Vec<Line>, Conditions), ImportError> {
        self.expand_file(self.main, text, 0)?;
        Ok((self.lines, self.conditions))
    }

    fn expand_file(&mut self, path: &Path, text: &str, depth: usize) -> Result<(), ImportError> {
        let mut location = Location::start_of(path);
        self.budget.spend(&location, text.len())?;
        self.open_files.push(path.to_owned());
        let mut lines = text.lines().map(strip_comment).zip(1..).filter(|(line, _)| !line.is_empty());
        while let Some((mut line, number)) = lines.next() {
            location.line = number;
            let unconditional = if line.starts_with('@') { split_word(&line).1 } else { &line };
            let is_definition = split_definition(unconditional).is_some();
            while is_definition && line.ends_with('\\') {
                line.pop();
                line.push('\n');
                line.extend(lines.next().map(|(next, _)| next));
            }
            self.expand_line(&location, &line, depth)?;
        }
        self.open_files.pop();
        Ok(())
    }

    fn expand_line(&mut self, location: &Location, line: &str, depth: usize) -> Result<(), ImportError> {
        check_depth(location, depth)?;
        self.budget.spend(location, line.len())?;
        let line = line.trim();
        let (first, rest) = split_word(line);
        if let Some((name, value)) = split_definition(line) {
            // The value stays out of the report, since it may be a password.
            self.report.exact(&location.construct(&format!("${name}=")), "replaced where it is used");
            self.parameters.insert(name.to_owned(), value.trim().to_owned());
            return Ok(());
        }
        if let Some(condition) = first.strip_prefix('@').filter(|id| !id.contains('@') && !rest.is_empty()) {
            return if self.holds(location, condition) { self.expand_line(location, rest, depth + 1) } else { Ok(()) };
        }
        check_line(location, line)?;
        if line.starts_with('~') && line.contains('(') {
            return self.repeat(location, line, depth);
        }
        if let Some(replaced) = self.substitute(location, line)? {
            return replaced.lines().try_for_each(|line| self.expand_line(location, line, depth + 1));
        }
        if include::KEYWORDS.contains(&first) && placeholder::find(rest).is_empty() {
            return self.include(&location.construct(line), first, rest.trim_matches(['"', '\'']), depth);
        }
        self.lines.push(Line { location: location.clone(), text: line.to_owned() });
        Ok(())
    }

    fn holds(&mut self, location: &Location, condition: &str) -> bool {
        let id = condition.trim_start_matches('^');
        let construct = location.construct(&format!("@{condition}"));
        self.report.exact(&construct, "evaluated for each node");
        self.conditions.first_uses.entry(id.to_owned()).or_insert(construct);
        (self.id == Some(id)) != condition.starts_with('^')
    }

    fn repeat(&mut self, location: &Location, line: &str, depth: usize) -> Result<(), ImportError> {
        let construct = location.construct(line.split(['(', ' ', '\t']).next().unwrap_or_default());
        // The body is substituted in each round, once the parameters of the loop have their values.
        let (head, body) = line.split_at(line.find(')').unwrap_or(0));
        if let Some(head) = self.substitute(location, head)? {
            return self.expand_line(location, &(head + body), depth + 1);
        }
        let Some(Repetition { names, rounds, body }) = Repetition::parse(line) else {
            self.report.refuse(&construct, "expected ~SEQ(NAME, START, STEP, END) or ~LST(NAME, VALUE, ...)");
            return Ok(());
        };
        self.report.exact(&construct, "expanded");
        for values in rounds {
            for (index, name) in names.iter().enumerate() {
                self.budget.spend(location, name.len())?;
                self.parameters.insert((*name).to_owned(), values.get(index).cloned().unwrap_or_default());
            }
            self.expand_line(location, body, depth + 1)?;
        }
        for name in names {
            self.parameters.remove(name);
        }
        Ok(())
    }

    /// Replaces the defined parameters in `line`, but not those in their values. Returns `None` if it has none.
    fn substitute(&mut self, location: &Location, line: &str) -> Result<Option<String>, ImportError> {
        let mut parts = line.split('$');
        let mut replaced = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = match part.strip_prefix('{') {
                Some(braced) => braced.split_once('}').unwrap_or_default(),
                None => part.split_at(part.find(|c| !is_name_character(c)).unwrap_or(part.len())),
            };
            let value = if name == "_PWD" { Some(self.pwd(location)) } else { self.parameters.get(name).cloned() };
            match value {
                Some(value) => {
                    self.budget.spend(location, value.len())?;
                    replaced.extend([&value, rest]);
                }
                None => replaced.extend(["$", part]),
            }
        }
        Ok((replaced != line).then_some(replaced))
    }

    /// Returns the directory of the current file on its node, which a copy of the file does not reveal.
    fn pwd(&mut self, location: &Location) -> String {
        let directory = self.directory();
        let below_main = directory.strip_prefix(parent(self.main)).unwrap_or(&directory);
        let pwd = normalize(&Path::new("/etc/keepalived").join(below_main)).display().to_string();
        self.report.approximate(&location.construct("${_PWD}"), format!("assumed to be {pwd}"));
        pwd
    }

    fn directory(&self) -> PathBuf {
        parent(self.open_files.last().map_or(self.main, PathBuf::as_path)).to_owned()
    }

    fn include(
        &mut self,
        construct: &Construct,
        keyword: &str,
        pattern: &str,
        depth: usize,
    ) -> Result<(), ImportError> {
        let (root, directory) = (parent(self.main), &self.directory());
        let search = Search { files: self.files, budget: self.budget, report: self.report, construct, root, directory };
        for path in search.run(keyword, pattern)? {
            if self.open_files.iter().any(|open| normalize(open) == normalize(&path)) {
                self.report.refuse(construct, format!("{} includes itself", path.display()));
                continue;
            }
            match read_text(self.files, &path, self.report) {
                Ok(text) => self.expand_file(&path, &text, depth + 1)?,
                Err(error @ ImportError::Read { .. }) => self.report.refuse(construct, error.to_string()),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

fn split_word(line: &str) -> (&str, &str) {
    line.split_once(char::is_whitespace).map_or((line, ""), |(first, rest)| (first, rest.trim_start()))
}

fn split_definition(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.strip_prefix('$')?.split_once('=')?;
    let name = name.trim_end();
    (!name.is_empty() && name.chars().all(is_name_character)).then_some((name, value))
}

fn is_name_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

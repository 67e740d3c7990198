//! Extracts the commands from the Markdown pages of the manual.

use std::path::{Path, PathBuf};

pub struct Page {
    /// Path of the page in the repository.
    pub name: String,
    /// The indented code blocks.
    pub examples: Vec<String>,
    /// The commands in backticks, in order of appearance.
    pub inline_commands: Vec<String>,
}

/// Returns the path of a file in the repository.
pub fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(name)
}

/// Reads all documentation pages except `excluded`, sorted by name.
pub fn read_all(excluded: &[&str]) -> Vec<Page> {
    let mut paths = ["ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "README.md"].map(path).to_vec();
    collect(&path("docs"), &mut paths);
    paths.sort();
    let name = |path: &Path| path.strip_prefix(self::path("")).expect("it is below").display().to_string();
    let named = paths.iter().map(|path| (name(path), path)).filter(|(name, _)| !excluded.contains(&name.as_str()));
    named.map(|(name, path)| parse(name, &std::fs::read_to_string(path).expect("a page is text"))).collect()
}

fn collect(dir: &Path, pages: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir).expect("the folder is there") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            collect(&path, pages);
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
}

fn parse(name: String, text: &str) -> Page {
    let (mut examples, mut prose, mut example) = (Vec::new(), String::new(), String::new());
    // `language` is set inside a fenced code block, which is not a shell example.
    let (mut language, mut after_blank) = (None, true);
    for line in text.lines().chain([""]) {
        if let Some(info) = line.strip_prefix("```") {
            assert!(
                language.is_some() || !info.is_empty(),
                "{name}: code between fences has a language; commands are indented"
            );
            language = if language.is_none() { Some(info) } else { None };
        } else if language.is_some() {
            assert!(!line.starts_with("quorate "), "{name}: commands are indented, not between fences: {line}");
        } else if let Some(code) = line.strip_prefix("    ").filter(|_| after_blank || !example.is_empty()) {
            example += &format!("{code}\n");
            continue;
        } else {
            if !example.is_empty() {
                examples.push(std::mem::take(&mut example));
            }
            prose += &format!("{}\n", line.trim());
        }
        after_blank = line.is_empty();
    }
    // A prompt such as `n1# ` marks an example in a multi-machine guide, which is not run here.
    examples.retain(|example| !example.split('#').next().is_some_and(|first| matches!(first, "n1" | "n2" | "n3")));
    Page { name, examples, inline_commands: inline_commands(&prose) }
}

fn inline_commands(prose: &str) -> Vec<String> {
    let mut commands = Vec::new();
    // A code span can continue on the next line, but not in the next paragraph.
    for span in prose.split("\n\n").flat_map(|paragraph| paragraph.split('`').skip(1).step_by(2)) {
        let code = span.replace('\n', " ");
        // An ellipsis stands for any command.
        let is_command = (code.starts_with("quorate ") || code.starts_with("curl ")) && !code.contains("...");
        if is_command && !commands.contains(&code) {
            commands.push(code);
        }
    }
    commands
}

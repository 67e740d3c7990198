//! Looks into the scripts that a configuration names. Many force a failover by stopping keepalived, which then has no
//! effect.

use super::config::{Config, Kind};
use crate::configuration::Probe;
use crate::files::read_text;
use crate::{Files, ImportError, Report};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const SYSTEM_DIRECTORIES: [&str; 4] = ["/bin", "/sbin", "/usr/bin", "/usr/sbin"];
const SCRIPT_EXTENSIONS: [&str; 5] = ["sh", "bash", "py", "pl", "rb"];
const INTERPRETERS: &str = "sh bash dash ksh zsh python python2 python3 perl ruby sudo env timeout nice";
/// Words that make a line which names keepalived act on it, or depend on it.
const VERBS: &str = "stop restart reload kill pkill killall killproc pidof pgrep ps systemctl service";

/// `main_file` is the keepalived.conf of the node.
pub(super) fn inspect(files: &dyn Files, main_file: &Path, config: &Config, report: &mut Report) {
    let scripts = config.trackers.iter().filter(|((kind, _), _)| *kind == Kind::Script);
    let checks = scripts.filter_map(|(_, tracker)| match &tracker.check.as_ref()?.probe {
        Probe::Command(command) => Some((&tracker.construct, command)),
        _ => None,
    });
    let reactions =
        config.instances.values().map(|it| &it.reactions).chain(config.sync_groups.values().map(|it| &it.reactions));
    let notifies = reactions.flat_map(|it| &it.notifies).map(|it| (&it.construct, &it.command));
    let mut problems = BTreeMap::new();
    for (construct, command) in checks.chain(notifies) {
        if controls_keepalived(command) {
            report.approximate(construct, format!("the command {CONSEQUENCE}"));
        }
        for script in scripts_of(command) {
            let is_executed = command.trim_start_matches(['\'', '"']).starts_with(&*script.to_string_lossy());
            let find = || find_problem(files, main_file, script, is_executed);
            if let Some(problem) = problems.entry((script, is_executed)).or_insert_with(find) {
                report.approximate(construct, problem.as_str());
            }
        }
    }
}

const CONSEQUENCE: &str =
    "stops or queries keepalived, which will no longer run; to move the group, let a check exit with 1";

/// Returns the programs that a command runs, without the files that it only names.
fn scripts_of(command: &str) -> Vec<&Path> {
    let mut scripts = Vec::new();
    for part in command.split(['|', '&', ';']) {
        let mut is_program = true;
        for word in part.split([' ', '\'', '"']).filter(|it| it.starts_with(|c: char| c == '/' || c.is_alphabetic())) {
            let path = Path::new(word);
            let is_interpreter = INTERPRETERS.split(' ').any(|name| path.ends_with(name));
            scripts.extend((is_program && !is_interpreter && path.is_absolute()).then_some(path));
            is_program &= is_interpreter;
        }
    }
    scripts
}

/// `is_executed` is false for a script that is passed to an interpreter.
fn find_problem(files: &dyn Files, main_file: &Path, script: &Path, is_executed: bool) -> Option<String> {
    // A copy beside the node's own file comes first, because this machine may be another one.
    let tails = script.ancestors().skip(1).filter_map(|directory| script.strip_prefix(directory).ok());
    let mut places: Vec<PathBuf> = tails.map(|tail| main_file.with_file_name(tail)).collect();
    places.reverse();
    places.push(script.into());
    let found = places
        .iter()
        .filter(|path| files.is_file(path))
        .map(|path| (path, read_text(files, path, &mut Report::default())));
    let mut is_present = false;
    for (path, text) in found {
        is_present |= !matches!(text, Err(ImportError::Read { .. }));
        if let Some(index) = text.as_deref().unwrap_or_default().lines().position(controls_keepalived) {
            return Some(format!("line {} of {} {CONSEQUENCE}", index + 1, path.display()));
        }
        if is_executed && !files.is_executable(path) {
            return Some(format!("{} is not executable; keepalived ignores it, but now it fails", path.display()));
        }
        if is_executed && text.is_ok_and(|text| !text.starts_with("#!")) {
            return Some(format!(
                "{} has no #! line; keepalived may ignore it, but now a shell runs it",
                path.display()
            ));
        }
    }
    let is_tool = SYSTEM_DIRECTORIES.iter().any(|it| script.starts_with(it))
        && !SCRIPT_EXTENSIONS.iter().any(|it| script.extension().is_some_and(|own| own == *it));
    let if_missing = "keepalived ignores a missing script, but now it fails";
    (!is_present && !is_tool).then(|| {
        format!("{} cannot be read here, and is assumed not to stop keepalived; {if_missing}", script.display())
    })
}

fn controls_keepalived(line: &str) -> bool {
    let code = line.split(" #").next().filter(|code| !code.trim_start().starts_with('#')).unwrap_or_default();
    let words = code.split(|c: char| !c.is_alphanumeric() && !"/._-".contains(c));
    let names: Vec<&str> = words.filter_map(|word| word.rsplit('/').next()).collect();
    // A script may also keep the name in a variable.
    let is_assignment =
        code.split_once('=').is_some_and(|(_, value)| is_keepalived(value.trim_matches([' ', '"', '\''])));
    is_assignment
        || names.iter().any(|name| ["keepalived.pid", "vrrp.pid"].contains(name))
        || names.iter().copied().any(is_keepalived) && VERBS.split(' ').any(|verb| names.contains(&verb))
}

fn is_keepalived(name: &str) -> bool {
    name.trim_end_matches(".service") == "keepalived"
}

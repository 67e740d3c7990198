//! Finds the processes that keep a file system from being unmounted.

use crate::mounts;
use std::fs;
use std::path::Path;

/// Maximum number of processes to list.
const LISTED_MAX: usize = 3;

/// Lists the processes with an open file or a working directory under `point`: `bash (4711), vim (4712)`. Empty if none
/// is visible.
pub fn of(point: &Path) -> String {
    let users: Vec<String> = pids().filter(|pid| uses(*pid, point)).take(LISTED_MAX).map(describe_process).collect();
    users.join(", ")
}

/// Describes a process whose mount namespace has a matching device mounted, if there is one.
pub(crate) fn find_in_other_namespace(is_match: impl Fn(&str) -> bool) -> Option<String> {
    pids().find_map(|pid| {
        let mounts = mounts::parse(&fs::read_to_string(format!("/proc/{pid}/mountinfo")).ok()?);
        let mount = mounts.into_iter().find(|mount| mount.device().is_some_and(&is_match))?;
        Some(format!(
            "the container or mount namespace of {} has it at {}",
            describe_process(pid),
            mount.point.display()
        ))
    })
}

pub(crate) fn pids() -> impl Iterator<Item = u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

fn uses(pid: u32, point: &Path) -> bool {
    let process = Path::new("/proc").join(pid.to_string());
    let files = fs::read_dir(process.join("fd")).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut links = ["cwd", "root", "exe"].map(|link| process.join(link)).into_iter().chain(files);
    links.any(|link| fs::read_link(link).is_ok_and(|target| target.starts_with(point)))
}

fn describe_process(pid: u32) -> String {
    let name = fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default();
    format!("{} ({pid})", name.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_with_open_file_is_listed() {
        let directory = tempfile::tempdir().expect("a folder");
        let point = directory.path().canonicalize().expect("it is there");
        assert_eq!(of(&point), "");
        let _file = fs::File::create(point.join("file")).expect("it can be made");
        assert!(of(&point).ends_with(&format!("({})", std::process::id())), "{}", of(&point));
    }
}

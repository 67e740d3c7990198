//! Keeps root from running a program or a script that another user can change, which would make that user root.
//!
//! Only the files that begin a command are known. What a program reads or runs later is up to the program.

use crate::PathCheck;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, Mutex, PoisonError};
use std::{fs, iter};

const SHELLS: [&str; 6] = ["ash", "bash", "dash", "ksh", "sh", "zsh"];
const OTHER_INTERPRETERS: [&str; 5] = ["node", "perl", "php", "python", "ruby"];

/// Returns the files that a command runs first. A program that is looked up in root's PATH is not among them.
pub fn files(words: &[&str]) -> Vec<String> {
    let Some((&program, arguments)) = words.split_first() else { return Vec::new() };
    let name =
        program.rsplit('/').next().unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    let is_shell = SHELLS.contains(&name);
    let scripts = match arguments {
        _ if program == "exec" => files(arguments),
        ["-c", line, ..] if is_shell => files_of_line(line),
        [script, ..] if (is_shell || OTHER_INTERPRETERS.contains(&name)) && !script.starts_with('-') => {
            vec![(*script).to_owned()]
        }
        _ => Vec::new(),
    };
    iter::once(program.to_owned()).filter(|program| program.contains('/')).chain(scripts).collect()
}

/// Like [`files`], for a line of the shell.
pub fn files_of_line(line: &str) -> Vec<String> {
    let first_command = line.trim_start().split([';', '&', '|', '\n']).next().unwrap_or_default();
    let words = first_command.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
    files(&Vec::from_iter(words.skip_while(|word| word.contains('='))))
}

/// Fails if this process is root, and another user can change one of the files. One that is missing fails later.
pub fn check(files: &[String]) -> io::Result<()> {
    let identity = |path: &str| fs::metadata(path).ok().map(|file| (file.dev(), file.ino()));
    for file in files.iter().filter(|_| rustix::process::geteuid().is_root()) {
        match PathCheck::File.run(file.as_ref()) {
            // Whoever can change our own program is root already.
            Err(error)
                if error.kind() == ErrorKind::PermissionDenied && identity(file) != identity("/proc/self/exe") =>
            {
                return Err(io::Error::new(error.kind(), format!("root does not run {file}: {error}")));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Like [`check`], on another thread. Files on a mount that hangs hold one thread, however often they are checked.
pub(crate) async fn check_in_background(files: Vec<String>) -> io::Result<()> {
    static TURNS: Mutex<BTreeMap<Vec<String>, Arc<tokio::sync::Mutex<()>>>> = Mutex::new(BTreeMap::new());
    if files.is_empty() {
        return Ok(());
    }
    let turn = {
        let mut turns = TURNS.lock().unwrap_or_else(PoisonError::into_inner);
        turns.retain(|_, turn| Arc::strong_count(turn) > 1);
        Arc::clone(turns.entry(files.clone()).or_default())
    };
    let turn = turn.lock_owned().await;
    tokio::task::spawn_blocking(move || {
        let _turn = turn;
        check(&files)
    })
    .await?
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn programs_and_scripts_are_found() {
        for (line, expected) in [
            ("/opt/a --data /srv/b", &["/opt/a"][..]),
            ("A=/b exec './a' && /opt/b", &["./a"]),
            ("/usr/bin/python3.11 a.py /srv/b", &["/usr/bin/python3.11", "a.py"]),
            ("sh -c /opt/a", &["/opt/a"]),
            ("test -w /srv/b; /opt/a", &[]),
            ("", &[]),
        ] {
            assert_eq!(files_of_line(line), expected, "{line}");
        }
    }

    #[test]
    fn root_runs_nothing_that_others_can_change() {
        let directory = tempfile::tempdir().unwrap();
        let script = directory.path().join("script");
        let passes = |directory_mode, script_mode| {
            fs::set_permissions(&directory, fs::Permissions::from_mode(directory_mode)).unwrap();
            fs::set_permissions(&script, fs::Permissions::from_mode(script_mode)).unwrap();
            PathCheck::File.run(&script).is_ok()
        };
        check(&[script.display().to_string()]).unwrap();
        fs::write(&script, "").unwrap();
        assert!(passes(0o755, 0o755) && passes(0o1777, 0o755));
        assert!(!passes(0o777, 0o755) && !passes(0o755, 0o757) && !passes(0o755, 0o1757));
        if rustix::process::geteuid().is_root() {
            assert!(passes(0o775, 0o775));
            std::os::unix::fs::chown(&script, Some(1), None).unwrap();
            assert!(check(&[script.display().to_string()]).unwrap_err().to_string().contains("other than root"));
        }
    }
}

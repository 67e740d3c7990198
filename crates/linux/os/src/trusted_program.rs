//! Keeps root from running a program or a script that another user can change, which would make that user root.
//!
//! Only the files that begin the commands of a line are known. What a program reads or runs later is up to the program.

use crate::PathCheck;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::{fs, iter};

const SHELLS: [&str; 6] = ["ash", "bash", "dash", "ksh", "sh", "zsh"];
const OTHER_INTERPRETERS: [&str; 5] = ["node", "perl", "php", "python", "ruby"];
/// These run their arguments, with the same rights.
const WRAPPERS: [&str; 9] = ["chrt", "env", "exec", "ionice", "nice", "nohup", "setsid", "stdbuf", "timeout"];
/// A command follows each of these.
const KEYWORDS: [&str; 9] = ["!", "{", "do", "elif", "else", "if", "then", "until", "while"];

/// Returns the files that a command runs first. A program that is looked up in root's PATH is not among them.
pub fn files(words: &[&str]) -> Vec<String> {
    let Some((&program, arguments)) = words.split_first() else { return Vec::new() };
    let name =
        program.rsplit('/').next().unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    let is_shell = SHELLS.contains(&name);
    let options = count_options(arguments, is_shell);
    let has_option = |letter| arguments[..options].iter().any(|word| is_short_option(word) && word.ends_with(letter));
    let scripts = match arguments[options..] {
        _ if WRAPPERS.contains(&name) => {
            let is_own =
                |word: &&&str| word.starts_with(|c: char| c == '-' || c.is_ascii_digit()) || word.contains('=');
            files(&arguments[arguments.iter().take_while(is_own).count()..])
        }
        [line, ..] if is_shell && has_option('c') => files_of_line(line),
        // The working directory is searched first.
        [module, ..] if name == "python" && has_option('m') => vec![format!("{}.py", module.replace('.', "/"))],
        // Code, and no file.
        _ if !is_shell && (has_option('c') || has_option('e')) => Vec::new(),
        [script, ..] if is_shell || OTHER_INTERPRETERS.contains(&name) || [".", "source"].contains(&program) => {
            vec![script.to_owned()]
        }
        _ => Vec::new(),
    };
    iter::once(program.to_owned()).filter(|program| program.contains('/')).chain(scripts).collect()
}

fn is_short_option(word: &str) -> bool {
    word.starts_with('-') && !word.starts_with("--")
}

/// Counts the options of an interpreter, with the values of those that take one.
fn count_options(arguments: &[&str], is_shell: bool) -> usize {
    let takes_value = |word: &str| match is_shell {
        true => is_short_option(word) && word.ends_with(['o', 'O']),
        false => ["-I", "-W", "-X", "--require"].contains(&word),
    };
    let previous = iter::once(&"").chain(arguments);
    arguments.iter().zip(previous).take_while(|(word, previous)| word.starts_with('-') || takes_value(previous)).count()
}

/// Like [`files`], for a line of the shell. Only the shell knows what a variable stands for.
pub fn files_of_line(line: &str) -> Vec<String> {
    let (mut found, mut directory, mut quote) = (Vec::new(), PathBuf::new(), None);
    let ends_command = |c: char| {
        quote = if quote.is_none() { Some(c).filter(|c| "\"'".contains(*c)) } else { quote.filter(|open| *open != c) };
        quote.is_none() && ";&|()\n".contains(c)
    };
    for command in line.split(ends_command) {
        let words = command.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
        match &Vec::from_iter(words.skip_while(|word| word.contains('=') || KEYWORDS.contains(word)))[..] {
            ["cd", to] => directory.push(to),
            words => {
                let paths = files(words).into_iter().map(|file| directory.join(file).display().to_string());
                found.extend(paths.filter(|path| !path.contains(['$', '<', '>', '`'])));
            }
        }
    }
    found
}

/// Fails if this process is root, and another user can change one of the files. One that is missing fails later.
pub fn check(files: &[String]) -> io::Result<()> {
    let identity = |path: &str| fs::metadata(path).ok().map(|file| (file.dev(), file.ino()));
    let files = files.iter().filter(|_| rustix::process::geteuid().is_root()).cloned();
    // Lazily, so that a script is read only once it is known to be root's.
    for file in files.flat_map(|file| iter::once(file.clone()).chain(iter::once(file).filter_map(interpreter_of))) {
        let file = &file;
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

fn interpreter_of(script: String) -> Option<String> {
    let mut start = Vec::new();
    fs::metadata(&script).ok().filter(fs::Metadata::is_file)?;
    fs::File::open(script).ok()?.take(256).read_to_end(&mut start).ok()?;
    String::from_utf8_lossy(start.strip_prefix(b"#!")?).split_whitespace().next().map(Into::into)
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
            ("A=/b exec './a' && /opt/b", &["./a", "/opt/b"]),
            ("bash -eo pipefail a.sh; python3 -W ignore a.py", &["a.sh", "a.py"]),
            ("cd /opt && if bin/a; then $HOME/b &>/srv/log; fi", &["/opt/bin/a"]),
            ("/usr/bin/python3.11 a.py /srv/b", &["/usr/bin/python3.11", "a.py"]),
            ("sh -ec /opt/a", &["/opt/a"]),
            ("env A=b timeout -k 5 10s nice python3 -u a.py", &["a.py"]),
            (". /opt/a", &["/opt/a"]),
            ("python3 -m a.b", &["a/b.py"]),
            ("test -w /srv/b; echo 'a; /opt/a'", &[]),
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
            let (interpreter, script) = (script, directory.path().join("own"));
            fs::write(&script, format!("#!{} -x", interpreter.display())).unwrap();
            assert!(check(&[script.display().to_string()]).unwrap_err().to_string().contains("other than root"));
        }
    }
}

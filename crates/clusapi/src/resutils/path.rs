//! Resutils path functions: Windows-style paths on a system with one directory tree and no drives.

use crate::boundary::{Fail, INVALID};
use crate::ffi::marshal;
use crate::sys::*;
use model::Win32Code;
use std::io::ErrorKind;
use std::path::PathBuf;

exported! {
    /// Creates a directory and its missing parents. Backslashes also separate components. A Windows drive or share
    /// yields ERROR_PATH_NOT_FOUND, and a file in the way yields ERROR_DIRECTORY.
    fn ResUtilCreateDirectoryTree(pszpath: PCWSTR) -> code u32 {
        match ParsedPath::parse(&marshal::read_str(pszpath)?) {
            None => Err(INVALID),
            Some(ParsedPath::Foreign) => Err(Fail(Win32Code::ERROR_PATH_NOT_FOUND)),
            Some(ParsedPath::Local(path)) => std::fs::create_dir_all(path).map_err(|error| Fail(io_error_code(error.kind()))),
        }
    }

    /// Checks the syntax of a path without accessing the file system.
    fn ResUtilIsPathValid(pszpath: PCWSTR) -> boolean BOOL {
        Ok(ParsedPath::parse(&marshal::read_str(pszpath)?).is_some())
    }
}

fn io_error_code(kind: ErrorKind) -> Win32Code {
    match kind {
        ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => Win32Code::ERROR_ACCESS_DENIED,
        ErrorKind::AlreadyExists | ErrorKind::NotADirectory => Win32Code::ERROR_DIRECTORY,
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Win32Code::ERROR_DISK_FULL,
        ErrorKind::InvalidFilename => Win32Code::ERROR_FILENAME_EXCED_RANGE,
        _ => Win32Code::ERROR_PATH_NOT_FOUND,
    }
}

/// A syntactically valid path.
#[derive(PartialEq, Eq, Debug)]
enum ParsedPath {
    Local(PathBuf),
    /// A path on a drive or a UNC share, which does not exist here.
    Foreign,
}

/// Characters that Windows forbids in file names.
const FORBIDDEN_CHARS: &[char] = &['<', '>', ':', '"', '|', '?', '*'];

impl ParsedPath {
    /// Parses a path; `None` if it is invalid. A path that starts with a slash is native and may contain any character.
    fn parse(path: &str) -> Option<ParsedPath> {
        let local = || ParsedPath::Local(PathBuf::from(path.replace('\\', "/")));
        if path.starts_with('/') {
            return Some(local());
        }
        let (rest, is_foreign) = match path.strip_prefix(r"\\") {
            Some(share) => (Some(share).filter(|share| is_unc_share(share))?, true),
            None => strip_drive(path),
        };
        let is_allowed = |c: char| !c.is_control() && !FORBIDDEN_CHARS.contains(&c);
        if path.is_empty() || !rest.chars().all(is_allowed) {
            return None;
        }
        Some(if is_foreign { ParsedPath::Foreign } else { local() })
    }
}

/// Returns true if the path starts with `machine\share`.
fn is_unc_share(path: &str) -> bool {
    let mut names = path.split(['\\', '/']);
    [names.next(), names.next()].iter().all(|name| name.is_some_and(|name| !name.is_empty()))
}

/// Strips a drive prefix such as `C:`, and returns whether there was one.
fn strip_drive(path: &str) -> (&str, bool) {
    match path.as_bytes() {
        [letter, b':', ..] if letter.is_ascii_alphabetic() => (&path[2..], true),
        _ => (path, false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_and_unix_paths_are_parsed() {
        let local = |path: &str| Some(ParsedPath::Local(path.into()));
        for (path, expected) in [
            ("/srv/data", local("/srv/data")),
            ("/srv\\data\\", local("/srv/data/")),
            ("/srv/what? \"a:b\"", local("/srv/what? \"a:b\"")),
            ("/", local("/")),
            ("data\\new", local("data/new")),
            ("\\data", local("/data")),
            ("C:\\Data", Some(ParsedPath::Foreign)),
            ("c:", Some(ParsedPath::Foreign)),
            ("d:/data", Some(ParsedPath::Foreign)),
            ("\\\\machine\\share\\data", Some(ParsedPath::Foreign)),
            ("", None),
            ("\\\\", None),
            ("\\\\machine", None),
            ("\\\\machine\\\\data", None),
            ("C:\\a|b", None),
            ("C:\\a:b", None),
            ("1:\\a", None),
            ("data?", None),
            ("line\nend", None),
        ] {
            assert_eq!(ParsedPath::parse(path), expected, "{path}");
        }
    }
}

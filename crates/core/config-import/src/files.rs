//! Access to the input files, and their decoding.

use crate::{ImportError, Location, Report};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

pub const FILE_BYTES_MAX: usize = 4 << 20;

/// The file system as an importer sees it.
pub trait Files {
    fn open(&self, path: &Path) -> io::Result<Box<dyn Read + '_>>;

    /// Returns the names in a directory. The empty path is the current directory.
    fn list(&self, directory: &Path) -> io::Result<Vec<String>>;

    /// Returns whether `path` leads to a regular file. Nothing else is included: reading a pipe could block forever.
    fn is_file(&self, path: &Path) -> bool;

    /// Returns false if the file is known to lack the permission to execute it.
    fn is_executable(&self, _path: &Path) -> bool {
        true
    }

    /// Returns true if the machine is known to have this user.
    fn has_user(&self, _name: &str) -> bool {
        false
    }
}

/// Files in memory.
impl Files for BTreeMap<PathBuf, Vec<u8>> {
    fn open(&self, path: &Path) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(self.get(path).ok_or(io::ErrorKind::NotFound)?.as_slice()))
    }

    fn list(&self, directory: &Path) -> io::Result<Vec<String>> {
        let names: BTreeSet<&str> =
            self.keys().filter_map(|path| path.strip_prefix(directory).ok()?.iter().next()?.to_str()).collect();
        if names.is_empty() {
            return Err(io::ErrorKind::NotFound.into());
        }
        Ok(names.into_iter().map(str::to_owned).collect())
    }

    fn is_file(&self, path: &Path) -> bool {
        self.contains_key(path)
    }
}

/// Reads a text file, with `\n` for every kind of line end.
///
/// Legacy encodings cannot be told apart, but agree on ASCII, and other characters are nearly always in comments. So
/// they become U+FFFD, and the importer refuses the constructs that contain one.
pub(crate) fn read_text(files: &dyn Files, path: &Path, report: &mut Report) -> Result<String, ImportError> {
    let mut bytes = Vec::new();
    files
        .open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|source| ImportError::Read { path: path.to_owned(), source })?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(ImportError::FileTooLarge(path.to_owned()));
    }
    let text = model::saved_text(&bytes).unwrap_or_else(|_| {
        report.exact(&Location::start_of(path).construct("encoding"), "not Unicode, so only ASCII is read");
        String::from_utf8_lossy(&bytes).into_owned()
    });
    if text.contains('\0') {
        return Err(ImportError::NotText(path.to_owned()));
    }
    // Concatenated files have byte-order marks in the middle, and those from DOS end with Ctrl-Z.
    Ok(text.replace("\r\n", "\n").replace('\r', "\n").replace(['\u{feff}', '\u{1a}'], ""))
}

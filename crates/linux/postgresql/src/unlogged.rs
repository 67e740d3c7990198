//! Finds unlogged tables with rows by their files. No standby has those rows, and a server that becomes one drops them.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// The longest way to a relation's file is `pg_tblspc/OID/VERSION/DATABASE`.
const DEPTH_MAX: usize = 3;

/// An unlogged relation has an initialization fork, which replaces its main fork in a recovery.
pub fn has_unlogged_rows(data: &Path) -> io::Result<bool> {
    Ok(search(&data.join("base"), 1)? || search(&data.join("pg_tblspc"), DEPTH_MAX)?)
}

fn search(directory: &Path, depth: usize) -> io::Result<bool> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let (name, size) = (entry.file_name(), |path| fs::metadata(path).map(|file| file.len()));
        let found = match name.to_str().and_then(|name| name.strip_suffix("_init")) {
            Some(main) => size(entry.path()).and_then(|empty| Ok(size(directory.join(main))? > empty)),
            None if depth > 0 => search(&entry.path(), depth - 1),
            None => Ok(false),
        };
        // The server drops files at any time.
        match found {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
            Ok(false) => {}
            found => return found,
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_main_fork_beyond_its_initial_size_counts() {
        for database in ["base/5", "pg_tblspc/9/PG_15/5"] {
            let data = tempfile::tempdir().unwrap();
            has_unlogged_rows(data.path()).unwrap_err();
            ["base", "pg_tblspc", database].iter().for_each(|it| fs::create_dir_all(data.path().join(it)).unwrap());
            let write = |name: &str, bytes| fs::write(data.path().join(database).join(name), vec![0; bytes]).unwrap();
            [("1", 16), ("2", 8), ("2_init", 8), ("3", 0), ("3_init", 0)].into_iter().for_each(|(it, n)| write(it, n));
            assert!(!has_unlogged_rows(data.path()).unwrap());
            write("3", 8);
            assert!(has_unlogged_rows(data.path()).unwrap());
        }
    }
}

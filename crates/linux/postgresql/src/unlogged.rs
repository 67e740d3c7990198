//! Finds unlogged tables with rows by their files, and keeps those files. No standby has the rows, and a server that
//! becomes one drops them.

use crate::data_directory::{remove, sync_parent};
use crate::error::{Error, Result, WithPath};
use crate::replacement::free_bytes;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The longest way to a relation's file is `pg_tblspc/OID/VERSION/DATABASE`.
const DEPTH_MAX: usize = 3;
/// An unlogged relation has an initialization fork, which replaces its main fork in a recovery.
const INIT_FORK: &str = "_init";

pub fn has_unlogged_rows(data: &Path) -> io::Result<bool> {
    for file in files(data)? {
        let Some(main) = file.to_str().and_then(|path| path.strip_suffix(INIT_FORK)) else { continue };
        match fs::metadata(&file).and_then(|empty| Ok(fs::metadata(main)?.len() > empty.len())) {
            Err(error) if is_dropped(&error) => {}
            Ok(false) => {}
            found => return found,
        }
    }
    Ok(false)
}

/// Puts the files of the unlogged relations into `copy`, under the paths that they have in `data`. Nothing deletes the
/// copies beside it, so they must not take the room of the server.
pub(crate) fn keep(data: &Path, copy: &Path) -> Result<()> {
    if copy.try_exists().with_path(copy)? {
        return Ok(());
    }
    let (building, copies) = (copy.with_extension("new"), copy.parent().expect("it is in a directory"));
    remove(&building)?;
    let is_first = fs::read_dir(copies).map_or(true, |mut others| others.next().is_none());
    let mut bytes = 0;
    for file in files(data).with_path(data)? {
        let target = building.join(file.strip_prefix(data).expect("it was found there"));
        let directory = target.parent().expect("it is below the copy");
        fs::create_dir_all(directory).with_path(directory)?;
        bytes += fs::metadata(&file).with_path(&file)?.len();
        // A recovery deletes the file, and never writes to it.
        let is_linked = fs::hard_link(&file, &target).is_ok();
        if !(is_linked && is_first) && free_bytes(directory)? / 2 < bytes {
            return remove(&building).and(Err(Error::NoRoomForUnlogged(copies.into())));
        }
        if !is_linked {
            fs::copy(&file, &target).and_then(|_| File::open(&target)?.sync_all()).with_path(&target)?;
        }
        target.ancestors().take_while(|path| *path != building).try_for_each(sync_parent)?;
    }
    fs::rename(&building, copy).with_path(copy)?;
    [copy, copies].into_iter().try_for_each(sync_parent)
}

/// Returns all forks and segments of the unlogged relations.
fn files(data: &Path) -> io::Result<Vec<PathBuf>> {
    Ok([search(&data.join("base"), 1)?, search(&data.join("pg_tblspc"), DEPTH_MAX)?].concat())
}

fn search(directory: &Path, depth: usize) -> io::Result<Vec<PathBuf>> {
    let names = fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    let names: Vec<String> = names.collect::<io::Result<_>>()?;
    let unlogged = BTreeSet::from_iter(names.iter().filter_map(|name| name.strip_suffix(INIT_FORK)));
    let mut found = Vec::new();
    for name in &names {
        if name.split(['.', '_']).next().is_some_and(|relation| unlogged.contains(relation)) {
            found.push(directory.join(name));
        } else if depth > 0 {
            match search(&directory.join(name), depth - 1) {
                Err(error) if is_dropped(&error) => {}
                below => found.extend(below?),
            }
        }
    }
    Ok(found)
}

/// The server drops files at any time.
fn is_dropped(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_copy_replaces_another() {
        let dir = tempfile::tempdir().unwrap();
        let (data, copies) = (dir.path().join("data"), dir.path().join("unlogged"));
        ["base/5", "pg_tblspc"].iter().for_each(|it| fs::create_dir_all(data.join(it)).unwrap());
        fs::write(data.join("base/5/2_init"), "").unwrap();
        for (copy, rows) in [("A", "first"), ("B", "second"), ("B", "")] {
            fs::write(data.join("base/5/2"), rows).unwrap();
            keep(&data, &copies.join(copy)).unwrap();
            fs::remove_file(data.join("base/5/2")).unwrap();
        }
        let rows = |copy: &str| fs::read_to_string(copies.join(copy).join("base/5/2")).unwrap();
        assert_eq!([rows("A"), rows("B")], ["first", "second"]);
    }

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

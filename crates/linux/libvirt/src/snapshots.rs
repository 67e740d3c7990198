//! The files in which libvirt lists the snapshots and checkpoints of a domain. It deletes them when a transient domain
//! ends, so the cluster keeps a copy.

use crate::{Error, Snapshot};
use os::PinnedPath;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::PathBuf;

/// Every node stores the list again at each change.
const STORED_BYTES_MAX: usize = 512 * 1024;
const FILE_BYTES_MAX: u64 = 16 << 20;

fn files(domain: &str) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for kind in ["snapshot", "checkpoint"] {
        match fs::read_dir(format!("/var/lib/libvirt/qemu/{kind}/{domain}")) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            entries => entries?.try_for_each(|entry| entry.map(|it| files.push(it.path())))?,
        }
    }
    files.retain(|file| file.extension().is_some_and(|end| end == "xml"));
    files.sort();
    Ok(files)
}

pub fn exist(domain: &str) -> bool {
    files(domain).is_ok_and(|files| !files.is_empty())
}

pub fn read(domain: &str) -> io::Result<Vec<String>> {
    // QEMU's user owns the directories above them.
    let read = |file: &PathBuf| PinnedPath::resolve(file)?.read_for_root(FILE_BYTES_MAX);
    files(domain)?.iter().map(|file| String::from_utf8(read(file)?).map_err(io::Error::other)).collect()
}

/// Removes what a loss of power has left of a domain that libvirt no longer knows.
pub fn remove_stale(domain: &str) -> io::Result<()> {
    files(domain)?.iter().try_for_each(|file| fs::remove_file(PinnedPath::resolve(file)?.in_directory()))
}

/// Returns what the cluster keeps of these files, parents first. Leaves out the latest ones if they are too large.
pub fn to_stored(texts: &[String], uses_secrets: bool) -> Result<Vec<String>, Error> {
    let mut open = texts.iter().map(|text| Snapshot::parse(text)).collect::<Result<Vec<_>, _>>()?;
    let is_parent =
        |a: &Snapshot, b: &Snapshot| a.is_checkpoint == b.is_checkpoint && b.parent.as_ref() == Some(&a.name);
    let (mut stored, mut bytes) = (Vec::new(), 0);
    while let Some(at) = open.iter().position(|child| !open.iter().any(|it| is_parent(it, child))) {
        let xml = open.remove(at).to_stored(uses_secrets)?;
        bytes += xml.len();
        if bytes > STORED_BYTES_MAX {
            break;
        }
        stored.push(xml);
    }
    Ok(stored)
}

#[cfg(test)]
mod tests {
    #[test]
    fn parents_come_first() {
        let texts = [("a", "b"), ("b", "c"), ("c", "gone")].map(|(name, parent)| {
            format!("<domainsnapshot><name>{name}</name><parent><name>{parent}</name></parent></domainsnapshot>")
        });
        assert!(super::to_stored(&texts, false).unwrap().iter().eq(texts.iter().rev()));
    }
}

//! The identity file: a small text file, written once, that records the owner and the format of the log.

use model::{Guid, VoterId};

use crate::directory::{Directory, RandomAccessFile};
use crate::error::StorageError;

pub(crate) const NAME: &str = "identity";
const NEW_NAME: &str = "identity.new";
const FORMAT: u32 = 1;

/// Identifies the log of one voter of one cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Identity {
    pub(crate) cluster: Guid,
    pub(crate) voter: VoterId,
}

impl Identity {
    fn text(&self, format: u32) -> String {
        with_checksum(format!("quorate log\nformat {format}\n{}", self.owner_lines()))
    }

    /// Returns the cluster, node and storage number, one per line.
    pub(crate) fn owner_lines(&self) -> String {
        format!("cluster {}\nnode {}\nstorage {}\n", self.cluster, self.voter.node, self.voter.storage)
    }

    /// Returns the initial value of every checksum, so that files from another log fail verification.
    pub(crate) fn checksum_seed(&self) -> u32 {
        crc32fast::hash(self.text(FORMAT).as_bytes())
    }

    fn describe(&self) -> String {
        format!("node {} (storage {}) of cluster {}", self.voter.node, self.voter.storage, self.cluster)
    }

    /// Writes the identity file. This is the last step of creating a log: from then on the directory counts as one.
    pub(crate) fn write(&self, directory: &impl Directory) -> Result<(), StorageError> {
        let file = directory.create(NEW_NAME)?;
        file.write_at(self.text(FORMAT).as_bytes(), 0)?;
        file.sync()?;
        directory.rename(NEW_NAME, NAME)?;
        directory.sync()
    }

    pub(crate) fn check(&self, directory: &impl Directory) -> Result<(), StorageError> {
        let path = directory.path_of(NAME);
        let contents = directory.open(NAME)?.read_all()?;
        let damaged = || StorageError::damaged(&path, "it is not a valid identity file");
        let text = std::str::from_utf8(&contents).map_err(|_| damaged())?;
        let (format, found) = parse(text).ok_or_else(damaged)?;
        if found.text(format) != text {
            return Err(damaged());
        }
        if format != FORMAT {
            return Err(StorageError::Version { path, found: format });
        }
        if found != *self {
            return Err(StorageError::Foreign { path, found: found.describe(), expected: self.describe() });
        }
        Ok(())
    }
}

const CHECKSUM: &str = "checksum ";

/// Appends a line with the checksum of `lines`.
pub(crate) fn with_checksum(lines: String) -> String {
    let checksum = crc32fast::hash(lines.as_bytes());
    format!("{lines}{CHECKSUM}{checksum:08x}\n")
}

/// Returns the lines without the checksum line, if the checksum matches.
pub(crate) fn without_checksum(text: &str) -> Option<&str> {
    let lines = &text[..text.rfind(CHECKSUM)?];
    (with_checksum(lines.to_owned()) == text).then_some(lines)
}

fn parse(text: &str) -> Option<(u32, Identity)> {
    let mut lines = text.lines().skip(1);
    let mut next = |name: &str| lines.next()?.strip_prefix(name)?.strip_prefix(' ');
    let format = next("format")?.parse().ok()?;
    let cluster = next("cluster")?.parse().ok()?;
    let node = model::NodeId(next("node")?.parse().ok()?);
    let storage = next("storage")?.parse().ok()?;
    Some((format, Identity { cluster, voter: VoterId { node, storage } }))
}

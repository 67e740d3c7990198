//! The record of a resource that may be running outside the host's process tree, and its file (leases 20).

use super::record_cipher;
use host_proto::{start_from_wire, start_to_wire};
use model::ResourceId;
use prost::Message;
use resource_schema::Start;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Subdirectory of the state directory with one record for each resource, named after its id.
const DIRECTORY: &str = "resource-host.terminate";

#[derive(Clone)]
pub(crate) struct TerminationRecord {
    /// Position in the start order. The resource that started last is terminated first.
    pub(crate) start_sequence: u64,
    pub(crate) start: Start,
}

impl TerminationRecord {
    /// The record is durable when this returns.
    pub(super) fn write(&self, state_dir: &Path) -> io::Result<()> {
        let mut bytes = self.start_sequence.to_be_bytes().to_vec();
        bytes.extend(start_to_wire(&self.start).encode_to_vec());
        if !self.start.secrets.values.is_empty() {
            bytes = record_cipher::encrypt(&state_dir.join(DIRECTORY), bytes)?;
        }
        write_durably(&record_path(state_dir, self.start.resource), &bytes)
    }
}

pub(crate) fn record_path(state_dir: &Path, resource: ResourceId) -> PathBuf {
    state_dir.join(DIRECTORY).join(resource.to_string())
}

/// Writes a file atomically and durably.
pub(super) fn write_durably(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let directory = path.parent().expect("a note lies in its directory");
    fs::create_dir_all(directory)?;
    os::file::replace(path, bytes, 0o600, os::Durability::Durable)?;
    // The directory itself may be new.
    os::file::sync_parent(directory)
}

pub(crate) fn read_records(state_dir: &Path) -> io::Result<BTreeMap<ResourceId, TerminationRecord>> {
    let directory = &state_dir.join(DIRECTORY);
    let entries = match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        other => other?,
    };
    let mut records = BTreeMap::new();
    for entry in entries {
        let path = entry?.path();
        // Skip temporary files: if a record was never completed, `online` was never called.
        if path.extension().is_none()
            && let Some(bytes) = os::file::read_if_present(&path)?
        {
            let record =
                record_cipher::decrypt(directory, bytes).as_deref().and_then(decode_record).ok_or_else(|| {
                    let message = format!(
                        "{} cannot be read: it records a resource that must be terminated first",
                        path.display()
                    );
                    io::Error::new(io::ErrorKind::InvalidData, message)
                })?;
            records.insert(record.start.resource, record);
        }
    }
    Ok(records)
}

fn decode_record(bytes: &[u8]) -> Option<TerminationRecord> {
    let (start_sequence, start) = bytes.split_first_chunk()?;
    let start = start_from_wire(host_proto::host::Start::decode(start).ok()?).ok()?;
    Some(TerminationRecord { start_sequence: u64::from_be_bytes(*start_sequence), start })
}

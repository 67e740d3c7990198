//! Snapshot format of the replicated state: `proto/snapshot.proto`.
//!
//! A snapshot is written and read record by record, so that it needs no second copy in memory. Truncated, corrupt or
//! foreign bytes are a [`DecodeError`], never a panic. `State::from_image` checks afterwards that the parts are
//! consistent. Equal states encode to equal bytes, so the bytes can be used to compare states.
//!
//! Start reading at [`write_snapshot`] and [`SnapshotReader`].

mod cluster_start;
mod comparison;
mod group_dependencies;
mod health_gate;
mod history;
mod message;
mod moves;
mod runtime;
#[cfg(test)]
mod tests;

use crate::generated::quorate::snapshot::v1 as wire;
use bytes::Bytes;
use cluster_state::StateImage;
use cluster_state::dedup::RecentOutcomes;
use cluster_state::runtime::{EarlierLease, LeaseLengths, Runtime};
pub use comparison::{digest, digest_version};
use model::hive::{HiveBuilder, Key};
use model::{ClusterTime, LocalTime, Refused, WallTime};
use prost::Message;
use proto::command::{value_from_wire, value_to_wire};
use proto::error::{decode_all, required};
use proto::history::{change_from_wire, change_to_wire};
use proto::{DecodeError, hive};
use std::sync::Arc;
use wire::record::Record;

/// Format version that this program writes and reads.
const FORMAT_VERSION: u32 = 1;

/// Maximum number of values in one record, so that a key with a million values is split.
const VALUES_PER_RECORD: usize = 256;
/// Size in bytes at which a record of values is closed.
const VALUE_BYTES_PER_RECORD: usize = 256 * 1024;

/// Maximum size of a record that the reader accepts: far above any that is written, yet harmless to allocate.
const RECORD_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Encodes a snapshot into one buffer.
pub fn encode_snapshot(image: &StateImage) -> Bytes {
    let mut bytes = Vec::new();
    write_snapshot(image, |record| bytes.extend_from_slice(record));
    Bytes::from(bytes)
}

/// Decodes a snapshot from one buffer.
pub fn decode_snapshot(bytes: &[u8]) -> Result<StateImage, DecodeError> {
    let mut reader = SnapshotReader::new();
    reader.push(bytes)?;
    reader.finish()
}

/// Passes the snapshot to `sink`, one length-prefixed record at a time.
pub fn write_snapshot(image: &StateImage, mut sink: impl FnMut(&[u8])) {
    write_records(image, |_, bytes| sink(bytes));
}

fn write_records(image: &StateImage, sink: impl FnMut(&Record, &[u8])) {
    let mut writer = Writer { sink, records: 0, buffer: Vec::new() };
    writer.write(Record::Header(wire::Header {
        form: FORMAT_VERSION,
        index: image.index,
        time_ms: image.time.0,
        wall_ms: image.wall.0,
        next_event: image.next_event,
        lease_present_ms: image.runtime.lease.current_ms,
        lease_earlier: image
            .runtime
            .lease
            .earlier
            .map(|earlier| wire::EarlierLease { length_ms: earlier.length_ms, until_ms: earlier.until.0 }),
        last_eviction_ms: image.runtime.last_eviction.map(|at| at.0),
        used_storage: image.runtime.used_storage.iter().map(|(node, storage)| (node.0, *storage)).collect(),
        local_wall_ms: image.runtime.local.wall.0,
        zone_offset_s: image.runtime.local.zone_offset_s,
        startup: Some(cluster_start::startup_to_wire(image.runtime.startup)),
        next_hour_ms: image.runtime.next_hour.map(|at| at.0),
        answers_forgotten_until_ms: image.recent_outcomes.forgotten_until.0,
        update: image.runtime.update.as_ref().map(health_gate::update_to_wire),
        comparison: image.runtime.comparison.as_ref().map(comparison::to_wire),
        migrations: image.runtime.migrations.iter().map(moves::migration_to_wire).collect(),
    }));
    for (path, key) in image.hive.walk() {
        let (last_write_ms, security) = (key.last_write().0, key.security().cloned());
        writer.write(Record::Key(hive::Key { path, last_write_ms, security }));
        writer.write_values(key);
    }
    for (id, node) in &image.runtime.nodes {
        writer.write(Record::Node(runtime::node_to_wire(*id, node)));
    }
    for (id, group) in &image.runtime.groups {
        writer.write(Record::Group(runtime::group_to_wire(*id, group)));
    }
    for (id, resource) in &image.runtime.resources {
        writer.write(Record::Resource(runtime::resource_to_wire(*id, resource)));
    }
    for (id, set) in &image.runtime.group_sets {
        writer.write(Record::GroupSet(group_dependencies::group_set_to_wire(*id, set)));
    }
    for event in &image.events {
        writer.write(Record::Event(history::event_to_wire(event)));
    }
    for request in &image.reply_order {
        if let Some(answer) = image.replies.get(request) {
            writer.write(Record::Answer(history::answer_to_wire(*request, answer)));
        }
    }
    for period in &image.recent_outcomes.periods {
        history::outcomes_to_wire(period, |outcomes| writer.write(Record::Outcomes(outcomes)));
    }
    for change in &image.changes {
        writer.write(Record::Change(change_to_wire(change)));
    }
    let records = writer.records;
    writer.write(Record::End(wire::End { records }));
}

struct Writer<S> {
    sink: S,
    records: u64,
    buffer: Vec<u8>,
}

impl<S: FnMut(&Record, &[u8])> Writer<S> {
    fn write(&mut self, record: Record) {
        self.buffer.clear();
        let record = wire::Record { record: Some(record) };
        record.encode_length_delimited(&mut self.buffer).expect("a Vec takes any number of bytes");
        if let Some(record) = &record.record {
            (self.sink)(record, &self.buffer);
        }
        self.records += 1;
    }

    fn write_values(&mut self, key: &Key) {
        let (mut values, mut bytes) = (Vec::new(), 0);
        for (name, value) in key.values() {
            bytes += name.len() + value.size();
            values.push(hive::NamedValue { name: name.into(), value: Some(value_to_wire(value)) });
            if values.len() == VALUES_PER_RECORD || bytes >= VALUE_BYTES_PER_RECORD {
                self.write(Record::Values(hive::Values { values: std::mem::take(&mut values) }));
                bytes = 0;
            }
        }
        if !values.is_empty() {
            self.write(Record::Values(hive::Values { values }));
        }
    }
}

/// Incremental snapshot decoder that accepts chunks of any size.
pub struct SnapshotReader {
    /// Bytes received so far of an incomplete record.
    partial: Vec<u8>,
    records: u64,
    header: Option<wire::Header>,
    hive: Option<HiveBuilder>,
    runtime: Runtime,
    history: history::History,
    ended: bool,
}

impl Default for SnapshotReader {
    fn default() -> Self {
        SnapshotReader::new()
    }
}

impl SnapshotReader {
    pub fn new() -> SnapshotReader {
        SnapshotReader {
            partial: Vec::new(),
            records: 0,
            header: None,
            hive: None,
            runtime: Runtime::default(),
            history: history::History::default(),
            ended: false,
        }
    }

    /// Decodes the next chunk. After an error the reader must not be used again.
    pub fn push(&mut self, bytes: &[u8]) -> Result<(), DecodeError> {
        if self.partial.is_empty() {
            let used = self.read_records(bytes)?;
            self.partial.extend_from_slice(&bytes[used..]);
            return Ok(());
        }
        let mut joined = std::mem::take(&mut self.partial);
        joined.extend_from_slice(bytes);
        let used = self.read_records(&joined)?;
        joined.drain(..used);
        self.partial = joined;
        Ok(())
    }

    /// Returns the image. Fails if the snapshot is incomplete.
    pub fn finish(self) -> Result<StateImage, DecodeError> {
        if !self.ended {
            return Err(DecodeError::Missing("the end of the snapshot"));
        }
        if !self.partial.is_empty() {
            return Err(DecodeError::Invalid("bytes after the end of the snapshot"));
        }
        let header = required(self.header, "header")?;
        let mut runtime = self.runtime;
        runtime.lease = LeaseLengths {
            current_ms: header.lease_present_ms,
            earlier: header
                .lease_earlier
                .map(|earlier| EarlierLease { length_ms: earlier.length_ms, until: ClusterTime(earlier.until_ms) }),
        };
        runtime.last_eviction = header.last_eviction_ms.map(ClusterTime);
        runtime.used_storage =
            header.used_storage.into_iter().map(|(node, storage)| (model::NodeId(node), storage)).collect();
        runtime.local = LocalTime { wall: WallTime(header.local_wall_ms), zone_offset_s: header.zone_offset_s };
        runtime.startup = header.startup.map(cluster_start::startup_from_wire).unwrap_or_default();
        runtime.next_hour = header.next_hour_ms.map(ClusterTime);
        runtime.update = header.update.map(health_gate::update_from_wire);
        runtime.comparison = header.comparison.map(comparison::from_wire);
        runtime.migrations = decode_all(header.migrations, moves::migration_from_wire)?.into_iter().collect();
        Ok(StateImage {
            time: ClusterTime(header.time_ms),
            wall: WallTime(header.wall_ms),
            index: header.index,
            hive: required(self.hive, "root key")?.finish(),
            runtime,
            events: self.history.events.into_iter().collect(),
            next_event: header.next_event,
            changes: self.history.changes.into_iter().collect(),
            replies: self.history.answers.into_iter().collect(),
            reply_order: self.history.answered.into_iter().collect(),
            recent_outcomes: RecentOutcomes {
                periods: self.history.periods.into_iter().collect(),
                forgotten_until: ClusterTime(header.answers_forgotten_until_ms),
            },
        })
    }

    /// Decodes every complete record at the start of `bytes`, and returns the number of bytes consumed.
    fn read_records(&mut self, bytes: &[u8]) -> Result<usize, DecodeError> {
        let mut rest = bytes;
        while let Some((length, after)) = read_length(rest)? {
            if after.len() < length {
                break;
            }
            let record = wire::Record::decode(&after[..length])?;
            self.add_record(required(record.record, "record")?)?;
            rest = &after[length..];
        }
        Ok(bytes.len() - rest.len())
    }

    fn add_record(&mut self, record: Record) -> Result<(), DecodeError> {
        if self.ended {
            return Err(DecodeError::Invalid("a record after the end of the snapshot"));
        }
        if self.header.is_none() != matches!(record, Record::Header(_)) {
            return Err(DecodeError::Invalid("the snapshot begins with one header"));
        }
        match record {
            Record::Header(header) if header.form != FORMAT_VERSION => {
                return Err(DecodeError::Invalid("form of the snapshot"));
            }
            Record::Header(header) => self.header = Some(header),
            Record::Key(key) => self.add_key(key)?,
            Record::Values(values) => {
                let hive = self.hive.as_mut().ok_or(DecodeError::Invalid("values before the root key"))?;
                for value in values.values {
                    let data = value_from_wire(required(value.value, "values.value")?)?;
                    hive.value(&value.name, data).map_err(invalid_hive)?;
                }
            }
            Record::Node(node) => {
                let (id, node) = runtime::node_from_wire(node)?;
                reject_duplicate(self.runtime.nodes.insert(id, Arc::new(node)), "node")?;
            }
            Record::Group(group) => {
                let (id, group) = runtime::group_from_wire(group)?;
                reject_duplicate(self.runtime.groups.insert(id, Arc::new(group)), "group")?;
            }
            Record::Resource(resource) => {
                let (id, resource) = runtime::resource_from_wire(resource)?;
                reject_duplicate(self.runtime.resources.insert(id, Arc::new(resource)), "resource")?;
            }
            Record::GroupSet(set) => {
                let (id, set) = group_dependencies::group_set_from_wire(set)?;
                reject_duplicate(self.runtime.group_sets.insert(id, set), "group_set")?;
            }
            Record::Event(event) => self.history.events.push(history::event_from_wire(event)?),
            Record::Answer(answer) => {
                let (request, answer) = history::answer_from_wire(answer)?;
                self.history.answered.push(request);
                reject_duplicate(self.history.answers.insert(request, answer), "answer")?;
            }
            Record::Outcomes(outcomes) => self.history.add_outcomes(outcomes)?,
            Record::Change(change) => self.history.changes.push(Arc::new(change_from_wire(change)?)),
            Record::End(end) if end.records != self.records => return Err(DecodeError::Invalid("number of records")),
            Record::End(_) => self.ended = true,
        }
        self.records += 1;
        Ok(())
    }

    fn add_key(&mut self, key: hive::Key) -> Result<(), DecodeError> {
        let last_write = WallTime(key.last_write_ms);
        match &mut self.hive {
            Some(hive) => hive.key(&key.path, last_write, key.security).map_err(invalid_hive),
            None if key.path.is_empty() => {
                self.hive = Some(HiveBuilder::new(last_write, key.security));
                Ok(())
            }
            None => Err(DecodeError::Invalid("the first key is not the root")),
        }
    }
}

fn reject_duplicate<T>(replaced: Option<T>, what: &'static str) -> Result<(), DecodeError> {
    match replaced {
        None => Ok(()),
        Some(_) => Err(DecodeError::Invalid(what)),
    }
}

fn invalid_hive(_: Refused) -> DecodeError {
    DecodeError::Invalid("keys and values")
}

/// Reads the length prefix, and returns it with the remaining bytes. Returns `None` if the prefix is incomplete.
fn read_length(bytes: &[u8]) -> Result<Option<(usize, &[u8])>, DecodeError> {
    let mut length: u64 = 0;
    // Five varint bytes hold 35 bits, more than any valid length needs.
    for (index, byte) in bytes.iter().take(5).enumerate() {
        length |= u64::from(byte & 0x7f) << (7 * index);
        if byte & 0x80 == 0 {
            let length = usize::try_from(length).ok().filter(|length| *length <= RECORD_BYTES_MAX);
            let length = length.ok_or(DecodeError::Invalid("length of a record"))?;
            return Ok(Some((length, &bytes[index + 1..])));
        }
    }
    match bytes.len() < 5 {
        true => Ok(None),
        false => Err(DecodeError::Invalid("length of a record")),
    }
}

//! Snapshot format of the replicated state: `proto/snapshot.proto`.
//!
//! A snapshot is written and read record by record, so that it needs no second copy in memory. Truncated, corrupt or
//! foreign bytes are a [`DecodeError`], never a panic. `State::from_image` checks afterwards that the parts are
//! consistent. Equal states encode to equal bytes, so the bytes can be used to compare states.
//!
//! Start reading at [`encode_snapshot`] and [`decode_snapshot`].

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
use bytes::{Buf, Bytes};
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

pub fn encode_snapshot(image: &StateImage) -> Bytes {
    // A buffer that grows is copied, and so needs its room twice. Room that stays unused costs no memory.
    let mut bytes = Vec::with_capacity(2 * image.hive.root().bytes());
    write_records(image, |_, record| bytes.extend_from_slice(record));
    Bytes::from(bytes)
}

pub fn decode_snapshot(bytes: &[u8]) -> Result<StateImage, DecodeError> {
    decode(bytes)
}

/// Decodes without copying binary values. The image keeps all of `bytes` in memory, so it should not live long.
pub fn decode_snapshot_in_place(bytes: Bytes) -> Result<StateImage, DecodeError> {
    decode(bytes)
}

fn decode(mut bytes: impl Buf) -> Result<StateImage, DecodeError> {
    let mut reader = Reader::default();
    while bytes.has_remaining() {
        reader.add_record(required(wire::Record::decode_length_delimited(&mut bytes)?.record, "record")?)?;
    }
    reader.finish()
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
        balance_at_ms: image.runtime.balance_at.map(|at| at.0),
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

#[derive(Default)]
struct Reader {
    records: u64,
    header: Option<wire::Header>,
    hive: Option<HiveBuilder>,
    runtime: Runtime,
    history: history::History,
    ended: bool,
}

impl Reader {
    /// Returns the image. Fails if the snapshot is incomplete.
    fn finish(self) -> Result<StateImage, DecodeError> {
        if !self.ended {
            return Err(DecodeError::Missing("the end of the snapshot"));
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
        runtime.balance_at = header.balance_at_ms.map(ClusterTime);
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

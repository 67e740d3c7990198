//! The file of a recorded log: what a release was given, and what it made of it.

use bytes::{Buf, BufMut, Bytes};
use cluster_state::State;
use cluster_state::outcome::Outcome;
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

pub(crate) enum Record {
    Entry(Bytes, Answer),
    /// Replaces the state, as forced quorum and a rebuild do.
    Snapshot(Bytes),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Answer {
    pub(crate) code: u32,
    /// Covers the whole state after the entry.
    pub(crate) digest: u32,
}

pub(crate) fn code(outcome: &Outcome) -> u32 {
    outcome.code().map_or(u32::MAX, model::Win32Code::number)
}

pub(crate) fn digest(state: &State) -> u32 {
    store_proto::snapshot::digest(&state.to_image()).into_iter().fold(0, u32::wrapping_add)
}

pub(crate) fn write(file: &mut Vec<u8>, record: &Record) {
    let (Record::Entry(data, _) | Record::Snapshot(data)) = record;
    file.put_u32(data.len() as u32);
    file.put_slice(data);
    file.put_u8(matches!(record, Record::Entry(..)).into());
    if let Record::Entry(_, answer) = record {
        file.put_u32(answer.code);
        file.put_u32(answer.digest);
    }
}

pub(crate) fn save(path: &Path, file: &[u8]) {
    let mut encoder = GzEncoder::new(File::create(path).unwrap(), Compression::best());
    encoder.write_all(file).and_then(|()| encoder.try_finish()).unwrap();
}

pub(crate) fn load(path: &Path) -> Vec<Record> {
    let mut file = Vec::new();
    GzDecoder::new(File::open(path).unwrap()).read_to_end(&mut file).unwrap();
    let mut file = Bytes::from(file);
    let mut records = Vec::new();
    while file.has_remaining() {
        let length = file.get_u32() as usize;
        let data = file.split_to(length);
        records.push(match file.get_u8() {
            0 => Record::Snapshot(data),
            _ => Record::Entry(data, Answer { code: file.get_u32(), digest: file.get_u32() }),
        });
    }
    records
}

//! The file of a recorded log: what a release was given, and what it made of it.

use bytes::{Buf, BufMut, Bytes};
use cluster_state::State;
use cluster_state::outcome::{Outcome, Reply};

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
    match &outcome.reply {
        None => u32::MAX,
        Some(Ok(Reply::Done)) => 0,
        Some(Ok(Reply::Pending)) => 997,
        Some(Ok(Reply::Stored)) => 5024,
        Some(Err(refusal)) => refusal.code.number(),
    }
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

pub(crate) fn read(mut file: Bytes) -> Vec<Record> {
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

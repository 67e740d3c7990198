//! The in-memory part of the log, from which the engine reads entries to send to followers and to hand out as
//! committed.
//!
//! An entry here is not necessarily on disk: it is added when the engine requests its write, and the engine counts it
//! only once the write is confirmed.

use std::cell::Cell;
use std::collections::VecDeque;

use model::VoterId;
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, StorageError};

/// Approximate size of an entry apart from its data, in memory and in a message.
const ENTRY_OVERHEAD_BYTES: u64 = 32;

struct WindowEntry {
    entry: Entry,
    /// Total size of all entries ever held before this one. The difference between two gives the bytes between them.
    bytes_before: u64,
}

pub(crate) struct LogWindow {
    /// The engine's initial state; not kept up to date.
    start: RaftState,
    /// The entry before the first one in the window. It is compacted, but its term is still compared (Raft 5.3).
    base_index: u64,
    base_term: u64,
    items: VecDeque<WindowEntry>,
    bytes_end: u64,
    offered: Option<Snapshot>,
    /// Set if the engine requested a snapshot and none was available.
    snapshot_wanted: Cell<bool>,
    /// Set if the snapshot was offered or handed out since the last check.
    offer_used: Cell<bool>,
}

impl LogWindow {
    pub(crate) fn new(base_index: u64, base_term: u64) -> LogWindow {
        LogWindow {
            start: RaftState::default(),
            base_index,
            base_term,
            items: VecDeque::new(),
            bytes_end: 0,
            offered: None,
            snapshot_wanted: Cell::new(false),
            offer_used: Cell::new(false),
        }
    }

    pub(crate) fn set_start(&mut self, hard_state: HardState, conf_state: ConfState) {
        self.start = RaftState { hard_state, conf_state };
    }

    pub(crate) fn first_held_index(&self) -> u64 {
        self.base_index + 1
    }

    pub(crate) fn last_held_index(&self) -> u64 {
        self.base_index + self.items.len() as u64
    }

    fn item_at(&self, index: u64) -> Option<&WindowEntry> {
        index.checked_sub(self.first_held_index()).and_then(|offset| self.items.get(offset as usize))
    }

    pub(crate) fn term_of(&self, index: u64) -> Option<u64> {
        if index == self.base_index {
            return Some(self.base_term);
        }
        self.item_at(index).map(|item| item.entry.term)
    }

    /// Appends entries, replacing any at or after the first one's index (Raft 5.3).
    pub(crate) fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first() else { return };
        assert!(
            self.first_held_index() <= first.index && first.index <= self.last_held_index() + 1,
            "entry {} does not continue a log of {} to {}",
            first.index,
            self.first_held_index(),
            self.last_held_index()
        );
        self.items.truncate((first.index - self.first_held_index()) as usize);
        self.bytes_end = self.items.back().map_or(self.bytes_end, |item| item.bytes_before + entry_bytes(&item.entry));
        for entry in entries {
            self.items.push_back(WindowEntry { entry: entry.clone(), bytes_before: self.bytes_end });
            self.bytes_end += entry_bytes(entry);
        }
    }

    /// Discards everything; the log now starts after a snapshot.
    pub(crate) fn restart_at(&mut self, index: u64, term: u64) {
        self.items.clear();
        self.base_index = index;
        self.base_term = term;
        self.offered = None;
    }

    pub(crate) fn compact(&mut self, upto_index: u64) {
        while self.base_index < upto_index {
            let Some(item) = self.items.pop_front() else { return };
            self.base_index = item.entry.index;
            self.base_term = item.entry.term;
        }
    }

    pub(crate) fn bytes_since(&self, index: u64) -> u64 {
        let next = (index + 1).max(self.first_held_index());
        self.item_at(next).map_or(0, |item| self.bytes_end - item.bytes_before)
    }

    pub(crate) fn offer(&mut self, snapshot: Snapshot) {
        let offered = self.offered.as_ref().map_or(0, |offered| offered.get_metadata().index);
        if snapshot.get_metadata().index >= offered {
            self.offered = Some(snapshot);
            self.offer_used.set(true);
        }
    }

    pub(crate) fn has_offer(&self) -> bool {
        self.offered.is_some()
    }

    /// Drops the offered snapshot, so that this copy of the whole state is not kept longer than needed.
    pub(crate) fn drop_offer(&mut self) {
        self.offered = None;
    }

    pub(crate) fn take_offer_used(&mut self) -> bool {
        self.offer_used.take()
    }

    pub(crate) fn take_snapshot_wanted(&mut self) -> bool {
        self.snapshot_wanted.take()
    }
}

fn entry_bytes(entry: &Entry) -> u64 {
    entry.data.len() as u64 + entry.context.len() as u64 + ENTRY_OVERHEAD_BYTES
}

impl raft::Storage for LogWindow {
    fn initial_state(&self) -> raft::Result<RaftState> {
        Ok(self.start.clone())
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low < self.first_held_index() {
            return Err(StorageError::Compacted.into());
        }
        if high > self.last_held_index() + 1 {
            return Err(StorageError::Unavailable.into());
        }
        let limit = max_size.into().unwrap_or(u64::MAX);
        let range = (low - self.first_held_index()) as usize..(high - self.first_held_index()) as usize;
        let mut entries = Vec::with_capacity(range.len().min(1024));
        let mut bytes = 0u64;
        for item in self.items.range(range) {
            bytes = bytes.saturating_add(entry_bytes(&item.entry));
            // Always return at least one entry, however large.
            if bytes > limit && !entries.is_empty() {
                break;
            }
            entries.push(item.entry.clone());
        }
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        match self.term_of(index) {
            Some(term) => Ok(term),
            None if index < self.base_index => Err(StorageError::Compacted.into()),
            None => Err(StorageError::Unavailable.into()),
        }
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.first_held_index())
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last_held_index())
    }

    /// Returns the offered snapshot only if the log continues from it and it lists the receiver. The receiver would
    /// reject any other and request one again.
    fn snapshot(&self, request_index: u64, to: u64) -> raft::Result<Snapshot> {
        let is_usable = |snapshot: &&Snapshot| {
            let metadata = snapshot.get_metadata();
            let voters = metadata.get_conf_state();
            metadata.index >= request_index.max(self.base_index)
                && voters.get_voters().iter().chain(voters.get_learners()).any(|id| *id == to)
        };
        match self.offered.as_ref().filter(is_usable) {
            Some(snapshot) => {
                self.offer_used.set(true);
                Ok(snapshot.clone())
            }
            None => {
                // An extra voter needs no snapshot.
                self.snapshot_wanted.set(self.snapshot_wanted.get() || !VoterId::from_u64(to).is_extra());
                Err(StorageError::SnapshotTemporarilyUnavailable.into())
            }
        }
    }
}

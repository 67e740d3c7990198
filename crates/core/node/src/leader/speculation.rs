//! Speculative execution: the leader applies each entry before it appends it to the log, so that an entry that crashes
//! the state machine is never stored (decision 0027). The result stays invisible until the entry is committed.
//!
//! Keeping a state for each entry would copy its tree nodes each time. So requests that are appended together form a
//! batch, which keeps only its final state.

use crate::apply::{Applied, apply_entry};
use crate::internal_error::InternalError;
use crate::node::NodeError;
use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::{Command, Entry, LogCommand};
use consensus::Consensus;
use consensus::io::LogEntry;
use model::Feature;
use std::collections::VecDeque;

/// Limits the work that is repeated when an entry fails, or when only part of a batch is committed.
const BATCH_ENTRIES_MAX: usize = 64;

pub(crate) enum ProposeError {
    /// This node cannot append to the log now.
    NotLeader,
    Internal(InternalError),
}

#[derive(Default)]
pub(crate) struct Speculation {
    term: u64,
    /// The entries that follow the applied state, in order and without gaps.
    pending: VecDeque<Batch>,
}

struct Batch {
    /// The state after the last entry.
    state: State,
    /// The results of the entries that are not committed yet.
    results: VecDeque<Applied>,
    /// The commands, as long as the batch takes more.
    open: Option<Vec<Bytes>>,
}

/// Returns whether a node can do without the state right after this entry. It needs that state to notice its own
/// membership, a comparison or a new functional level.
fn can_be_batched(command: &LogCommand) -> bool {
    matches!(command, LogCommand::Client(Command::Registry(_) | Command::Group(_) | Command::Resource(_)))
}

impl Speculation {
    /// Appends `entry` to the log if it can be applied after all earlier entries.
    pub(crate) fn propose(
        &mut self,
        consensus: &mut Consensus,
        applied: &State,
        entry: &Entry,
    ) -> Result<(), ProposeError> {
        let index = consensus.next_index().map_err(|_| ProposeError::NotLeader)?;
        self.observe_term(consensus.current_term());
        // Entries of earlier leaders and changes of voters have not passed through here.
        for earlier in self.latest(applied).index() + 1..index {
            let entry = consensus.entry_at(earlier).ok_or(ProposeError::NotLeader)?;
            let mut batch = self.new_batch(applied, false);
            batch.execute(entry.command())?;
            self.pending.push_back(batch);
        }
        // Nothing may be added to the log of a level that this program only reads.
        if self.latest(applied).needs_migration() && !matches!(entry.command, LogCommand::Migrate(_)) {
            return Err(ProposeError::NotLeader);
        }
        let (command, is_open) = (store_proto::encode_entry(entry), can_be_batched(&entry.command));
        let has_room = |batch: &Batch| batch.open.as_ref().is_some_and(|it| it.len() < BATCH_ENTRIES_MAX);
        let joins = is_open && consensus.has_unsent_proposals() && self.pending.back().is_some_and(has_room);
        let last = if joins { self.pending.pop_back() } else { None };
        let mut batch = last.unwrap_or_else(|| self.new_batch(applied, is_open));
        let result = batch
            .execute(Some(&command))
            .and_then(|()| consensus.propose(batch.with_last_result(&command)).map_err(|_| ProposeError::NotLeader));
        match result {
            Ok(()) => {
                batch.open.iter_mut().for_each(|commands| commands.push(command.clone()));
                self.pending.push_back(batch);
            }
            // The batch's state is spoilt, so compute it again without this entry.
            Err(_) if joins => {
                let mut again = self.new_batch(applied, false);
                batch.open.iter().flatten().try_for_each(|earlier| again.execute(Some(earlier)))?;
                self.pending.push_back(again);
            }
            Err(_) => {}
        }
        result
    }

    /// Returns the result of the next committed entry, or `None` if the caller has to apply it to `state`. The caller
    /// goes on up to `last_index`, and within a batch `state` advances only with the last entry.
    pub(crate) fn commit(
        &mut self,
        consensus: &Consensus,
        state: &mut State,
        entry: &LogEntry,
        last_index: u64,
    ) -> Option<Applied> {
        self.observe_term(consensus.current_term());
        let batch = self.pending.front_mut()?;
        let (applied, end) = (batch.results.pop_front()?, batch.state.index());
        assert_eq!(end - batch.results.len() as u64, entry.index, "entries are committed in order");
        if end == entry.index {
            *state = self.pending.pop_front()?.state;
        }
        (end <= last_index).then_some(applied)
    }

    /// Discards the results of an earlier term. Only a later leader can replace entries or send a snapshot.
    fn observe_term(&mut self, term: u64) {
        if self.term != term {
            *self = Speculation { term, pending: VecDeque::new() };
        }
    }

    fn latest<'a>(&'a self, applied: &'a State) -> &'a State {
        self.pending.back().map_or(applied, |batch| &batch.state)
    }

    fn new_batch(&self, applied: &State, is_open: bool) -> Batch {
        Batch { state: self.latest(applied).clone(), results: VecDeque::new(), open: is_open.then(Vec::new) }
    }
}

impl Batch {
    /// Returns the command that was executed last, as the log stores it.
    fn with_last_result(&self, command: &Bytes) -> Bytes {
        match self.results.back().and_then(|applied| applied.outcome.code()) {
            Some(code) if self.state.supports(Feature::StoredResults) => store_proto::with_result(command, code),
            _ => command.clone(),
        }
    }

    fn execute(&mut self, command: Option<&Bytes>) -> Result<(), ProposeError> {
        let index = self.state.index() + 1;
        self.results.push_back(apply_entry(&mut self.state, index, command).map_err(|error| match error {
            NodeError::Apply(_, error) => ProposeError::Internal(error),
            error => ProposeError::Internal(InternalError::new(error)),
        })?);
        Ok(())
    }
}

//! Speculative execution: the leader applies each entry before it appends it to the log, so that an entry that crashes
//! the state machine is never stored (decision 0027). The result stays invisible until the entry is committed.

use crate::apply::{Applied, apply_entry};
use crate::internal_error::InternalError;
use crate::node::NodeError;
use bytes::Bytes;
use cluster_state::State;
use consensus::Consensus;
use consensus::io::LogEntry;
use std::collections::VecDeque;

pub(crate) enum ProposeError {
    /// This node cannot append to the log now.
    NotLeader,
    Internal(InternalError),
}

#[derive(Default)]
pub(crate) struct Speculation {
    term: u64,
    /// The results of the entries that follow the applied state, in order and without gaps.
    pending: VecDeque<(State, Applied)>,
}

impl Speculation {
    /// Appends `command` to the log if it can be applied after all earlier entries.
    pub(crate) fn propose(
        &mut self,
        consensus: &mut Consensus,
        applied: &State,
        command: Bytes,
    ) -> Result<(), ProposeError> {
        let index = consensus.next_index().map_err(|_| ProposeError::NotLeader)?;
        self.observe_term(consensus.current_term());
        // Entries of earlier leaders and changes of voters have not passed through here.
        for earlier in self.latest(applied).index() + 1..index {
            let entry = consensus.entry_at(earlier).ok_or(ProposeError::NotLeader)?;
            let result = self.execute(applied, earlier, entry.command())?;
            self.pending.push_back(result);
        }
        let result = self.execute(applied, index, Some(&command))?;
        consensus.propose(command).map_err(|_| ProposeError::NotLeader)?;
        self.pending.push_back(result);
        Ok(())
    }

    /// Returns the result of the next committed entry, if it has been computed.
    pub(crate) fn commit(&mut self, consensus: &Consensus, entry: &LogEntry) -> Option<(State, Applied)> {
        self.observe_term(consensus.current_term());
        let (state, applied) = self.pending.pop_front()?;
        assert_eq!(state.index(), entry.index, "entries are committed in order");
        Some((state, applied))
    }

    /// Discards the results of an earlier term. Only a later leader can replace entries or send a snapshot.
    fn observe_term(&mut self, term: u64) {
        if self.term != term {
            *self = Speculation { term, pending: VecDeque::new() };
        }
    }

    fn latest<'a>(&'a self, applied: &'a State) -> &'a State {
        self.pending.back().map_or(applied, |(state, _)| state)
    }

    fn execute(&self, applied: &State, index: u64, command: Option<&Bytes>) -> Result<(State, Applied), ProposeError> {
        let mut state = self.latest(applied).clone();
        match apply_entry(&mut state, index, command) {
            Ok(result) => Ok((state, result)),
            Err(NodeError::Apply(_, error)) => Err(ProposeError::Internal(error)),
            Err(error) => Err(ProposeError::Internal(InternalError::new(error))),
        }
    }
}

//! Tracks the batches that are being written to disk and holds back the messages that depend on them (Raft 5.2, 5.3:
//! persist before responding).

use std::collections::VecDeque;

use crate::io::{Message, Snapshot};

struct InFlight {
    /// `Persist::number`.
    number: u64,
    /// The number of the latest engine batch that this one covers.
    engine_number: u64,
    /// The term, if the batch contains a new term or vote.
    vote_term: Option<u64>,
    snapshot: Option<Snapshot>,
    messages: Vec<Message>,
}

/// The state that became durable with one or more batches.
#[derive(Default)]
pub(crate) struct Persisted {
    pub(crate) engine_number: u64,
    pub(crate) term: Option<u64>,
    pub(crate) snapshot: Option<Snapshot>,
}

/// The writes that a message has to wait for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wait {
    /// All batches in flight, because the message acknowledges them.
    ForAll,
    /// Only a pending term or vote, because the message promises nothing else: a leader's append (Raft thesis 10.2.1)
    /// or a heartbeat response.
    ForVote,
}

#[derive(Default)]
pub(crate) struct Outbox {
    last_number: u64,
    in_flight: VecDeque<InFlight>,
    released: Vec<Message>,
    stalled_ticks: u64,
}

impl Outbox {
    pub(crate) fn tick(&mut self) {
        self.stalled_ticks += u64::from(!self.is_idle());
    }

    /// Returns for how long batches have been in flight without one completing.
    pub(crate) fn stalled_ticks(&self) -> u64 {
        self.stalled_ticks
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.in_flight.is_empty()
    }

    pub(crate) fn is_writing_vote(&self) -> bool {
        self.in_flight.iter().any(|batch| batch.vote_term.is_some())
    }

    /// Registers a new batch and returns its number.
    pub(crate) fn start(&mut self, engine_number: u64, vote_term: Option<u64>, snapshot: Option<Snapshot>) -> u64 {
        self.last_number += 1;
        let number = self.last_number;
        self.in_flight.push_back(InFlight { number, engine_number, vote_term, snapshot, messages: Vec::new() });
        number
    }

    /// Attaches an engine batch with nothing to write to the last batch in flight, so that they complete together.
    /// Returns false if none is in flight, in which case it is already complete.
    pub(crate) fn attach_empty_batch(&mut self, engine_number: u64) -> bool {
        let Some(last) = self.in_flight.back_mut() else { return false };
        last.engine_number = engine_number;
        true
    }

    pub(crate) fn send(&mut self, message: Message, wait: Wait) {
        let waits = match wait {
            Wait::ForAll => !self.in_flight.is_empty(),
            Wait::ForVote => self.is_writing_vote(),
        };
        match self.in_flight.back_mut().filter(|_| waits) {
            Some(last) => last.messages.push(message),
            None => self.released.push(message),
        }
    }

    pub(crate) fn take_released(&mut self) -> Vec<Message> {
        std::mem::take(&mut self.released)
    }

    pub(crate) fn persisted(&mut self, number: u64) -> Option<Persisted> {
        let mut all = None;
        while self.in_flight.front().is_some_and(|batch| batch.number <= number) {
            let batch = self.in_flight.pop_front()?;
            self.stalled_ticks = 0;
            let all = all.get_or_insert_with(Persisted::default);
            all.engine_number = batch.engine_number;
            all.term = batch.vote_term.or(all.term);
            all.snapshot = batch.snapshot.or(all.snapshot.take());
            self.released.extend(batch.messages);
        }
        all
    }
}

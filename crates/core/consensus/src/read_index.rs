//! Tracks pending read index requests (Raft 6.4), so that each one either completes or is reported as failed.

use std::collections::BTreeMap;

use bytes::Bytes;
use model::VoterId;

/// Size of the context that the engine carries to the leader and back: node, nonce and ticket. The nonce differs on
/// each start, so that a late response to a request from before a restart cannot complete a new one.
const CONTEXT_BYTES: usize = 24;

pub(crate) struct PendingReads {
    me: u64,
    nonce: u64,
    /// Maps each pending ticket to the tick at which it was requested.
    pending: BTreeMap<u64, u64>,
    failed: Vec<u64>,
    now: u64,
    timeout_ticks: u64,
}

impl PendingReads {
    pub(crate) fn new(me: VoterId, nonce: u64, timeout_ticks: usize) -> PendingReads {
        let timeout_ticks = timeout_ticks as u64;
        PendingReads { me: me.as_u64(), nonce, pending: BTreeMap::new(), failed: Vec::new(), now: 0, timeout_ticks }
    }

    pub(crate) fn is_context(context: &[u8]) -> bool {
        context.len() == CONTEXT_BYTES
    }

    pub(crate) fn register(&mut self, ticket: u64) -> Bytes {
        self.pending.insert(ticket, self.now);
        let mut context = Vec::with_capacity(CONTEXT_BYTES);
        for part in [self.me, self.nonce, ticket] {
            context.extend_from_slice(&part.to_be_bytes());
        }
        context.into()
    }

    /// Completes the read that `context` identifies. Returns its ticket if it belongs to this start and is still
    /// pending.
    pub(crate) fn complete(&mut self, context: &[u8]) -> Option<u64> {
        let mut parts = context.as_chunks().0.iter().copied().map(u64::from_be_bytes);
        if !Self::is_context(context) || parts.next() != Some(self.me) || parts.next() != Some(self.nonce) {
            return None;
        }
        let ticket = parts.next()?;
        self.pending.remove(&ticket).map(|_| ticket)
    }

    pub(crate) fn fail(&mut self, ticket: u64) {
        self.pending.remove(&ticket);
        self.failed.push(ticket);
    }

    pub(crate) fn fail_all(&mut self) {
        self.failed.extend(std::mem::take(&mut self.pending).into_keys());
    }

    pub(crate) fn tick(&mut self) {
        self.now += 1;
        let Some(oldest) = self.now.checked_sub(self.timeout_ticks) else { return };
        let failed = &mut self.failed;
        self.pending.retain(|ticket, requested_at| {
            let keep = *requested_at > oldest;
            if !keep {
                failed.push(*ticket);
            }
            keep
        });
    }

    pub(crate) fn take_failed(&mut self) -> Vec<u64> {
        std::mem::take(&mut self.failed)
    }
}

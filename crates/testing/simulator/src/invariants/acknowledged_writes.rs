//! No acknowledged write is lost. An acknowledged request took effect at some index with that response, and every later
//! state remembers it. A retry never changes anything, however late it comes: it gets the same response, a shortened
//! one if it is old, or a refusal if it has been forgotten.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use cluster_state::dedup::DedupLimits;
use cluster_state::outcome::Reply;
use model::{Refusal, RequestId, Win32Code};
use std::collections::BTreeMap;

type Response = Result<Reply, Refusal>;

pub(super) struct AcknowledgedWrites {
    /// Number of requests whose full responses the state retains.
    full_responses: usize,
    /// Requests that took effect, with their index and response.
    effects: BTreeMap<RequestId, (u64, Response)>,
    /// For each request, the number of requests that took effect before it.
    positions: BTreeMap<RequestId, usize>,
    /// Acknowledged requests, by index.
    acknowledged: BTreeMap<u64, RequestId>,
}

impl AcknowledgedWrites {
    pub(super) fn new(retention: DedupLimits) -> AcknowledgedWrites {
        let (effects, positions, acknowledged) = Default::default();
        AcknowledgedWrites { full_responses: retention.full_replies, effects, positions, acknowledged }
    }

    fn record_effect(
        &mut self,
        index: u64,
        request: RequestId,
        reply: &Response,
        unchanged: bool,
    ) -> Result<(), InvariantError> {
        let count = self.effects.len();
        let position = *self.positions.entry(request).or_insert(count);
        if position == count {
            self.effects.insert(request, (index, reply.clone()));
            return Ok(());
        }
        let (first, response) = &self.effects[&request];
        if !unchanged {
            return Err(InvariantError(format!("{request:?} took effect at {first} and, again, at {index}")));
        }
        let is_recent = count - position <= self.full_responses;
        // This refusal is not retained, and its text includes the age of the request.
        let was_too_old = response.as_ref().is_err_and(|refusal| refusal.code == Win32Code::ERROR_TIMEOUT);
        if response == reply || (!is_recent || was_too_old) && is_consistent(response, reply) {
            return Ok(());
        }
        Err(InvariantError(format!(
            "{request:?} was answered with {response:?} at {first} and, again, with {reply:?} at {index}"
        )))
    }
}

/// Returns true if the second response is a shortened form of the first, or says that the first has been forgotten.
fn is_consistent(first: &Response, retried: &Response) -> bool {
    match (first, retried) {
        (_, Err(refusal)) if refusal.code == Win32Code::ERROR_TIMEOUT => true,
        (Err(first), Err(retried)) => first.code == retried.code,
        (first, retried) => first == retried,
    }
}

impl Invariant for AcknowledgedWrites {
    fn name(&self) -> &'static str {
        "acknowledged_writes"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::TookEffect { index, entry, outcome, before, after } => {
                let (Some(request), Some(reply)) = (entry.request, &outcome.reply) else { return Ok(()) };
                self.record_effect(*index, request, reply, before.hive() == after.hive())
            }
            Fact::Acknowledged { node, request, reply, index } => {
                let Some((effect, response)) = self.effects.get(request) else {
                    return Err(InvariantError(format!(
                        "{} acknowledged {request:?}, which never took effect",
                        name_of(*node)
                    )));
                };
                // A late retry gets a shortened response.
                if effect > index || (response != *reply && !is_consistent(response, reply)) {
                    let node = name_of(*node);
                    return Err(InvariantError(format!(
                        "{node} at {index} acknowledged {request:?} with {reply:?}; it took effect at {effect} with {response:?}"
                    )));
                }
                self.acknowledged.insert(*effect, *request);
                Ok(())
            }
            Fact::HasState { node, state, .. } => {
                let image = state.to_image();
                let remembered = self.acknowledged.range(..=state.index()).rev().take(self.full_responses / 8);
                for (index, request) in remembered {
                    let retained = image.replies.get(request).cloned().map(|response| response.map_err(Refusal::from));
                    if retained.as_ref() != self.effects.get(request).map(|(_, response)| response) {
                        let (node, at) = (name_of(*node), state.index());
                        return Err(InvariantError(format!(
                            "{node} at {at} does not remember {request:?}, acknowledged at {index}"
                        )));
                    }
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

//! No acknowledged write is lost: what was answered took effect at an index, with that answer, and every state from that index on
//! remembers it. Made again, a request changes nothing, however late: who remembers it answers again, in brief if it is old, and who does
//! not refuses it.

use super::{Invariant, name_of};
use crate::fact::{Fact, Scene};
use cluster_state::answers::AnswersKept;
use cluster_state::outcome::Reply;
use model::{Refusal, RequestId, Win32Code};
use std::collections::BTreeMap;

type Answer = Result<Reply, Refusal>;

pub(super) struct AcknowledgedWrites {
    /// How many are remembered with their whole answers.
    whole: usize,
    /// Requests that took effect: at which index, and with which answer.
    effects: BTreeMap<RequestId, (u64, Answer)>,
    /// How many had taken effect before.
    positions: BTreeMap<RequestId, usize>,
    /// Those that were acknowledged, by index.
    acknowledged: BTreeMap<u64, RequestId>,
}

impl AcknowledgedWrites {
    pub(super) fn new(kept: AnswersKept) -> AcknowledgedWrites {
        let (effects, positions, acknowledged) = Default::default();
        AcknowledgedWrites { whole: kept.whole, effects, positions, acknowledged }
    }

    fn take_effect(&mut self, index: u64, request: RequestId, reply: &Answer, unchanged: bool) -> Result<(), String> {
        let count = self.effects.len();
        let position = *self.positions.entry(request).or_insert(count);
        if position == count {
            self.effects.insert(request, (index, reply.clone()));
            return Ok(());
        }
        let (first, answer) = &self.effects[&request];
        if !unchanged {
            return Err(format!("{request:?} took effect at {first} and, again, at {index}"));
        }
        let is_recent = count - position <= self.whole;
        // Such an answer is not remembered, and says how long ago the request was made.
        let was_too_old = answer.as_ref().is_err_and(|refusal| refusal.code == Win32Code::ERROR_TIMEOUT);
        if answer == reply || (!is_recent || was_too_old) && agree(answer, reply) {
            return Ok(());
        }
        Err(format!("{request:?} was answered with {answer:?} at {first} and, again, with {reply:?} at {index}"))
    }
}

/// The second answer is in brief, or says that the first is forgotten.
fn agree(first: &Answer, again: &Answer) -> bool {
    match (first, again) {
        (_, Err(refusal)) if refusal.code == Win32Code::ERROR_TIMEOUT => true,
        (Err(first), Err(again)) => first.code == again.code,
        (first, again) => first == again,
    }
}

impl Invariant for AcknowledgedWrites {
    fn name(&self) -> &'static str {
        "acknowledged_writes"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), String> {
        match fact {
            Fact::TookEffect { index, entry, outcome, before, after } => {
                let (Some(request), Some(reply)) = (entry.request, &outcome.reply) else { return Ok(()) };
                self.take_effect(*index, request, reply, before.hive() == after.hive())
            }
            Fact::Acknowledged { node, request, reply, index } => {
                let Some((effect, answer)) = self.effects.get(request) else {
                    return Err(format!("{} acknowledged {request:?}, which never took effect", name_of(*node)));
                };
                // Who asked again late is told in brief.
                if effect > index || (answer != *reply && !agree(answer, reply)) {
                    let node = name_of(*node);
                    return Err(format!(
                        "{node} at {index} acknowledged {request:?} with {reply:?}; it took effect at {effect} with {answer:?}"
                    ));
                }
                self.acknowledged.insert(*effect, *request);
                Ok(())
            }
            Fact::HasState { node, state, .. } => {
                let image = state.to_image();
                let remembered = self.acknowledged.range(..=state.index()).rev().take(self.whole / 8);
                for (index, request) in remembered {
                    let kept = image.answers.get(request).cloned().map(|answer| answer.map_err(Refusal::from));
                    if kept.as_ref() != self.effects.get(request).map(|(_, answer)| answer) {
                        let (node, at) = (name_of(*node), state.index());
                        return Err(format!("{node} at {at} does not remember {request:?}, acknowledged at {index}"));
                    }
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

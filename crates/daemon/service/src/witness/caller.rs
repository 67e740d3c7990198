//! Makes the calls to witnesses that the log asks for, and brings the answers to the event loop, which waits for none of them.

use super::Witnesses;
use super::confirm::confirm;
use crate::api::Router;
use cluster_state::State;
use consensus::io::{WitnessAnswer, WitnessCall, WitnessStep};
use model::{NodeId, VoterId};
use node::Input;
use peer_proto::peer::FindWitnessRequest;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use witness::{AnyPlace, PlaceError, perform};

#[derive(Clone)]
pub struct WitnessCaller {
    me: NodeId,
    witnesses: Witnesses,
    router: Router,
    /// What was logged last about each witness that fails.
    problems: Arc<Mutex<BTreeMap<VoterId, String>>>,
}

impl WitnessCaller {
    pub fn new(me: NodeId, witnesses: Witnesses, router: Router) -> WitnessCaller {
        WitnessCaller { me, witnesses, router, problems: Arc::default() }
    }

    /// The log has one call under way for each witness, so a place that hangs holds one thread and delays no other witness.
    pub fn ask(&self, call: WitnessCall, state: &State) {
        let Some(place) = self.witnesses.place(state, call.witness) else { return };
        let caller = self.clone();
        crate::disk::spawn("witness", move || {
            let answer = place.and_then(|place| caller.perform(place, call));
            caller.log(call.witness, &answer);
            let answer = answer.unwrap_or(WitnessAnswer::NoAnswer);
            tracing::debug!(step = ?call.step, ?answer, "asked the witness");
            caller.router.events.input(Input::Witness { witness: call.witness, answer });
        });
    }

    fn perform(&self, mut place: AnyPlace, call: WitnessCall) -> Result<WitnessAnswer, PlaceError> {
        let answer = perform(&mut place, call.step)?;
        if call.step == WitnessStep::Find && answer != WitnessAnswer::Missing {
            let asked = FindWitnessRequest { number: call.witness.storage, resource: String::new() };
            self.witnesses.runtime.block_on(confirm(&self.router, self.me, &asked))?;
        }
        Ok(answer)
    }

    fn log(&self, witness: VoterId, answer: &Result<WitnessAnswer, PlaceError>) {
        let mut problems = self.problems.lock().unwrap_or_else(PoisonError::into_inner);
        match answer {
            Ok(WitnessAnswer::Missing) => {}
            Ok(_) if problems.remove(&witness).is_some() => tracing::info!("the witness answers again"),
            Ok(_) => {}
            Err(error) => {
                let problem = error.to_string();
                if problems.insert(witness, problem.clone()).as_ref() != Some(&problem) {
                    tracing::warn!("the witness does not answer: {problem}");
                }
            }
        }
    }
}

//! States at the same index are equal, whether a node applied entries, loaded its disk or installed a snapshot.

use super::{Invariant, InvariantError, name_of};
use crate::fact::{Fact, Scene};
use cluster_state::State;

pub(super) struct EqualStates;

impl Invariant for EqualStates {
    fn name(&self) -> &'static str {
        "equal_states"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        let Fact::HasState { node, state, expected: Some(expected), whole } = fact else { return Ok(()) };
        let encoded = |state: &State| store_proto::snapshot::encode_snapshot(&state.to_image());
        let equal = state == expected && (!whole || encoded(state) == encoded(expected));
        if equal {
            return Ok(());
        }
        let difference = first_difference(&format!("{state:?}"), &format!("{expected:?}"));
        Err(InvariantError(format!(
            "{} has another state at {} than the history gives: {difference}",
            name_of(*node),
            state.index()
        )))
    }
}

/// Returns excerpts of both texts around their first difference.
fn first_difference(actual: &str, expected: &str) -> String {
    let same = actual.chars().zip(expected.chars()).take_while(|(a, b)| a == b).count();
    let around = |text: &str| text.chars().skip(same.saturating_sub(300)).take(400).collect::<String>();
    format!("it has ...{}..., and should have ...{}...", around(actual), around(expected))
}

//! A share or bucket is tried before it becomes the witness, because the witness before it is given up in the same step.

use super::Witnesses;
use super::confirm::confirm;
use crate::api::ClientApi;
use cluster_state::State;
use cluster_state::view::WitnessPlace;
use consensus::io::Record;
use model::{Refusal, ResourceId, Win32Code, fold};
use peer_proto::peer::FindWitnessRequest;
use resource_types::{CLOUD_WITNESS, FILE_SHARE_WITNESS, SHARE_PATH};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use witness::{AnyPlace, Place, PlaceError};

/// Other nodes learn of the resource, and get the key to its secret, a moment later.
const RETRY_TIME: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// `None` for a resource that is no share or bucket. A disk is tried when it comes online.
pub(super) fn trial_place(
    witnesses: &Witnesses,
    state: &State,
    resource: ResourceId,
    number: u32,
) -> Option<Result<AnyPlace, PlaceError>> {
    let type_name = &state.config().resources.get(&resource)?.type_name;
    if fold::equals(type_name, CLOUD_WITNESS) {
        return Some(witnesses.open(state, Some(WitnessPlace::Cloud(resource)), number));
    }
    let path = state.private_sz(resource, SHARE_PATH).filter(|_| fold::equals(type_name, FILE_SHARE_WITNESS))?;
    path.starts_with('/').then(|| witnesses.open(state, Some(WitnessPlace::Directory(&path)), number))
}

impl ClientApi {
    /// Writes a record that never votes, and has the other nodes read it. What is wrong with the resource itself is left to the state to refuse.
    pub async fn try_witness(&self, resource: &str) -> Result<(), Refusal> {
        let published = self.router.read().await?;
        let state = &published.state;
        let is_new = |id: &ResourceId| state.config().cluster.witness.is_none_or(|witness| witness.resource != *id);
        let Some(id) = state.resolve_resource(resource).ok().filter(is_new) else { return Ok(()) };
        // The numbers of witnesses that vote have a place in their upper half.
        let number = u32::from(uuid::Uuid::new_v4().as_u128() as u16);
        let Some(place) = trial_place(&self.witnesses, state, id, number) else { return Ok(()) };
        let asked = FindWitnessRequest { number, resource: id.to_string() };
        self.try_place(place, &asked).await.map_err(|error| {
            let message = format!("The new witness does not work, so the votes stay as they are: {error}");
            Refusal::new(Win32Code::ERROR_QUORUM_RESOURCE_ONLINE_FAILED, message).next("quorate quorum set --help")
        })
    }

    async fn try_place(
        &self,
        place: Result<AnyPlace, PlaceError>,
        asked: &FindWitnessRequest,
    ) -> Result<(), PlaceError> {
        let mut place = place?;
        let create = move || {
            place.check_exclusive_create()?;
            place.write(1, Record::default(), Record::default())
        };
        self.witnesses.call(asked.number, create).await?;
        let until = Instant::now() + RETRY_TIME;
        loop {
            match confirm(&self.router, self.me(), asked).await {
                Err(_) if Instant::now() < until => sleep(RETRY_PAUSE).await,
                confirmed => return confirmed,
            }
        }
    }
}

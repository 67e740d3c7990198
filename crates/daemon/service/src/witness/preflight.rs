//! Tests a share or bucket before it becomes the witness, because the previous witness is given up in the same step.

use super::WitnessStores;
use super::confirm::confirm;
use crate::router::Router;
use cluster_state::State;
use cluster_state::view::WitnessLocation;
use consensus::io::Record;
use model::{NodeId, Refusal, ResourceId, Win32Code, fold};
use peer_proto::peer::FindWitnessRequest;
use resource_schema::{CLOUD_WITNESS, FILE_SHARE_WITNESS, SHARE_PATH};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use witness::{AnyWitnessStore, WitnessStoreError};

/// How long to retry the confirmation: other nodes learn of the resource, and get the key to its secret, slightly
/// later.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Opens the store of a candidate witness. Returns `None` unless the resource is a share or bucket; a disk is tested
/// when it comes online.
pub(super) fn open_candidate(
    witnesses: &WitnessStores,
    state: &State,
    resource: ResourceId,
    number: u32,
) -> Option<Result<AnyWitnessStore, WitnessStoreError>> {
    let type_name = &state.config().resources.get(&resource)?.type_name;
    if fold::equals(type_name, CLOUD_WITNESS) {
        return Some(witnesses.open(state, Some(WitnessLocation::Cloud(resource)), number));
    }
    let path = state.private_sz(resource, SHARE_PATH).filter(|_| fold::equals(type_name, FILE_SHARE_WITNESS))?;
    path.starts_with('/').then(|| witnesses.open(state, Some(WitnessLocation::Directory(&path)), number))
}

/// Writes a record that never votes and has the other nodes read it. Errors in the resource itself are left for the
/// state machine to refuse.
pub async fn try_witness(
    witnesses: &WitnessStores,
    router: &Router,
    me: NodeId,
    resource: &str,
) -> Result<(), Refusal> {
    let published = router.read().await?;
    let state = &published.state;
    let is_new = |id: &ResourceId| state.config().cluster.witness.is_none_or(|witness| witness.resource != *id);
    let Some(id) = state.resolve_resource(resource).ok().filter(is_new) else { return Ok(()) };
    // Use only the lower half: the numbers of voting witnesses have their location in the upper half.
    let number = u32::from(uuid::Uuid::new_v4().as_u128() as u16);
    let Some(store) = open_candidate(witnesses, state, id, number) else { return Ok(()) };
    let request = FindWitnessRequest { number, resource: id.to_string() };
    try_store(witnesses, router, me, store, &request).await.map_err(|error| {
        let message = format!("The new witness does not work, so the votes stay as they are: {error}");
        Refusal::new(Win32Code::ERROR_QUORUM_RESOURCE_ONLINE_FAILED, message).next("quorate quorum set --help")
    })
}

async fn try_store(
    witnesses: &WitnessStores,
    router: &Router,
    me: NodeId,
    store: Result<AnyWitnessStore, WitnessStoreError>,
    request: &FindWitnessRequest,
) -> Result<(), WitnessStoreError> {
    let mut store = store?;
    let create = move || {
        store.check_deserves_vote()?;
        store.write(1, Record::default(), Record::default())
    };
    witnesses.call(request.number, create).await?;
    let until = Instant::now() + CONFIRM_TIMEOUT;
    loop {
        match confirm(router, me, request).await {
            Err(_) if Instant::now() < until => sleep(RETRY_DELAY).await,
            confirmed => return confirmed,
        }
    }
}

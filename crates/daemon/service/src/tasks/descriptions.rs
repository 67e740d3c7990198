//! Forwards the resource host's descriptions of online resources (status text and facts) to the cluster state.

use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::{Description, MemberCommand};
use host_proto::host::Described;
use model::level::Feature;
use model::release::STOP_FAILED;
use model::{Attempt, ResourceId, ResourceState};
use proto::DecodeError;
use proto::command::value_from_wire;
use proto::error::{decode_all, decode_guid, required};
use resource_schema::data_in_use::DATA_IN_USE;
use resource_schema::storage_in_use::KEEP_STATUS;
use resource_schema::types::scheduled_task::FIRST_TIME_ZONE;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// Retry delay after a description could not be submitted.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Latest unsubmitted description of each resource.
type PendingDescriptions = BTreeMap<ResourceId, Description>;

/// Submits descriptions to the cluster until the service exits.
pub async fn submit(api: ClientApi, mut update: mpsc::UnboundedReceiver<Described>) {
    let mut latest = api.router.latest.clone();
    let (mut pending, mut early) = (PendingDescriptions::new(), PendingDescriptions::new());
    loop {
        tokio::select! {
            next = update.recv() => match next {
                Some(next) => add(&mut pending, next),
                None => return,
            },
            is_running = latest.changed(), if !pending.is_empty() || !early.is_empty() => {
                if !is_running { return }
            }
        }
        while let Ok(next) = update.try_recv() {
            add(&mut pending, next);
        }
        hold_early(&mut pending, &mut early, &latest.get().state);
        let mut ready = take_ready(&mut pending, &latest.get().state).into_iter();
        for update in ready.by_ref() {
            let (node, incarnation, description) = (api.me(), api.incarnation, update.clone());
            let command = MemberCommand::Described { node, incarnation, description };
            if api.router.submit(command).await.is_err() {
                pending.insert(update.resource, update);
                sleep(RETRY_DELAY).await;
                break;
            }
        }
        pending.extend(ready.map(|update| (update.resource, update)));
    }
}

fn add(pending: &mut PendingDescriptions, update: Described) {
    match decode(update) {
        Ok(update) => {
            let before = pending.remove(&update.resource);
            pending.insert(update.resource, merge(before, update));
        }
        Err(error) => tracing::error!(%error, "a resource description from the resource host cannot be decoded"),
    }
}

/// The previous level ignores the time zone of a task and the data of a resource, so the raise of the level submits them
/// again. Otherwise the next owner would record its own.
fn hold_early(pending: &mut PendingDescriptions, early: &mut PendingDescriptions, state: &State) {
    if state.version().supports(Feature::TaskZones) {
        for (id, held) in std::mem::take(early) {
            let newer = pending.remove(&id).unwrap_or_else(|| held.clone());
            pending.insert(id, merge(Some(held), newer));
        }
        return;
    }
    for (id, update) in pending {
        if let Some(property) =
            update.properties.iter().find(|(name, _)| [FIRST_TIME_ZONE, DATA_IN_USE.name].contains(&&**name))
        {
            let (text, properties) = (String::new(), vec![property.clone()]);
            early.insert(*id, Description { text, code: KEEP_STATUS, properties, ..*update });
        }
    }
}

fn decode(update: Described) -> Result<Description, DecodeError> {
    let facts = decode_all(update.properties, |property| {
        Ok((property.name, value_from_wire(required(property.value, "described.properties")?)?))
    });
    Ok(Description {
        resource: ResourceId(decode_guid(&update.resource, "described.resource")?),
        attempt: Attempt(update.attempt),
        text: update.text,
        code: update.code,
        properties: facts?,
    })
}

/// Returns the newer description, plus the facts that only the previous one of the same attempt has.
fn merge(before: Option<Description>, mut update: Description) -> Description {
    let known = before.filter(|before| before.attempt == update.attempt).map(|before| before.properties);
    for (name, value) in known.into_iter().flatten() {
        if !update.properties.iter().any(|(other, _)| *other == name) {
            update.properties.push((name, value));
        }
    }
    update
}

/// Removes and returns the descriptions of resources that the cluster knows to be online, or that cannot be stopped.
/// Earlier ones are held back, because the `online` report would overwrite them. Those of finished attempts are dropped.
fn take_ready(pending: &mut PendingDescriptions, state: &State) -> Vec<Description> {
    let mut ready = Vec::new();
    pending.retain(|id, update| {
        let Some(runtime) = state.resource_runtime(*id).filter(|it| it.attempt == update.attempt) else {
            return false;
        };
        let is_stop_failure = update.code == STOP_FAILED.number();
        let is_ready = match runtime.state {
            // It has no text to be overwritten, and the start may be waiting for it.
            ResourceState::OnlinePending if update.code == KEEP_STATUS => true,
            ResourceState::OnlinePending => return true,
            // The report of the failure is still on its way.
            ResourceState::Online if is_stop_failure => return true,
            ResourceState::Online => true,
            _ => is_stop_failure && runtime.may_be_running,
        };
        ready.extend(is_ready.then(|| update.clone()));
        false
    });
    ready
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Guid, Value};

    #[test]
    fn merge_keeps_unsubmitted_facts_of_the_same_attempt() {
        let update = |attempt, text: &str, facts: &[(&str, u32)]| Description {
            resource: ResourceId(Guid([1; 16])),
            attempt: Attempt(attempt),
            text: text.into(),
            code: 0,
            properties: facts.iter().map(|(name, number)| ((*name).to_owned(), Value::Dword(*number))).collect(),
        };
        let first = update(1, "first", &[("A", 1), ("B", 1)]);
        assert_eq!(
            merge(Some(first.clone()), update(1, "then", &[("B", 2)])),
            update(1, "then", &[("B", 2), ("A", 1)])
        );
        assert_eq!(merge(Some(first), update(2, "other", &[])), update(2, "other", &[]));
    }
}

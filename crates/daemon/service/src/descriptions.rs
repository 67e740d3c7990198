//! What the resource host reports of online resources, on its way into the state of the cluster.

use crate::api::ClientApi;
use crate::peers::fresh_request_id;
use cluster_state::State;
use cluster_state::command::{Description, MemberCommand};
use host_proto::host::Described;
use model::{Attempt, ResourceId, ResourceState, Version};
use proto::DecodeError;
use proto::command::value_from_wire;
use proto::error::{decode_all, decode_guid, required};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// After no node has taken one.
const TRY_AGAIN: Duration = Duration::from_secs(1);

/// The sending end, for what reads the host's messages.
#[derive(Clone)]
pub struct Descriptions(mpsc::UnboundedSender<Described>);

/// One for each resource, the latest.
type Waiting = BTreeMap<ResourceId, Description>;

impl Descriptions {
    pub fn channel() -> (Descriptions, mpsc::UnboundedReceiver<Described>) {
        let (sender, said) = mpsc::unbounded_channel();
        (Descriptions(sender), said)
    }

    pub fn take(&self, said: Described) {
        // The service is stopping.
        drop(self.0.send(said));
    }
}

/// As long as the service runs.
pub async fn tell(api: ClientApi, mut said: mpsc::UnboundedReceiver<Described>) {
    let mut latest = api.router.latest.clone();
    let mut waiting = Waiting::new();
    loop {
        tokio::select! {
            next = said.recv() => match next {
                Some(next) => add(&mut waiting, next),
                None => return,
            },
            goes_on = latest.changed(), if !waiting.is_empty() => if !goes_on { return },
        }
        while let Ok(next) = said.try_recv() {
            add(&mut waiting, next);
        }
        let mut ready = take_ready(&mut waiting, &latest.get().state).into_iter();
        for said in ready.by_ref() {
            let (node, incarnation, description) = (api.me(), api.incarnation, said.clone());
            let told = MemberCommand::Described { node, incarnation, description };
            if api.router.execute(fresh_request_id().into(), told.into()).await.is_err() {
                waiting.insert(said.resource, said);
                sleep(TRY_AGAIN).await;
                break;
            }
        }
        waiting.extend(ready.map(|said| (said.resource, said)));
    }
}

fn add(waiting: &mut Waiting, said: Described) {
    match read(said) {
        Ok(said) => {
            let before = waiting.remove(&said.resource);
            waiting.insert(said.resource, after(before, said));
        }
        Err(error) => tracing::error!(%error, "what the resource host says of a resource cannot be read"),
    }
}

fn read(said: Described) -> Result<Description, DecodeError> {
    let facts = decode_all(said.properties, |property| {
        Ok((property.name, value_from_wire(required(property.value, "described.properties")?)?))
    });
    Ok(Description {
        resource: ResourceId(decode_guid(&said.resource, "described.resource")?),
        attempt: Attempt(said.attempt),
        text: said.text,
        code: said.code,
        facts: facts?,
    })
}

/// The later one, with what only the earlier one of the same attempt has told.
fn after(before: Option<Description>, mut said: Description) -> Description {
    let known = before.filter(|before| before.attempt == said.attempt).map(|before| before.facts);
    for (name, value) in known.into_iter().flatten() {
        if !said.facts.iter().any(|(other, _)| *other == name) {
            said.facts.push((name, value));
        }
    }
    said
}

/// Those whose resources the cluster knows to be online. What comes with `online` itself would replace others. Those that are over are dropped.
fn take_ready(waiting: &mut Waiting, state: &State) -> Vec<Description> {
    let mut ready = Vec::new();
    let is_new = |attempt: Attempt, said: &Description| attempt == said.attempt && state.version() >= Version::SECOND;
    waiting.retain(|id, said| match state.resource_runtime(*id) {
        Some(runtime) if is_new(runtime.attempt, said) && runtime.state == ResourceState::OnlinePending => true,
        Some(runtime) if is_new(runtime.attempt, said) && runtime.state == ResourceState::Online => {
            ready.push(said.clone());
            false
        }
        _ => false,
    });
    ready
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Guid, Value};

    #[test]
    fn what_was_not_told_yet_is_told_with_what_is_new() {
        let said = |attempt, text: &str, facts: &[(&str, u32)]| Description {
            resource: ResourceId(Guid([1; 16])),
            attempt: Attempt(attempt),
            text: text.into(),
            code: 0,
            facts: facts.iter().map(|(name, number)| ((*name).to_owned(), Value::Dword(*number))).collect(),
        };
        let first = said(1, "first", &[("A", 1), ("B", 1)]);
        assert_eq!(after(Some(first.clone()), said(1, "then", &[("B", 2)])), said(1, "then", &[("B", 2), ("A", 1)]));
        assert_eq!(after(Some(first), said(2, "other", &[])), said(2, "other", &[]));
    }
}

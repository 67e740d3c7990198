//! Disks replicated by DRBD: tracks which replica is authoritative while the replicas may differ.

use crate::database::registry::if_exists;
use crate::request::new_guid;
use crate::{BatchStep, Client, ResourceView, Value};
use model::{Refusal, Win32Code, fold};

const TYPE: &str = "DRBD";
const DRBD_RESOURCE: &str = "DrbdResource";
/// Database key with one value per DRBD resource that has an authoritative replica.
const KEY: &str = "DRBD";

/// The only DRBD replica that has every write. If none is recorded, all replicas are up to date.
#[derive(Clone, PartialEq, Debug)]
pub struct CurrentCopy {
    /// Name of the node that holds the replica.
    pub node: String,
    stored: Value,
}

impl Client {
    /// Returns the cluster resource that uses this DRBD resource.
    pub async fn replicated_disk(&self, drbd_resource: &str) -> Result<ResourceView, Refusal> {
        for resource in self.resources().await?.into_iter().filter(|known| fold::equals(&known.type_name, TYPE)) {
            let value = self.value(&format!("Resources\\{}\\Parameters", resource.id), DRBD_RESOURCE).await;
            if matches!(value, Ok(Value::Sz(name)) if name.trim() == drbd_resource) {
                return Ok(resource);
            }
        }
        let message = format!("No cluster resource has the DRBD resource {drbd_resource} as its {DRBD_RESOURCE}");
        Err(Refusal::new(Win32Code::ERROR_RESOURCE_NOT_FOUND, message).next("quorate resource list"))
    }

    /// Returns the authoritative replica, or `None` if all replicas are up to date.
    pub async fn current_copy(&self, drbd_resource: &str) -> Result<Option<CurrentCopy>, Refusal> {
        let Some(stored) = if_exists(self.value(KEY, drbd_resource).await)? else { return Ok(None) };
        let node = match &stored {
            Value::MultiSz(fields) => fields.first().cloned().unwrap_or_default(),
            _ => String::new(),
        };
        Ok(Some(CurrentCopy { node, stored }))
    }

    /// Marks the replica on `node` as the only up-to-date one. Fails with
    /// ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED if `known` differs from the stored record.
    pub async fn set_current_copy(
        &self,
        drbd_resource: &str,
        known: Option<&CurrentCopy>,
        node: &str,
    ) -> Result<(), Refusal> {
        // The GUID makes each record unique, so a caller that clears an older record cannot clear this one.
        let value = Value::MultiSz(vec![node.to_owned(), new_guid().to_string()]);
        let set = BatchStep::SetValue { name: drbd_resource.to_owned(), value };
        self.batch("", vec![BatchStep::CreateKey { path: KEY.into() }, unchanged(drbd_resource, known), set]).await
    }

    /// Marks all replicas as up to date again. Fails like [`Client::set_current_copy`].
    pub async fn forget_current_copy(&self, drbd_resource: &str, known: &CurrentCopy) -> Result<(), Refusal> {
        let delete = BatchStep::DeleteValue { name: drbd_resource.to_owned() };
        let steps = vec![BatchStep::CreateKey { path: KEY.into() }, unchanged(drbd_resource, Some(known)), delete];
        self.batch("", steps).await
    }
}

fn unchanged(drbd_resource: &str, known: Option<&CurrentCopy>) -> BatchStep {
    let name = drbd_resource.to_owned();
    match known {
        Some(known) => BatchStep::ValueEquals { name, value: known.stored.clone() },
        None => BatchStep::ValueNotExists { name },
    }
}

//! Disks that DRBD keeps equal on several nodes: which copy counts while the copies may differ.

use crate::request::new_guid;
use crate::{BatchStep, Client, ResourceView, Value};
use model::{Refusal, Win32Code, fold};

const TYPE: &str = "DRBD";
const DRBD_RESOURCE: &str = "DrbdResource";
/// The key with a value for each resource of DRBD that has a current copy.
const KEY: &str = "DRBD";

/// The only copy that has every write. When there is none, all of them have.
#[derive(Clone, PartialEq, Debug)]
pub struct CurrentCopy {
    /// The name of its node.
    pub node: String,
    stored: Value,
}

impl Client {
    /// The resource of the cluster that uses this resource of DRBD.
    pub async fn replicated_disk(&self, drbd_resource: &str) -> Result<ResourceView, Refusal> {
        for resource in self.resources().await?.into_iter().filter(|known| fold::equals(&known.type_name, TYPE)) {
            let value = self.value(&format!("Resources\\{}\\Parameters", resource.id), DRBD_RESOURCE).await;
            if matches!(value, Ok(Value::Sz(name)) if name.trim() == drbd_resource) {
                return Ok(resource);
            }
        }
        let message = format!("No resource of the cluster has {drbd_resource} of DRBD as its {DRBD_RESOURCE}");
        Err(Refusal::new(Win32Code::ERROR_RESOURCE_NOT_FOUND, message).next("quorate resource list"))
    }

    pub async fn current_copy(&self, drbd_resource: &str) -> Result<Option<CurrentCopy>, Refusal> {
        match self.value(KEY, drbd_resource).await {
            Ok(stored) => {
                let node = match &stored {
                    Value::MultiSz(fields) => fields.first().cloned().unwrap_or_default(),
                    _ => String::new(),
                };
                Ok(Some(CurrentCopy { node, stored }))
            }
            Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => Ok(None),
            Err(refusal) => Err(refusal),
        }
    }

    /// From now on only the copy of this node counts. Refused with ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED when `known` is not what is stored.
    pub async fn set_current_copy(
        &self,
        drbd_resource: &str,
        known: Option<&CurrentCopy>,
        node: &str,
    ) -> Result<(), Refusal> {
        // Never the same twice: whoever wants to forget an earlier one does not forget this one.
        let value = Value::MultiSz(vec![node.to_owned(), new_guid().to_string()]);
        let set = BatchStep::SetValue { name: drbd_resource.to_owned(), value };
        self.batch("", vec![BatchStep::CreateKey { path: KEY.into() }, unchanged(drbd_resource, known), set]).await
    }

    /// All copies count again. Refused as [`Client::set_current_copy`] is.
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

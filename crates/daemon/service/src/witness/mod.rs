//! The witness of the cluster: where its record lies. A call there may take for ever, so each has a thread of its own.

mod caller;
mod confirm;
mod trial;

pub use caller::WitnessCaller;

use crate::vault::Vault;
use ::disk::AskedBlocks;
use cluster_state::State;
use cluster_state::view::WitnessPlace;
use model::{Guid, ResourceId, VoterId};
use resource_host::disk_command;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use witness::{AnyPlace, Bucket, Cloud, FileShare, PlaceError, Provider, Secret, SharedDisk};

/// Of a call that somebody waits for: a few requests of a second each.
const CALL_TIMEOUT: Duration = Duration::from_secs(8);

/// As WSFC names one.
const CONTAINER: &str = "msft-cloud-witness";
const REGION: &str = "us-east-1";

/// Finds places, with what opens them.
#[derive(Clone)]
pub struct Witnesses {
    vault: Arc<Vault>,
    runtime: Handle,
    /// The bucket that was used last keeps its connection.
    cloud: Arc<Mutex<Option<(Bucket, u32, Cloud)>>>,
    /// The numbers of the witnesses at which a call of [`Witnesses::call`] has timed out and not returned yet.
    hanging: Arc<Mutex<BTreeSet<u32>>>,
}

impl Witnesses {
    /// `runtime` does what goes over the network.
    pub fn new(vault: Arc<Vault>, runtime: Handle) -> Witnesses {
        Witnesses { vault, runtime, cloud: Arc::default(), hanging: Arc::default() }
    }

    pub fn vault(&self) -> &Vault {
        &self.vault
    }

    /// `None` for a voter that is no witness.
    pub fn place(&self, state: &State, witness: VoterId) -> Option<Result<AnyPlace, PlaceError>> {
        let place = state.witness_place(witness.witness_place()?);
        Some(self.open(state, place, witness.storage))
    }

    fn open(&self, state: &State, place: Option<WitnessPlace<'_>>, number: u32) -> Result<AnyPlace, PlaceError> {
        let cluster = state.config().cluster.instance;
        match place {
            Some(WitnessPlace::Directory(share)) => Ok(AnyPlace::FileShare(FileShare::new(share, cluster, number))),
            Some(WitnessPlace::Cloud(resource)) => {
                self.cloud(self.bucket(state, resource)?, number, cluster).map(AnyPlace::Cloud)
            }
            Some(WitnessPlace::Disk(disk)) => {
                let blocks = Arc::new(AskedBlocks { disk: disk.to_owned(), command: disk_command });
                let owner = state.config().cluster.cluster_group.map_or_else(String::new, |group| group.to_string());
                Ok(AnyPlace::Disk(SharedDisk::new(blocks, &owner, cluster, number)))
            }
            None => Err(PlaceError::new("this node does not know its place yet")),
        }
    }

    /// Does blocking `work` at the witness of this number, with a timeout. A share that hangs gets no further threads.
    pub async fn call<T: Send + 'static>(
        &self,
        number: u32,
        work: impl FnOnce() -> Result<T, PlaceError> + Send + 'static,
    ) -> Result<T, PlaceError> {
        let timed_out = || PlaceError::new(format!("there is no answer within {} s", CALL_TIMEOUT.as_secs()));
        if self.hanging.lock().unwrap_or_else(PoisonError::into_inner).contains(&number) {
            return Err(timed_out());
        }
        let (sender, mut answer) = oneshot::channel();
        crate::disk::spawn("witness", move || drop(sender.send(work())));
        if let Ok(Ok(answer)) = tokio::time::timeout(CALL_TIMEOUT, &mut answer).await {
            return answer;
        }
        let hanging = Arc::clone(&self.hanging);
        hanging.lock().unwrap_or_else(PoisonError::into_inner).insert(number);
        self.runtime.spawn(async move {
            drop(answer.await);
            hanging.lock().unwrap_or_else(PoisonError::into_inner).remove(&number);
        });
        Err(timed_out())
    }

    fn cloud(&self, bucket: Bucket, number: u32, cluster: Guid) -> Result<Cloud, PlaceError> {
        let mut known = self.cloud.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((.., cloud)) = known.as_ref().filter(|(of, for_whom, _)| (of, for_whom) == (&bucket, &number)) {
            return Ok(cloud.clone());
        }
        let cloud = Cloud::new(&bucket, cluster, number, self.runtime.clone())?;
        *known = Some((bucket, number, cloud.clone()));
        Ok(cloud)
    }

    fn bucket(&self, state: &State, resource: ResourceId) -> Result<Bucket, PlaceError> {
        let text = |name: &str, usual: &str| {
            let text = state.private_sz(resource, name).filter(|text| !text.is_empty());
            text.unwrap_or_else(|| usual.to_owned())
        };
        let secret = |name: &str| {
            let opened = self.vault.open_text(state, resource, &text(name, ""));
            opened.map_err(|refusal| PlaceError::new(format!("its {name} cannot be read: {}", refusal.message)))
        };
        let token = secret("PrimaryToken")?;
        let secret = if token.is_empty() { Secret::Key(secret("PrimaryKey")?) } else { Secret::Token(token) };
        let is_s3 = model::fold::equals(&text("Provider", ""), "S3");
        Ok(Bucket {
            provider: if is_s3 { Provider::S3 } else { Provider::Azure },
            account: text("AccountName", ""),
            name: text("ContainerName", CONTAINER),
            endpoint: text("EndpointInfo", ""),
            region: text("Region", REGION),
            secret,
        })
    }
}

/// What people call the place.
pub fn place_in_words(state: &State, place: u16) -> String {
    match state.witness_place(place) {
        Some(WitnessPlace::Directory(place) | WitnessPlace::Disk(place)) => place.to_owned(),
        Some(WitnessPlace::Cloud(resource)) => {
            let text = |name: &str| state.private_sz(resource, name).unwrap_or_default();
            let (account, mut name) = (text("AccountName"), text("ContainerName"));
            if name.is_empty() {
                CONTAINER.clone_into(&mut name);
            }
            match model::fold::equals(&text("Provider"), "S3") {
                true => format!("s3://{name}"),
                false => format!("az://{account}/{name}"),
            }
        }
        None => String::new(),
    }
}

//! Access to the cluster's witness: opens the file share, bucket or disk that stores its record. A call to it may hang
//! indefinitely, so each runs on its own thread.

mod caller;
mod confirm;
pub(crate) mod preflight;
pub(crate) mod versions;

pub use caller::WitnessCaller;

use crate::vault::Vault;
use block_device::SubprocessBlocks;
use cluster_state::State;
use cluster_state::view::WitnessLocation;
use model::{Guid, ResourceId, VoterId};
use resource_host::disk_command;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use witness::{
    AnyWitnessStore, Bucket, Cloud, FileShare, Provider, Secret, SharedDisk, WitnessStore, WitnessStoreError,
};

/// Timeout for a call that someone waits for, which makes a few requests of up to a second each.
const CALL_TIMEOUT: Duration = Duration::from_secs(8);

/// In the state directory: where the bucket was last found.
pub(crate) const ADDRESSES_FILE_NAME: &str = "witness.addresses";

/// Default container name, as in WSFC.
const DEFAULT_CONTAINER: &str = "msft-cloud-witness";
const DEFAULT_REGION: &str = "us-east-1";

/// Opens witness stores, with their credentials from the vault.
#[derive(Clone)]
pub struct WitnessStores {
    vault: Arc<Vault>,
    runtime: Handle,
    /// The last used bucket, cached to keep its connection.
    cloud: Arc<Mutex<Option<(Bucket, u32, Cloud)>>>,
    /// Numbers of the witnesses for which a [`WitnessStores::call`] has timed out and not yet returned.
    hanging: Arc<Mutex<BTreeSet<u32>>>,
}

impl WitnessStores {
    /// `runtime` runs the network requests.
    pub fn new(vault: Arc<Vault>, runtime: Handle) -> WitnessStores {
        WitnessStores { vault, runtime, cloud: Arc::default(), hanging: Arc::default() }
    }

    pub fn vault(&self) -> &Vault {
        &self.vault
    }

    /// Opens the store of a witness. Returns `None` if the voter is not a witness.
    pub fn store_of(&self, state: &State, witness: VoterId) -> Option<Result<AnyWitnessStore, WitnessStoreError>> {
        let place = state.witness_location(witness.witness_place()?);
        Some(self.open(state, place, witness.storage))
    }

    /// Tries the share or bucket of a witness that has no vote now, and will need one after the loss of a node. The state
    /// of a disk is that of its resource.
    pub async fn try_idle_witness(&self, state: &State) -> Result<(), WitnessStoreError> {
        let witness = state.config().cluster.witness;
        match witness.and_then(|it| preflight::open_candidate(self, state, it.resource, 0)) {
            Some(store) => self.call(0, move || store?.check_exclusive_create()).await,
            None => Ok(()),
        }
    }

    fn open(
        &self,
        state: &State,
        place: Option<WitnessLocation<'_>>,
        number: u32,
    ) -> Result<AnyWitnessStore, WitnessStoreError> {
        let cluster = state.config().cluster.instance;
        match place {
            Some(WitnessLocation::Directory(share)) => Ok(Box::new(FileShare::new(share, cluster, number))),
            Some(WitnessLocation::Cloud(resource)) => {
                Ok(Box::new(self.cloud(self.bucket(state, resource)?, number, cluster)?))
            }
            Some(WitnessLocation::Disk(disk)) => {
                let blocks = Arc::new(SubprocessBlocks { disk: disk.to_owned(), command: disk_command });
                let owner = state.config().cluster.cluster_group.map_or_else(String::new, |group| group.to_string());
                Ok(Box::new(SharedDisk::new(blocks, &owner, cluster, number)))
            }
            None => Err(WitnessStoreError::new("this node does not know its location yet")),
        }
    }

    /// Runs blocking `work` for the witness with this number, with a timeout. No further thread is started for a
    /// witness that hangs.
    pub async fn call<T: Send + 'static>(
        &self,
        number: u32,
        work: impl FnOnce() -> Result<T, WitnessStoreError> + Send + 'static,
    ) -> Result<T, WitnessStoreError> {
        let timed_out = || WitnessStoreError::new(format!("there is no answer within {} s", CALL_TIMEOUT.as_secs()));
        if self.hanging.lock().unwrap_or_else(PoisonError::into_inner).contains(&number) {
            return Err(timed_out());
        }
        let (sender, mut response) = oneshot::channel();
        crate::runtime::log_writer::spawn_thread("witness", move || drop(sender.send(work())));
        if let Ok(Ok(response)) = tokio::time::timeout(CALL_TIMEOUT, &mut response).await {
            return response.inspect_err(|error| self.note_failure(error));
        }
        let hanging = Arc::clone(&self.hanging);
        hanging.lock().unwrap_or_else(PoisonError::into_inner).insert(number);
        self.runtime.spawn(async move {
            drop(response.await);
            hanging.lock().unwrap_or_else(PoisonError::into_inner).remove(&number);
        });
        Err(timed_out())
    }

    /// Drops the cached bucket if its server is not trusted, so that the next call reads the CA certificates again.
    fn note_failure(&self, error: &WitnessStoreError) {
        if error.to_string().contains("certificate") {
            self.cloud.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
    }

    fn cloud(&self, bucket: Bucket, number: u32, cluster: Guid) -> Result<Cloud, WitnessStoreError> {
        let mut cached = self.cloud.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((.., cloud)) = cached
            .as_ref()
            .filter(|(cached_bucket, cached_number, _)| (cached_bucket, cached_number) == (&bucket, &number))
        {
            return Ok(cloud.clone());
        }
        let cloud = Cloud::new(&bucket, cluster, number, self.runtime.clone())?;
        *cached = Some((bucket, number, cloud.clone()));
        Ok(cloud)
    }

    fn bucket(&self, state: &State, resource: ResourceId) -> Result<Bucket, WitnessStoreError> {
        let secret = |name: &str| {
            let opened =
                self.vault.decrypt_text(state, resource, &state.private_sz(resource, name).unwrap_or_default());
            opened.map_err(|refusal| WitnessStoreError::new(format!("its {name} cannot be read: {}", refusal.message)))
        };
        let token = secret("PrimaryToken")?;
        let secret = if token.is_empty() { Secret::Key(secret("PrimaryKey")?) } else { Secret::Token(token) };
        Ok(read_bucket(|name| state.private_sz(resource, name), secret))
    }

    /// Checks that this node can write to a bucket as a witness needs to.
    pub async fn try_bucket(&self, bucket: Bucket, cluster: Guid) -> Result<(), WitnessStoreError> {
        /// No witness that votes has this number.
        const NUMBER: u32 = 0;
        let runtime = self.runtime.clone();
        let check = move || Cloud::new(&bucket, cluster, NUMBER, runtime)?.check_deserves_vote();
        self.call(NUMBER, check).await
    }
}

/// Returns the bucket that the properties of a Cloud Witness name.
pub fn read_bucket(property: impl Fn(&str) -> Option<String>, secret: Secret) -> Bucket {
    let text = |name: &str, default: &str| {
        property(name).filter(|text| !text.is_empty()).unwrap_or_else(|| default.to_owned())
    };
    let is_s3 = model::fold::equals(&text("Provider", ""), "S3");
    Bucket {
        provider: if is_s3 { Provider::S3 } else { Provider::Azure },
        account: text("AccountName", ""),
        name: text("ContainerName", DEFAULT_CONTAINER),
        endpoint: text("EndpointInfo", ""),
        region: text("Region", DEFAULT_REGION),
        secret,
    }
}

/// Returns the witness's location for display: a path, a disk or a bucket URL.
pub fn describe_location(state: &State, place: u16) -> String {
    match state.witness_location(place) {
        Some(WitnessLocation::Directory(place) | WitnessLocation::Disk(place)) => place.to_owned(),
        Some(WitnessLocation::Cloud(resource)) => {
            let text = |name: &str| state.private_sz(resource, name).unwrap_or_default();
            let (account, mut name) = (text("AccountName"), text("ContainerName"));
            if name.is_empty() {
                DEFAULT_CONTAINER.clone_into(&mut name);
            }
            match model::fold::equals(&text("Provider"), "S3") {
                true => format!("s3://{name}"),
                false => format!("az://{account}/{name}"),
            }
        }
        None => String::new(),
    }
}

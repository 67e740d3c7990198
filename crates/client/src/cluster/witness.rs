//! The cluster's witness.

use crate::groups::core_resource::CoreResourceSpec;
use crate::storage::disk::{DISK, DiskPurpose};
use crate::storage::shared_volume::{check_available, move_to_group};
use crate::{Client, ResourceView};
use model::{Refusal, Win32Code, group_type};
use proto::client::{Disk, DisksReply, WitnessView};
use proto::command::Command;
use proto::command::types::ClusterCommand;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const FILE_SHARE: &str = "File Share Witness";
const CLOUD: &str = "Cloud Witness";
/// How often the votes are looked at while they change.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A bucket or container that every node reaches: private properties of a Cloud Witness.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CloudPlace {
    /// `S3`, or empty for Azure Blob Storage.
    pub provider: String,
    /// The storage account, or the id of an access key.
    pub account: String,
    pub name: String,
    /// Empty: that of the provider.
    pub endpoint: String,
    pub region: String,
}

/// What opens it.
#[derive(Clone, PartialEq, Eq)]
pub enum CloudSecret {
    Key(String),
    /// A shared access signature.
    Token(String),
}

impl CloudSecret {
    /// The property that holds it, and its text there.
    fn into_property(self) -> (&'static str, String) {
        match self {
            CloudSecret::Key(key) => ("PrimaryKey", key),
            CloudSecret::Token(token) => ("PrimaryToken", token),
        }
    }
}

impl Client {
    /// The resource, by name or id, is the witness from now on. Refused with ERROR_NOT_QUORUM_CAPABLE when it cannot be one.
    pub async fn set_witness(&self, resource: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::SetWitness { resource: resource.into() })).await
    }

    /// Only the nodes vote from now on; the resource of the witness is deleted, and a disk goes back to Available Storage.
    pub async fn remove_witness(&self, timeout: Duration) -> Result<(), Refusal> {
        let Some(old) = self.cluster().await?.witness else { return Ok(()) };
        self.set_witness("").await?;
        self.retire_witness(old, timeout).await?;
        self.wait_for_votes(timeout).await
    }

    async fn retire_witness(&self, old: WitnessView, timeout: Duration) -> Result<(), Refusal> {
        let disk = self.resource(&old.resource).await?;
        if disk.type_name != DISK {
            self.remove_core_resource(&old.resource, timeout).await;
            return Ok(());
        }
        let storage = self.available_storage().await?;
        self.change_while_offline(&disk, vec![move_to_group(&disk, storage)]).await
    }

    /// Takes a disk for the witness that is online in Available Storage, and empty. It goes to the cluster's own group. The witness before is replaced
    /// as by [`Client::remove_witness`].
    pub async fn set_disk_witness(&self, disk: &str, timeout: Duration) -> Result<(), Refusal> {
        let disk = self.resource(disk).await?;
        let old = self.cluster().await?.witness;
        if old.as_ref().is_some_and(|old| old.resource == disk.id) {
            return self.wait_for_votes(timeout).await;
        }
        let group = self.group(&disk.group_id).await?;
        // It stays there when a program has chosen another witness.
        if disk.type_name == DISK && group.group_type == group_type::CORE_CLUSTER {
            self.set_witness(&disk.id).await?;
        } else {
            check_available(&disk, &group, "the witness")?;
            self.check_disk_of(&disk, DiskPurpose::Witness).await?;
            if let Err(refusal) = self.activate_disk_witness(&disk).await {
                // As it was. If it does not come online there any more, the disk says so itself.
                drop(self.change_while_offline(&disk, vec![move_to_group(&disk, group.id)]).await);
                return Err(refusal);
            }
        }
        if let Some(old) = old {
            self.retire_witness(old, timeout).await?;
        }
        self.wait_for_votes(timeout).await
    }

    async fn activate_disk_witness(&self, disk: &ResourceView) -> Result<(), Refusal> {
        let core = self.group_of_type(group_type::CORE_CLUSTER).await?.unwrap_or_default();
        let moved = self.change_while_offline(disk, vec![move_to_group(disk, core)]).await;
        moved.map_err(|refusal| {
            let failed = format!("{} is Failed: ", disk.name);
            let why = refusal.message.strip_prefix(&failed).unwrap_or(&refusal.message).trim_end_matches('.');
            let message = format!("{} cannot be the witness: {why}", disk.name);
            Refusal::new(Win32Code::ERROR_QUORUM_RESOURCE_ONLINE_FAILED, message).next("quorate disk list")
        })?;
        self.set_witness(&disk.id).await
    }

    /// What the nodes say of it before anything is changed. The disk itself is asked when it comes online.
    pub(crate) async fn check_can_be_witness(&self, name: &str, disk: &Disk, seen: &DisksReply) -> Result<(), Refusal> {
        let nodes = self.nodes().await?;
        let sees = |node: &str| disk.paths.iter().any(|path| path.node == node);
        let has_reported = |node: &str| seen.missing.iter().all(|missing| missing.node != node);
        let without_disk = nodes.iter().map(|node| node.name.as_str()).filter(|node| has_reported(node) && !sees(node));
        let without_disk = without_disk.collect::<Vec<_>>().join(", ");
        let refuse = |code, why: String| {
            let message = format!("{name} cannot be the witness: {why}");
            Err(Refusal::new(code, message).next("quorate disk list"))
        };
        if !without_disk.is_empty() {
            return refuse(Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, format!("{without_disk} does not see it"));
        }
        match disk.file_systems.first() {
            None => Ok(()),
            Some(found) => {
                let why = format!("it has a file system ({}) on it, and nothing is overwritten", found.kind);
                refuse(Win32Code::ERROR_NOT_QUORUM_CAPABLE, why)
            }
        }
    }

    /// Makes a resource for a directory that every node reaches by this path, and takes it for the witness. Waits until the votes are as they
    /// are to be; the resource of the witness before is deleted.
    pub async fn set_file_share_witness(&self, directory: &str, timeout: Duration) -> Result<(), Refusal> {
        let cluster = self.cluster().await?;
        // A witness whose record is lost has no vote, and gets a new record here.
        if cluster.witness.is_some_and(|old| old.place == directory && (old.votes || cluster.voters % 2 == 1)) {
            return Ok(());
        }
        let properties = vec![("SharePath", directory.to_owned())];
        self.replace_witness(FILE_SHARE, directory, properties, None, timeout).await
    }

    /// The same for a bucket. The secret is encrypted by the cluster before it is stored, and so only over the socket of a service.
    pub async fn set_cloud_witness(
        &self,
        place: &CloudPlace,
        secret: CloudSecret,
        timeout: Duration,
    ) -> Result<(), Refusal> {
        let properties = vec![
            ("Provider", place.provider.clone()),
            ("AccountName", place.account.clone()),
            ("ContainerName", place.name.clone()),
            ("EndpointInfo", place.endpoint.clone()),
            ("Region", place.region.clone()),
        ];
        self.replace_witness(CLOUD, &place.name, properties, Some(secret), timeout).await
    }

    async fn replace_witness(
        &self,
        type_name: &'static str,
        location: &str,
        properties: Vec<(&'static str, String)>,
        secret: Option<CloudSecret>,
        timeout: Duration,
    ) -> Result<(), Refusal> {
        let old = self.cluster().await?.witness;
        let secrets = secret.into_iter().map(CloudSecret::into_property).collect();
        let spec = CoreResourceSpec { type_name, name: type_name.to_owned(), properties, secrets };
        let id = self.create_core_resource(spec, timeout).await.map_err(|refusal| match refusal.code {
            Win32Code::ERROR_RESOURCE_FAILED => {
                let message = format!("{location} cannot be the witness: {}", refusal.message);
                Refusal::new(Win32Code::ERROR_QUORUM_RESOURCE_ONLINE_FAILED, message)
            }
            _ => refusal,
        })?;
        if let Err(refusal) = self.set_witness(&id).await {
            self.remove_core_resource(&id, timeout).await;
            return Err(refusal);
        }
        // The old witness votes until the new one does, and needs its resource for that.
        self.wait_for_votes(timeout).await?;
        match old {
            Some(old) => self.retire_witness(old, timeout).await,
            None => Ok(()),
        }
    }

    /// Until the witness votes, where the votes of the nodes are even.
    async fn wait_for_votes(&self, timeout: Duration) -> Result<(), Refusal> {
        let deadline = Instant::now() + timeout;
        loop {
            let cluster = self.cluster().await?;
            let should_vote = cluster.witness.is_some() && cluster.voters % 2 == 0;
            if cluster.witness.is_some_and(|witness| witness.votes) == should_vote {
                return Ok(());
            }
            if Instant::now() >= deadline {
                let message = "The witness has no vote yet: its place does not answer the leader";
                return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate validate"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

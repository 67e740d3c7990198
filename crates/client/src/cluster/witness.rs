//! Quorum configuration: sets, replaces and removes the cluster's disk, file share or cloud witness.

use crate::groups::core_resource::CoreResourceSpec;
use crate::storage::disk::{DISK, DiskPurpose};
use crate::storage::shared_volume::{check_available, move_to_group};
use crate::{Client, Object, PropertyChange, PropertyScope, ResourceView};
use model::{Refusal, Value, Win32Code, group_type};
use proto::client::{Disk, DisksReply, Severity, ValidateRequest, WitnessView};
use proto::command::Command;
use proto::command::types::ClusterCommand;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const FILE_SHARE: &str = "File Share Witness";
const CLOUD: &str = "Cloud Witness";
/// Interval between checks while the votes are changing.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Location of a cloud witness: a bucket or container that every node can reach. The fields become private properties
/// of the Cloud Witness resource.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CloudPlace {
    /// `S3`, or empty for Azure Blob Storage.
    pub provider: String,
    /// The storage account, or the access key id.
    pub account: String,
    pub name: String,
    /// Endpoint of the storage service; empty for the provider's default.
    pub endpoint: String,
    pub region: String,
}

/// Credential for a cloud witness.
#[derive(Clone, PartialEq, Eq)]
pub enum CloudSecret {
    Key(String),
    /// A shared access signature.
    Token(String),
}

impl CloudSecret {
    /// Returns the name and value of the private property that stores the secret.
    fn into_property(self) -> (&'static str, String) {
        match self {
            CloudSecret::Key(key) => ("PrimaryKey", key),
            CloudSecret::Token(token) => ("PrimaryToken", token),
        }
    }
}

impl Client {
    /// Makes a resource, given by name or id, the witness. Fails with ERROR_NOT_QUORUM_CAPABLE if it cannot be one.
    pub async fn set_witness(&self, resource: &str) -> Result<(), Refusal> {
        self.execute_done(Command::Cluster(ClusterCommand::SetWitness { resource: resource.into() })).await
    }

    /// Removes the witness, so that only nodes vote. A disk returns to Available Storage; any other witness resource is
    /// deleted.
    pub async fn remove_witness(&self, timeout: Duration) -> Result<(), Refusal> {
        let Some(old) = self.cluster().await?.witness else { return Ok(()) };
        self.set_witness("").await?;
        self.retire_witness(old, timeout).await?;
        self.wait_for_votes(timeout).await
    }

    async fn retire_witness(&self, old: WitnessView, timeout: Duration) -> Result<(), Refusal> {
        let disk = self.resource(&old.resource).await?;
        if disk.type_name != DISK {
            return self.remove_core_resource(&old.resource, timeout).await.map_err(|refusal| {
                let message = format!(
                    "\"{}\" is no longer the witness, but could not be deleted: {}",
                    disk.name, refusal.message
                );
                Refusal { message, ..refusal }
            });
        }
        let storage = self.available_storage().await?;
        self.change_while_offline(&disk, vec![move_to_group(&disk, storage)]).await
    }

    /// Makes a disk the witness and moves it to the core cluster group. The disk must be empty and online in Available
    /// Storage. The previous witness is removed as by [`Client::remove_witness`].
    pub async fn set_disk_witness(&self, disk: &str, timeout: Duration) -> Result<(), Refusal> {
        let disk = self.resource(disk).await?;
        let old = self.cluster().await?.witness;
        if old.as_ref().is_some_and(|old| old.resource == disk.id) {
            return self.wait_for_votes(timeout).await;
        }
        let group = self.group(&disk.group_id).await?;
        // A former witness disk stays in the core group if a program selected another witness directly.
        if disk.type_name == DISK && group.group_type == group_type::CORE_CLUSTER {
            self.set_witness(&disk.id).await?;
        } else {
            check_available(self, &disk, &group, "the witness").await?;
            self.check_disk_of(&disk, DiskPurpose::Witness).await?;
            if let Err(refusal) = self.activate_disk_witness(&disk).await {
                // Move the disk back. If it does not come online there, its own status shows that.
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

    /// Checks what the nodes report about a disk before anything is changed. The disk itself is checked when it comes
    /// online.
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
                let why = format!("it has a file system ({}) on it, which will not be overwritten", found.kind);
                refuse(Win32Code::ERROR_NOT_QUORUM_CAPABLE, why)
            }
        }
    }

    /// Creates a File Share Witness for a directory that every node reaches at this path, and makes it the witness.
    /// Waits until the votes have been adjusted, then removes the previous witness.
    pub async fn set_file_share_witness(&self, directory: &str, timeout: Duration) -> Result<(), Refusal> {
        let cluster = self.cluster().await?;
        // If the witness has lost its record, setting it again creates a new one.
        if let Some(old) = cluster.witness.filter(|old| old.place == directory)
            && (cluster.voters % 2 == 1 || old.votes && self.finds_witness_record().await?)
        {
            return Ok(());
        }
        let properties = vec![("SharePath", directory.to_owned())];
        self.replace_witness(FILE_SHARE, directory, properties, None, timeout).await
    }

    /// Has the node read the record now. The leader checks only once a minute, and until then the witness keeps its vote.
    async fn finds_witness_record(&self) -> Result<bool, Refusal> {
        let findings = self.findings(ValidateRequest { alone: true, ..ValidateRequest::default() }).await?;
        Ok(findings.iter().any(|finding| finding.check == "witness" && finding.severity() != Severity::Error))
    }

    /// Like [`Client::set_file_share_witness`], for a cloud bucket. The cluster encrypts the secret before storing it,
    /// which requires a connection over the service's socket or with a token.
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

    /// Replaces the key or token of a Cloud Witness resource, without trying it.
    pub async fn set_cloud_secret(&self, resource: &str, secret: CloudSecret) -> Result<(), Refusal> {
        let (kind, secret) = secret.into_property();
        let sealed = Value::Sz(self.seal(resource, &secret).await?);
        let change = |name: &str| PropertyChange { name: name.into(), value: (name == kind).then(|| sealed.clone()) };
        let changes = vec![change("PrimaryKey"), change("PrimaryToken")];
        self.set_properties(Object::Resource(resource), PropertyScope::Private, changes).await.map(drop)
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
            return Err(self.roll_back_core_resource(&id, refusal, timeout).await);
        }
        // The old witness votes until the new one does, so it still needs its resource.
        self.wait_for_votes(timeout).await?;
        match old {
            Some(old) => self.retire_witness(old, timeout).await,
            None => Ok(()),
        }
    }

    /// Waits until the witness has a vote if the number of node votes is even, and none otherwise.
    async fn wait_for_votes(&self, timeout: Duration) -> Result<(), Refusal> {
        let deadline = Instant::now() + timeout;
        loop {
            let cluster = self.cluster().await?;
            let should_vote = cluster.witness.is_some() && cluster.voters % 2 == 0;
            // A dry run changes no votes.
            if self.is_planning() || cluster.witness.is_some_and(|witness| witness.votes) == should_vote {
                return Ok(());
            }
            if Instant::now() >= deadline {
                let message = "The witness has no vote yet: the leader cannot reach its storage";
                return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate validate"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

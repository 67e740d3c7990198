//! Shared volumes: disks that are mounted at the same path on every node.

use crate::request::new_guid;
use crate::storage::disk::{DISK, DiskPurpose};
use crate::{Client, GroupView, PropertyChange, PropertyScope, ResourceView};
use model::{BackupMode, SET_BACKUP_MODE};
use model::{GroupId, NodeId, Refusal, ResourceState, VolumeState, Win32Code, group_type, shell_word};
use proto::answer::Reply;
use proto::client::{ControlResourceRequest, Disk, Volume, VolumesReply, VolumesRequest};
use proto::command::Command;
use proto::command::types::{GroupCommand, ResourceCommand};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Prefix of default volume names, as in WSFC.
const NAME_PREFIX: &str = "Volume";
/// Timeout for unmounting or mounting a disk, which may include a file system check.
const STATE_CHANGE_TIMEOUT: Duration = Duration::from_secs(300);
/// Time to wait for all nodes to mount a new volume.
const ATTACH_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for all nodes to unmount a volume. They force the unmount after 5 s, even if files are open.
const DETACH_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

fn is_on_all_nodes(volume: &Volume) -> bool {
    volume.nodes.iter().all(|node| node.state != VolumeState::Unavailable.number().unsigned_abs())
}

impl Client {
    /// Returns the shared volumes and their state on each node. Works without quorum.
    pub async fn volumes(&self) -> Result<VolumesReply, Refusal> {
        self.call(VolumesRequest {}, async |mut rpc, request| rpc.volumes(request).await).await
    }

    /// Finds a shared volume by its name, its path, or the name or id of its disk.
    pub async fn volume(&self, name: &str) -> Result<Volume, Refusal> {
        let has_name = |volume: &Volume| {
            [&volume.name, &volume.resource, &volume.resource_id, &volume.folder]
                .iter()
                .any(|known| known.eq_ignore_ascii_case(name))
        };
        self.volumes().await?.volumes.into_iter().find(has_name).ok_or_else(|| {
            let message = format!("There is no shared volume {name}");
            Refusal::new(Win32Code::ERROR_CLUSTER_NOT_SHARED_VOLUME, message).next("quorate volume list")
        })
    }

    /// Turns a disk that is online in Available Storage into a shared volume, and returns the volume's name. If `name`
    /// is `None`, it gets the first free name of the form `Volume1`.
    ///
    /// Returns once every node has mounted the volume, or after 10 s. [`Client::volume`] then shows which nodes have
    /// not, and why.
    pub async fn share_disk(&self, disk: &str, name: Option<&str>) -> Result<String, Refusal> {
        let disk = self.resource(disk).await?;
        check_available(self, &disk, &self.group(&disk.group_id).await?, "shared").await?;
        self.check_disk_of(&disk, DiskPurpose::Volume { name }).await?;
        let name = match name {
            Some(name) => name.to_owned(),
            None => self.free_volume_name().await?,
        };
        let id = GroupId(new_guid());
        let (group_type, owner) = (group_type::SHARED_VOLUME, NodeId(disk.owner_id));
        let not_mounted = PropertyChange { name: "MountPoints".into(), value: None };
        let steps = vec![
            Command::Group(GroupCommand::Create { id, name: name.clone(), group_type, owner }),
            move_to_group(&disk, id.to_string()),
            Command::Resource(ResourceCommand::SetProperties {
                resource: disk.id.clone(),
                scope: PropertyScope::Private,
                changes: vec![not_mounted],
            }),
        ];
        self.change_while_offline(&disk, steps).await?;
        if self.is_planning() {
            return Ok(name);
        }
        // The volume already exists, so a failed query is simply retried.
        let deadline = Instant::now() + ATTACH_TIMEOUT;
        while Instant::now() < deadline && !self.volume(&disk.id).await.is_ok_and(|volume| is_on_all_nodes(&volume)) {
            sleep(POLL_INTERVAL).await;
        }
        Ok(name)
    }

    /// Checks whether `disk` can become a shared volume with the name `volume`.
    pub(crate) async fn check_can_be_shared(
        &self,
        name: &str,
        disk: &Disk,
        volume: Option<&str>,
    ) -> Result<(), Refusal> {
        if let Some(volume) = volume {
            let (id, owner) = (GroupId(new_guid()), NodeId(self.status().await?.node_id));
            let create = GroupCommand::Create { id, name: volume.into(), group_type: group_type::SHARED_VOLUME, owner };
            self.check(&Command::Group(create)).await?;
        }
        let list = || "quorate disk list".to_owned();
        let (code, why, next) = match (disk.paths.first(), disk.file_systems.len()) {
            (None, _) => (Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, "no node sees it".to_owned(), list()),
            _ if disk.takes_reservations == Some(false) => {
                (Win32Code::ERROR_NOT_SUPPORTED, "it does not support reservations".to_owned(), list())
            }
            (Some(path), 0) => {
                let why = format!("it has no file system; make one on {}", path.node);
                (Win32Code::ERROR_INVALID_STATE, why, format!("mkfs.xfs /dev/{}", path.device))
            }
            (_, 1) => return Ok(()),
            (_, several) => (
                Win32Code::ERROR_NOT_SUPPORTED,
                format!("it has {several} file systems, but a volume must have exactly one"),
                list(),
            ),
        };
        Err(Refusal::new(code, format!("{name} cannot be a shared volume: {why}")).next(next))
    }

    /// Turns a shared volume back into an ordinary disk in Available Storage. Fails with
    /// ERROR_CLUSTER_SHARED_VOLUMES_IN_USE (5947) while a program has files open on it.
    pub async fn unshare_disk(&self, disk: &str) -> Result<(), Refusal> {
        let disk = self.resource(disk).await?;
        let group = self.group(&disk.group_id).await?;
        if group.group_type != group_type::SHARED_VOLUME {
            let message = format!("{} is not a shared volume", disk.name);
            return Err(Refusal::new(Win32Code::ERROR_CLUSTER_NOT_SHARED_VOLUME, message).next("quorate volume list"));
        }
        let storage = self.available_storage().await?;
        self.unmount_on_all_nodes(&disk).await?;
        let steps =
            vec![move_to_group(&disk, storage), Command::Group(GroupCommand::Delete { group: group.id, force: false })];
        let changed = self.change_while_offline(&disk, steps).await;
        self.set_resource_maintenance(&disk.id, false).await?;
        changed
    }

    /// Gives the volume of a disk another name, and so another path. It is unshared and shared again, so no program may
    /// have files open on it.
    pub async fn rename_volume(&self, disk: &str, name: &str) -> Result<(), Refusal> {
        let old = self.volume(disk).await?;
        if old.name == name {
            return Ok(());
        }
        self.check_disk_of(&self.resource(&old.resource_id).await?, DiskPurpose::Volume { name: Some(name) }).await?;
        self.unshare_disk(&old.resource_id).await?;
        let shared = self.share_disk(&old.resource_id, Some(name)).await;
        if shared.is_err() {
            // If this fails too, the disk is in Available Storage.
            drop(self.share_disk(&old.resource_id, Some(&old.name)).await);
        }
        shared.map(drop)
    }

    /// Turns backup mode on or off. Turning it on flushes all writes to the disk and blocks writers for at most
    /// `seconds`, or for one minute if `seconds` is 0.
    pub async fn set_volume_backup(&self, volume: &Volume, on: bool, seconds: u32) -> Result<(), Refusal> {
        let input = BackupMode { on, seconds, volume: volume.name.clone() }.to_bytes().into();
        let (resource, code) = (volume.resource_id.clone(), SET_BACKUP_MODE);
        let request = ControlResourceRequest { resource, code, input, ..ControlResourceRequest::default() };
        let next = format!("quorate resource log {}", shell_word(&volume.resource));
        match Win32Code(self.control_resource(request).await?.code) {
            Win32Code::ERROR_SUCCESS => Ok(()),
            Win32Code::ERROR_RESOURCE_NOT_ONLINE => {
                let message = format!("No node serves the shared volume {}", volume.name);
                Err(Refusal::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, message).next("quorate volume list"))
            }
            code => {
                let message = format!("The file system of {} cannot be frozen or thawed", volume.name);
                Err(Refusal::new(code, message).next(next))
            }
        }
    }

    /// Unmounts the volume on all nodes while it is still being served, so that no writes are lost. The service refuses
    /// that while a file is open.
    async fn unmount_on_all_nodes(&self, disk: &ResourceView) -> Result<(), Refusal> {
        self.set_resource_maintenance(&disk.id, true).await?;
        let deadline = Instant::now() + DETACH_TIMEOUT;
        while !self.is_planning() && self.volume(&disk.id).await?.nodes.iter().any(|node| node.state != 0) {
            if Instant::now() > deadline {
                let message = format!("Not every node has unmounted the shared volume of {}", disk.name);
                let next = format!("quorate resource maintenance {} off", shell_word(&disk.name));
                return Err(Refusal::new(Win32Code::ERROR_CLUSTER_SHARED_VOLUMES_IN_USE, message).next(next));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Takes a disk offline and waits until it is offline.
    pub async fn take_disk_offline(&self, disk: &ResourceView) -> Result<(), Refusal> {
        if self.offline_resource(&disk.id).await? == Reply::Pending {
            let is_offline = |now: &ResourceView| now.state() == ResourceState::Offline;
            self.wait_for_resource(&disk.id, is_offline, STATE_CHANGE_TIMEOUT).await?;
        }
        Ok(())
    }

    /// Takes the disk offline, executes `steps` as a transaction, and tries to bring the disk online again whether or
    /// not they succeeded.
    pub(crate) async fn change_while_offline(&self, disk: &ResourceView, steps: Vec<Command>) -> Result<(), Refusal> {
        self.take_disk_offline(disk).await?;
        let changed = self.execute_together(steps, None).await;
        if self.online_resource(&disk.id).await? == Reply::Pending {
            let is_settled = |now: &ResourceView| !now.state().is_pending();
            let now = self.wait_for_resource(&disk.id, is_settled, STATE_CHANGE_TIMEOUT).await?;
            if changed.is_ok() && now.state() != ResourceState::Online {
                let message = format!("{} is {}: {}", now.name, now.state, now.status_text);
                let next = format!("quorate resource show {}", shell_word(&now.name));
                return Err(Refusal::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, message).next(next));
            }
        }
        changed.map(drop).map_err(Refusal::without_step)
    }

    async fn free_volume_name(&self) -> Result<String, Refusal> {
        let groups = self.groups().await?;
        let is_free = |name: &String| !groups.iter().any(|group| group.name.eq_ignore_ascii_case(name));
        let mut numbered = (1_u32..).map(|number| format!("{NAME_PREFIX}{number}"));
        Ok(numbered.find(is_free).expect("numbers do not end"))
    }
}

pub(crate) fn move_to_group(disk: &ResourceView, group: String) -> Command {
    Command::Resource(ResourceCommand::ChangeGroup { resource: disk.id.clone(), group })
}

/// Checks that `disk` is an online disk in Available Storage, in the same order as WSFC does. `purpose` completes the
/// error message.
pub(crate) async fn check_available(
    client: &Client,
    disk: &ResourceView,
    group: &GroupView,
    purpose: &str,
) -> Result<(), Refusal> {
    let name = shell_word(&disk.name);
    let refuse = |code, message: String, next: String| Err(Refusal::new(code, message).next(next));
    if disk.type_name != DISK {
        let message = format!("{} is not a disk: its type is {}", disk.name, disk.type_name);
        return refuse(Win32Code::ERROR_NOT_SUPPORTED, message, "quorate disk list".into());
    }
    if group.group_type != group_type::AVAILABLE_STORAGE {
        let available = client.group(&client.available_storage().await?).await?.name;
        let message =
            format!("{} is in the group {}, and only a disk in {available} can be {purpose}", disk.name, group.name);
        let next = format!("quorate resource move-to-group {name} {}", shell_word(&available));
        return refuse(Win32Code::ERROR_RESOURCE_NOT_IN_AVAILABLE_STORAGE, message, next);
    }
    if disk.maintenance {
        let message = format!("{} is in maintenance mode", disk.name);
        let next = format!("quorate resource maintenance {name} off");
        return refuse(Win32Code::ERROR_CLUSTER_RESOURCE_IS_IN_MAINTENANCE_MODE, message, next);
    }
    if disk.state() != ResourceState::Online {
        let message = format!("{} is {}, and only a disk that is online can be {purpose}", disk.name, disk.state);
        return refuse(Win32Code::ERROR_RESOURCE_NOT_ONLINE, message, format!("quorate resource online {name}"));
    }
    Ok(())
}

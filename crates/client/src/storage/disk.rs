//! Shared disks: listing and finding them, and adding them as Physical Disk resources.

use crate::storage::shared_volume::move_to_group;
use crate::{Client, Object, PropertyChange, PropertyScope, ResourceView, Transaction};
use model::disk_controls::{GROW, GrowRequest};
use model::{Refusal, ResourceState, Value, Win32Code, group_type, shell_word};
use proto::client::{ControlResourceRequest, Disk, DiskPath, DisksReply, DisksRequest};
use proto::command::Command;
use proto::command::types::ResourceCommand;

pub(crate) const DISK: &str = "Physical Disk";
/// Prefix of default disk names, as in WSFC.
const NAME_PREFIX: &str = "Cluster Disk";

/// A disk to be added as a resource.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct NewDisk {
    /// The id under which the nodes report the disk.
    pub id: String,
    /// Name or id of the group; `None` for Available Storage.
    pub group: Option<String>,
    /// Name of the resource; `None` for the first free name of the form `Cluster Disk 1`.
    pub name: Option<String>,
    /// Mount points, such as `/srv/data`, or `2=/srv/log` for partition 2.
    pub mounts: Vec<String>,
    /// Use the disk even though it does not support reservations.
    pub without_reservations: bool,
}

/// What the cluster cannot find out by itself about LVM and LUKS on a disk.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
#[non_exhaustive]
pub struct DiskLayers {
    /// Name of the secret that holds the LUKS passphrase.
    pub luks_secret: Option<String>,
    /// Logical volumes to activate without mounting them.
    pub logical_volumes: Vec<String>,
    /// Ids of further disks of the volume group. Needed if they are encrypted, or if a node sees snapshots of them.
    pub additional_disks: Vec<String>,
}

/// Intended use of a disk in Available Storage.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskPurpose<'a> {
    /// A shared volume. If `name` is `None`, it gets the first free name of the form `Volume1`.
    Volume { name: Option<&'a str> },
    /// The cluster's disk witness.
    Witness,
}

impl NewDisk {
    fn properties(&self, layers: &DiskLayers) -> Vec<PropertyChange> {
        let mut properties = vec![("DiskId", Value::Sz(self.id.clone()))];
        let lists = [
            ("MountPoints", &self.mounts),
            ("LogicalVolumes", &layers.logical_volumes),
            ("AdditionalDisks", &layers.additional_disks),
        ];
        let lists = lists.into_iter().filter(|(_, items)| !items.is_empty());
        properties.extend(lists.map(|(name, items)| (name, Value::MultiSz(items.clone()))));
        properties
            .extend(layers.luks_secret.iter().map(|name| ("LuksPassphrase", Value::Sz(format!("${{secret:{name}}}")))));
        if self.without_reservations {
            properties.push(("UseReservations", Value::Dword(0)));
        }
        properties.into_iter().map(|(name, value)| PropertyChange { name: name.into(), value: Some(value) }).collect()
    }
}

impl Client {
    /// Returns the disks that the nodes see, and the nodes that could not be queried. Works without quorum.
    pub async fn disks(&self) -> Result<DisksReply, Refusal> {
        self.call(DisksRequest {}, async |mut rpc, request| rpc.disks(request).await).await
    }

    /// Creates an offline resource for the disk and returns its id.
    pub async fn add_disk(&self, disk: NewDisk) -> Result<String, Refusal> {
        self.add_disk_with(disk, &DiskLayers::default()).await
    }

    /// Like [`Client::add_disk`], for a disk with LVM or LUKS on it.
    pub async fn add_disk_with(&self, disk: NewDisk, layers: &DiskLayers) -> Result<String, Refusal> {
        let changes = disk.properties(layers);
        let group = match disk.group {
            Some(group) => group,
            None => self.available_storage().await?,
        };
        let name = match disk.name {
            Some(name) => name,
            None => self.free_disk_name().await?,
        };
        let mut transaction = Transaction::new();
        let id = transaction.create_resource(&group, &name, DISK, false);
        transaction.set_properties(Object::Resource(&id.to_string()), PropertyScope::Private, changes);
        self.commit(transaction).await?;
        Ok(id.to_string())
    }

    /// Atomically gives an existing disk resource the group, name and mount points in `new`. On success the disk is
    /// offline.
    pub async fn assign_disk(&self, disk: &ResourceView, new: NewDisk) -> Result<(), Refusal> {
        self.assign_disk_with(disk, new, &DiskLayers::default()).await
    }

    /// Like [`Client::assign_disk`], for a disk with LVM or LUKS on it.
    pub async fn assign_disk_with(
        &self,
        disk: &ResourceView,
        new: NewDisk,
        layers: &DiskLayers,
    ) -> Result<(), Refusal> {
        let (scope, changes) = (PropertyScope::Private, new.properties(layers));
        let set = ResourceCommand::SetProperties { resource: disk.id.clone(), scope, changes };
        let rename = new.name.map(|name| ResourceCommand::Rename { resource: disk.id.clone(), name });
        let mut steps: Vec<Command> = [set].into_iter().chain(rename).map(Command::Resource).collect();
        if let Some(group) = new.group {
            let group = self.group(&group).await?.id;
            steps.extend((group != disk.group_id).then(|| move_to_group(disk, group)));
        }
        self.execute_with_disks_offline(std::slice::from_ref(disk), steps).await
    }

    /// Takes the disks offline and executes the steps. If they are refused, the disks that were online are started again.
    pub(crate) async fn execute_with_disks_offline(
        &self,
        disks: &[ResourceView],
        steps: Vec<Command>,
    ) -> Result<(), Refusal> {
        if !disks.is_empty() {
            self.check_with_disks_offline(disks, steps.clone()).await?;
        }
        for disk in disks {
            self.take_disk_offline(disk).await?;
        }
        let executed = self.execute_all(steps).await;
        for disk in disks.iter().filter(|disk| executed.is_err() && disk.state() == ResourceState::Online) {
            self.online_resource(&disk.id).await?;
        }
        executed.map(drop)
    }

    /// Extends an online disk or shared volume to the size of its LUNs, with every layer up to the file system.
    pub async fn grow_disk(&self, resource: &str, request: &GrowRequest) -> Result<(), Refusal> {
        let ResourceView { id, name, type_name, .. } = self.resource(resource).await?;
        if type_name != DISK {
            let message = format!("Resource \"{name}\" is not a {DISK}");
            return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate disk list"));
        }
        let request =
            ControlResourceRequest { resource: id, code: GROW, input: request.to_bytes().into(), ..Default::default() };
        let reply = self.control_resource(request).await?;
        let (reason, verb) = match Win32Code(reply.code) {
            Win32Code::ERROR_SUCCESS => return Ok(()),
            Win32Code::ERROR_RESOURCE_NOT_ONLINE => ("it is not online".into(), "online"),
            _ if reply.output.is_empty() => {
                ("its owner has not answered, or has not restarted since its upgrade".into(), "log")
            }
            _ => (String::from_utf8_lossy(&reply.output), "log"),
        };
        let refusal = Refusal::new(Win32Code(reply.code), format!("Disk \"{name}\" cannot grow: {reason}"));
        Err(refusal.next(format!("quorate resource {verb} {}", shell_word(&name))))
    }

    /// Returns the refusal that [`Client::execute_with_disks_offline`] would get.
    pub(crate) async fn check_with_disks_offline(
        &self,
        disks: &[ResourceView],
        steps: Vec<Command>,
    ) -> Result<(), Refusal> {
        let stop = async |trial: &Client| {
            for disk in disks {
                trial.offline_resource(&disk.id).await?;
            }
            Ok(())
        };
        self.check_once_stopped(stop, steps).await
    }

    /// Checks whether a disk is suitable for `purpose`, as far as that is known without accessing it. The disk need not
    /// be a resource yet.
    pub async fn check_disk(&self, seen: &DisksReply, disk: &Disk, purpose: DiskPurpose<'_>) -> Result<(), Refusal> {
        let name = if disk.resource.is_empty() { &disk.id } else { &disk.resource };
        match purpose {
            DiskPurpose::Volume { name: volume } => self.check_can_be_shared(name, disk, volume).await,
            DiskPurpose::Witness => self.check_can_be_witness(name, disk, seen).await,
        }
    }

    /// Like [`Client::check_disk`], for a disk that is already a resource.
    pub async fn check_disk_of(&self, resource: &ResourceView, purpose: DiskPurpose<'_>) -> Result<(), Refusal> {
        let seen = self.disks().await?;
        // The nodes know nothing of a resource that a dry run has created.
        if self.is_planning() && seen.disks.iter().all(|disk| disk.resource != resource.name) {
            return Ok(());
        }
        let unseen = Disk { resource: resource.name.clone(), ..Disk::default() };
        let disk = seen.disks.iter().find(|disk| disk.resource == resource.name).unwrap_or(&unseen);
        self.check_disk(&seen, disk, purpose).await
    }

    /// Returns true if the resource is a disk in Available Storage that nobody uses.
    pub async fn is_spare_disk(&self, resource: &ResourceView) -> Result<bool, Refusal> {
        let group = self.group(&resource.group_id).await?;
        Ok(resource.type_name == DISK && group.group_type == group_type::AVAILABLE_STORAGE && !resource.maintenance)
    }

    /// Returns the disk's resource in Available Storage, if any. Refuses a disk that belongs to another group.
    pub async fn spare_resource_of(&self, disk: &Disk) -> Result<Option<ResourceView>, Refusal> {
        if disk.resource.is_empty() {
            return Ok(None);
        }
        let resource = self.resource(&disk.resource).await?;
        if self.is_spare_disk(&resource).await? {
            return Ok(Some(resource));
        }
        let message = format!("Disk {} already belongs to resource \"{}\"", disk.id, resource.name);
        let next = format!("quorate resource show {}", shell_word(&resource.name));
        Err(Refusal::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next(next))
    }

    /// Returns the id of Available Storage, the group of the disks that no role uses.
    pub(crate) async fn available_storage(&self) -> Result<String, Refusal> {
        self.group_of_type(group_type::AVAILABLE_STORAGE).await?.ok_or_else(|| {
            let message = "This cluster has no group of the type AvailableStorage: name a group for the disk";
            Refusal::new(Win32Code::ERROR_GROUP_NOT_FOUND, message).next("quorate disk add --help")
        })
    }

    /// Returns the id of the first group of this type.
    pub(crate) async fn group_of_type(&self, group_type: u32) -> Result<Option<String>, Refusal> {
        let mut groups = self.groups().await?.into_iter();
        Ok(groups.find(|group| group.group_type == group_type).map(|group| group.id))
    }

    async fn free_disk_name(&self) -> Result<String, Refusal> {
        let resources = self.resources().await?;
        let is_free = |name: &String| !resources.iter().any(|resource| resource.name.eq_ignore_ascii_case(name));
        let mut numbered = (1_u32..).map(|number| format!("{NAME_PREFIX} {number}"));
        Ok(numbered.find(is_free).expect("numbers do not end"))
    }
}

/// Finds a disk by its id (with or without a prefix such as `naa.`), by its udev link, or by a device name that denotes
/// the same disk on every node that has such a device.
pub fn find_disk<'a>(disks: &'a [Disk], text: &str) -> Result<&'a Disk, Refusal> {
    let text = text.trim();
    let name = text.rsplit('/').next().unwrap_or(text);
    let matches_id = |disk: &&Disk| {
        let number = disk.id.split_once('.').map_or("", |(_, number)| number);
        let links = [disk.id.clone(), number.to_owned(), format!("wwn-0x{number}"), format!("nvme-{}", disk.id)];
        // multipathd and udev put a digit for the kind of the id before it.
        let wwid = ["dm-uuid-mpath-", "dm-name-", "scsi-"].iter().find_map(|it| name.strip_prefix(it)).unwrap_or(name);
        let is_wwid = wwid.strip_prefix(['2', '3']).is_some_and(|rest| rest.eq_ignore_ascii_case(number));
        !number.is_empty() && (is_wwid || links.iter().any(|link| link.eq_ignore_ascii_case(name)))
    };
    if let Some(disk) = disks.iter().find(matches_id) {
        return Ok(disk);
    }
    let has_name = |path: &DiskPath| path.device.trim_start_matches("mapper/") == name.trim_start_matches("dm-name-");
    let matching: Vec<&Disk> = disks.iter().filter(|disk| disk.paths.iter().any(has_name)).collect();
    let (code, message) = match matching.as_slice() {
        [disk] => return Ok(disk),
        [] => (Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, format!("No node sees a disk {text}")),
        _ => (
            Win32Code::ERROR_INVALID_PARAMETER,
            format!("{text} is not the same disk on every node: specify it by its id"),
        ),
    };
    Err(Refusal::new(code, message).next("quorate disk list"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn find_disk_accepts_id_link_or_device() {
        let disk = |id: &str, paths: &[(&str, &str)]| {
            let path = |(node, device): &(&str, &str)| DiskPath {
                node: (*node).into(),
                device: (*device).into(),
                ..DiskPath::default()
            };
            Disk { id: id.into(), paths: paths.iter().map(path).collect(), ..Disk::default() }
        };
        let disks = [
            disk("naa.6001405A", &[("n1", "sdb"), ("n2", "sdc")]),
            disk("eui.0025", &[("n1", "nvme0n1"), ("n2", "nvme0n1")]),
            disk("naa.7", &[("n1", "sdc"), ("n2", "mapper/mpatha")]),
            disk("", &[("n1", "vda")]),
        ];
        let find = |text| find_disk(&disks, text).map(|disk| disk.id.as_str());
        for (text, id) in [
            ("naa.6001405a", "naa.6001405A"),
            ("6001405a", "naa.6001405A"),
            ("/dev/disk/by-id/wwn-0x6001405a", "naa.6001405A"),
            ("nvme-eui.0025", "eui.0025"),
            ("/dev/nvme0n1", "eui.0025"),
            ("sdb", "naa.6001405A"),
            ("/dev/mapper/36001405a", "naa.6001405A"),
            ("/dev/disk/by-id/scsi-36001405a", "naa.6001405A"),
            ("/dev/disk/by-id/dm-uuid-mpath-36001405a", "naa.6001405A"),
            ("/dev/mapper/mpatha", "naa.7"),
        ] {
            assert_eq!(find(text).as_deref(), Ok(id), "{text}");
        }
        let code = |text| find(text).expect_err("it is refused").code;
        assert_eq!(code("/dev/sdc"), Win32Code::ERROR_INVALID_PARAMETER);
        assert_eq!(code("naa.9"), Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED);
        assert_eq!(code(""), Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED);
    }
}

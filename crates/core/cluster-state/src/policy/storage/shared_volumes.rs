//! Shared volumes: a Physical Disk in a group of the type SharedVolume. Its owner, the coordinator, serves it to all
//! nodes (policies 17).

use crate::apply::Apply;
use crate::notifications::{object_type, volume_flag};
use crate::state::State;
use model::group_type::SHARED_VOLUME as OF_VOLUMES;
use model::property_list::{ListedProperty, PropertyValue, encode_property_list};
use model::value_list::wide_array;
use model::{
    Attempt, GroupId, NodeId, Refused, ResourceId, ResourceState, Value, VolumeState, Win32Code, fold, message,
};
use resource_schema::{PHYSICAL_DISK, SHARED_VOLUME, VOLUME_MEMBERS, member_name};

/// Size of a name in WSFC's structures, in UTF-16 units.
const NAME_UNITS: usize = 260;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SharedVolume {
    /// The disk resource.
    pub resource: ResourceId,
    pub group: GroupId,
    /// Name of the group, and of the directory in which every node mounts the volume.
    pub name: String,
    /// In maintenance mode, only the owner has access to the disk.
    pub in_maintenance: bool,
}

impl Apply<'_> {
    /// Emits a notification about the disk of a shared volume.
    pub(crate) fn announce_volume(&mut self, disk: ResourceId, flag: u64, buffer: Vec<u8>) {
        let name = self.state.config.resource(disk).name.clone();
        self.announce_object(object_type::SHARED_VOLUME, disk, String::new(), name, flag, buffer);
    }

    /// Emits a notification with the volume's state on each node.
    pub(crate) fn announce_volume_state(&mut self, disk: ResourceId) {
        let states = self.state.volume_states(disk);
        self.announce_volume(disk, volume_flag::STATE, states);
    }

    /// Emits ADDED or REMOVED if a disk that changed groups has become, or has ceased to be, a shared volume.
    pub(crate) fn announce_sharing_change(&mut self, disk: ResourceId, from: GroupId, to: GroupId) {
        for (group, flag) in [(from, volume_flag::REMOVED), (to, volume_flag::ADDED)] {
            if self.state.is_volume_group(group) {
                self.announce_volume(disk, flag, Vec::new());
            }
        }
    }
}

impl State {
    /// Encodes a property list with one CLUSTER_SHARED_VOLUME_STATE_INFO_EX per node.
    pub(crate) fn volume_states(&self, disk: ResourceId) -> Vec<u8> {
        let config = self.config.resource(disk);
        let volume = &self.config.group(config.group).name;
        let states = self.config.nodes.values().map(|node| {
            let is_missing = config.in_maintenance || self.missing_volumes(node.id).contains_key(&disk);
            let state = match self.active_incarnation(node.id) {
                Some(_) if is_missing => VolumeState::Unavailable,
                Some(_) if self.coordinator(disk).is_some() => VolumeState::ActiveRedirected,
                Some(_) => VolumeState::Paused,
                None => VolumeState::Unavailable,
            };
            let mut info = [wide_array(volume, NAME_UNITS), wide_array(&node.name, NAME_UNITS)].concat();
            info.extend(state.number().to_le_bytes());
            info.extend(wide_array(volume, NAME_UNITS));
            // Four bytes of padding, and two reason fields that only WSFC uses.
            info.extend([0; 4 + 2 * 8]);
            ListedProperty { name: node.name.clone(), values: vec![PropertyValue::Binary(info.into())] }
        });
        encode_property_list(&states.collect::<Vec<_>>()).into()
    }

    pub fn shared_volumes(&self) -> Vec<SharedVolume> {
        let groups = self.config.groups.values().filter(|group| group.group_type == OF_VOLUMES);
        let volumes = groups.flat_map(|group| group.resources.iter().map(move |id| (group, *id)));
        let volumes = volumes.filter(|(_, id)| self.is_shared_volume(*id));
        let known = volumes.map(|(group, resource)| SharedVolume {
            resource,
            group: group.id,
            name: group.name.clone(),
            in_maintenance: self.config.resource(resource).in_maintenance,
        });
        known.collect()
    }

    pub fn is_shared_volume(&self, resource: ResourceId) -> bool {
        let Some(config) = self.config.resources.get(&resource) else { return false };
        self.is_volume_group(config.group) && fold::equals(&config.type_name, PHYSICAL_DISK)
    }

    pub(crate) fn is_volume_group(&self, group: GroupId) -> bool {
        self.config.groups.get(&group).is_some_and(|group| group.group_type == OF_VOLUMES)
    }

    /// Returns the node that serves the volume and its attempt; `None` while no node does.
    pub fn coordinator(&self, resource: ResourceId) -> Option<(NodeId, Attempt)> {
        let is_online = self.runtime.resources.get(&resource)?.state == ResourceState::Online;
        let (node, wanted) = self.assignment_for(resource).filter(|_| is_online && self.is_shared_volume(resource))?;
        Some((node, wanted.attempt))
    }

    /// Adds the properties needed to serve a shared volume: its name, and the members whose open files stay valid.
    /// Users cannot set them.
    pub(crate) fn complete_shared_volume(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        let config = self.config.resource(resource);
        if !fold::equals(&config.type_name, PHYSICAL_DISK) {
            return;
        }
        properties.retain(|(name, _)| ![SHARED_VOLUME, VOLUME_MEMBERS].iter().any(|own| fold::equals(own, name)));
        if self.is_volume_group(config.group) {
            let members = self.runtime.nodes.iter().filter_map(|(id, node)| Some(member_name(*id, node.incarnation?)));
            let name = self.config.group(config.group).name.clone();
            properties.push((SHARED_VOLUME.to_owned(), Value::Sz(name)));
            properties.push((VOLUME_MEMBERS.to_owned(), Value::MultiSz(members.collect())));
        }
    }

    /// Refuses with 5948 if a shared volume's group would get a resource that is not a disk, or a second disk.
    pub(crate) fn check_can_be_in_group(&self, type_name: &str, group: GroupId) -> Result<(), Refused> {
        if !self.is_volume_group(group) {
            return Ok(());
        }
        let config = self.config.group(group);
        if config.resources.is_empty() && fold::equals(type_name, PHYSICAL_DISK) {
            return Ok(());
        }
        let message = message!(GroupIsForOneVolume { group: config.name });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_USE_SHARED_VOLUMES_API, message).next("quorate volume add --help"))
    }

    /// Refuses with 5019 to share or unshare a running disk, because it would keep running in its old mode.
    pub(crate) fn check_can_be_shared(&self, resource: ResourceId, from: GroupId, to: GroupId) -> Result<(), Refused> {
        if self.is_volume_group(from) == self.is_volume_group(to) || self.is_resource_stopped(resource) {
            return Ok(());
        }
        let message = message!(DiskIsSharedWhileOffline { resource: self.config.resource(resource).name });
        Err(Refused::new(Win32Code::ERROR_RESOURCE_ONLINE, message).next(self.suggest_offline(resource)))
    }

    /// Refuses with 1372 to rename a shared volume's group, because applications on every node use that name.
    pub(crate) fn check_can_be_renamed(&self, group: GroupId) -> Result<(), Refused> {
        if !self.is_volume_group(group) {
            return Ok(());
        }
        let message = message!(VolumeKeepsItsName { group: self.config.group(group).name });
        Err(Refused::new(Win32Code::ERROR_SPECIAL_GROUP, message))
    }
}

/// Returns whether the name is valid for a volume, which uses it as a directory name.
pub(crate) fn is_valid_volume_name(name: &str) -> bool {
    !name.contains('/') && !name.starts_with('.') && name.trim() == name
}

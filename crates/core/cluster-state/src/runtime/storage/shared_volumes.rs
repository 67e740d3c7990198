//! Shared volumes: a Physical Disk in a group of the type SharedVolume. Its owner, the coordinator, serves it to all nodes (policies 17).

use crate::apply::Apply;
use crate::notifications::{object_type, volume_flag};
use crate::state::State;
use model::group_type::SHARED_VOLUME as OF_VOLUMES;
use model::property_list::{ListedProperty, PropertyValue, encode_property_list};
use model::{
    Attempt, GroupId, NodeId, Refused, ResourceId, ResourceState, Value, VolumeState, Win32Code, fold, message,
};
use resource_types::{PHYSICAL_DISK, SHARED_VOLUME, VOLUME_MEMBERS, member_name};

/// Bytes of a name in the structures of WSFC: 260 characters.
const NAME_BYTES: usize = 520;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SharedVolume {
    /// The disk.
    pub resource: ResourceId,
    pub group: GroupId,
    /// Of the group, and of the folder in which every node has it.
    pub name: String,
    /// Its owner has it for itself.
    pub in_maintenance: bool,
}

impl Apply<'_> {
    /// About the disk of a shared volume.
    pub(crate) fn announce_volume(&mut self, disk: ResourceId, flag: u64, buffer: Vec<u8>) {
        let name = self.state.config.resource(disk).name.clone();
        self.announce_object(object_type::SHARED_VOLUME, disk, String::new(), name, flag, buffer);
    }

    /// How each node has it.
    pub(crate) fn announce_volume_state(&mut self, disk: ResourceId) {
        let states = self.state.volume_states(disk);
        self.announce_volume(disk, volume_flag::STATE, states);
    }

    /// A disk that came from one group to another may be a shared volume now, or may have been one.
    pub(crate) fn announce_sharing_change(&mut self, disk: ResourceId, from: GroupId, to: GroupId) {
        for (group, flag) in [(from, volume_flag::REMOVED), (to, volume_flag::ADDED)] {
            if self.state.is_volume_group(group) {
                self.announce_volume(disk, flag, Vec::new());
            }
        }
    }
}

impl State {
    /// A property list: for each node a CLUSTER_SHARED_VOLUME_STATE_INFO_EX.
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
            let mut info = [name_bytes(volume), name_bytes(&node.name)].concat();
            info.extend(state.number().to_le_bytes());
            info.extend(name_bytes(volume));
            // Four bytes until the next number, and two reasons that only WSFC has.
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

    fn is_volume_group(&self, group: GroupId) -> bool {
        self.config.groups.get(&group).is_some_and(|group| group.group_type == OF_VOLUMES)
    }

    /// Who serves the volume, and since which start; `None` while no node does.
    pub fn coordinator(&self, resource: ResourceId) -> Option<(NodeId, Attempt)> {
        let is_online = self.runtime.resources.get(&resource)?.state == ResourceState::Online;
        let (node, wanted) = self.assignment_for(resource).filter(|_| is_online && self.is_shared_volume(resource))?;
        Some((node, wanted.attempt))
    }

    /// What a disk has to know to be served: its name, and which nodes may go on with what they have open there. Users cannot set that.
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

    /// Refuses 5948 for what can be no shared volume, or would be a second one in its group.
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

    /// Refuses 5019 for a disk that runs: it would go on as what it was.
    pub(crate) fn check_can_be_shared(&self, resource: ResourceId, from: GroupId, to: GroupId) -> Result<(), Refused> {
        if self.is_volume_group(from) == self.is_volume_group(to) || self.is_resource_stopped(resource) {
            return Ok(());
        }
        let message = message!(DiskIsSharedWhileOffline { resource: self.config.resource(resource).name });
        Err(Refused::new(Win32Code::ERROR_RESOURCE_ONLINE, message).next(self.suggest_offline(resource)))
    }

    /// Refuses 1372: programs on every node know the volume by the name of its group.
    pub(crate) fn check_can_be_renamed(&self, group: GroupId) -> Result<(), Refused> {
        if !self.is_volume_group(group) {
            return Ok(());
        }
        let message = message!(VolumeKeepsItsName { group: self.config.group(group).name });
        Err(Refused::new(Win32Code::ERROR_SPECIAL_GROUP, message))
    }
}

/// In UTF-16, filled up with NULs.
fn name_bytes(name: &str) -> Vec<u8> {
    let mut bytes: Vec<u8> = name.encode_utf16().flat_map(u16::to_le_bytes).take(NAME_BYTES - 2).collect();
    bytes.resize(NAME_BYTES, 0);
    bytes
}

/// Whether a volume can have this name: that of a folder.
pub(crate) fn is_valid_volume_name(name: &str) -> bool {
    !name.contains('/') && !name.starts_with('.') && name.trim() == name
}

//! Starts disks and virtual machines with the storage that they have last used.

use crate::state::State;
use model::{ResourceId, Value};
use resource_schema::storage_in_use::{DISK, STORAGE_IN_USE, is_for, values};
use resource_schema::types::physical_disk::{ADDITIONAL_DISKS, LUKS_PASSPHRASE, VOLUME_GROUP_DISKS};

impl State {
    pub fn storage_in_use(&self, resource: ResourceId) -> &[String] {
        self.recorded_list(resource, STORAGE_IN_USE.name)
    }

    /// Returns a property in which the owner describes the storage of a resource.
    pub fn recorded_list(&self, resource: ResourceId, name: &str) -> &[String] {
        self.explicit_private(resource, name).map_or(&[], Value::texts)
    }

    /// Returns the disk that has taken the place of the one in this property, if any has.
    pub(super) fn recorded_disk(&self, resource: ResourceId, property: &str) -> Option<String> {
        let (record, typed) = (self.storage_in_use(resource), self.private_sz(resource, property)?);
        let is_replaced =
            is_for(record, &typed) && !values(record, DISK).any(|it| it.eq_ignore_ascii_case(typed.trim()));
        values(record, DISK).next().filter(|_| is_replaced).map(str::to_owned)
    }

    pub(super) fn use_recorded_storage(&self, resource: ResourceId, properties: &mut [(String, Value)]) {
        let Some(property) = resource_schema::data(&self.config.resource(resource).type_name).recorded_device() else {
            return;
        };
        let (typed, recorded) =
            (self.private_sz(resource, property).unwrap_or_default(), self.recorded_disk(resource, property));
        // A node cannot find an encrypted member of a volume group by itself.
        let is_hidden_member = self.private_sz(resource, LUKS_PASSPHRASE).is_some_and(|it| !it.is_empty())
            && self.explicit_private(resource, VOLUME_GROUP_DISKS).is_some_and(|it| it.texts().contains(&typed));
        for (name, value) in properties {
            match (&recorded, value) {
                (Some(disk), value) if name == property => *value = Value::Sz(disk.clone()),
                (Some(_), Value::MultiSz(ids)) if name == ADDITIONAL_DISKS && is_hidden_member => {
                    ids.push(typed.clone())
                }
                (None, Value::MultiSz(record)) if name == STORAGE_IN_USE.name && !is_for(record, &typed) => {
                    record.clear()
                }
                _ => {}
            }
        }
    }
}

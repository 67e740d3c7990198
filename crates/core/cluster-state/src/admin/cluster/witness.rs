//! Configures the witness, which a resource represents. Only the log's own membership configuration determines who
//! votes.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::{PropertyChange, PropertyScope};
use crate::next_command::resource_command;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::{GroupId, Refused, ResourceId, Value, Win32Code, fold, message};
use resource_schema::types::cloud_witness;
use resource_schema::{CAN_BE_QUORUM, CLOUD_WITNESS, DISK_ID, PHYSICAL_DISK, SHARE_PATH, WITNESS_DISK};

const RULE: &str = "policies 14";
const ACCOUNT_NAME: &str = "AccountName";
/// Maximum location number. It is limited because it is part of the voter id.
const LOCATIONS_MAX: u32 = 32_767;

/// Location of a witness's record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WitnessLocation<'a> {
    /// A directory with the same path on every node.
    Directory(&'a str),
    /// Cloud storage, specified by the private properties of this resource.
    Cloud(ResourceId),
    /// A disk, by the id that it has on every node.
    Disk(&'a str),
}

impl Apply<'_> {
    /// Makes `resource` the witness; an empty name removes the witness. The previous one becomes an ordinary resource
    /// again.
    pub(crate) fn set_witness(&mut self, resource: &str) -> Result<Reply, Refused> {
        let old = self.state.config.cluster.witness;
        let new = if resource.is_empty() { None } else { Some(self.resolve_witness_resource(resource)?) };
        let location = new.map(|new| self.state.location_of_new_witness(new)).transpose()?;
        if old.map(|old| old.resource) == new {
            return Ok(Reply::Done);
        }
        let mut draft = Draft::new(self.state);
        let root = Object::Cluster;
        draft.change(&root, keys::QUORUM_RESOURCE, new.map(|new| Value::Sz(new.to_string())))?;
        if let Some(location) = location {
            // Never reuse a location number: its record may still exist.
            let place = u32::from(self.state.config.cluster.witness_location_count) + 1;
            if place > LOCATIONS_MAX {
                return Err(Refused::new(
                    Win32Code::ERROR_NOT_SUPPORTED,
                    message!(TooManyWitnesses { limit: LOCATIONS_MAX }),
                ));
            }
            draft.set(&root, keys::WITNESS_PLACES, Value::Dword(place))?;
            draft.create_key(keys::WITNESSES)?;
            draft.change_value(keys::WITNESSES, &place.to_string(), Some(Value::Sz(location)))?;
        }
        let exists = |id: &ResourceId| self.state.config.resources.contains_key(id);
        if let Some(old) = old.map(|old| old.resource).filter(exists) {
            draft.change(&Object::Resource(old), keys::FLAGS, None)?;
        }
        if let Some(new) = new {
            draft.set(&Object::Resource(new), keys::FLAGS, Value::Dword(keys::FLAG_CORE))?;
        }
        self.commit(draft);
        let text = match new {
            Some(new) => message!(ResourceIsWitness { resource: self.state.config.resource(new).name }),
            None => message!(ThereIsNoWitness),
        };
        self.record_change(&root, RULE, text);
        Ok(Reply::Done)
    }

    /// Stores the measured witness latency, which affects the lease length.
    pub(crate) fn set_witness_latency(&mut self, ms: u32) -> Result<Reply, Refused> {
        let before_ms = self.state.config.cluster.leases.near_ms;
        let mut draft = Draft::new(self.state);
        draft.change(&Object::Cluster, keys::WITNESS_LATENCY, (ms > 0).then_some(Value::Dword(ms)))?;
        self.commit(draft);
        let lease_ms = self.state.config.cluster.leases.near_ms;
        if lease_ms != before_ms {
            let text = match ms {
                0 => message!(LeasesAreAsSetAgain { lease_ms }),
                latency_ms => message!(LeasesFollowWitness { lease_ms, latency_ms }),
            };
            self.record(Level::Information, self.state.subject(&Object::Cluster), "policies 15.2", text, Vec::new());
        }
        Ok(Reply::Done)
    }

    fn resolve_witness_resource(&self, resource: &str) -> Result<ResourceId, Refused> {
        let id = self.available_resource(resource)?;
        let config = self.state.config.resource(id);
        let of_type = self.state.config.built_in_type(&config.type_name);
        if of_type.is_none_or(|candidate| candidate.characteristics & CAN_BE_QUORUM == 0) {
            let message = message!(CannotBeWitness { resource: config.name, of_type: config.type_name });
            return Err(Refused::new(Win32Code::ERROR_NOT_QUORUM_CAPABLE, message).next("quorate quorum set --help"));
        }
        if self.state.config.cluster.cluster_group != Some(config.group) {
            let group = self.state.config.cluster.cluster_group.map(|core| self.state.config.group(core).name.clone());
            let message = message!(WitnessIsInOtherGroup { resource: config.name, group: group.unwrap_or_default() });
            return Err(Refused::new(Win32Code::ERROR_QUORUM_NOT_ALLOWED_IN_THIS_GROUP, message)
                .next("quorate quorum set --help"));
        }
        if !config.dependencies.is_empty() || !self.state.dependents(id).is_empty() {
            return Err(self.state.witness_dependency_error(id));
        }
        Ok(id)
    }
}

impl State {
    pub fn witness_location(&self, place: u16) -> Option<WitnessLocation<'_>> {
        match self.hive.value(keys::WITNESSES, &place.to_string()) {
            Some(Value::Sz(path)) if path.starts_with('/') => Some(WitnessLocation::Directory(path)),
            Some(Value::Sz(place)) => Some(place.parse().map_or(WitnessLocation::Disk(place), WitnessLocation::Cloud)),
            _ => None,
        }
    }

    /// Validates a new witness and returns its location in the form that the database stores.
    fn location_of_new_witness(&self, id: ResourceId) -> Result<String, Refused> {
        let config = self.config.resource(id);
        let refuse = |message| {
            let refused = Refused::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message);
            Err(refused.next("quorate quorum set --help"))
        };
        if fold::equals(&config.type_name, CLOUD_WITNESS) {
            let is_named = self.private_sz(id, ACCOUNT_NAME).is_some_and(|name| !name.is_empty());
            let message = message!(WitnessNeedsProperty { resource: config.name, property: ACCOUNT_NAME });
            return if is_named { Ok(id.to_string()) } else { refuse(message) };
        }
        if fold::equals(&config.type_name, PHYSICAL_DISK) {
            let disk = self.private_sz(id, DISK_ID).map(|disk| disk.trim().to_owned());
            let message = message!(WitnessNeedsProperty { resource: config.name, property: DISK_ID });
            return disk.filter(|disk| !disk.is_empty()).map_or_else(|| refuse(message), Ok);
        }
        let path = self.private_sz(id, SHARE_PATH).filter(|path| path.starts_with('/'));
        let message = message!(WitnessNeedsPath { resource: config.name, property: SHARE_PATH });
        path.map_or_else(|| refuse(message), Ok)
    }

    /// Sets the property that tells a disk it is for the witness, which it is if it is in the core cluster group. Users
    /// cannot set it.
    pub(crate) fn add_witness_disk_property(&self, resource: ResourceId, properties: &mut Vec<(String, Value)>) {
        let config = self.config.resource(resource);
        if fold::equals(&config.type_name, PHYSICAL_DISK) {
            properties.retain(|(name, _)| !fold::equals(name, WITNESS_DISK));
            if self.config.cluster.cluster_group == Some(config.group) {
                properties.push((WITNESS_DISK.to_owned(), Value::Dword(1)));
            }
        }
    }

    /// Fails with 5019 for a running disk that would enter or leave the core cluster group, because it would keep
    /// running in its old role.
    pub(crate) fn check_witness_disk_move(
        &self,
        resource: ResourceId,
        from: GroupId,
        to: GroupId,
    ) -> Result<(), Refused> {
        let config = self.config.resource(resource);
        let involves_core_group = [from, to].map(Some).contains(&self.config.cluster.cluster_group);
        if !involves_core_group || !fold::equals(&config.type_name, PHYSICAL_DISK) || self.is_resource_stopped(resource)
        {
            return Ok(());
        }
        let message = message!(DiskIsOfWitnessWhileOffline { resource: config.name });
        Err(Refused::new(Win32Code::ERROR_RESOURCE_ONLINE, message).next(self.suggest_offline(resource)))
    }

    pub(crate) fn witness_dependency_error(&self, witness: ResourceId) -> Refused {
        let resource = &self.config.resource(witness).name;
        let message = message!(WitnessHasNoDependencies { resource });
        Refused::new(Win32Code::ERROR_DEPENDENCY_NOT_ALLOWED, message).next(resource_command("show", resource))
    }

    /// Returns a private string property that is set on the resource or its type.
    pub fn private_sz(&self, resource: ResourceId, name: &str) -> Option<String> {
        match self.explicit_private(resource, name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => Some(text.clone()),
            _ => None,
        }
    }

    /// Refuses changes to the witness's private properties, except credentials: at another location it would be another
    /// voter, unknown to the log.
    pub(crate) fn check_witness_location_unchanged(
        &self,
        object: &Object,
        scope: PropertyScope,
        changes: &[PropertyChange],
    ) -> Result<(), Refused> {
        // Credentials can change without changing the identity of the witness.
        let is_credential =
            |change: &PropertyChange| cloud_witness::TYPE.safeguards.secrets.place.includes(&change.name);
        let witness = self.config.cluster.witness.map(|witness| Object::Resource(witness.resource));
        if witness.as_ref() != Some(object) || scope == PropertyScope::Common || changes.iter().all(is_credential) {
            return Ok(());
        }
        let message = message!(WitnessIsInUse { resource: self.subject(object).name });
        Err(Refused::new(Win32Code::ERROR_INVALID_OPERATION_ON_QUORUM, message).next("quorate quorum set --help"))
    }
}

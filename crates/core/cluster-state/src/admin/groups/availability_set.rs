//! Availability sets: group sets that assign each member a fault domain and an update domain. The numbers are stored as
//! group properties and do not affect placement.

use super::super::Draft;
use crate::admin::resources::resource::id_list;
use crate::apply::Apply;
use crate::command::PropertyScope;
use crate::next_command::group_set_command;
use crate::notifications::{group_set_flag, text_buffer};
use crate::outcome::Reply;
use crate::state::State;
use api::keys::{self, Object};
use model::{GroupId, GroupSetId, Refused, Value, Win32Code, message};
use std::collections::BTreeMap;

/// Property names of a set.
const IS_AVAILABILITY_SET: &str = "IsAvailabilitySet";
const FAULT_DOMAINS: &str = "FaultDomains";
const UPDATE_DOMAINS: &str = "UpdateDomains";
const RESERVE_SPARE_NODE: &str = "ReserveSpareNode";
/// Property names of a member group. Domains are numbered from 0.
const FAULT_DOMAIN: &str = "FaultDomain";
const UPDATE_DOMAIN: &str = "UpdateDomain";

/// The domain counts of a set, or the domain numbers of a group.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Domains {
    pub(crate) fault: u32,
    pub(crate) update: u32,
}

impl Apply<'_> {
    /// Creates an availability set. Fails with 87 unless it has at least one domain of each kind, and for the same
    /// reasons as creating any group set.
    pub(crate) fn create_availability_set(
        &mut self,
        id: GroupSetId,
        name: &str,
        domains: Domains,
        reserve_spare_node: bool,
    ) -> Result<Reply, Refused> {
        if domains.fault == 0 || domains.update == 0 {
            let message = message!(AvailabilitySetNeedsDomains);
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        self.check_new_group_set(id, name)?;
        let object = Object::GroupSet(id);
        let mut draft = Draft::new(self.state);
        draft.create(&object)?;
        draft.set(&object, keys::NAME, Value::Sz(name.into()))?;
        for (property, number) in [
            (IS_AVAILABILITY_SET, 1),
            (FAULT_DOMAINS, domains.fault),
            (UPDATE_DOMAINS, domains.update),
            (RESERVE_SPARE_NODE, reserve_spare_node.into()),
        ] {
            draft.set(&object, property, Value::Dword(number))?;
        }
        self.commit(draft);
        self.group_set_created(id);
        let text = message!(AvailabilitySetCreated { fault: domains.fault, update: domains.update });
        self.record_change(&object, "policies 11", text);
        Ok(Reply::Done)
    }

    /// Adds a group to the set in the given domains. Fails with 50 if the set is not an availability set, with 87 if a
    /// domain is out of range, and for the same reasons as adding to any set.
    pub(crate) fn add_to_domains(&mut self, set: &str, group: &str, domains: Domains) -> Result<Reply, Refused> {
        let id = self.state.resolve_group_set(set)?;
        let name = self.state.config.group_set(id).name.clone();
        let Some(counts) = self.state.domains_of_set(id) else {
            let message = message!(SetHasNoDomains { set: name });
            let next = group_set_command("show", &name);
            return Err(Refused::new(Win32Code::ERROR_NOT_SUPPORTED, message).next(next));
        };
        if domains.fault >= counts.fault || domains.update >= counts.update {
            let message = message!(SetHasDomains { set: name, fault: counts.fault, update: counts.update });
            return Err(
                Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(group_set_command("show", &name))
            );
        }
        self.join_group_set(id, group, Some(domains))
    }

    /// Adds an already validated group to the set. `domains` are the group's domains if this is an availability set.
    pub(crate) fn write_member(
        &mut self,
        set: GroupSetId,
        group: GroupId,
        domains: Option<Domains>,
    ) -> Result<Reply, Refused> {
        let mut groups = self.state.config.group_set(set).groups.clone();
        groups.push(group);
        let (object, member) = (Object::GroupSet(set), Object::Group(group));
        let mut draft = Draft::new(self.state);
        draft.set(&object, keys::CONTAINS, id_list(&groups))?;
        write_domains(&mut draft, &member, domains)?;
        self.clear_provider_status(group);
        self.commit(draft);
        self.refresh_provider_status(group);
        self.announce_group_set(set, group_set_flag::GROUP_ADDED, text_buffer(&group.to_string()));
        let name = &self.state.config.group(group).name;
        let text = match domains {
            None => message!(SetHasGroup { group: name }),
            Some(Domains { fault, update }) => {
                message!(SetHasGroupInDomains { group: name, fault, update })
            }
        };
        self.record_change(&object, "policies 11", text);
        Ok(Reply::Done)
    }
}

impl State {
    /// Returns the set's domain counts, or `None` if it is not an availability set.
    fn domains_of_set(&self, set: GroupSetId) -> Option<Domains> {
        let number = |name| self.dword_property(&Object::GroupSet(set), name);
        let is_availability_set = number(IS_AVAILABILITY_SET) != 0;
        let domains = Domains { fault: number(FAULT_DOMAINS), update: number(UPDATE_DOMAINS) };
        (is_availability_set && domains.fault > 0 && domains.update > 0).then_some(domains)
    }

    /// Chooses domains for a group added without explicit ones: for each kind, the lowest-numbered domain with the
    /// fewest groups.
    pub(crate) fn choose_member_domains(&self, set: GroupSetId) -> Option<Domains> {
        let counts = self.domains_of_set(set)?;
        let members = &self.config.group_set(set).groups;
        let least_used = |property: &str, count: u32| {
            let mut usage: BTreeMap<u32, usize> = BTreeMap::new();
            for group in members {
                *usage.entry(self.dword_property(&Object::Group(*group), property)).or_default() += 1;
            }
            // With n members, one of the first n + 1 domains is empty, so later ones need not be checked.
            let candidates = 0..count.min(members.len() as u32 + 1);
            candidates.min_by_key(|domain| usage.get(domain).copied().unwrap_or(0)).unwrap_or(0)
        };
        Some(Domains {
            fault: least_used(FAULT_DOMAIN, counts.fault),
            update: least_used(UPDATE_DOMAIN, counts.update),
        })
    }

    fn dword_property(&self, object: &Object, property: &str) -> u32 {
        match self.hive.value(&object.path(), property) {
            Some(Value::Dword(number)) => *number,
            _ => 0,
        }
    }
}

/// Writes a group's domain properties. `None` clears them: the group left its set, or the set has no domains.
pub(crate) fn write_domains(draft: &mut Draft, group: &Object, domains: Option<Domains>) -> Result<(), Refused> {
    for (property, number) in
        [(FAULT_DOMAIN, domains.map(|domains| domains.fault)), (UPDATE_DOMAIN, domains.map(|domains| domains.update))]
    {
        let before = draft.hive().value(&group.path(), property).cloned();
        let value = number.map(Value::Dword);
        if before != value {
            draft.change_property(group, PropertyScope::Common, property, value)?;
        }
    }
    Ok(())
}

//! Derives typed objects from the hive.
//!
//! After a command, only the objects whose keys it touched are derived again; a snapshot is derived in full. Invalid
//! data never panics but yields [`Corruption`], which a snapshot can cause and a command cannot.

use super::lease_lengths::lease_for_witness_ms;
use super::{
    ClusterConfig, Config, Demands, FailbackWindow, GroupConfig, GroupKind, LeasesByDistance, NodeConfig,
    ResourceConfig, TypeConfig, WitnessConfig,
};
use super::{OWNER_SELECTION, START_FAILURE_IS_FATAL};
use api::keys::{self, Object};
use api::node_check::STOP_WHEN_CHECKS_FAIL;
use model::ObjectKind;
use model::dependency::{self, Expression};
use model::fold::{self, Folded, fold};
use model::hive::{Hive, Key};
use model::limit;
use model::property;
use model::security::access::{self, AccessList};
use model::watchdog::{NEVER_PAUSED_PROPERTY, TIMEOUT_PROPERTY};
use model::{GroupId, NodeId, ResourceId, Value};
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

/// Error for a hive or image with missing or invalid data. Holds a description.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Corruption(pub String);

impl fmt::Display for Corruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Corruption {}

impl Config {
    /// Derives every object and validates the references between them.
    pub(crate) fn derive_all(hive: &Hive) -> Result<Config, Corruption> {
        let mut config = Config::default();
        config.derive(hive, &Object::Cluster)?;
        for key in object_keys(hive, keys::NODES) {
            config.derive(hive, &Object::Node(NodeId(parse_id(keys::NODES, key)?)))?;
        }
        for key in object_keys(hive, keys::RESOURCE_TYPES) {
            config.derive(hive, &Object::ResourceType(key.name().into()))?;
        }
        for key in object_keys(hive, keys::FAULT_DOMAINS) {
            config.derive(hive, &Object::FaultDomain(parse_id(keys::FAULT_DOMAINS, key)?))?;
        }
        for key in object_keys(hive, keys::GROUPS) {
            config.derive(hive, &Object::Group(parse_id(keys::GROUPS, key)?))?;
        }
        for key in object_keys(hive, keys::RESOURCES) {
            config.derive(hive, &Object::Resource(parse_id(keys::RESOURCES, key)?))?;
        }
        for key in object_keys(hive, keys::GROUP_SETS) {
            config.derive(hive, &Object::GroupSet(parse_id(keys::GROUP_SETS, key)?))?;
        }
        for key in object_keys(hive, keys::AFFINITY_RULES) {
            config.derive(hive, &Object::AffinityRule(key.name().into()))?;
        }
        for key in object_keys(hive, keys::NETWORKS) {
            config.derive(hive, &Object::Network(parse_id(keys::NETWORKS, key)?))?;
        }
        for key in object_keys(hive, keys::NETWORK_INTERFACES) {
            config.derive(hive, &Object::NetInterface(parse_id(keys::NETWORK_INTERFACES, key)?))?;
        }
        config.check_references()?;
        config.check_network_references()?;
        config.check_placement_references()?;
        Ok(config)
    }

    /// Derives one object again, or removes it if its key no longer exists.
    pub(crate) fn derive(&mut self, hive: &Hive, object: &Object) -> Result<(), Corruption> {
        let hive = &*self.hive_in_old_logs(hive, object);
        let path = object.path();
        let key = hive.key(&path).map(|key| KeyReader { key, path: &path });
        match object {
            Object::Cluster => self.derive_cluster(key),
            Object::Node(id) => self.derive_node(*id, key),
            Object::ResourceType(name) => self.derive_type(hive, name, key),
            Object::Group(id) => self.derive_group(*id, key),
            Object::Resource(id) => self.derive_resource(*id, key),
            Object::GroupSet(id) => self.derive_group_set(*id, key),
            Object::AffinityRule(name) => self.derive_affinity_rule(name, key),
            Object::FaultDomain(id) => self.derive_fault_domain(*id, key),
            Object::Network(id) => self.derive_network(*id, key),
            Object::NetInterface(id) => self.derive_interface(*id, key),
        }
    }

    fn derive_cluster(&mut self, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let Some(reader) = reader else {
            return Err(Corruption("The hive has no root".into()));
        };
        let table = ObjectKind::Cluster;
        let (witness, witness_location_count) =
            (reader.optional_id(keys::QUORUM_RESOURCE)?, reader.dword(keys::WITNESS_PLACES)?.unwrap_or(0) as u16);
        let lease = |delay, threshold| -> Result<u64, Corruption> {
            let (delay_ms, threshold): (u32, u32) = (reader.number(table, delay)?, reader.number(table, threshold)?);
            Ok(u64::from(delay_ms) * u64::from(threshold))
        };
        let version = reader.version()?;
        // A value of another type may be left from a time when the name had no meaning, and counts as absent.
        let freeze_timeout_s =
            reader.dword("FreezeTimeout").ok().flatten().unwrap_or_else(|| default_number(table, "FreezeTimeout"));
        let witness_latency_ms = reader.dword(keys::WITNESS_LATENCY).ok().flatten().unwrap_or(0);
        let heartbeat_ms = reader.number(table, "SameSubnetDelay")?;
        let witness_lease_ms = lease_for_witness_ms(witness_latency_ms, heartbeat_ms);
        self.cluster = Arc::new(ClusterConfig {
            name: reader.text(keys::CLUSTER_NAME)?.unwrap_or_default(),
            instance: reader.parsed(keys::CLUSTER_INSTANCE_ID)?.unwrap_or_default(),
            heartbeat_ms,
            leases: LeasesByDistance {
                near_ms: lease("SameSubnetDelay", "SameSubnetThreshold")?.max(witness_lease_ms),
                across_subnets_ms: lease("CrossSubnetDelay", "CrossSubnetThreshold")?,
                across_sites_ms: lease("CrossSiteDelay", "CrossSiteThreshold")?,
            },
            ignore_persistent_state_on_startup: reader.flag(table, "IgnorePersistentStateOnStartup")?,
            minimum_preemptor_priority: reader.number(table, "MinimumPreemptorPriority")?,
            minimum_never_preempt_priority: reader.number(table, "MinimumNeverPreemptPriority")?,
            group_wait_delay_s: reader.number(table, "ClusterGroupWaitDelay")?,
            disable_preferred_owner_randomization: reader.flag(table, "DisableGroupPreferredOwnerRandomization")?,
            drain_on_shutdown: reader.flag(table, "DrainOnShutdown")?,
            shutdown_timeout_min: reader.number(table, "ShutdownTimeoutInMinutes")?,
            quarantine_threshold: reader.number(table, "QuarantineThreshold")?,
            quarantine_duration_s: limit::from_number(reader.number(table, "QuarantineDuration")?),
            enforced_anti_affinity: reader.flag(table, "ClusterEnforcedAntiAffinity")?,
            placement_options: reader.number(table, "PlacementOptions")?,
            assigns_sites: reader.flag(table, "AutoAssignNodeSite")?,
            hang_recovery_action: reader.number(table, "HangRecoveryAction")?,
            balancer_mode: reader.number(table, "AutoBalancerMode")?,
            balancer_level: reader.number(table, "AutoBalancerLevel")?,
            preferred_site: reader.text("PreferredSite")?.unwrap_or_default(),
            cluster_group: reader.parsed(keys::CLUSTER_GROUP)?,
            available_storage: reader.parsed(keys::AVAILABLE_STORAGE)?,
            cluster_name_resource: reader.parsed(keys::CLUSTER_NAME_RESOURCE)?,
            group_dependency_timeout_s: limit::from_number(reader.number(table, "GroupDependencyTimeout")?),
            add_evict_delay_s: reader.number(table, "AddEvictDelay")?,
            version,
            upgrade_in_progress: reader.dword(keys::UPGRADE_IN_PROGRESS)?.unwrap_or(0) != 0,
            default_network_role: reader.number(table, "DefaultNetworkRole")?,
            dynamic_quorum: reader.flag(table, "DynamicQuorum")?,
            lower_quorum_priority_node: Some(reader.number(table, "LowerQuorumPriorityNodeId")?)
                .filter(|node| *node != 0)
                .map(NodeId),
            witness: witness.map(|resource| WitnessConfig { resource, place: witness_location_count }),
            witness_location_count,
            witness_latency_ms,
            freeze_timeout_ms: u64::from(freeze_timeout_s) * 1_000,
            watchdog_timeout_s: reader.dword(TIMEOUT_PROPERTY).ok().flatten().unwrap_or(0),
            nodes_are_never_paused: matches!(reader.dword(NEVER_PAUSED_PROPERTY), Ok(Some(1))),
            retry_backoff: !matches!(reader.dword("RetryBackoff"), Ok(Some(0))),
            resiliency_default_period_s: reader.number(table, "ResiliencyDefaultPeriod")?,
            forced_quorum: reader.flag(table, keys::FIX_QUORUM)?,
            in_maintenance: reader.is_on(keys::MAINTENANCE_MODE),
            destroyed: reader.dword(keys::DESTROYED)?.unwrap_or(0) != 0,
            access: reader.access_list()?.map(Arc::new),
        });
        Ok(())
    }

    fn derive_node(&mut self, id: NodeId, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let old = self.nodes.get(&id).map(|node| fold(&node.name));
        let Some(reader) = reader else {
            self.nodes.remove(&id);
            unindex_name(&mut self.node_names, old, &id);
            return Ok(());
        };
        let node = NodeConfig {
            id,
            name: reader.required_text(keys::NODE_NAME)?,
            storage: reader.dword(keys::STORAGE)?.unwrap_or(1),
            address: reader.text(keys::ADDRESS)?.unwrap_or_default(),
            paused: reader.dword(keys::PAUSED)?.unwrap_or(0) != 0,
            may_vote: reader.flag(ObjectKind::Node, "NodeWeight")?,
            versions: reader.version_range()?,
            fault_domain: reader.optional_id(keys::FAULT_DOMAIN_ID)?,
            offered: reader.needs(ObjectKind::Node, "MemoryOffered", "CpuOffered")?,
        };
        index_name(&mut self.node_names, old, &node.name, id, &reader)?;
        self.nodes.insert(id, Arc::new(node));
        Ok(())
    }

    fn derive_group(&mut self, id: GroupId, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let old = self.groups.get(&id).cloned();
        let old_name = old.as_ref().map(|group| fold(&group.name));
        let resources = match &reader {
            Some(reader) => reader.ids::<ResourceId>(keys::CONTAINS)?.unwrap_or_default(),
            None => Vec::new(),
        };
        let before = old.as_ref().map_or(&[][..], |old| &old.resources);
        // Resources are appended, so most of a large group is indexed already.
        let unchanged = before.iter().zip(&resources).take_while(|(old, new)| old == new).count();
        for resource in &before[unchanged..] {
            if self.resource_groups.get(resource) == Some(&id) {
                self.resource_groups.remove(resource);
            }
        }
        for resource in &resources[unchanged..] {
            self.resource_groups.insert(*resource, id);
        }
        let Some(reader) = reader else {
            self.groups.remove(&id);
            self.deleting.remove(&id);
            self.checked_groups.remove(&id);
            self.unindex_classes(id, old.as_ref());
            unindex_name(&mut self.group_names, old_name, &id);
            if let Some(old) = old {
                self.group_dependencies.unindex_group(&old);
                self.index_kind(id, old.kind, GroupKind::Ordinary);
            }
            return Ok(());
        };
        let group = self.read_group(id, resources, &reader)?;
        self.index_kind(id, old.as_ref().map_or(GroupKind::Ordinary, |old| old.kind), group.kind);
        self.index_checks(&group);
        if old.as_ref().is_none_or(|old| old.anti_affinity != group.anti_affinity) {
            self.unindex_classes(id, old.as_ref());
            self.index_classes(id, &group.anti_affinity);
        }
        index_name(&mut self.group_names, old_name, &group.name, id, &reader)?;
        if group.deleting != old.as_ref().is_some_and(|old| old.deleting) {
            match group.deleting {
                true => self.deleting.insert(id),
                false => self.deleting.remove(&id),
            };
        }
        self.group_dependencies.update_group(old.as_deref(), &group);
        self.groups.insert(id, Arc::new(group));
        Ok(())
    }

    fn read_group(
        &self,
        id: GroupId,
        resources: Vec<ResourceId>,
        reader: &KeyReader<'_>,
    ) -> Result<GroupConfig, Corruption> {
        let mut group = GroupConfig {
            id,
            name: reader.required_text(keys::NAME)?,
            group_type: reader.number(ObjectKind::Group, keys::GROUP_TYPE)?,
            preferred_owners: reader.ids(keys::PREFERRED_OWNERS)?.unwrap_or_default(),
            resources,
            kind: self.read_kind(reader)?,
            checks: self.read_checks(reader),
            stop_when_checks_fail: reader.is_on(STOP_WHEN_CHECKS_FAIL),
            takes_best_owner: reader.is_on(OWNER_SELECTION),
            failback_window: reader.failback_window()?,
            core: self.cluster.cluster_group == Some(id) || self.cluster.available_storage == Some(id),
            deleting: reader.dword(keys::DELETING)?.unwrap_or(0) != 0,
            depends_on: reader.group_providers()?,
            depends_on_set: reader.parsed(keys::DEPENDS_ON_SET)?,
            anti_affinity: reader.class_names()?,
            forbidden_nodes: reader.forbidden_nodes(),
            preferred_site: reader.text("PreferredSite")?.unwrap_or_default(),
            // Placeholders, overwritten from the numeric properties below.
            persistent_online: false,
            failover_threshold: None,
            failover_period_hours: 0,
            priority: 0,
            resiliency_period_s: None,
            failback_allowed: false,
            locked_from_moving: false,
            default_owner: None,
            cold_start: false,
            start_delay_ms: 0,
        };
        group.read_numeric_properties(reader)?;
        Ok(group)
    }

    fn derive_resource(&mut self, id: ResourceId, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let before = self.resources.get(&id).cloned();
        let old = before.as_ref().map(|resource| fold(&resource.name));
        let Some(reader) = reader else {
            self.resources.remove(&id);
            self.update_demands(before.as_deref(), None);
            unindex_name(&mut self.resource_names, old, &id);
            return Ok(());
        };
        let type_name = reader.required_text(keys::TYPE)?;
        let of_type = self.types.get(&fold(&type_name)).cloned();
        let of_type =
            of_type.ok_or_else(|| reader.corruption(&format!("is of type \"{type_name}\", which is missing")))?;
        let group = self.resource_groups.get(&id).copied().ok_or_else(|| reader.corruption("is in no group"))?;
        let own_interval = |name, type_default: u32| -> Result<u32, Corruption> {
            // Fall back to the type's interval if the resource has none.
            Ok(reader.dword(name)?.and_then(limit::from_number).unwrap_or(type_default))
        };
        let possible_owners = reader.ids(keys::POSSIBLE_OWNERS)?;
        let restricted = possible_owners.is_some() || of_type.possible_owners.is_some();
        let needs = self.needs_of_resource(&of_type.name, &reader)?;
        let mut resource = ResourceConfig {
            id,
            name: reader.required_text(keys::NAME)?,
            type_name: of_type.name.clone(),
            of_type: Arc::clone(&of_type),
            group,
            copy_of: self.read_copy_of(&reader)?,
            possible_owners,
            demands: Demands { needs, restricted: restricted.into() },
            dependencies: reader.dependencies()?,
            pending_timeout_ms: reader.dword("PendingTimeout")?.unwrap_or(of_type.pending_timeout_ms),
            deadlock_timeout_ms: reader.dword("DeadlockTimeout")?.unwrap_or(of_type.deadlock_timeout_ms),
            looks_alive_ms: own_interval("LooksAlivePollInterval", of_type.looks_alive_ms)?,
            is_alive_ms: own_interval("IsAlivePollInterval", of_type.is_alive_ms)?,
            in_maintenance: reader.dword(keys::MAINTENANCE_MODE)?.unwrap_or(0) != 0,
            core: reader.dword(keys::FLAGS)?.unwrap_or(0) & keys::FLAG_CORE != 0,
            start_failure_is_fatal: reader.is_on(START_FAILURE_IS_FATAL),
            freezable: reader.dword("Freezable").ok().flatten() != Some(0),
            // Placeholders, overwritten from the numeric properties below.
            persistent_online: None,
            restart_action: 0,
            restart_threshold: 0,
            restart_period_ms: 0,
            restart_delay_ms: 0,
            retry_period_ms: None,
            separate_monitor: false,
        };
        resource.read_numeric_properties(&reader)?;
        self.update_demands(before.as_deref(), Some(&resource));
        index_name(&mut self.resource_names, old, &resource.name, id, &reader)?;
        self.resources.insert(id, Arc::new(resource));
        Ok(())
    }

    fn derive_type(&mut self, hive: &Hive, name: &str, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let Some(reader) = reader else {
            self.types.remove(&fold(name));
            return Ok(());
        };
        let table = ObjectKind::ResourceType;
        let built_in = self.built_in_type(name);
        let of_type = TypeConfig {
            name: reader.key.name().into(),
            display_name: reader.text(keys::NAME)?.unwrap_or_default(),
            dll_name: reader.text(keys::DLL_NAME)?.unwrap_or_default(),
            looks_alive_ms: reader.number(table, "LooksAlivePollInterval")?,
            is_alive_ms: reader.number(table, "IsAlivePollInterval")?,
            pending_timeout_ms: reader.number(table, "PendingTimeout")?,
            deadlock_timeout_ms: reader.number(table, "DeadlockTimeout")?,
            possible_owners: reader.ids(keys::POSSIBLE_OWNERS)?,
            characteristics: reader.dword(keys::CHARACTERISTICS)?.unwrap_or(0)
                | built_in.map_or(0, |known| known.characteristics),
            starts_elsewhere: resource_schema::implementation(name).is_some_and(|known| known.may_outlive_host()),
        };
        let previous = self.types.insert(fold(name), Arc::new(of_type));
        if previous.is_some() {
            self.derive_resources_of(hive, name)?;
        }
        Ok(())
    }

    /// Derives all resources of a type again, because they cache values from it.
    fn derive_resources_of(&mut self, hive: &Hive, type_name: &str) -> Result<(), Corruption> {
        let has_type = |resource: &&Arc<ResourceConfig>| fold::equals(&resource.type_name, type_name);
        let ids: Vec<ResourceId> = self.resources.values().filter(has_type).map(|resource| resource.id).collect();
        ids.into_iter().try_for_each(|id| self.derive(hive, &Object::Resource(id)))
    }

    /// Checks that every referenced id exists and that dependencies stay within one group.
    fn check_references(&self) -> Result<(), Corruption> {
        for group in self.groups.values() {
            if let Some(resource) = group.resources.iter().find(|id| !self.resources.contains_key(*id)) {
                return Err(Corruption(format!(
                    "Group \"{}\" lists resource {resource}, which is missing",
                    group.name
                )));
            }
            if group.preferred_owners.iter().any(|node| !self.nodes.contains_key(node)) {
                return Err(Corruption(format!("Group \"{}\" prefers a node that is missing", group.name)));
            }
        }
        let owners = self.resources.values().map(|resource| &resource.possible_owners);
        let owners = owners.chain(self.types.values().map(|of_type| &of_type.possible_owners));
        if owners.flatten().flatten().any(|node| !self.nodes.contains_key(node)) {
            return Err(Corruption("A possible owner refers to a missing node".into()));
        }
        for resource in self.resources.values() {
            let in_same_group =
                |id: &ResourceId| self.resources.get(id).is_some_and(|provider| provider.group == resource.group);
            if !resource.dependencies.providers().all(in_same_group) {
                return Err(Corruption(format!(
                    "\"{}\" depends on a resource that is not in its group",
                    resource.name
                )));
            }
        }
        self.check_copy_references()?;
        self.check_start_order()
    }
}

fn object_keys<'a>(hive: &'a Hive, class: &str) -> Vec<&'a Key> {
    hive.key(class).map(|key| key.subkeys().collect()).unwrap_or_default()
}

fn parse_id<T: FromStr>(class: &str, key: &Key) -> Result<T, Corruption> {
    key.name().parse().map_err(|_| Corruption(format!("{class}\\{} is not the key of an object", key.name())))
}

pub(super) fn unindex_name<Id: PartialEq + Clone>(names: &mut imbl::OrdMap<Folded, Id>, old: Option<Folded>, id: &Id) {
    if let Some(old) = old
        && names.get(&old) == Some(id)
    {
        names.remove(&old);
    }
}

/// Updates a name index. Writes nothing in the common case that the name is unchanged.
pub(super) fn index_name<Id: PartialEq + Clone>(
    names: &mut imbl::OrdMap<Folded, Id>,
    old: Option<Folded>,
    name: &str,
    id: Id,
    reader: &KeyReader<'_>,
) -> Result<(), Corruption> {
    let new = fold(name);
    if old.as_ref() == Some(&new) && names.get(&new) == Some(&id) {
        return Ok(());
    }
    unindex_name(names, old, &id);
    match names.insert(new, id.clone()) {
        Some(other) if other != id => {
            Err(reader.corruption(&format!("has the name \"{name}\", which another object has")))
        }
        _ => Ok(()),
    }
}

/// Typed access to one object's key. The path is used in [`Corruption`] messages.
pub(super) struct KeyReader<'a> {
    pub(super) key: &'a Key,
    path: &'a str,
}

impl KeyReader<'_> {
    pub(super) fn corruption(&self, what: &str) -> Corruption {
        Corruption(format!("The object at \"{}\" {what}", self.path))
    }

    pub(super) fn wrong_type(&self, name: &str) -> Corruption {
        self.corruption(&format!("has a value {name} of a wrong type"))
    }

    pub(super) fn text(&self, name: &str) -> Result<Option<String>, Corruption> {
        match self.key.value(name) {
            None => Ok(None),
            Some(Value::Sz(text)) => Ok(Some(text.clone())),
            Some(_) => Err(self.wrong_type(name)),
        }
    }

    pub(super) fn required_text(&self, name: &str) -> Result<String, Corruption> {
        self.text(name)?.ok_or_else(|| self.corruption(&format!("has no value {name}")))
    }

    pub(super) fn parsed<T: FromStr>(&self, name: &str) -> Result<Option<T>, Corruption> {
        let text = self.text(name)?;
        text.map(|text| text.parse().map_err(|_| self.corruption(&format!("has \"{text}\" in {name}")))).transpose()
    }

    pub(super) fn dword(&self, name: &str) -> Result<Option<u32>, Corruption> {
        match self.key.value(name) {
            None => Ok(None),
            Some(Value::Dword(number)) => Ok(Some(*number)),
            Some(_) => Err(self.wrong_type(name)),
        }
    }

    /// Reads a common DWORD property, or its default from the property table.
    pub(super) fn number(&self, kind: ObjectKind, name: &str) -> Result<u32, Corruption> {
        if let Some(number) = self.dword(name)? {
            return Ok(number);
        }
        Ok(default_number(kind, name))
    }

    fn is_on(&self, name: &str) -> bool {
        self.key.value(name) == Some(&Value::Dword(1))
    }

    pub(super) fn flag(&self, kind: ObjectKind, name: &str) -> Result<bool, Corruption> {
        Ok(self.number(kind, name)? != 0)
    }

    /// Reads the access list from the cluster's security descriptor.
    fn access_list(&self) -> Result<Option<AccessList>, Corruption> {
        match self.key.value(access::PROPERTY) {
            None => Ok(None),
            Some(Value::Binary(bytes)) => Ok(AccessList::of_property(bytes)),
            Some(_) => Err(self.wrong_type(access::PROPERTY)),
        }
    }

    pub(super) fn ids<T: ParseId>(&self, name: &str) -> Result<Option<Vec<T>>, Corruption> {
        let list = match self.key.value(name) {
            None => return Ok(None),
            Some(Value::MultiSz(list)) => list,
            Some(_) => return Err(self.wrong_type(name)),
        };
        let ids = list.iter().map(|text| T::from_text(text)).collect::<Option<Vec<T>>>();
        ids.map(Some).ok_or_else(|| self.corruption(&format!("has an entry in {name} that is no id")))
    }

    /// Reads the failback window. Both ends must be valid hours of the day (policies 7.5).
    fn failback_window(&self) -> Result<Option<FailbackWindow>, Corruption> {
        let hour = |name| Ok(self.dword(name)?.filter(|hour| *hour < 24));
        let (start, end) = (hour("FailbackWindowStart")?, hour("FailbackWindowEnd")?);
        Ok(start.zip(end).map(|(start, end)| FailbackWindow { start, end }))
    }

    pub(super) fn dependencies(&self) -> Result<Expression<ResourceId>, Corruption> {
        let text = self.text(keys::DEPENDS_ON)?.unwrap_or_default();
        let invalid = || self.corruption(&format!("has \"{text}\" in {}", keys::DEPENDS_ON));
        let expression = dependency::parse(&text).map_err(|_| invalid())?;
        expression.try_map(|id| id.parse()).map_err(|_| invalid())
    }
}

/// Returns the default of a common DWORD property.
pub(super) fn default_number(kind: ObjectKind, name: &str) -> u32 {
    let row = property::find(property::table(kind), name);
    match row.map(property::default_value) {
        Some(Value::Dword(default)) => default,
        _ => panic!("the property tables have no DWORD {name} of {kind:?}"),
    }
}

/// An id type that can be parsed from its text form in the hive.
pub(super) trait ParseId: Sized {
    fn from_text(text: &str) -> Option<Self>;
}

impl ParseId for NodeId {
    fn from_text(text: &str) -> Option<NodeId> {
        text.parse().ok().map(NodeId)
    }
}

impl ParseId for GroupId {
    fn from_text(text: &str) -> Option<GroupId> {
        text.parse().ok()
    }
}

impl ParseId for ResourceId {
    fn from_text(text: &str) -> Option<ResourceId> {
        text.parse().ok()
    }
}

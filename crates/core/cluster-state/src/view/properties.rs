//! Read access to the configuration: typed objects, the hive, and the property values of an object.

use crate::command::PropertyScope;
use crate::config::Config;
use crate::state::State;
use api::keys::Object;
use model::ObjectKind;
use model::hive::Key;
use model::property::{self, Access, Property};
use model::{Hive, Refused, ResourceId, Value, Win32Code};

/// One property of an object with its current value.
#[derive(Clone, PartialEq, Debug)]
pub struct PropertyView {
    pub name: String,
    pub value: Value,
    /// The property is not set explicitly.
    pub is_default: bool,
    pub access: Access,
    /// The property's definition; `None` for a private property that is in no table.
    pub row: Option<&'static Property>,
}

impl State {
    /// Returns the typed configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    pub fn hive(&self) -> &Hive {
        &self.hive
    }

    /// Lists an object's properties in one scope: first those of the property table in its order, then custom ones by
    /// name. `name` is the object's name or id, and is ignored for the cluster.
    pub fn properties(&self, kind: ObjectKind, name: &str, scope: PropertyScope) -> Result<Vec<PropertyView>, Refused> {
        Ok(self.properties_of(&self.resolve_object(kind, name)?, scope))
    }

    pub(crate) fn properties_of(&self, object: &Object, scope: PropertyScope) -> Vec<PropertyView> {
        let key = self.hive.key(&object.properties_path(scope));
        let table: Vec<&'static Property> = match scope {
            PropertyScope::Common => self.rows(object, PropertyScope::Common).collect(),
            PropertyScope::Private => self.rows(object, PropertyScope::Private).collect(),
        };
        let mut listed: Vec<PropertyView> = table.iter().map(|row| self.property_of(object, scope, key, row)).collect();
        let is_listed = |name: &str| table.iter().any(|row| model::fold::equals(row.name, name));
        if scope == PropertyScope::Private {
            let values = key.into_iter().flat_map(|key| key.values());
            for (name, value) in values.filter(|(name, _)| !is_listed(name)) {
                let (name, value) = (name.to_owned(), value.clone());
                listed.push(PropertyView { name, value, is_default: false, access: Access::ReadWrite, row: None });
            }
        }
        if let (Object::Resource(id), PropertyScope::Private) = (object, scope) {
            let is_free = |view: &PropertyView| key.is_none_or(|key| key.value(&view.name).is_none());
            listed.extend(self.replica_properties(*id).into_iter().flatten().filter(is_free));
        }
        listed
    }

    /// Returns the given common properties of an existing object, in the order of `rows`.
    pub fn common_properties(&self, object: &Object, rows: &[&'static Property]) -> Vec<PropertyView> {
        let key = self.hive.key(&object.path());
        rows.iter().map(|row| self.property_of(object, PropertyScope::Common, key, row)).collect()
    }

    /// Reads one property. `key` is the hive key that holds the object's properties in this scope.
    fn property_of(
        &self,
        object: &Object,
        scope: PropertyScope,
        key: Option<&Key>,
        row: &'static Property,
    ) -> PropertyView {
        let computed = if scope == PropertyScope::Common { self.computed(object, row.name) } else { None };
        let stored = key.and_then(|key| key.value(row.name)).cloned();
        let is_default = stored.is_none() && (computed.is_none() || row.access == Access::ReadWrite);
        // For a read-only property the computed value wins, because the hive may store it in another form.
        let known = if row.access == Access::ReadOnly { computed.or(stored) } else { stored.or(computed) };
        let value = known.unwrap_or_else(|| self.default_of(object, scope, row));
        let effective = match (object, scope) {
            (Object::Resource(id), PropertyScope::Private) if value == property::default_value(row) => {
                self.effective_private(*id, row.name)
            }
            _ => None,
        };
        let (value, is_default) = effective.map_or((value, is_default), |value| (value, true));
        PropertyView { name: row.name.into(), value, is_default, access: row.access, row: Some(row) }
    }

    /// Returns the private properties for a resource host. Each value comes from the resource, else from its type, else
    /// from the table's default (CMRP 3.1.1.9.1).
    pub fn resolved_private(&self, resource: ResourceId) -> Vec<(String, Value)> {
        let object = Object::Resource(resource);
        let Some(config) = self.config.resources.get(&resource) else {
            return Vec::new();
        };
        let own = self.hive.key(&object.parameters_path());
        let of_type = self.hive.key(&Object::ResourceType(config.type_name.clone()).parameters_path());
        let set = |name: &str| own.and_then(|key| key.value(name)).or_else(|| of_type.and_then(|key| key.value(name)));
        let mut resolved: Vec<(String, Value)> = Vec::new();
        for row in self.rows(&object, PropertyScope::Private) {
            let value = set(row.name).cloned().unwrap_or_else(|| property::default_value(row));
            resolved.push((row.name.into(), value));
        }
        let unknown = own.into_iter().chain(of_type).flat_map(|key| key.values());
        for (name, value) in unknown {
            if !resolved.iter().any(|(known, _)| model::fold::equals(known, name)) {
                resolved.push((name.into(), value.clone()));
            }
        }
        resolved
    }

    /// Returns a private property that is set on the resource or on its type.
    pub(crate) fn explicit_private(&self, resource: ResourceId, name: &str) -> Option<&Value> {
        let type_name = &self.config.resources.get(&resource)?.type_name;
        let objects = [Object::Resource(resource), Object::ResourceType(type_name.clone())];
        objects.into_iter().find_map(|object| self.hive.key(&object.parameters_path())?.value(name))
    }

    /// Returns the value of an unset property: the type's value for a resource's private properties and timeouts, the
    /// group's for its persistent state, else the table's default.
    fn default_of(&self, object: &Object, scope: PropertyScope, row: &Property) -> Value {
        let from_type = || {
            let Object::Resource(id) = object else {
                return None;
            };
            let resource = self.config.resources.get(id)?;
            match (scope, row.name) {
                (PropertyScope::Common, "PendingTimeout") => Some(Value::Dword(resource.pending_timeout_ms)),
                (PropertyScope::Common, "DeadlockTimeout") => Some(Value::Dword(resource.deadlock_timeout_ms)),
                (PropertyScope::Common, "PersistentState") => {
                    Some(Value::Dword(self.config.group(resource.group).persistent_online.into()))
                }
                (PropertyScope::Common, _) => None,
                (PropertyScope::Private, name) => {
                    let of_type = Object::ResourceType(resource.type_name.clone());
                    self.hive.value(&of_type.parameters_path(), name).cloned()
                }
            }
        };
        from_type().unwrap_or_else(|| property::default_value(row))
    }

    /// Returns a common property that is computed from the state rather than stored.
    fn computed(&self, object: &Object, name: &str) -> Option<Value> {
        let text = |text: &str| Some(Value::Sz(text.into()));
        match (object, name) {
            (Object::Node(id), "NodeName") => text(&self.config.node(*id).name),
            // Capped at the cluster's level: clients compare the two, and must not see an upgrade before the level is
            // raised.
            (Object::Node(id), "NodeHighestVersion") => {
                let highest = self.config.nodes.get(id)?.versions?.highest;
                Some(Value::Dword(highest.min(self.version()).as_dword()))
            }
            (Object::Node(id), "StatusInformation") => Some(Value::Dword(self.node_status_information(*id))),
            (Object::Node(id), "NodeDrainStatus") => {
                Some(Value::Dword(self.drain_of(*id).map_or(0, |drain| drain.status as u32)))
            }
            (Object::Node(id), "NodeDrainTarget") => {
                let target = self.drain_of(*id).and_then(|drain| drain.target);
                Some(Value::Dword(target.map_or(u32::MAX, |target| target.0)))
            }
            (Object::Node(id), "DrainErrorCode") => {
                let error = self.drain_of(*id).and_then(|drain| drain.error);
                Some(Value::Dword(error.map_or(0, Win32Code::number)))
            }
            (Object::Resource(id), "StatusInformation") => Some(Value::Qword(self.resource_status_information(*id))),
            (Object::Node(id), "NodeFailbackStatus") => Some(Value::Dword(self.failback_status(*id))),
            (Object::Node(id), "FaultDomain") => Some(Value::MultiSz(self.config.fault_domain_path(*id))),
            (Object::AffinityRule(rule), "Name") => text(rule),
            (Object::AffinityRule(rule), "Groups") => {
                let rule = self.config.affinity_rules.get(&model::fold::fold(rule))?;
                let names = rule.groups.iter().map(|group| self.config.group(*group).name.clone());
                Some(Value::MultiSz(names.collect()))
            }
            (Object::FaultDomain(id), "Parent") => {
                let parent = self.config.fault_domains.get(id)?.parent?;
                text(&self.config.fault_domains.get(&parent)?.name)
            }
            (Object::Group(id), "Name") => text(&self.config.group(*id).name),
            (Object::Group(id), "GroupType") => Some(Value::Dword(self.config.group(*id).group_type)),
            (Object::Group(id), "StatusInformation") => Some(Value::Qword(self.group_status_information(*id))),
            (Object::Resource(id), "Name") => text(&self.config.resource(*id).name),
            (Object::Resource(id), "Type") => text(&self.config.resource(*id).type_name),
            (Object::Resource(id), "LastOperationStatusCode") => {
                let runtime = self.runtime.resources.get(id)?;
                Some(Value::Qword(runtime.status_code.into()))
            }
            (Object::Resource(id), "ResourceSpecificStatus") => text(&self.runtime.resources.get(id)?.status_string()),
            (Object::GroupSet(id), "Name") => text(&self.config.group_set(*id).name),
            (Object::GroupSet(id), "StatusInformation") => Some(Value::Qword(self.group_set_status_information(*id))),
            (Object::Network(id), "Metric") => self.automatic_metric(*id),
            (Object::NetInterface(id), "Node") => text(&self.config.node(self.config.interfaces.get(id)?.node).name),
            (Object::NetInterface(id), "Network") => {
                let network = self.config.interfaces.get(id)?.network;
                text(&self.config.networks.get(&network)?.name)
            }
            (Object::Cluster, "ClusterFunctionalLevel") => Some(Value::Dword(self.version().level.into())),
            (Object::Cluster, "ClusterUpgradeVersion") => Some(Value::Dword(self.version().revision.into())),
            (Object::Cluster, "MixedMode") => Some(Value::Dword(self.is_mixed().into())),
            (Object::ResourceType(name), "Name") => {
                text(&self.config.types.get(&model::fold::fold(name))?.display_name)
            }
            _ => None,
        }
    }
}

//! Fault domains: the tree of sites, racks and chassis that contains the nodes (policies 9.40 to 9.48).
//!
//! A node is a leaf of the tree under its own name. These commands can move it, but not remove or rename it.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::FaultDomainCommand;
use crate::config::shorten;
use crate::next_command::fault_domain_command;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::Message;
use model::ObjectKind;
use model::{FaultDomainId, FaultDomainType, NodeId, Refused, Value, Win32Code, fold, message, name};
use std::collections::BTreeSet;

const PREFERRED_SITE: &str = "PreferredSite";

/// The object that a fault domain name in a request resolves to.
enum DomainOrNode {
    Domain(FaultDomainId),
    Node(NodeId),
}

impl Apply<'_> {
    pub(crate) fn apply_fault_domain(&mut self, command: &FaultDomainCommand) -> Result<Reply, Refused> {
        match command {
            FaultDomainCommand::Create { id, name, kind, parent } => {
                self.create_domain(*id, name, *kind, parent.as_deref())
            }
            FaultDomainCommand::Remove { domain } => self.remove_domain(domain),
            FaultDomainCommand::Rename { domain, name } => self.rename_domain(domain, name),
            FaultDomainCommand::SetParent { domain, parent } => self.move_domain(domain, parent.as_deref()),
            FaultDomainCommand::SetProperties { domain, scope, changes } => {
                let target = self.state.resolve_object(ObjectKind::FaultDomain, domain)?;
                self.set_properties(target, *scope, changes)
            }
            FaultDomainCommand::Drain { site, flags } => self.drain_site(self.state.resolve_site(site)?, *flags),
            FaultDomainCommand::Resume { site, failback } => {
                self.resume_site(self.state.resolve_site(site)?, *failback)
            }
        }
    }

    /// Creates a fault domain. Fails with 87 for a type that cannot be created, 5010 if the name or id is taken, 5994
    /// if the parent does not exist, and 5995 if the parent cannot contain this type.
    fn create_domain(
        &mut self,
        id: FaultDomainId,
        new_name: &str,
        kind: u32,
        parent: Option<&str>,
    ) -> Result<Reply, Refused> {
        self.check_formed()?;
        name::check_key_name("fault domain", new_name)?;
        let kind = FaultDomainType::from_number(kind).filter(|kind| *kind != FaultDomainType::Node);
        let Some(kind) = kind else {
            let message = message!(FaultDomainTypes);
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        };
        if self.state.config.fault_domains.contains_key(&id) {
            let message = message!(FaultDomainIdExists { id });
            return Err(Refused::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message));
        }
        self.state.check_domain_name_free(new_name, None)?;
        let parent = parent.map(|parent| self.state.resolve_parent(kind, parent)).transpose()?;
        let object = Object::FaultDomain(id);
        let mut draft = Draft::new(self.state);
        draft.create(&object)?;
        draft.set(&object, keys::NAME, Value::Sz(new_name.into()))?;
        draft.set(&object, keys::FAULT_DOMAIN_TYPE, Value::Dword(kind.number()))?;
        draft.change(&object, keys::PARENT_ID, parent.map(|parent| Value::Sz(parent.to_string())))?;
        self.commit(draft);
        let place = self.state.describe_location(parent);
        self.record_change(&object, "policies 9.43", message!(WasCreatedAt { place }));
        Ok(Reply::Done)
    }

    /// Removes a fault domain. Fails with 145 if it is not empty and with 50 for a node.
    fn remove_domain(&mut self, domain: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_domain(domain, message!(RemovedEvictInstead))?;
        let config = self.state.config.fault_domains[&id].clone();
        let inside = self.state.config.fault_domains.values().find(|other| other.parent == Some(id));
        let inside = inside.map(|child| child.name.clone());
        let node = self.state.config.nodes.values().find(|node| node.fault_domain == Some(id));
        if let Some(child) = inside.or_else(|| node.map(|node| node.name.clone())) {
            let message = message!(IsInFaultDomain { child, kind: type_label(config.kind), domain: config.name });
            let next = format!("{} --no-parent", fault_domain_command("set", &child));
            return Err(Refused::new(Win32Code::ERROR_DIR_NOT_EMPTY, message).next(next));
        }
        let object = Object::FaultDomain(id);
        let subject = self.state.subject(&object);
        let mut draft = Draft::new(self.state);
        self.state.rename_preferred_site(&mut draft, &config.name, None)?;
        draft.remove(&object)?;
        self.commit(draft);
        let text = message!(FaultDomainWasRemoved { domain: config.name });
        self.record(Level::Information, subject, "policies 9.41", text, Vec::new());
        Ok(Reply::Done)
    }

    /// Renames a fault domain and updates PreferredSite references. Fails with 50 for a node and with 5010 if the name
    /// is taken.
    fn rename_domain(&mut self, domain: &str, new_name: &str) -> Result<Reply, Refused> {
        let id = self.state.resolve_domain(domain, message!(Renamed))?;
        name::check_key_name("fault domain", new_name)?;
        self.state.check_domain_name_free(new_name, Some(id))?;
        let old = self.state.config.fault_domains[&id].name.clone();
        if old == new_name {
            return Ok(Reply::Done);
        }
        let object = Object::FaultDomain(id);
        let mut draft = Draft::new(self.state);
        self.state.rename_preferred_site(&mut draft, &old, Some(new_name))?;
        draft.set(&object, keys::NAME, Value::Sz(new_name.into()))?;
        self.commit(draft);
        self.record_rename(&object, &old);
        Ok(Reply::Done)
    }

    /// Moves a fault domain, with its subtree, or a node to another parent (policies 9.40).
    fn move_domain(&mut self, domain: &str, parent: Option<&str>) -> Result<Reply, Refused> {
        let target = self.state.resolve_domain_or_node(domain)?;
        let (object, kind, value_name, current_parent) = match target {
            DomainOrNode::Domain(id) => {
                let config = &self.state.config.fault_domains[&id];
                (Object::FaultDomain(id), config.kind, keys::PARENT_ID, config.parent)
            }
            DomainOrNode::Node(id) => {
                let current_parent = self.state.config.node(id).fault_domain;
                (Object::Node(id), FaultDomainType::Node, keys::FAULT_DOMAIN_ID, current_parent)
            }
        };
        let parent = parent.map(|parent| self.state.resolve_parent(kind, parent)).transpose()?;
        if parent == current_parent {
            return Ok(Reply::Done);
        }
        let mut draft = Draft::new(self.state);
        draft.change(&object, value_name, parent.map(|parent| Value::Sz(parent.to_string())))?;
        self.commit(draft);
        let text = match parent {
            None => message!(IsInNoFaultDomain),
            Some(_) => message!(NowIsAt { place: self.state.describe_location(parent) }),
        };
        self.record_change(&object, "policies 9.40", text);
        Ok(Reply::Done)
    }

    /// Puts the nodes that are in no fault domain into the sites of their subnets (policies 9.58).
    pub(crate) fn assign_sites(&mut self) {
        let config = &self.state.config;
        if !config.cluster.assigns_sites || !config.has_current_policies() {
            return;
        }
        let homeless = config.nodes.values().filter(|node| node.fault_domain.is_none());
        let found = homeless.filter_map(|node| Some((node.name.clone(), self.state.site_by_subnet(node.id)?)));
        for (node, site) in Vec::from_iter(found) {
            let site = self.state.config.fault_domains[&site].name.clone();
            self.move_domain(&node, Some(&site)).unwrap_or_else(|refusal| panic!("a site holds nodes: {refusal}"));
        }
    }
}

impl State {
    /// While only one site has nodes, a network that spans sites would look like its own.
    fn site_by_subnet(&self, node: NodeId) -> Option<FaultDomainId> {
        let interfaces = || self.config.interfaces.values();
        let only = |sites: BTreeSet<FaultDomainId>| sites.first().copied().filter(|_| sites.len() == 1);
        let site_of_network = |network| {
            let members = interfaces().filter(|it| it.network == network);
            only(members.filter_map(|it| self.config.site_of_node(it.node)).collect())
        };
        let in_use = BTreeSet::from_iter(self.config.nodes.keys().filter_map(|node| self.config.site_of_node(*node)));
        let own = interfaces().filter(|it| it.node == node).filter_map(|it| site_of_network(it.network));
        only(own.collect()).filter(|_| in_use.len() > 1)
    }

    /// Validates a node's FaultDomainId: the id of a fault domain, or empty. Fails with 5994.
    pub(crate) fn check_fault_domain_id(&self, value: Option<&Value>) -> Result<(), Refused> {
        let known = match value {
            None => true,
            Some(Value::Sz(text)) => {
                let id = text.parse::<FaultDomainId>().ok().filter(|id| id.to_string() == *text);
                text.is_empty() || id.is_some_and(|id| self.config.fault_domains.contains_key(&id))
            }
            Some(_) => true,
        };
        match known {
            true => Ok(()),
            false => {
                let message = message!(NotAFaultDomainId);
                let code = Win32Code::ERROR_CLUSTER_FAULT_DOMAIN_PARENT_NOT_FOUND;
                Err(Refused::new(code, message).next("quorate fault-domain list"))
            }
        }
    }

    /// Validates PreferredSite: the name of a site, or empty. Fails with 87.
    pub(crate) fn check_preferred_site(&self, value: Option<&Value>) -> Result<(), Refused> {
        match value {
            Some(Value::Sz(text)) if !text.is_empty() => self.resolve_site(text).map(drop),
            _ => Ok(()),
        }
    }

    /// Looks up a site by name. Fails with 87.
    pub fn resolve_site(&self, name: &str) -> Result<FaultDomainId, Refused> {
        self.config.site_named(name).ok_or_else(|| {
            let message = message!(NoSuchSite { site: shorten(name) });
            Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate fault-domain list")
        })
    }

    pub(crate) fn check_asynchronous(&self, id: FaultDomainId, value: Option<&Value>) -> Result<(), Refused> {
        if value == Some(&Value::Dword(1)) && self.config.fault_domains[&id].kind != FaultDomainType::Site {
            let message = message!(OnlySiteIsAsynchronous);
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate site list"));
        }
        Ok(())
    }

    fn rename_preferred_site(&self, draft: &mut Draft, old: &str, new: Option<&str>) -> Result<(), Refused> {
        let value = || new.map(|name| Value::Sz(name.into()));
        if fold::equals(&self.config.cluster.preferred_site, old) {
            draft.change(&Object::Cluster, PREFERRED_SITE, value())?;
        }
        for group in self.config.groups.values().filter(|group| fold::equals(&group.preferred_site, old)) {
            draft.change(&Object::Group(group.id), PREFERRED_SITE, value())?;
        }
        Ok(())
    }

    /// Checks that the name is unused. Fault domains and nodes share one namespace (policies 9.43).
    pub(crate) fn check_domain_name_free(&self, name: &str, except: Option<FaultDomainId>) -> Result<(), Refused> {
        let used_by_node = self.config.node_names.contains_key(&fold::fold(name));
        let used_by_domain =
            self.config.fault_domain_names.get(&fold::fold(name)).is_some_and(|id| Some(*id) != except);
        if !used_by_node && !used_by_domain {
            return Ok(());
        }
        let what = if used_by_node { ObjectKind::Node } else { ObjectKind::FaultDomain };
        let message = message!(NameIsTakenBy { what, name: shorten(name) });
        Err(Refused::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next("quorate fault-domain list"))
    }

    fn resolve_domain_or_node(&self, name: &str) -> Result<DomainOrNode, Refused> {
        match self.resolve_fault_domain(name) {
            Ok(id) => Ok(DomainOrNode::Domain(id)),
            Err(refusal) => match self.config.node_names.get(&fold::fold(name)) {
                Some(node) => Ok(DomainOrNode::Node(*node)),
                None => Err(refusal),
            },
        }
    }

    /// Resolves a fault domain. Fails with 50 for a node; `what` names the unsupported operation in the message.
    fn resolve_domain(&self, name: &str, what: Message) -> Result<FaultDomainId, Refused> {
        match self.resolve_domain_or_node(name)? {
            DomainOrNode::Domain(id) => Ok(id),
            DomainOrNode::Node(node) => {
                let message = message!(NodeIsNoFaultDomain { node: self.config.node(node).name, what });
                Err(Refused::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate node list"))
            }
        }
    }

    /// Resolves `parent` and checks that it can contain a domain of type `kind`. Fails with 5994 or 5995.
    fn resolve_parent(&self, kind: FaultDomainType, parent: &str) -> Result<FaultDomainId, Refused> {
        let found = self
            .resolve_domain_or_node(parent)
            .map_err(|refusal| Refused { code: Win32Code::ERROR_CLUSTER_FAULT_DOMAIN_PARENT_NOT_FOUND, ..refusal })?;
        let (id, above) = match found {
            DomainOrNode::Domain(id) => (Some(id), self.config.fault_domains[&id].kind),
            DomainOrNode::Node(_) => (None, FaultDomainType::Node),
        };
        match id.filter(|_| above < kind) {
            Some(id) => Ok(id),
            None => {
                let (kind, above) = (type_label(kind), type_label(above));
                let message = message!(InvalidHierarchy { kind, above });
                let code = Win32Code::ERROR_CLUSTER_FAULT_DOMAIN_INVALID_HIERARCHY;
                Err(Refused::new(code, message).next("quorate fault-domain list"))
            }
        }
    }

    fn describe_location(&self, parent: Option<FaultDomainId>) -> Option<Message> {
        let parent = self.config.fault_domains.get(&parent?)?;
        Some(message!(InDomain { kind: type_label(parent.kind), domain: parent.name }))
    }
}

fn type_label(kind: FaultDomainType) -> &'static str {
    match kind {
        FaultDomainType::Site => "site",
        FaultDomainType::Rack => "rack",
        FaultDomainType::Chassis => "chassis",
        FaultDomainType::Node => "node",
    }
}

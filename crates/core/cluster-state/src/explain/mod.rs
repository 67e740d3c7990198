//! Builds the output of `quorate explain`: what keeps an object from running, why it runs where it does, why other
//! nodes were not chosen, what happens next, what led to this, and which command helps.
//!
//! Nothing is decided or stored here. The policies are evaluated again on the current state, and `chain` reads the
//! events. A remedy is suggested only if the state would accept it (`remedy`).

mod chain;
mod cluster;
mod copies;
mod group;
mod network;
mod node;
mod node_checks;
mod past;
mod remedy;
mod replicas;
mod resource;
mod volume;

use crate::config::shorten;
use crate::outcome::Event;
use crate::state::State;
use api::keys::Object;
use model::fold::Probe;
use model::message::capitalized;
use model::{
    GroupId, Message, MessageArg, NetworkId, NodeId, ObjectKind, Refused, ResourceId, WallTime, Win32Code, message,
    near_name,
};

/// The kinds of objects that can be explained. An ambiguous name resolves to the first kind that has it.
pub const KINDS: [ObjectKind; 5] =
    [ObjectKind::Group, ObjectKind::Resource, ObjectKind::Node, ObjectKind::Network, ObjectKind::Cluster];

/// Maximum number of suggested commands.
const SUGGESTIONS_MAX: usize = 4;

#[derive(Clone, PartialEq, Debug)]
pub struct Explanation {
    pub kind: ObjectKind,
    pub id: String,
    pub name: String,
    /// The object's state; empty if unknown.
    pub state: String,
    /// Name of the owner node.
    pub owner: String,
    /// The time that the explanation refers to.
    pub wall: WallTime,
    pub summary: String,
    /// Why the object is on its node.
    pub placed: Option<Statement>,
    /// One statement for each other node, in placement order.
    pub nodes: Vec<Statement>,
    /// What keeps the object from its desired state, most important first.
    pub obstacles: Vec<Statement>,
    pub upcoming: Vec<Statement>,
    /// The causal chain, from root cause to latest effect.
    pub chain: Vec<Event>,
    /// Suggested commands, best first.
    pub next: Vec<String>,
    /// For a past time, the information that was not recorded.
    pub not_recorded: Vec<String>,
    /// Other kinds of objects that have the same name.
    pub others: Vec<ObjectKind>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Statement {
    /// One sentence.
    pub text: String,
    /// The deciding rule; may be empty.
    pub rule: String,
    /// A command that helps or shows details; may be empty.
    pub next: String,
    /// Name of the node that the statement is about.
    pub node: String,
    /// That node could run the object.
    pub possible: bool,
    /// Time until it happens; `None` if that depends on something else.
    pub in_ms: Option<u64>,
}

impl Statement {
    fn new(text: impl Into<String>) -> Statement {
        Statement { text: text.into(), ..Statement::default() }
    }

    fn from_event(event: &Event) -> Statement {
        Statement::new(event.text.to_string()).with_rule(event.rule.clone())
    }

    fn with_rule(self, rule: impl Into<String>) -> Statement {
        Statement { rule: rule.into(), ..self }
    }

    fn next(self, next: impl Into<String>) -> Statement {
        Statement { next: next.into(), ..self }
    }

    fn due_in(self, ms: u64) -> Statement {
        Statement { in_ms: Some(ms), ..self }
    }
}

fn with_period(text: &str) -> String {
    format!("{}.", text.trim_end_matches('.'))
}

/// Returns a duration for display, rounded up to whole seconds.
fn rounded_duration(ms: u64) -> MessageArg {
    MessageArg::Milliseconds(ms.div_ceil(1_000) * 1_000)
}

impl State {
    /// Turns a clause into a sentence. A leading node name is not capitalized.
    fn to_sentence(&self, text: &str) -> String {
        let (first, _) = text.split_once([' ', '\'', ',']).unwrap_or((text, ""));
        match self.config.nodes.values().any(|node| node.name == first) {
            true => with_period(text),
            false => with_period(&capitalized(text)),
        }
    }

    /// Explains the named object. `kind` disambiguates a name that several objects share. Refuses an unknown name.
    pub fn explain(&self, kind: Option<ObjectKind>, name: &str) -> Result<Explanation, Refused> {
        let (object, others) = self.resolve_explained(kind, name)?;
        let explained = match object {
            Object::Group(id) if self.config.is_template(id) => self.explain_template(&object, id),
            Object::Resource(id) if self.config.is_in_template(id) => {
                self.explain_template(&object, self.config.resource(id).group)
            }
            Object::Group(id) => self.explain_group(id),
            Object::Resource(id) => self.explain_resource(id),
            Object::Node(id) => self.explain_node(id),
            Object::Network(id) => self.explain_network(id),
            _ => self.explain_cluster(),
        };
        Ok(Explanation { others, ..explained.with_suggestions() })
    }

    fn resolve_explained(&self, kind: Option<ObjectKind>, name: &str) -> Result<(Object, Vec<ObjectKind>), Refused> {
        if let Some(kind) = kind {
            let is_known = KINDS.contains(&kind);
            return match self.resolve_object(kind, name) {
                Ok(object) if is_known => Ok((object, Vec::new())),
                Err(refused) if is_known => Err(refused),
                _ => Err(cannot_explain(kind)),
            };
        }
        if name.is_empty() {
            return Ok((Object::Cluster, Vec::new()));
        }
        let mut found = self.kinds_named(name);
        let Some(first) = found.first().copied() else {
            let message = message!(NothingHasName { name: shorten(name), suggestion: self.suggest_name(name) });
            return Err(Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate group list"));
        };
        let object = self.resolve_object(first, name)?;
        found.remove(0);
        Ok((object, found))
    }

    /// Returns the kinds of objects that have this name or id, in the order of [`KINDS`]. Unlike a refusal, it does not
    /// search for similar names.
    fn kinds_named(&self, name: &str) -> Vec<ObjectKind> {
        let (config, probe) = (&self.config, Probe::new(name));
        let has = |kind: &ObjectKind| match kind {
            ObjectKind::Group => {
                let by_id = || name.parse::<GroupId>().is_ok_and(|id| config.groups.contains_key(&id));
                config.group_names.get(&probe).is_some() || by_id()
            }
            ObjectKind::Resource => {
                let by_id = || name.parse::<ResourceId>().is_ok_and(|id| config.resources.contains_key(&id));
                config.resource_names.get(&probe).is_some() || by_id()
            }
            ObjectKind::Node => {
                let by_id = || name.parse().is_ok_and(|id| config.nodes.contains_key(&NodeId(id)));
                config.node_names.get(&probe).is_some() || by_id()
            }
            ObjectKind::Network => {
                let by_id = || name.parse::<NetworkId>().is_ok_and(|id| config.networks.contains_key(&id));
                config.network_names.get(&probe).is_some() || by_id()
            }
            _ => model::fold::equals(name, &config.cluster.name),
        };
        KINDS.into_iter().filter(has).collect()
    }

    fn suggest_name(&self, name: &str) -> Option<Message> {
        let config = &self.config;
        let groups = config.groups.values().map(|group| group.name.as_str());
        let resources = config.resources.values().map(|resource| resource.name.as_str());
        let nodes = config.nodes.values().map(|node| node.name.as_str());
        let networks = config.networks.values().map(|network| network.name.as_str());
        let near = near_name(name, groups.chain(resources).chain(nodes).chain(networks))?;
        Some(message!(DidYouMean { near }))
    }

    fn base_explanation(&self, object: &Object, state: String, summary: String) -> Explanation {
        let subject = self.subject(object);
        Explanation {
            kind: subject.kind,
            id: subject.id,
            name: subject.name,
            state,
            owner: String::new(),
            wall: self.wall,
            summary,
            placed: None,
            nodes: Vec::new(),
            obstacles: Vec::new(),
            upcoming: Vec::new(),
            chain: Vec::new(),
            next: Vec::new(),
            not_recorded: Vec::new(),
            others: Vec::new(),
        }
    }

    fn node_name(&self, node: NodeId) -> String {
        self.subject(&Object::Node(node)).name
    }
}

impl Explanation {
    /// Collects the suggested commands without duplicates. Those for obstacles come first.
    fn with_suggestions(mut self) -> Explanation {
        let of_statements = self.obstacles.iter().chain(&self.upcoming).map(|statement| &statement.next);
        let mut next: Vec<String> = Vec::new();
        for command in of_statements.chain(&self.next).filter(|command| !command.is_empty()) {
            if !next.contains(command) && next.len() < SUGGESTIONS_MAX {
                next.push(command.clone());
            }
        }
        self.next = next;
        self
    }
}

fn cannot_explain(kind: ObjectKind) -> Refused {
    let message = message!(CannotExplain { kind });
    Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate status")
}

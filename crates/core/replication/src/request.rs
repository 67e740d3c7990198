//! What the processes of a replicated resource ask their node's service, and its responses.

use crate::streaming::Instruction;
use crate::{Change, Node, promotable};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Request {
    /// Name or ID.
    pub resource: String,
    pub attempt: u64,
    pub operation: Operation,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Operation {
    /// Returns the [`Assignment`] as soon as it differs from this one, or after a few seconds.
    Watch(Option<Box<Assignment>>),
    /// Returns nothing, once the change is committed.
    Submit(Change),
    /// Returns an [`AgentView`].
    Read,
}

/// All that a PostgreSQL replica needs to know.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Assignment {
    pub instruction: Instruction,
    /// The hosts of the replica to stream from, best first.
    pub upstream_hosts: Vec<String>,
    pub settings: Vec<String>,
    pub client_authentication: Vec<String>,
}

/// The cluster as a promotable agent sees it.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct AgentView {
    pub nodes: BTreeMap<Node, AgentNode>,
    pub record: promotable::Record,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgentNode {
    pub name: String,
    pub is_up: bool,
}

/// An action that the resource host runs for a promotable agent.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgentCall {
    pub step: promotable::Step,
    pub node_names: BTreeMap<Node, String>,
}

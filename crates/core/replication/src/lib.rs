//! Decides which copy of a replicated resource is the primary (decision 0026). [`streaming`] does that for PostgreSQL,
//! without losing a commit, and [`promotable`] for OCF agents.
//!
//! Out of scope: I/O, clocks, and where the role's group runs. `cluster-state` stores a [`Record`], gives it the
//! [`Facts`], and places the group by [`Record::candidacy`].
//!
//! The log, snapshots and running replicas have these types as JSON. Never rename a member, and give a new one a default.

pub mod promotable;
pub mod request;
pub mod sites;
pub mod streaming;

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Keeps a member out of the JSON until it is used, so that older programs store the same bytes.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The ID of a node.
pub type Node = u32;

/// What the cluster remembers about one replicated resource.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Record {
    Streaming(streaming::Record),
    Promotable(promotable::Record),
}

/// A change of a record, as the log has it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Change {
    Report(Box<streaming::Report>),
    /// An administrator accepts that commits may be lost.
    Force {
        node: Option<Node>,
    },
    /// An administrator wants the data of a replica replaced by a base backup.
    Rebuild {
        node: Node,
    },
    StepDone {
        step: u64,
        error: Option<String>,
    },
    /// The result of a step that asks a server for its position.
    Answer {
        step: u64,
        position: Result<promotable::Position, String>,
        /// The server has received that much, but cannot apply it.
        is_stuck: bool,
    },
    /// Why a standby of an agent does not replicate from the primary of that term.
    Link {
        term: u64,
        problem: Option<String>,
    },
    SetAttribute {
        scope: promotable::Scope,
        name: String,
        value: Option<String>,
    },
}

/// The state of the copies and of the primary role.
#[derive(Clone, Default, Debug)]
pub struct Facts {
    pub copies: BTreeMap<Node, CopyState>,
    /// The owner of the role, while the role is online or coming online.
    pub wanted_on: Option<Node>,
    /// The node to which the role is moving.
    pub successor: Option<Node>,
    /// An administrator has asked for that move.
    pub is_move_requested: bool,
    pub sites: sites::Sites,
    pub policy: streaming::CommitPolicy,
    pub method: promotable::Method,
    /// Whether the record notes a forced promotion, so that replicas keep what it makes them give up (policies 38.5).
    pub tracks_forced_promotions: bool,
    /// Whether replicas on the timeline of an unconfirmed promotion are set aside (policies 35.12).
    pub tracks_abandoned_timelines: bool,
}

#[derive(Clone, Copy, Debug)]
pub struct CopyState {
    /// The attempt of which something may be running.
    pub attempt: Option<u64>,
    pub is_starting: bool,
    pub is_online: bool,
    pub is_node_up: bool,
}

/// How well a node suits a role.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Candidacy {
    Best,
    /// This many nodes are better.
    Outranked(u32),
    /// An administrator can switch over to it, across an asynchronous link.
    Distant,
    LastResort(Obstacle),
    Impossible(Obstacle),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Obstacle {
    /// These replicas may have the only copy of a commit, and cannot be asked.
    MissingReplicas(BTreeSet<Node>),
    /// The first primary is chosen only when all replicas have been seen.
    UnseenReplicas(BTreeSet<Node>),
    DifferentDatabases,
    TooFewStandbys,
    NotStreaming,
    NoUsableData,
    FarBehind,
    /// It is behind, and a replica has tried in vain to fetch the rest.
    CannotCatchUp,
    /// Its replay lags by more than the limit, or it takes no connections.
    Lagging,
    /// This replica has more of the log, but cannot send it.
    BehindClosedReplica(Node),
    /// Its probes fail, or it has just resigned because they did.
    Faulty,
    AsynchronousLink,
    CopiesStarting,
    NoScore,
    PromotionFailed,
    LacksWrites,
    /// It has missed a promotion.
    MayDiffer,
    UnknownPositions,
}

impl Record {
    /// Takes every step that the facts allow. A second call with the same facts changes nothing.
    pub fn advance(&mut self, facts: &Facts) {
        match self {
            Record::Streaming(record) => record.advance(facts),
            Record::Promotable(record) => record.advance(facts),
        }
    }

    /// Returns the node whose copy may be promoted. The role stays there until this is `None`.
    pub fn promoted(&self) -> Option<Node> {
        match self {
            Record::Streaming(record) => record.primary.as_ref().map(|primary| primary.node),
            Record::Promotable(record) => record.promoted,
        }
    }

    /// Returns the promoted node once it is ready for clients.
    pub fn serving(&self) -> Option<Node> {
        match self {
            Record::Streaming(record) => record.serving(),
            Record::Promotable(record) => record.serving(),
        }
    }

    pub fn candidacy(&self, node: Node) -> Candidacy {
        let candidacy = match self {
            Record::Streaming(record) => record.candidacy(node),
            Record::Promotable(record) => record.candidacy(node),
        };
        match candidacy {
            _ if !self.home().is_distant(node) => candidacy,
            Candidacy::Impossible(_) => candidacy,
            _ if self.promoted().is_none() => Candidacy::Impossible(Obstacle::AsynchronousLink),
            _ => Candidacy::Distant,
        }
    }

    pub fn home(&self) -> &sites::Home {
        match self {
            Record::Streaming(record) => &record.home,
            Record::Promotable(record) => &record.home,
        }
    }

    /// Like [`Record::candidacy`], for a role whose clients only read.
    pub fn standby_candidacy(&self, node: Node) -> Candidacy {
        match self {
            _ if self.serving() == Some(node) => Candidacy::Outranked(1),
            Record::Streaming(record) if !record.is_readable(node) => Candidacy::Impossible(Obstacle::NotStreaming),
            Record::Promotable(record) if record.is_out_of_date(node) => Candidacy::Impossible(Obstacle::NotStreaming),
            Record::Streaming(record) if record.is_lagging(node) => Candidacy::Impossible(Obstacle::Lagging),
            _ => Candidacy::Best,
        }
    }

    /// Returns what a copy will report next if all goes well. Plans use this in place of the real copies.
    pub fn expected_change(&self, node: Node) -> Option<Change> {
        match self {
            Record::Streaming(record) => record.expected_report(node).map(|report| Change::Report(report.into())),
            Record::Promotable(record) => record.expected_change(node),
        }
    }
}

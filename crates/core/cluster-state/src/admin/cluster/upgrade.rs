//! The functional level: what nodes can run, and how the cluster goes up (policies 18, decision 0008).

use super::super::Draft;
use super::form::write_security_level;
use crate::admin::resources::built_in_types::write_built_in_types;
use crate::apply::Apply;
use crate::command::LogCommand;
use crate::next_command::node_command;
use crate::notifications::{cluster_flag, dword_buffer, object_type, upgrade_flag};
use crate::outcome::{Level, Notification, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::Message;
use model::flags::UpgradeAction;
use model::{NodeId, Refused, Value, Version, VersionRange, Win32Code, message};

/// What the nodes leave open to the cluster.
enum UpgradePath {
    /// No node can go a level up. The revision is the highest that all can run at this one.
    SameLevel(Version),
    /// Every node can run it.
    NextLevel(Version),
}

impl Apply<'_> {
    /// Asks whether the cluster can go a level up, or does so. Refuses 87, 5973, 5974, 5976.
    pub(crate) fn upgrade(&mut self, action: u32) -> Result<Reply, Refused> {
        self.check_formed()?;
        let Some(action) = UpgradeAction::from_number(action) else {
            let (check, perform) = (UpgradeAction::Check as u32, UpgradeAction::Perform as u32);
            let message = message!(NoWayToUpgrade { action, check, perform });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        };
        let cluster = self.state.config.cluster.clone();
        if cluster.forced_quorum {
            let message = message!(NoUpgradeUnderForcedQuorum);
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_UPGRADE_FIX_QUORUM_NOT_SUPPORTED, message));
        }
        if action == UpgradeAction::Perform && cluster.upgrade_in_progress {
            let message = message!(UpgradeIsNotComplete { level: cluster.version });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_UPGRADE_IN_PROGRESS, message)
                .next("quorate cluster upgrade --clear"));
        }
        match (self.state.upgrade_path()?, action) {
            (UpgradePath::NextLevel(version), UpgradeAction::Perform) => self.raise_level(version),
            (UpgradePath::SameLevel(version), UpgradeAction::Perform) if version != cluster.version => {
                self.write_version(version, false);
                let text = message!(RevisionWasRaised { revision: version.revision, level: version.level });
                self.record_change(&Object::Cluster, "policies 18.1", text);
            }
            _ => {}
        }
        Ok(Reply::Done)
    }

    /// The requester of the upgrade marks it as complete (policies 18.12).
    pub(crate) fn clear_upgrade(&mut self) -> Result<Reply, Refused> {
        self.check_formed()?;
        if !self.state.config.cluster.upgrade_in_progress {
            return Ok(Reply::Done);
        }
        let version = self.state.config.cluster.version;
        self.write_version(version, false);
        self.record_phase(5, "UpgradeComplete", message!(ClusterRunsAtLevel { version }));
        Ok(Reply::Done)
    }

    fn raise_level(&mut self, version: Version) {
        let old = self.state.config.cluster.version;
        let nodes = self.state.config.nodes.len();
        self.record_phase(1, "Initialize", message!(FromLevelToLevel { old, version }));
        self.record_phase(2, "ValidatingUpgrade", message!(AllNodesCanRunLevel { nodes, version }));
        self.announce_upgrade(upgrade_flag::NODE_PREPARE);
        self.record_phase(3, "UpgradingComponents", message!(EveryNodeDecidesByLevel { version }));
        self.write_version(version, true);
        self.write(|draft| {
            write_security_level(draft, version)?;
            write_built_in_types(draft, &(old.level + 1..=version.level))
        });
        self.announce_upgrade(upgrade_flag::NODE_COMMIT);
        self.record_phase(4, "InstallingNewComponents", message!(DatabaseHasNewForm));
        self.announce_upgrade(upgrade_flag::NODE_POSTCOMMIT);
        let operating = dword_buffer(version.as_dword());
        self.announce_cluster(cluster_flag::UPGRADED, String::new(), String::new(), "", operating);
    }

    /// The phases that WSFC tells the caller of an upgrade (policies 18.15).
    fn record_phase(&mut self, number: u32, name: &str, what: Message) {
        let text = message!(UpgradePhase { number, phase: name, what });
        self.record(Level::Information, self.state.subject(&Object::Cluster), "policies 18.15", text, Vec::new());
    }

    fn announce_upgrade(&mut self, flag: u64) {
        self.notify(Notification {
            object_type: object_type::UPGRADE,
            flag,
            object_id: String::new(),
            parent_id: String::new(),
            name: String::new(),
            type_name: String::new(),
            buffer: Vec::new(),
        });
    }

    fn write_version(&mut self, version: Version, in_progress: bool) {
        let root = Object::Cluster;
        self.write(|draft| {
            draft.set(&root, keys::FUNCTIONAL_LEVEL, Value::Dword(version.level.into()))?;
            draft.set(&root, keys::UPGRADE_VERSION, Value::Dword(version.revision.into()))?;
            draft.change(&root, keys::UPGRADE_IN_PROGRESS, in_progress.then_some(Value::Dword(1)))
        });
    }

    /// What the program of a node can run, as it said when it joined; kept while the node is down (policies 18.2).
    pub(crate) fn write_node_versions(&mut self, node: NodeId, versions: VersionRange) {
        let config = self.state.config.node(node);
        if config.versions == Some(versions) {
            return;
        }
        let (before, object) = (config.versions, Object::Node(node));
        let mut draft = Draft::new(self.state);
        for (name, version) in [(keys::LOWEST_VERSION, versions.lowest), (keys::HIGHEST_VERSION, versions.highest)] {
            let written = draft.set(&object, name, Value::Dword(version.as_dword()));
            written.unwrap_or_else(|refusal| panic!("the hive refused the versions of a node: {refusal}"));
        }
        self.commit(draft);
        if before.is_some() {
            self.record_change(&object, "policies 18.2", message!(CanNowRun { versions }));
        }
    }

    /// A node that cannot run what the cluster runs is no member of it (policies 18.7).
    pub(crate) fn check_version(&self, node: NodeId, versions: VersionRange) -> Result<(), Refused> {
        let version = self.state.config.cluster.version;
        if versions.contains(version) {
            return Ok(());
        }
        let name = self.state.config.nodes.get(&node).map_or_else(|| format!("node {node}"), |node| node.name.clone());
        let message = message!(NodeCannotRunLevel { node: name, versions, version });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_INCOMPATIBLE_VERSIONS, message).next("quorate cluster show"))
    }
}

impl State {
    /// A command of a form that older programs cannot read does not go into the log before the cluster is at its level.
    pub fn check_command_supported(&self, command: &LogCommand) -> Result<(), Refused> {
        self.check_level(command.min_version())
    }

    /// Refuses what there is only since a later level.
    pub(crate) fn check_level(&self, since: Version) -> Result<(), Refused> {
        let version = self.version();
        if since <= version || !self.is_formed() {
            return Ok(());
        }
        let message = message!(NeedsLevel { since, version });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_INCOMPATIBLE_VERSIONS, message)
            .next("quorate cluster upgrade --check"))
    }

    /// By which version of the rules the cluster runs.
    pub fn version(&self) -> Version {
        self.config.cluster.version
    }

    /// Whether a program that can run these may go on with this state; otherwise a sentence for the administrator.
    pub fn check_runnable(&self, program: VersionRange) -> Result<(), String> {
        let version = self.version();
        if !self.is_formed() || program.contains(version) {
            return Ok(());
        }
        let name = &self.config.cluster.name;
        Err(format!(
            "the cluster {name} runs at functional level {version}, and this program can run {program}: install the version \
             of the program that the other nodes have"
        ))
    }

    /// Nodes that differ in what they can run (policies 18.3).
    pub fn is_mixed(&self) -> bool {
        let mut known = self.config.nodes.values().filter_map(|node| node.versions);
        known.next().is_some_and(|first| known.any(|other| other != first))
    }

    /// The version to which an upgrade would take the cluster; its own when no node can go higher, and `None` when some
    /// can and others cannot.
    pub fn upgrade_target(&self) -> Option<Version> {
        match self.upgrade_path() {
            Ok(UpgradePath::SameLevel(version) | UpgradePath::NextLevel(version)) => Some(version),
            Err(_) => None,
        }
    }

    /// Refuses 5973 when some nodes can go a level up and others cannot. A node that has never joined has not said.
    fn upgrade_path(&self) -> Result<UpgradePath, Refused> {
        let current = self.version();
        let next = Version { level: current.level.saturating_add(1), revision: 0 };
        let supports_next = |versions: Option<VersionRange>| versions.is_some_and(|versions| versions.contains(next));
        let nodes = || self.config.nodes.values();
        let unable: Vec<_> = nodes().filter(|node| !supports_next(node.versions)).collect();
        let common_revision = |level: u16| {
            // Where a node can run a later level, every revision of this one is behind it.
            let highest = nodes().map(|node| match node.versions.map(|versions| versions.highest) {
                Some(highest) if highest.level > level => u16::MAX,
                Some(highest) if highest.level == level => highest.revision,
                _ => 0,
            });
            highest.min().filter(|revision| *revision != u16::MAX).unwrap_or(0)
        };
        if unable.is_empty() {
            return Ok(UpgradePath::NextLevel(Version { revision: common_revision(next.level), ..next }));
        }
        if unable.len() == self.config.nodes.len() {
            let revision = common_revision(current.level).max(current.revision);
            return Ok(UpgradePath::SameLevel(Version { revision, ..current }));
        }
        let details: Vec<Message> = unable
            .iter()
            .map(|node| match node.versions {
                Some(versions) => message!(NodeCanRun { node: node.name, versions }),
                None => message!(NodeHasNeverJoined { node: node.name }),
            })
            .collect();
        let message = message!(NotEveryNodeCanRun { next, nodes: details });
        let next = node_command("show", &unable[0].name);
        Err(Refused::new(Win32Code::ERROR_CLUSTER_UPGRADE_INCOMPATIBLE_VERSIONS, message).next(next))
    }
}

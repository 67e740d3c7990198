//! Imports keepalived.conf, in three stages: `syntax` turns the files of a node into statements, `config` reads those
//! as keepalived does, and `convert` merges all nodes into groups and node checks.

mod config;
mod convert;
mod script_files;
mod syntax;

use crate::files::read_text;
use crate::{Files, Import, ImportError, Location, Report, Verdict};
use config::Config;
use std::path::{Path, PathBuf};
use syntax::{Budget, Conditions, Preprocessor};

const NODES_MAX: usize = 64;

/// The configuration of one machine.
struct Node {
    /// The name in the cluster. Either all nodes have one, or none has.
    name: Option<String>,
    config: Config,
}

/// Imports the main files of all nodes.
///
/// `nodes` is empty, or names the node of each file, or all nodes that share a single file. Each is `NAME`, or
/// `NAME=ID` if `@ID` lines know the node by another name.
pub fn import(files: &dyn Files, paths: &[PathBuf], nodes: &[String]) -> Result<Import, ImportError> {
    let names = split_names(nodes)?;
    if !names.is_empty() && paths.len() != 1 && paths.len() != names.len() {
        return Err(ImportError::NodeCount { nodes: names.len(), files: paths.len() });
    }
    let mut loader = Loader { files, budget: Budget::default(), report: Report::default(), nodes: Vec::new() };
    for (index, path) in paths.iter().enumerate() {
        let text = read_text(files, path, &mut loader.report)?;
        match (names.is_empty(), paths.len()) {
            (true, 1) => loader.load_each_id(path, &text)?,
            (true, _) => {
                for condition in loader.load(path, &text, None, None)?.first_uses.values() {
                    loader.report.refuse(condition, "the node of this file is unknown; name it with --node");
                }
            }
            (false, 1) => loader.load_named(path, &text, &names, &names)?,
            (false, _) => loader.load_named(path, &text, &names[index..=index], &names)?,
        }
    }
    let Loader { mut report, nodes, .. } = loader;
    let mut configuration = convert::convert(&nodes, &mut report);
    configuration.header.push("Imported from keepalived.".into());
    if report.count(Verdict::Refused) > 0 {
        configuration.header.push("Incomplete: the report of the import lists what was refused.".into());
    }
    Ok(Import::new(configuration, report, nodes.len()))
}

/// keepalived runs scripts as this user, if it exists and `script_user` names no other.
const SCRIPT_USER: &str = "keepalived_script";

struct NodeName<'a> {
    name: &'a str,
    /// keepalived's config ID, which is the host name by default.
    id: &'a str,
}

fn split_names(nodes: &[String]) -> Result<Vec<NodeName<'_>>, ImportError> {
    let mut names: Vec<NodeName> = Vec::new();
    for node in nodes {
        let (name, id) = node.split_once('=').unwrap_or((node, node));
        if model::name::check_node_name(name).is_err() {
            return Err(ImportError::NodeName(name.to_owned()));
        }
        if names.iter().any(|other| other.name.eq_ignore_ascii_case(name)) {
            return Err(ImportError::DuplicateNode(name.to_owned()));
        }
        names.push(NodeName { name, id });
    }
    Ok(names)
}

struct Loader<'a> {
    files: &'a dyn Files,
    budget: Budget,
    report: Report,
    nodes: Vec<Node>,
}

impl Loader<'_> {
    fn load(
        &mut self,
        path: &Path,
        text: &str,
        name: Option<&str>,
        id: Option<&str>,
    ) -> Result<Conditions, ImportError> {
        let location = Location::start_of(path);
        if self.nodes.len() == NODES_MAX {
            return Err(ImportError::Limit { location, limit: NODES_MAX, unit: "nodes" });
        }
        let (lines, conditions) =
            Preprocessor::new(self.files, path, id, &mut self.budget, &mut self.report).run(text)?;
        let mut config = Config::read(&syntax::parse(&lines, &mut self.budget, &mut self.report)?, &mut self.report);
        config.script_user =
            config.script_user.or_else(|| self.files.has_user(SCRIPT_USER).then(|| SCRIPT_USER.into()));
        if config.instances.is_empty() {
            self.report.refuse(&location.construct("file"), "it has no vrrp_instance; give the main file of each node");
        }
        script_files::inspect(self.files, path, &config, &mut self.report);
        self.nodes.push(Node { name: name.map(str::to_owned), config });
        Ok(conditions)
    }

    /// Loads a file for each of its `owners`, and refuses conditions that name none of `all` nodes.
    fn load_named(
        &mut self,
        path: &Path,
        text: &str,
        owners: &[NodeName],
        all: &[NodeName],
    ) -> Result<(), ImportError> {
        for owner in owners {
            for (id, condition) in self.load(path, text, Some(owner.name), Some(owner.id))?.first_uses {
                if all.iter().all(|node| node.id != id) {
                    self.report.refuse(&condition, format!("no node has this name; add --node NODE={id}"));
                }
            }
        }
        Ok(())
    }

    /// Loads a file once for each machine that its conditions tell apart.
    fn load_each_id(&mut self, path: &Path, text: &str) -> Result<(), ImportError> {
        // This pass only finds the IDs. What it would report may apply to no machine.
        let (mut budget, mut report) = (Budget::default(), Report::default());
        let (_, known) = Preprocessor::new(self.files, path, None, &mut budget, &mut report).run(text)?;
        for id in known.first_uses.keys() {
            for (other, condition) in self.load(path, text, None, Some(id))?.first_uses {
                if !known.first_uses.contains_key(&other) {
                    self.report.refuse(&condition, "it is inside the condition of another node, so it never applies");
                }
            }
        }
        // A single ID sets one machine apart from the others.
        if known.first_uses.len() < 2 {
            self.load(path, text, None, None)?;
        }
        Ok(())
    }
}

//! Implements `quorate node add` (over the network or through a settings file) and `quorate node replace`.

use super::super::Session;
use crate::commands::storage::disk;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::shell;
use crate::view::NodeView;
use crate::wait;
use client::lifecycle::{AddWait, Course, NewNode, Severity, Step};
use client::{JoinCode, NodeConfiguration, PropertyChange, Reply, Value};
use model::fold;
use model::ports::DEFAULT_NODE_PORT;
use serde::Serialize;
use service::settings::{ClusterSettings, NodeAddress, Settings};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

/// The node to be added.
pub(crate) struct NodeSpec {
    pub(crate) name: String,
    pub(crate) address: SocketAddr,
    pub(crate) storage: Option<u32>,
}

/// Paths for a node that is configured through a settings file instead of over the network.
pub(crate) struct NodePaths {
    pub(crate) file: PathBuf,
    pub(crate) state_dir: PathBuf,
    pub(crate) socket: PathBuf,
}

pub(crate) fn parse_address(text: &str) -> Result<SocketAddr, Failure> {
    let with_port = |ip: IpAddr| SocketAddr::new(ip, DEFAULT_NODE_PORT);
    text.parse()
        .map(with_port)
        .or_else(|_| text.parse())
        .map_err(|_| Failure::usage(format!("{text:?} is not an IP address, with or without a port")))
}

/// Appends the default port to an `Address` property without one, since the cluster requires a port.
pub(crate) fn add_default_port(change: &mut PropertyChange) {
    if let Some(Value::Sz(address)) = &mut change.value
        && fold::equals(&change.name, "Address")
        && let Ok(ip) = address.parse()
    {
        *address = SocketAddr::new(ip, DEFAULT_NODE_PORT).to_string();
    }
}

pub(crate) fn missing_code_error() -> Failure {
    let message = "The machine's join code is missing; run the command below as root on that machine to get it";
    Failure::usage(message).next("quorate node join-code")
}

/// Configures the machine at the given address as a node.
pub(crate) async fn add_over_network(
    session: &Session<'_>,
    new: NodeSpec,
    code: &str,
    with_disks: bool,
) -> Result<Outcome, Failure> {
    let node = new.with_code(code)?;
    let (name, address) = (node.name.clone(), node.address.clone());
    let to_add = (!session.global.no_wait).then_some(session.global.timeout);
    let mut listener = warning_listener(session);
    let wait = AddWait { to_add, to_be_up: None };
    session.client.take_in(&node, wait, &mut Course::new(&mut listener)).await?;
    if session.global.no_wait {
        return Ok(Outcome::done(Reply::Pending, format!("Node {name} was added and is joining")));
    }
    let view = NodeView::from(wait::node_up(session, &name).await?);
    if with_disks && disk::fill_available_storage(session).await.is_err() {
        session.output.warn("shared disks may be missing from Available Storage: quorate disk add --all-available");
    }
    Ok(Outcome::new(view, move |view, _| format!("{} is {} with the address {address}", view.name, view.state)))
}

/// Replaces a node with the machine at the given address, and waits until it is Up.
pub(crate) async fn replace_node(
    session: &Session<'_>,
    node: &str,
    new: NodeSpec,
    code: &str,
) -> Result<Outcome, Failure> {
    let (new, timeout) = (new.with_code(code)?, session.global.timeout);
    let wait = AddWait { to_add: Some(timeout), to_be_up: Some(timeout) };
    let mut listener = warning_listener(session);
    let view = session.client.replace_node_by(node, &new, wait, &mut Course::new(&mut listener)).await?;
    let view = NodeView::from(view);
    let sentence = format!("{} is {} and has replaced {node}", view.name, view.state);
    Ok(Outcome::new(view, |_, _| sentence))
}

impl NodeSpec {
    fn with_code(self, code: &str) -> Result<NewNode, Failure> {
        let code: JoinCode = code.parse().map_err(|_| {
            let message = format!("{code:?} is not a join code; expected four groups of four letters and digits");
            Failure::usage(message).next("quorate node join-code")
        })?;
        Ok(NewNode { name: self.name, address: self.address.to_string(), code, storage: self.storage })
    }
}

/// Returns a progress listener that prints warnings.
pub(crate) fn warning_listener(session: &Session<'_>) -> impl FnMut(&Step) -> bool {
    |step| {
        if step.severity == Severity::Warning && !session.output.is_json() {
            session.output.note(&step.message);
        }
        true
    }
}

/// Output of `node add -o json`.
#[derive(Serialize)]
struct AddedView {
    id: u32,
    name: String,
    /// Settings for the node's service.
    settings: Settings,
    settings_file: Option<PathBuf>,
}

/// Adds the node and writes the settings file for its service.
pub(crate) async fn add_with_settings_file(
    session: &Session<'_>,
    new: NodeSpec,
    paths: NodePaths,
) -> Result<Outcome, Failure> {
    let peer_listen = new.address;
    let wait = (!session.global.no_wait).then_some(session.global.timeout);
    let mut listener = warning_listener(session);
    let mut course = Course::new(&mut listener);
    let address = peer_listen.to_string();
    let membership = session.client.add_when_possible(&new.name, &address, new.storage, wait, &mut course).await?;
    let configuration = session.client.node_configuration(&membership).await?;
    let settings = Settings {
        node_id: configuration.node_id,
        node_name: new.name.clone(),
        storage: configuration.storage,
        state_dir: paths.state_dir,
        socket: paths.socket,
        peer_listen,
        client_listen: None,
        allow_beyond_loopback: !peer_listen.ip().is_loopback(),
        web_listen: None,
        cluster: cluster_settings(configuration),
    };
    let file = (paths.file != Path::new("-")).then_some(paths.file);
    if let Some(file) = &file {
        os::file::save(file, settings.to_toml().as_bytes(), 0o644)
            .map_err(|error| Failure::io(format!("Cannot write {}", file.display()), &error))?;
    }
    let view = AddedView { id: settings.node_id, name: new.name, settings, settings_file: file };
    Ok(Outcome::new(view, move |view, _| match &view.settings_file {
        None => view.settings.to_toml(),
        Some(file) => {
            let start = shell::quorate(&["serve", "--settings", &file.display().to_string()]);
            format!("Node {} has ID {}. Start the service on its machine with:\n  {start}", view.name, view.id)
        }
    }))
}

fn cluster_settings(configuration: NodeConfiguration) -> ClusterSettings {
    let nodes = configuration.nodes.into_iter();
    ClusterSettings {
        name: configuration.cluster_name,
        instance: configuration.cluster_instance,
        founding: false,
        cluster_group: configuration.cluster_group,
        available_storage: configuration.available_storage,
        cluster_name_resource: configuration.cluster_name_resource,
        nodes: nodes.map(NodeAddress::from).collect(),
    }
}

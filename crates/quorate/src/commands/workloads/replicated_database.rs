//! The steps of `role create database --replicas` that need the cluster.

use crate::args::workloads::role::Database;
use crate::commands::Session;
use crate::exit_status::Failure;
use model::Win32Code;

/// Returns the nodes of the replicas.
pub(super) async fn choose_nodes(
    session: &Session<'_>,
    database: &Database,
    count: u8,
) -> Result<Vec<String>, Failure> {
    let client = &session.client;
    let mut nodes = Vec::new();
    for name in &database.nodes {
        let name = client.node(name).await?.name;
        if !nodes.contains(&name) {
            nodes.push(name);
        }
    }
    if nodes.is_empty() {
        let owner = database.role.owner.clone().unwrap_or(client.status().await?.node_name);
        let mut all = client.nodes().await?;
        all.sort_by_key(|node| {
            (!node.name.eq_ignore_ascii_case(&owner), node.state() != model::NodeState::Up, node.id)
        });
        nodes.extend(all.into_iter().take(count.into()).map(|node| node.name));
    }
    if nodes.len() != usize::from(count) {
        let message = format!("{count} replicas need {count} nodes, not {}", nodes.len());
        return Err(Failure::refused(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate node list"));
    }
    Ok(nodes)
}

/// Restricts a resource to these nodes, if there are any.
pub(super) async fn restrict_owners(session: &Session<'_>, resource: &str, nodes: &[String]) -> Result<(), Failure> {
    if !nodes.is_empty() {
        for node in session.client.nodes().await?.into_iter().filter(|node| !nodes.contains(&node.name)) {
            session.client.remove_possible_owner(resource, &node.name).await?;
        }
    }
    Ok(())
}

/// Creates a secret with a random value and returns that, unless the secret exists.
pub(super) async fn create_secret(session: &Session<'_>, name: &str) -> Result<Option<String>, Failure> {
    if session.client.secrets().await?.iter().any(|secret| secret.name.eq_ignore_ascii_case(name)) {
        return Ok(None);
    }
    let value = uuid::Uuid::new_v4().simple().to_string();
    session.client.set_secret(name, &value).await?;
    Ok(Some(value))
}

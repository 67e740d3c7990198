//! The Disks RPC: lists the disks that each node sees, and what uses them.

use crate::cluster_disks;
use crate::router::Router;
use crate::runtime::display::node_name;
use block_device::witness_blocks::witness_obstacle;
use block_device::{DiskError, DiskOperation, Key, ScannedDisk};
use cluster_state::State;
use cluster_state::config::ResourceConfig;
use model::{Epoch, NodeId, fold};
use proto::client::{Disk, DiskPath, DisksReply, FileSystem, MissingNode};
use std::time::Duration;
use tokio::time::timeout;

/// Timeout for the process that lists the local disks. The process itself skips disks that do not respond.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(6);
/// Timeout for another node; longer than that node's own timeout.
const PEER_TIMEOUT: Duration = Duration::from_secs(8);

/// Lists the disks of this node.
pub async fn list_local(node: String) -> DisksReply {
    match scan().await {
        Ok(seen) => {
            let disks = seen.into_iter().map(|seen| to_wire(&node, seen)).collect();
            DisksReply { disks, missing: Vec::new() }
        }
        Err(error) => missing(node, &error.to_string()),
    }
}

pub(super) async fn scan() -> Result<Vec<ScannedDisk>, DiskError> {
    cluster_disks::run(DiskOperation::List, LOCAL_TIMEOUT).await
}

/// Returns the Physical Disk resource that uses the disk with this id. The further disks of a volume group may also
/// have idle resources of their own in Available Storage.
pub(super) fn resource_of<'a>(state: &'a State, disk: &str) -> Option<&'a ResourceConfig> {
    let position = |id| state.disk_ids(id).iter().position(|own| fold::equals(own, disk));
    let users = cluster_disks::resources(state).filter_map(|resource| Some((position(resource.id)? == 0, resource)));
    users.min_by_key(|(is_own_disk, _)| *is_own_disk).map(|(_, resource)| resource)
}

fn missing(node: String, why: &str) -> DisksReply {
    DisksReply { disks: Vec::new(), missing: vec![MissingNode { node, reason: why.into() }] }
}

fn to_wire(node: &str, seen: ScannedDisk) -> Disk {
    let file_system = |found: block_device::FileSystem| {
        let block_device::FileSystem { partition, kind, label, uuid } = found;
        FileSystem { partition, kind, label, uuid }
    };
    let (device, obstacle) = (seen.disk.display_name(), seen.obstacle.unwrap_or_default());
    Disk {
        id: seen.disk.id,
        model: seen.disk.model,
        size_bytes: seen.disk.size_bytes,
        file_systems: seen.file_systems.into_iter().map(file_system).collect(),
        paths: vec![DiskPath { node: node.into(), device, obstacle }],
        takes_reservations: seen.takes_reservations,
        holder: seen.holder.map_or(0, |key| key.0),
        ..Disk::default()
    }
}

/// Lists the disks of all nodes, with one entry per disk.
pub async fn list_all(router: &Router, me: NodeId) -> DisksReply {
    let published = router.latest.get();
    let state = &published.state;
    let mut tasks = Vec::new();
    for node in state.config().nodes.keys().copied() {
        let (name, links) = (node_name(state, node), router.links.clone());
        tasks.push(tokio::spawn(async move {
            if node == me {
                return list_local(name).await;
            }
            match timeout(PEER_TIMEOUT, links.disks(node)).await {
                Ok(Ok(reply)) => reply,
                Ok(Err(status)) => missing(name, status.message()),
                Err(_) => missing(name, "it does not answer"),
            }
        }));
    }
    let mut all = DisksReply::default();
    for task in tasks {
        if let Ok(reply) = task.await {
            merge(&mut all, reply);
        }
    }
    all.disks.iter_mut().for_each(|disk| annotate(state, disk));
    all
}

fn merge(all: &mut DisksReply, reply: DisksReply) {
    all.missing.extend(reply.missing);
    for disk in reply.disks {
        let known = all.disks.iter_mut().find(|known| !disk.id.is_empty() && known.id == disk.id);
        let Some(known) = known else {
            all.disks.push(disk);
            continue;
        };
        known.paths.extend(disk.paths);
        // Some nodes may have been unable to read the disk.
        known.takes_reservations = known.takes_reservations.max(disk.takes_reservations);
        known.size_bytes = known.size_bytes.max(disk.size_bytes);
        known.holder = known.holder.max(disk.holder);
        if known.file_systems.is_empty() {
            known.file_systems = disk.file_systems;
        }
    }
}

/// Returns true if the reservation key belongs to a resource of this cluster.
fn is_own_key(state: &State, key: Key) -> bool {
    let of = |resource| Key::new(NodeId(0), Epoch(0), resource);
    state.config().resources.keys().any(|resource| key.has_same_resource(of(*resource)))
}

/// Fills in who holds the reservation and which resource uses the disk.
fn annotate(state: &State, disk: &mut Disk) {
    let holder = Some(Key(disk.holder)).filter(|key| key.0 != 0);
    disk.reserved_by = holder.map_or_else(String::new, |key| match key.node() {
        Some(node) if is_own_key(state, key) => node_name(state, node),
        _ => format!("another cluster or program ({key})"),
    });
    // This cluster's own witness is an obstacle only for other clusters.
    let own_witness = state.config().cluster.cluster_group.map(|group| witness_obstacle(&group.to_string()));
    let is_no_obstacle = |path: &&mut DiskPath| own_witness.as_ref() == Some(&path.obstacle);
    disk.paths.iter_mut().filter(is_no_obstacle).for_each(|path| path.obstacle.clear());
    let Some(resource) = resource_of(state, &disk.id) else { return };
    disk.resource.clone_from(&resource.name);
    let owner = state.group_runtime(resource.group).map(|group| node_name(state, group.owner));
    // On the owner node, the cluster's own use of the disk is not an obstacle.
    disk.paths.iter_mut().filter(|path| Some(&path.node) == owner.as_ref()).for_each(|path| path.obstacle.clear());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merge_combines_a_disk_seen_by_several_nodes() {
        let seen = |node: &str, id: &str, device: &str, takes_reservations| {
            let path = DiskPath { node: node.into(), device: device.into(), obstacle: String::new() };
            let disk = Disk { id: id.into(), paths: vec![path], takes_reservations, ..Disk::default() };
            DisksReply { disks: vec![disk], missing: Vec::new() }
        };
        let mut all = DisksReply::default();
        merge(&mut all, seen("n1", "naa.5", "sda", None));
        merge(&mut all, seen("n2", "naa.5", "sdc", Some(true)));
        merge(&mut all, seen("n1", "", "vda", Some(false)));
        merge(&mut all, seen("n2", "", "vda", Some(false)));
        merge(&mut all, missing("n3".into(), "it does not answer"));
        let paths: Vec<usize> = all.disks.iter().map(|disk| disk.paths.len()).collect();
        assert_eq!((paths, all.disks[0].takes_reservations), (vec![2, 1, 1], Some(true)));
        assert_eq!(all.missing[0].node, "n3");
    }
}

//! JSON output of `disk list`.

use super::super::text_or_none;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct DiskView {
    /// Stable ID, the same on every node; null if the disk has none.
    pub(crate) id: Option<String>,
    pub(crate) model: Option<String>,
    pub(crate) size_bytes: u64,
    pub(crate) file_systems: Vec<FileSystemView>,
    pub(crate) paths: Vec<DiskPathView>,
    /// True if the disk supports reservations; null if unknown.
    pub(crate) takes_reservations: Option<bool>,
    /// Name of a node, or a description of another holder.
    pub(crate) reserved_by: Option<String>,
    /// Name of the disk's resource.
    pub(crate) resource: Option<String>,
    /// True if the disk can be added as a resource.
    pub(crate) available: bool,
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct FileSystemView {
    /// 0 for the whole disk.
    pub(crate) partition: u32,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) label: Option<String>,
    pub(crate) uuid: Option<String>,
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct DiskPathView {
    pub(crate) node: String,
    pub(crate) device: String,
    /// Reason why this node's use of the disk prevents clustering it.
    pub(crate) obstacle: Option<String>,
}

impl From<client::Disk> for DiskView {
    fn from(disk: client::Disk) -> DiskView {
        let file_system = |found: client::FileSystem| FileSystemView {
            partition: found.partition,
            kind: found.kind,
            label: text_or_none(found.label),
            uuid: text_or_none(found.uuid),
        };
        let path = |path: client::DiskPath| DiskPathView {
            node: path.node,
            device: path.device,
            obstacle: text_or_none(path.obstacle),
        };
        let paths: Vec<DiskPathView> = disk.paths.into_iter().map(path).collect();
        let is_claimed = !disk.resource.is_empty() || !disk.reserved_by.is_empty();
        let is_used = is_claimed || paths.iter().any(|path| path.obstacle.is_some());
        DiskView {
            available: !is_used && disk.takes_reservations == Some(true),
            id: text_or_none(disk.id),
            model: text_or_none(disk.model),
            size_bytes: disk.size_bytes,
            file_systems: disk.file_systems.into_iter().map(file_system).collect(),
            paths,
            takes_reservations: disk.takes_reservations,
            reserved_by: text_or_none(disk.reserved_by),
            resource: text_or_none(disk.resource),
        }
    }
}

impl DiskView {
    /// Returns what prevents clustering the disk, apart from reservations.
    pub(crate) fn obstacle(&self) -> Option<String> {
        let obstacles: Vec<(&str, &str)> =
            self.paths.iter().filter_map(|path| Some((path.node.as_str(), path.obstacle.as_deref()?))).collect();
        let (_, first) = obstacles.first()?;
        if obstacles.len() == self.paths.len() && obstacles.iter().all(|(_, other)| other == first) {
            return Some((*first).to_owned());
        }
        let each = obstacles.iter().map(|(node, obstacle)| format!("{node}: {obstacle}"));
        Some(each.collect::<Vec<_>>().join("; "))
    }

    /// Returns the names of the nodes that see the disk.
    pub(crate) fn nodes(&self) -> Vec<&str> {
        let mut nodes: Vec<&str> = self.paths.iter().map(|path| path.node.as_str()).collect();
        nodes.dedup();
        nodes
    }
}

//! Checksums of a state, computed from its snapshot records, and the snapshot encoding of the comparison that uses
//! them.

use super::{Record, wire, write_records};
use api::keys::{self, Object, PathKind};
use cluster_state::StateImage;
use cluster_state::runtime::cluster::comparison::{PARTS, part_of};
use cluster_state::runtime::{Comparison, Digest};
use model::{GroupId, GroupSetId, Guid, NodeId, ResourceId};
use proto::error::decode_guid;

/// Decodes a GUID from a record that this program has just encoded.
fn guid(bytes: &[u8]) -> Guid {
    decode_guid(bytes, "id").unwrap_or(Guid([0; 16]))
}

/// Computes the checksums of a [`Digest`]. Equal states give equal checksums on every machine.
pub fn digest(image: &StateImage) -> Vec<u32> {
    let mut parts = vec![0_u32; PARTS];
    let mut key = 0;
    write_records(image, |record, bytes| {
        let part = match record {
            Record::Key(found) => {
                key = part_of_key(&found.path);
                key
            }
            // Values belong to the preceding key.
            Record::Values(_) => key,
            Record::Node(node) => part_of(&Object::Node(NodeId(node.id)).path()),
            Record::Group(group) => part_of(&Object::Group(GroupId(guid(&group.id))).path()),
            Record::Resource(resource) => part_of(&Object::Resource(ResourceId(guid(&resource.id))).path()),
            Record::GroupSet(set) => part_of(&Object::GroupSet(GroupSetId(guid(&set.id))).path()),
            _ => 0,
        };
        // With addition the order within a part does not matter, and two equal records do not cancel out.
        parts[part] = parts[part].wrapping_add(crc32fast::hash(bytes));
    });
    parts
}

fn part_of_key(path: &str) -> usize {
    match keys::classify_path(path) {
        PathKind::Object { class, key } | PathKind::Parameters { class, key } | PathKind::Below { class, key } => {
            part_of(&model::hive::join(class, key))
        }
        _ => 0,
    }
}

pub(super) fn to_wire(comparison: &Comparison) -> wire::Comparison {
    let digest = |(node, digest): (&NodeId, &Digest)| wire::Digest {
        node: node.0,
        version: digest.version.clone(),
        parts: digest.parts.clone(),
    };
    wire::Comparison {
        index: comparison.index,
        digests: comparison.digests.iter().map(digest).collect(),
        differing: comparison.differing.iter().map(|node| node.0).collect(),
    }
}

pub(super) fn from_wire(comparison: wire::Comparison) -> Comparison {
    let digest = |item: wire::Digest| (NodeId(item.node), Digest { version: item.version, parts: item.parts });
    Comparison {
        index: comparison.index,
        digests: comparison.digests.into_iter().map(digest).collect(),
        differing: comparison.differing.into_iter().map(NodeId).collect(),
    }
}

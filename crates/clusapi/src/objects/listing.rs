//! Fetches the objects for cluster and node enumerations, as a consistent snapshot.

use crate::boundary::Win32Result;
use crate::objects::enumeration::{check_mask, has_bit};
use crate::sys::*;
use client::{Client, ItemsQuery, ObjectKind};
use model::{Refusal, group_type};
use resource_schema::PHYSICAL_DISK;

/// An object and the enumeration bit of its kind.
pub struct ListedObject {
    pub kind: u32,
    pub id: String,
    pub name: String,
}

/// Maps enumeration bits to object kinds.
type Kinds = &'static [(i32, ObjectKind)];

const CLUSTER_KINDS: Kinds = &[
    (CLUSTER_ENUM_NODE, ObjectKind::Node),
    (CLUSTER_ENUM_RESTYPE, ObjectKind::ResourceType),
    (CLUSTER_ENUM_RESOURCE, ObjectKind::Resource),
    (CLUSTER_ENUM_GROUP, ObjectKind::Group),
    (CLUSTER_ENUM_NETWORK, ObjectKind::Network),
    (CLUSTER_ENUM_NETINTERFACE, ObjectKind::NetworkInterface),
];

const NODE_KINDS: Kinds =
    &[(CLUSTER_NODE_ENUM_NETINTERFACES, ObjectKind::NetworkInterface), (CLUSTER_NODE_ENUM_GROUPS, ObjectKind::Group)];

/// Enumeration types that cannot be combined with others.
const EXCLUSIVE_TYPES: [i32; 3] =
    [CLUSTER_ENUM_INTERNAL_NETWORK, CLUSTER_ENUM_SHARED_VOLUME_GROUP, CLUSTER_ENUM_SHARED_VOLUME_RESOURCE];
/// The ClusterNetworkRoleInternalUse bit, which may be combined with another role.
const INTERNAL_USE: u32 = 1;

/// Checks that a CLUSTER_ENUM mask is a valid combination.
pub fn check_cluster_mask(mask: u32) -> Win32Result<()> {
    if EXCLUSIVE_TYPES.contains(&mask.cast_signed()) { Ok(()) } else { check_mask(mask, CLUSTER_ENUM_ALL) }
}

/// Lists the cluster's objects for a valid CLUSTER_ENUM mask.
pub async fn cluster_objects(client: &Client, mask: u32) -> Result<Vec<ListedObject>, Refusal> {
    match mask.cast_signed() {
        CLUSTER_ENUM_INTERNAL_NETWORK => internal_networks(client, mask).await,
        CLUSTER_ENUM_SHARED_VOLUME_RESOURCE | CLUSTER_ENUM_SHARED_VOLUME_GROUP => shared_volumes(client, mask).await,
        _ => list_objects(client, CLUSTER_KINDS, mask, None).await,
    }
}

/// Lists the disks of the shared volumes, or their groups.
async fn shared_volumes(client: &Client, kind: u32) -> Result<Vec<ListedObject>, Refusal> {
    let mut groups = client.groups().await?;
    groups.retain(|group| group.group_type == group_type::SHARED_VOLUME);
    if kind.cast_signed() == CLUSTER_ENUM_SHARED_VOLUME_GROUP {
        return Ok(groups.into_iter().map(|group| ListedObject { kind, id: group.id, name: group.name }).collect());
    }
    let mut disks = client.resources().await?;
    disks.retain(|disk| disk.type_name == PHYSICAL_DISK && groups.iter().any(|group| group.id == disk.group_id));
    Ok(disks.into_iter().map(|disk| ListedObject { kind, id: disk.id, name: disk.name }).collect())
}

/// Lists the networks used between nodes, in order of preference.
async fn internal_networks(client: &Client, kind: u32) -> Result<Vec<ListedObject>, Refusal> {
    let mut networks = client.networks().await?;
    networks.retain(|network| network.role & INTERNAL_USE != 0);
    networks.sort_by_key(|network| network.metric);
    Ok(networks.into_iter().map(|network| ListedObject { kind, id: network.id, name: network.name }).collect())
}

/// All valid node enumeration bits: interfaces, owned groups, and groups that prefer the node, which WSFC's "all"
/// omits.
pub const NODE_MASK: i32 =
    CLUSTER_NODE_ENUM_NETINTERFACES | CLUSTER_NODE_ENUM_GROUPS | CLUSTER_NODE_ENUM_PREFERRED_GROUPS;

/// Lists a node's objects for a CLUSTER_NODE_ENUM mask.
pub async fn node_objects(client: &Client, node: &str, mask: u32) -> Result<Vec<ListedObject>, Refusal> {
    let mut found = match mask == CLUSTER_NODE_ENUM_PREFERRED_GROUPS.cast_unsigned() {
        true => Vec::new(),
        false => list_objects(client, NODE_KINDS, mask, Some(node)).await?,
    };
    if has_bit(mask, CLUSTER_NODE_ENUM_PREFERRED_GROUPS) {
        let node = client.node(node).await?.name;
        let prefer = client.groups().await?.into_iter().filter(|group| group.preferred_owners.contains(&node));
        let kind = CLUSTER_NODE_ENUM_PREFERRED_GROUPS.cast_unsigned();
        found.extend(prefer.map(|group| ListedObject { kind, id: group.id, name: group.name }));
    }
    Ok(found)
}

async fn list_objects(
    client: &Client,
    kinds: Kinds,
    mask: u32,
    node: Option<&str>,
) -> Result<Vec<ListedObject>, Refusal> {
    let requested = kinds.iter().filter(|(bit, _)| has_bit(mask, *bit)).map(|(_, kind)| *kind);
    let node = node.map(str::to_owned);
    let query = ItemsQuery { kinds: requested.collect(), node, ..ItemsQuery::default() };
    let items = client.items(&query).await?.items.into_iter();
    let bit_of = |number: i32| kinds.iter().find(|(_, kind)| *kind as i32 == number).map(|(bit, _)| *bit);
    Ok(items
        .filter_map(|item| {
            Some(ListedObject { kind: bit_of(item.kind)?.cast_unsigned(), id: item.id, name: item.name })
        })
        .collect())
}

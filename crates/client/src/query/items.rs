//! Enumerations: lightweight listings of many objects, with only the requested fields.

use crate::Client;
use crate::query::unexpected;
use model::Refusal;
use proto::answer::{ObjectKind, object_kind_to_wire};
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{self as wire, ItemView};

/// Selects the objects and fields that [`Client::items`] returns.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ItemsQuery {
    /// Kinds of objects to list: nodes, resource types, resources, groups, networks, network interfaces, group sets.
    /// Results come in this order.
    pub kinds: Vec<ObjectKind>,
    /// Restricts the list to the groups that this node (name or id) owns and to its network interfaces. Not valid with
    /// other kinds.
    pub node: Option<String>,
    /// Include each object's state, owner and group, and whether it is a core group.
    pub facts: bool,
    /// Names of common properties to include. Names that the kind lacks, or has as another sort of property, are
    /// ignored. Valid only with a single kind.
    pub properties: Vec<String>,
    pub read_only_properties: Vec<String>,
}

/// A consistent list of objects. Each kind is sorted by name, except that nodes are sorted by id, and resources by
/// group first.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Items {
    /// Names of each item's values, in order. The values of `read_only_properties` follow these.
    pub properties: Vec<String>,
    pub read_only_properties: Vec<String>,
    pub items: Vec<ItemView>,
}

impl Client {
    /// Lists objects. However long the list is, it comes from a single state of the cluster, so concurrent changes
    /// cause no gaps or duplicates.
    ///
    /// Fails with ERROR_INVALID_PARAMETER if the options of the query conflict, and with ERROR_CLUSTER_NODE_NOT_FOUND
    /// if the node does not exist.
    pub async fn items(&self, options: &ItemsQuery) -> Result<Items, Refusal> {
        let ItemsQuery { kinds, node, facts, properties, read_only_properties } = options.clone();
        let query = wire::ItemsQuery {
            kinds: kinds.into_iter().map(|kind| object_kind_to_wire(kind) as i32).collect(),
            node,
            facts,
            properties,
            read_only_properties,
        };
        let mut all = Items::default();
        for chunk in self.query_in_pieces(Query::Items(query)).await? {
            let Wire::Items(chunk) = chunk else { return Err(unexpected()) };
            let values = chunk.properties.len() + chunk.read_only_properties.len();
            if chunk.items.iter().any(|item| item.values.len() != values) {
                return Err(unexpected());
            }
            (all.properties, all.read_only_properties) = (chunk.properties, chunk.read_only_properties);
            all.items.extend(chunk.items);
        }
        Ok(all)
    }
}

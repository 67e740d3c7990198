//! Handle for a cluster.

use super::{Group, Node, NotificationStream, Resource};
use crate::{Client, ClusterView, Endpoint, ItemView, ItemsQuery, Object, ObjectKind};
use model::{Refusal, group_type};

/// A connection to a cluster, and the entry point to all of its objects.
///
/// If the connected service dies, the next request goes to another service of the endpoint. Handles obtained from this
/// one remain valid.
#[derive(Clone, Debug)]
pub struct Cluster {
    pub(super) client: Client,
}

impl From<Client> for Cluster {
    fn from(client: Client) -> Cluster {
        Cluster { client }
    }
}

impl Cluster {
    pub(super) fn object(&self) -> Object<'_> {
        Object::Cluster
    }

    /// Connects to the default cluster (see [`Endpoint::meant`]). Fails with RPC_S_SERVER_UNAVAILABLE if no service
    /// responds.
    pub async fn connect() -> Result<Cluster, Refusal> {
        Cluster::connect_to(&Endpoint::meant()?).await
    }

    /// Connects to the cluster at `endpoint`.
    pub async fn connect_to(endpoint: &Endpoint) -> Result<Cluster, Refusal> {
        Ok(Client::connect(endpoint).await?.into())
    }

    /// Returns the underlying client, for everything that has no handle: the registry, group sets, affinity rules,
    /// fault domains and events.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Returns the cluster's current name.
    pub async fn name(&self) -> Result<String, Refusal> {
        Ok(self.view().await?.name)
    }

    /// Returns the cluster's current status.
    pub async fn view(&self) -> Result<ClusterView, Refusal> {
        self.client.cluster().await
    }

    /// Returns all nodes, sorted by id.
    pub async fn nodes(&self) -> Result<Vec<Node>, Refusal> {
        let views = self.client.nodes().await?;
        Ok(views.iter().map(|view| Node::new(&self.client, view)).collect())
    }

    /// Finds a node by name or id. Fails with ERROR_CLUSTER_NODE_NOT_FOUND if it does not exist.
    pub async fn node(&self, name: &str) -> Result<Node, Refusal> {
        Ok(Node::new(&self.client, &self.client.node(name).await?))
    }

    /// Returns all groups, including the core groups.
    pub async fn groups(&self) -> Result<Vec<Group>, Refusal> {
        let items = self.items(ObjectKind::Group).await?;
        Ok(items.into_iter().map(|item| Group::with_id(&self.client, item.id)).collect())
    }

    /// Finds a group by name or id. Fails with ERROR_GROUP_NOT_FOUND if it does not exist.
    pub async fn group(&self, name: &str) -> Result<Group, Refusal> {
        Ok(Group::new(&self.client, &self.client.group(name).await?))
    }

    /// Creates an empty, offline group. Fails with ERROR_OBJECT_ALREADY_EXISTS or ERROR_INVALID_NAME.
    pub async fn create_group(&self, name: &str) -> Result<Group, Refusal> {
        self.client.create_group(name, group_type::UNKNOWN).await?;
        self.group(name).await
    }

    /// Returns the resources of all groups.
    pub async fn resources(&self) -> Result<Vec<Resource>, Refusal> {
        let items = self.items(ObjectKind::Resource).await?;
        Ok(items.into_iter().map(|item| Resource::with_id(&self.client, item.id)).collect())
    }

    /// Finds a resource by name or id. Fails with ERROR_RESOURCE_NOT_FOUND if it does not exist.
    pub async fn resource(&self, name: &str) -> Result<Resource, Refusal> {
        Ok(Resource::new(&self.client, &self.client.resource(name).await?))
    }

    /// Subscribes to notifications about objects of these types ([`crate::object_type`]). An empty list selects all
    /// types.
    pub async fn notifications(&self, object_types: &[u32]) -> Result<NotificationStream, Refusal> {
        NotificationStream::open(self.client.clone(), object_types).await
    }

    async fn items(&self, kind: ObjectKind) -> Result<Vec<ItemView>, Refusal> {
        let query = ItemsQuery { kinds: vec![kind], ..ItemsQuery::default() };
        Ok(self.client.items(&query).await?.items)
    }
}

//! Configures where the cluster registers its Network Names: in the DNS, in /etc/hosts, or nowhere.

use crate::{Client, Object, PropertyChange, PropertyScope};
use api::keys;
use api::name_server::{self, NameServer};
use model::{Refusal, Value, Win32Code, to_hex};
use proto::client::TryNameServerRequest;
use proto::command::value_from_wire;

/// A DNS server that accepts dynamic updates (RFC 2136), and the zone to register names in.
#[derive(Clone, PartialEq, Eq)]
pub struct DnsServer {
    /// `HOST` or `HOST:PORT`.
    pub address: String,
    pub zone: String,
    /// Key for signing updates. With `None`, updates are unsigned.
    pub key: Option<DnsKey>,
}

/// A TSIG key shared by the DNS server and the cluster.
#[derive(Clone, PartialEq, Eq)]
pub struct DnsKey {
    pub name: String,
    /// Name of the algorithm, such as `hmac-sha256`.
    pub algorithm: String,
    pub secret: Vec<u8>,
}

impl DnsServer {
    fn request(&self, with_test: bool) -> TryNameServerRequest {
        let key = self.key.clone().unwrap_or_else(|| DnsKey {
            name: String::new(),
            algorithm: String::new(),
            secret: vec![],
        });
        TryNameServerRequest {
            address: self.address.clone(),
            zone: self.zone.clone(),
            key_name: key.name,
            key_algorithm: key.algorithm,
            key_secret: key.secret.into(),
            without_test: !with_test,
        }
    }
}

impl Client {
    /// Returns the name server settings. The key's secret is returned in encrypted form.
    pub async fn name_server(&self) -> Result<NameServer, Refusal> {
        let listed = self.properties(Object::Cluster, PropertyScope::Private).await?;
        let values = listed.into_iter().filter_map(|view| Some((view.name, value_from_wire(view.value?).ok()?)));
        let values: Vec<(String, Value)> = values.collect();
        Ok(NameServer::read(values.iter().map(|(name, value)| (name.as_str(), value))))
    }

    /// Has the connected service register a test name at the configured server and remove it again. Requires a
    /// connection over the service's socket or TLS.
    pub async fn test_name_server(&self) -> Result<(), Refusal> {
        self.try_name_server(TryNameServerRequest::default()).await
    }

    async fn try_name_server(&self, request: TryNameServerRequest) -> Result<(), Refusal> {
        let reply = self.call(request, async |mut rpc, request| rpc.try_name_server(request).await).await?;
        reply.refusal.map_or(Ok(()), |refusal| Err(refusal.into()))
    }

    /// Sets the DNS server at which names are registered from now on; they are removed together with their resources.
    /// Records on a previous server are left in place.
    ///
    /// With `with_test`, fails unless [`Client::test_name_server`] would succeed.
    pub async fn set_name_server(&self, server: &DnsServer, with_test: bool) -> Result<(), Refusal> {
        self.try_name_server(server.request(with_test)).await?;
        let mut set = vec![(name_server::ADDRESS, server.address.clone()), (name_server::ZONE, server.zone.clone())];
        if let Some(key) = &server.key {
            let owner = self.core_object(keys::CLUSTER_NAME_RESOURCE).await?;
            set.push((name_server::KEY_NAME, key.name.clone()));
            set.push((name_server::KEY_ALGORITHM, key.algorithm.clone()));
            set.push((name_server::KEY_SECRET, self.seal(&owner, &to_hex(&key.secret)).await?));
        }
        self.set_name_server_properties(set.into_iter().map(|(name, text)| (name, Value::Sz(text))).collect()).await
    }

    /// Changes the zone, and keeps the server and its key. Fails with ERROR_INVALID_STATE if no server is set.
    pub async fn set_dns_zone(&self, zone: &str) -> Result<(), Refusal> {
        let server = DnsServer { address: self.name_server().await?.address, zone: zone.into(), key: None };
        if server.address.is_empty() {
            let refusal = Refusal::new(Win32Code::ERROR_INVALID_STATE, "The cluster has no name server");
            return Err(refusal.next("quorate network dns set --help"));
        }
        self.try_name_server(server.request(false)).await?;
        let changes = vec![PropertyChange { name: name_server::ZONE.into(), value: Some(Value::Sz(server.zone)) }];
        self.set_properties(Object::Cluster, PropertyScope::Private, changes).await.map(drop)
    }

    /// Makes every node list the names in its /etc/hosts instead of using a DNS server.
    pub async fn keep_names_in_hosts_files(&self) -> Result<(), Refusal> {
        self.set_name_server_properties(vec![(name_server::HOSTS_FILE, Value::Dword(1))]).await
    }

    /// Stops registering names. Existing records on the name server are left in place.
    pub async fn clear_name_server(&self) -> Result<(), Refusal> {
        self.set_name_server_properties(Vec::new()).await
    }

    /// Sets these name server properties and clears all others.
    async fn set_name_server_properties(&self, set: Vec<(&str, Value)>) -> Result<(), Refusal> {
        let value = |name: &str| set.iter().find(|(known, _)| *known == name).map(|(_, value)| value.clone());
        let changes = name_server::PROPERTIES.map(|name| PropertyChange { name: name.into(), value: value(name) });
        self.set_properties(Object::Cluster, PropertyScope::Private, changes.to_vec()).await.map(drop)
    }
}

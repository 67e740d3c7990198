//! Access tokens for users and programs on other machines. A token is an Ed25519 private key; the cluster stores the
//! public key under a name.

use crate::Client;
use crate::connection::cluster_file::{Token, write};
use crate::database::registry::if_exists;
use api::token::{EXPIRY, KEYS as CLIENTS};
use model::name::check_key_name;
use model::security::access::Rights;
use model::security::sid::{Account, Sid};
use model::{PublicKey, Refusal, Value, WallTime, Win32Code};
use proto::client::NodeView;
use proto::command::types::BatchStep;
use std::collections::BTreeMap;
use std::time::Duration;
use tls::Credentials;
use tokio::time::{Instant, sleep};

/// Database key that holds the public keys of the nodes' certificates.
const SIGNING: &str = "Cryptography\\Signing";
/// Prefix that marks an account name as the name of a token.
const PREFIX: &str = "key:";
/// Bit in a network's Role property that allows client traffic.
const ROLE_CLIENT_ACCESS: u32 = 2;
const KEYS_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Credentials that give a user on another machine access to the cluster.
#[derive(Clone, Debug)]
pub struct AccessToken {
    /// Name of the token's account, as shown in the access list and in events.
    pub account: String,
    pub sid: Sid,
    /// Contents of the cluster file to save on the other machine. Treat it as a secret: it grants access to the
    /// cluster.
    pub file: String,
}

impl Client {
    /// Creates a token with the given rights for a user on another machine. The token cannot be retrieved again. With a
    /// `certificate` (PEM, Ed25519), the user is identified by its key and no secret is generated.
    ///
    /// Fails with ERROR_INVALID_DATA for any other kind of certificate, and with ERROR_ALREADY_EXISTS if the name is
    /// taken.
    pub async fn create_access_token(
        &self,
        name: &str,
        rights: Rights,
        certificate: Option<&[u8]>,
    ) -> Result<AccessToken, Refusal> {
        self.create_token(name, rights, certificate, None).await
    }

    /// Like [`Client::create_access_token`], for a token that every node refuses from `expires` on, by its own clock.
    pub async fn create_expiring_token(
        &self,
        name: &str,
        rights: Rights,
        certificate: Option<&[u8]>,
        expires: WallTime,
    ) -> Result<AccessToken, Refusal> {
        self.create_token(name, rights, certificate, Some(expires)).await
    }

    /// Returns the time at which each token expires, for those that do.
    pub async fn token_expiry(&self) -> Result<BTreeMap<Sid, WallTime>, Refusal> {
        let values = self.key_tree_if_any(EXPIRY).await?.into_iter().flat_map(|key| key.values);
        let read = |(sid, value): (String, Value)| match value {
            Value::Qword(at) => Some((sid.parse().ok()?, WallTime(at))),
            _ => None,
        };
        Ok(values.filter_map(read).collect())
    }

    async fn create_token(
        &self,
        name: &str,
        rights: Rights,
        certificate: Option<&[u8]>,
        expires: Option<WallTime>,
    ) -> Result<AccessToken, Refusal> {
        check_key_name("token", name)?;
        let (key, token) = match certificate {
            Some(certificate) => (tls::key_of_pem(certificate).ok_or_else(invalid_certificate)?, None),
            None => {
                let mut seed = [0; 32];
                getrandom::fill(&mut seed).expect("the kernel gives random bytes");
                (Credentials::new(&seed, name).signing_key(), Some(Token(seed)))
            }
        };
        if self.tokens().await?.values().any(|known| model::fold::equals(known, name)) {
            let message = format!("A token with the name \"{}\" already exists", model::name::shorten(name));
            return Err(Refusal::new(Win32Code::ERROR_ALREADY_EXISTS, message).next("quorate access list"));
        }
        let nodes = self.nodes_for_clients().await?;
        let sid = Account::of_key(&key).sid();
        let value = Value::Binary(key.to_vec().into());
        let mut store_key = vec![
            BatchStep::CreateKey { path: CLIENTS.into() },
            BatchStep::ValueNotExists { name: name.into() },
            BatchStep::SetValue { name: name.into(), value },
        ];
        if let Some(expires) = expires {
            store_key.push(BatchStep::CreateKey { path: EXPIRY.into() });
            store_key.push(BatchStep::SetValue { name: sid.to_string(), value: Value::Qword(expires.0) });
        }
        self.change_access(&sid, model::security::access::Change::Allow(rights), &store_key).await?;
        let heading = format!("Cluster {}, for {name}", self.cluster().await?.name);
        Ok(AccessToken { account: format!("{PREFIX}{name}"), sid, file: write(&heading, token, &nodes) })
    }

    /// Like [`crate::account_sid`], but also resolves `key:NAME` to the account of a token.
    pub async fn account(&self, name: &str) -> Result<Sid, Refusal> {
        let Some(token) = name.strip_prefix(PREFIX) else { return crate::account_sid(name) };
        let tokens = self.tokens().await?;
        let found = tokens.into_iter().find(|(_, known)| model::fold::equals(known, token));
        found.map(|(sid, _)| sid).ok_or_else(|| {
            let message = format!("There is no token with the name \"{}\"", model::name::shorten(token));
            Refusal::new(Win32Code::ERROR_NONE_MAPPED, message).next("quorate access list")
        })
    }

    /// Returns a resolver that works like [`crate::account_name`], but also knows the names of tokens.
    pub async fn account_names(&self) -> Result<AccountNames, Refusal> {
        Ok(AccountNames(self.tokens().await?))
    }

    /// Returns the name of each token by SID.
    async fn tokens(&self) -> Result<BTreeMap<Sid, String>, Refusal> {
        let named = self.public_keys(CLIENTS).await?;
        Ok(named.into_iter().map(|(name, key)| (Account::of_key(&key).sid(), name)).collect())
    }

    /// Returns the steps that delete the account's token, to run when its last access list entry is removed.
    pub(crate) async fn delete_token_steps(&self, sid: &Sid) -> Result<Vec<BatchStep>, Refusal> {
        let name = self.tokens().await?.remove(sid);
        let steps = name.map(|name| [BatchStep::CreateKey { path: CLIENTS.into() }, BatchStep::DeleteValue { name }]);
        let expires = self.token_expiry().await?.contains_key(sid);
        let expiry = [BatchStep::CreateKey { path: EXPIRY.into() }, BatchStep::DeleteValue { name: sid.to_string() }];
        Ok(steps.into_iter().chain(expires.then_some(expiry)).flatten().collect())
    }

    async fn public_keys(&self, path: &str) -> Result<Vec<(String, PublicKey)>, Refusal> {
        let Some(key) = if_exists(self.key(path).await)? else { return Ok(Vec::new()) };
        let read = |(name, value)| match value {
            Value::Binary(bytes) => Some((name, bytes.as_ref().try_into().ok()?)),
            _ => None,
        };
        Ok(key.values.into_iter().filter_map(read).collect())
    }

    /// Returns the addresses at which clients reach the nodes, each with the node's public key.
    async fn nodes_for_clients(&self) -> Result<Vec<(String, PublicKey)>, Refusal> {
        let keys = self.node_keys().await?;
        let networks = self.networks().await?;
        let interfaces = self.network_interfaces().await?;
        let is_for_clients =
            |id: &str| networks.iter().any(|network| network.id == id && network.role & ROLE_CLIENT_ACCESS != 0);
        let addresses = |node: &NodeView| {
            let own = interfaces.iter().filter(|interface| interface.node_id == node.id);
            let open = own.filter(|interface| is_for_clients(&interface.network_id));
            let first = open.filter_map(|interface| interface.addresses.first()).collect::<Vec<_>>();
            let (host, port) = node.address.rsplit_once(':').unwrap_or((&node.address, ""));
            match first.is_empty() {
                true => vec![format!("{host}:{port}")],
                false => first.into_iter().map(|address| with_port(address, port)).collect(),
            }
        };
        let nodes = self.nodes().await?;
        let known = nodes.iter().filter_map(|node| Some((node, *keys.get(&node.id.to_string())?)));
        Ok(known.flat_map(|(node, key)| addresses(node).into_iter().map(move |address| (address, key))).collect())
    }

    /// Returns the nodes' public keys by node id. Waits briefly, because a new node publishes its key shortly after it
    /// joins.
    async fn node_keys(&self) -> Result<BTreeMap<String, PublicKey>, Refusal> {
        let deadline = Instant::now() + KEYS_TIMEOUT;
        loop {
            let keys: BTreeMap<String, PublicKey> = self.public_keys(SIGNING).await?.into_iter().collect();
            let nodes = self.nodes().await?;
            if nodes.iter().all(|node| keys.contains_key(&node.id.to_string())) {
                return Ok(keys);
            }
            if Instant::now() >= deadline {
                let unknown = nodes.into_iter().find(|node| !keys.contains_key(&node.id.to_string()));
                let name = unknown.map(|node| node.name).unwrap_or_default();
                let message = format!("The node {name} has not yet published the key by which clients identify it");
                return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate node list"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

fn invalid_certificate() -> Refusal {
    let message = "This is not a PEM certificate with an Ed25519 key";
    Refusal::new(Win32Code::ERROR_INVALID_DATA, message)
        .next("openssl req -x509 -newkey ed25519 -nodes -subj /CN=NAME -keyout key.pem -out certificate.pem")
}

fn with_port(address: &str, port: &str) -> String {
    if address.contains(':') { format!("[{address}]:{port}") } else { format!("{address}:{port}") }
}

/// Maps SIDs to the names of local accounts and tokens.
#[derive(Clone, Default, Debug)]
pub struct AccountNames(BTreeMap<Sid, String>);

impl AccountNames {
    /// Returns the name of the token or account with this SID.
    pub fn of(&self, sid: &Sid) -> String {
        self.0.get(sid).map_or_else(|| crate::account_name(sid), |name| format!("{PREFIX}{name}"))
    }
}

//! People and programs on other machines. Each has a token, an Ed25519 key; the cluster knows the public half, by a name.

use crate::Client;
use crate::connection::cluster_file::{Token, write};
use model::name::check_key_name;
use model::security::access::Rights;
use model::security::sid::{Account, Sid};
use model::{PublicKey, Refusal, Value, Version, Win32Code};
use proto::client::NodeView;
use proto::command::types::BatchStep;
use std::collections::BTreeMap;
use std::time::Duration;
use tls::Credentials;
use tokio::time::{Instant, sleep};

/// The key of the cluster database in which each has a value: the public half, under the name.
pub(crate) const CLIENTS: &str = "Clients";
/// Where the state has the keys of the nodes' certificates.
const SIGNING: &str = "Cryptography\\Signing";
/// Before the name, where an account is named.
const PREFIX: &str = "key:";
/// The bit of a network's Role that lets clients speak there.
const ROLE_CLIENT_ACCESS: u32 = 2;
const KEYS_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Gives a user on another machine access to the cluster.
#[derive(Clone, Debug)]
pub struct AccessToken {
    /// As the access list and events name who has it.
    pub account: String,
    pub sid: Sid,
    /// To be kept there as the file of the cluster. It gives access to the cluster.
    pub file: String,
}

impl Client {
    /// Makes a token for a user on another machine, and grants it these rights. It cannot be shown again. A user with a `certificate` (PEM, Ed25519) is
    /// known by its key, and needs no token.
    ///
    /// Refused with ERROR_INVALID_DATA for a certificate of another kind, with ERROR_ALREADY_EXISTS for a name that has one, and with ERROR_CLUSTER_UPGRADE_INCOMPLETE while the nodes speak
    /// in the clear.
    pub async fn create_access_token(
        &self,
        name: &str,
        rights: Rights,
        certificate: Option<&[u8]>,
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
            let message = format!("There is a token with the name \"{}\" already", model::name::shorten(name));
            return Err(Refusal::new(Win32Code::ERROR_ALREADY_EXISTS, message).next("quorate access list"));
        }
        let nodes = self.nodes_for_clients().await?;
        let sid = Account::of_key(&key).sid();
        let value = Value::Binary(key.to_vec().into());
        let store_key = vec![
            BatchStep::CreateKey { path: CLIENTS.into() },
            BatchStep::ValueNotExists { name: name.into() },
            BatchStep::SetValue { name: name.into(), value },
        ];
        self.change_access(&sid, model::security::access::Change::Allow(rights), &store_key).await?;
        let heading = format!("Cluster {}, for {name}", self.cluster().await?.name);
        Ok(AccessToken { account: format!("{PREFIX}{name}"), sid, file: write(&heading, token, &nodes) })
    }

    /// As [`crate::account_sid`], and `key:NAME` for the owner of a token.
    pub async fn account(&self, name: &str) -> Result<Sid, Refusal> {
        let Some(token) = name.strip_prefix(PREFIX) else { return crate::account_sid(name) };
        let tokens = self.tokens().await?;
        let found = tokens.into_iter().find(|(_, known)| model::fold::equals(known, token));
        found.map(|(sid, _)| sid).ok_or_else(|| {
            let message = format!("There is no token with the name \"{}\"", model::name::shorten(token));
            Refusal::new(Win32Code::ERROR_NONE_MAPPED, message).next("quorate access list")
        })
    }

    /// As [`crate::account_name`], for several at once, also of those who have tokens.
    pub async fn account_names(&self) -> Result<AccountNames, Refusal> {
        Ok(AccountNames(self.tokens().await?))
    }

    /// The names of those who have tokens.
    async fn tokens(&self) -> Result<BTreeMap<Sid, String>, Refusal> {
        let named = self.public_keys(CLIENTS).await?;
        Ok(named.into_iter().map(|(name, key)| (Account::of_key(&key).sid(), name)).collect())
    }

    /// What takes the name away with the last entry about the account.
    pub(crate) async fn delete_token_steps(&self, sid: &Sid) -> Result<Vec<BatchStep>, Refusal> {
        let name = self.tokens().await?.remove(sid);
        let steps = name.map(|name| [BatchStep::CreateKey { path: CLIENTS.into() }, BatchStep::DeleteValue { name }]);
        Ok(steps.into_iter().flatten().collect())
    }

    async fn public_keys(&self, path: &str) -> Result<Vec<(String, PublicKey)>, Refusal> {
        let key = match self.key(path).await {
            Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => return Ok(Vec::new()),
            key => key?,
        };
        let read = |(name, value)| match value {
            Value::Binary(bytes) => Some((name, bytes.as_ref().try_into().ok()?)),
            _ => None,
        };
        Ok(key.values.into_iter().filter_map(read).collect())
    }

    /// Where clients reach each node, and the key by which they know it.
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

    /// By the ids of the nodes. A new one tells its key a moment after it has joined.
    async fn node_keys(&self) -> Result<BTreeMap<String, PublicKey>, Refusal> {
        if self.cluster().await?.functional_level < Version::SECOND.level.into() {
            let message = "The nodes speak in the clear until the functional level is raised, and no client can know them by a key";
            return Err(
                Refusal::new(Win32Code::ERROR_CLUSTER_UPGRADE_INCOMPLETE, message).next("quorate cluster upgrade")
            );
        }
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
                let message = format!("The node {name} has not told its key yet, by which clients know it");
                return Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate node list"));
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

fn invalid_certificate() -> Refusal {
    let message = "This is no certificate with an Ed25519 key, saved as PEM";
    Refusal::new(Win32Code::ERROR_INVALID_DATA, message)
        .next("openssl req -x509 -newkey ed25519 -nodes -subj /CN=NAME -keyout key.pem -out certificate.pem")
}

fn with_port(address: &str, port: &str) -> String {
    if address.contains(':') { format!("[{address}]:{port}") } else { format!("{address}:{port}") }
}

/// The names of accounts: of this machine's, and of tokens.
#[derive(Clone, Default, Debug)]
pub struct AccountNames(BTreeMap<Sid, String>);

impl AccountNames {
    pub fn of(&self, sid: &Sid) -> String {
        self.0.get(sid).map_or_else(|| crate::account_name(sid), |name| format!("{PREFIX}{name}"))
    }
}

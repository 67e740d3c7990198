//! What callers may do here: the cluster's access list, asked for each request on the client API (docs/decisions/0012-access.md).
//!
//! Decided at the service that is asked: a read by what it has applied, a change by the newest list. From functional level 3 on, `apply` checks
//! the rights of a token again.

mod authorization;
pub(crate) mod local_connector;
mod local_stream;
mod socket_mode;

pub use authorization::{AuthorizeLayer, GrantedRights, principal_of};
pub use local_stream::LocalStream;
pub use socket_mode::{MODE_OWNER_ONLY, set_mode, sync_socket_mode};

use crate::api::Router;
use model::security::access::Rights;
use model::security::sid::{Account, Sid};
use model::{Refusal, Win32Code};
use std::net::IpAddr;
use sys::Caller;
use tls::TlsPeerInfo;

/// A caller.
#[derive(Clone, Debug)]
pub enum Principal {
    /// root, or the user as which this service runs: everything, whatever the list says, so that it cannot lock the administrator out.
    Administrator { uid: u32 },
    /// A process of this machine, by all the names that a list may have for it.
    Local { caller: Caller, sids: Vec<Sid> },
    /// A caller on the port for clients: no certificate says who.
    Network,
    /// A caller on the port of the nodes, which has proved a key, or, in the clear, none.
    Remote { key: Option<Account>, from: Option<IpAddr> },
}

impl Principal {
    pub fn from_caller(caller: Caller) -> Principal {
        if caller.uid == 0 || caller.uid == rustix::process::geteuid().as_raw() {
            return Principal::Administrator { uid: caller.uid };
        }
        let sids = caller.sids();
        Principal::Local { caller, sids }
    }

    /// Over the port of the nodes.
    pub fn from_peer(TlsPeerInfo { key, from }: TlsPeerInfo) -> Principal {
        Principal::Remote { key: key.map(|key| Account::of_key(&key)), from }
    }

    /// The SID of its account, which is the same on every node; empty for an unknown caller on the network.
    pub fn account(&self) -> String {
        let account = match self {
            Principal::Administrator { uid } => Account::User(*uid),
            Principal::Local { caller, .. } => Account::User(caller.uid),
            Principal::Remote { key: Some(key), .. } => *key,
            Principal::Remote { key: None, .. } | Principal::Network => return String::new(),
        };
        account.sid().to_string()
    }
}

impl std::fmt::Display for Principal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Principal::Administrator { .. } => f.write_str("an administrator"),
            Principal::Local { caller, .. } => write!(f, "the user {} (process {})", caller.uid, caller.pid),
            Principal::Network | Principal::Remote { from: None, .. } => f.write_str("a user on the network"),
            Principal::Remote { from: Some(from), .. } => write!(f, "a user at {from}"),
        }
    }
}

/// The list as this node has applied it.
#[derive(Clone)]
pub struct Access(Router);

impl Access {
    pub fn new(router: Router) -> Access {
        Access(router)
    }

    /// What `who` may do now. Without a list, callers on the port may do everything: the settings have opened it.
    fn rights(&self, principal: &Principal) -> Rights {
        let published = self.0.latest.get();
        let list = published.state.config().cluster.access.as_deref();
        let listed = |sids: &[Sid], unlisted: Rights| list.map_or(unlisted, |list| list.rights(sids));
        match principal {
            Principal::Administrator { .. } => Rights::ALL,
            Principal::Local { sids, .. } => listed(sids, Rights::NONE),
            Principal::Network => listed(&[Account::Anonymous.sid(), Account::Everyone.sid()], Rights::ALL),
            Principal::Remote { key: Some(key), .. } => list.map_or(Rights::NONE, |list| list.rights_of_key(*key)),
            Principal::Remote { key: None, .. } => Rights::NONE,
        }
    }

    /// All that `who` may do, if what is needed is among it. Refuses ERROR_ACCESS_DENIED.
    pub fn check(&self, principal: &Principal, required: Rights) -> Result<Rights, Refusal> {
        let rights = self.rights(principal);
        if rights.contains(required) { Ok(rights) } else { Err(access_denied(principal, required)) }
    }

    /// As [`Access::check`], by a list that a majority has confirmed: a node that was cut off may not know yet of a revocation.
    async fn check_linearizable(&self, principal: &Principal, required: Rights) -> Result<Rights, Refusal> {
        self.0.read().await?;
        self.check(principal, required)
    }
}

fn access_denied(principal: &Principal, required: Rights) -> Refusal {
    let (verb, right) = if required == Rights::READ { ("read", "read") } else { ("change", "full") };
    let (subject, account) = match principal {
        Principal::Local { caller, .. } => (format!("The user {}", caller.uid), Account::User(caller.uid)),
        Principal::Remote { key: Some(key), .. } => ("Who calls with this key".to_owned(), *key),
        Principal::Remote { key: None, .. } => {
            let message = "Clients of other machines need a token, which encrypts what they say";
            return Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message)
                .next(format!("sudo quorate access token NAME {right}"));
        }
        Principal::Administrator { .. } | Principal::Network => {
            ("Who calls over the network".to_owned(), Account::Anonymous)
        }
    };
    let next = format!("sudo quorate access grant {} {right}", account.sid());
    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, format!("{subject} may not {verb} this cluster")).next(next)
}

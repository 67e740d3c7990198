//! Access control for the client API: checks each request against the cluster's access list
//! (docs/decisions/0012-access.md).
//!
//! The node that receives the request decides: reads by the list that it has applied, changes by the latest committed
//! list. `apply` checks the rights of a token again.

mod account_names;
mod authorization;
pub(crate) mod local_connector;
mod socket_mode;
pub(crate) mod warnings;

pub use authorization::{AuthorizeLayer, GrantedRights, principal_of};
pub use socket_mode::{MODE_OWNER_ONLY, set_mode, sync_socket_mode};

use crate::router::Router;
use crate::system::clock::wall_time;
use api::token::has_expired;
use model::security::access::Rights;
use model::security::sid::{Account, Sid};
use model::{Refusal, Win32Code};
use std::net::IpAddr;
use std::time::Duration;
use sys::Caller;
use tls::TlsPeerInfo;

/// How often the rights are checked again while a stream is open.
pub const REVOCATION_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The identity of a caller.
#[derive(Clone, Debug)]
pub enum Principal {
    /// root, or the user that runs this service. Has all rights regardless of the access list, so the list cannot lock
    /// the administrator out.
    Administrator { uid: u32 },
    /// A local process, with all SIDs that can match it in an access list.
    Local { caller: Caller, sids: Vec<Sid> },
    /// An anonymous caller on the client port, which uses no certificates.
    Network,
    /// A caller on the peer port, with its authenticated key (`None` on a plaintext connection).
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

    /// Identifies a caller on the peer port.
    pub fn from_peer(TlsPeerInfo { key, from }: TlsPeerInfo) -> Principal {
        Principal::Remote { key: key.map(|key| Account::of_key(&key)), from }
    }

    /// Returns the SID of the account, which is the same on every node, or an empty string for an anonymous caller.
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

/// Checks rights against the access list that this node has applied.
#[derive(Clone)]
pub struct Access(Router);

impl Access {
    pub fn new(router: Router) -> Access {
        Access(router)
    }

    /// Returns the current rights of `principal`.
    fn rights(&self, principal: &Principal) -> Rights {
        let published = self.0.latest.get();
        let list = published.state.config().cluster.access.as_deref();
        let listed = |sids: &[Sid]| list.map_or(Rights::NONE, |list| list.rights(sids));
        match principal {
            Principal::Administrator { .. } => Rights::ALL,
            Principal::Local { sids, .. } => {
                let own = sids.iter().filter(|sid| account_names::is_same_account(published.state.hive(), sid));
                // A block holds for an id, whatever its name is.
                let (all, own) = (listed(sids), listed(&Vec::from_iter(own.cloned())));
                Rights::from_bits(all.bits() & own.bits())
            }
            Principal::Network => listed(&[Account::Anonymous.sid(), Account::Everyone.sid()]),
            Principal::Remote { key: Some(key), .. } if has_expired(published.state.hive(), *key, wall_time()) => {
                Rights::NONE
            }
            Principal::Remote { key: Some(key), .. } => list.map_or(Rights::NONE, |list| list.rights_of_key(*key)),
            Principal::Remote { key: None, .. } => Rights::NONE,
        }
    }

    /// Returns all rights of `principal` if they include `required`; otherwise fails with ERROR_ACCESS_DENIED.
    pub fn check(&self, principal: &Principal, required: Rights) -> Result<Rights, Refusal> {
        let rights = self.rights(principal);
        match principal {
            _ if rights.allows(required) => Ok(rights),
            Principal::Remote { key: Some(key), .. }
                if has_expired(self.0.latest.get().state.hive(), *key, wall_time()) =>
            {
                Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, "This token has expired")
                    .next("sudo quorate access token --help"))
            }
            // A grant would revive a token that may have been stolen.
            Principal::Remote { key: Some(_), .. } if !rights.allows(Rights::READ) => {
                let message = "This token is revoked, or belongs to another cluster; ask for a new one";
                Err(Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next("sudo quorate access token --help"))
            }
            _ => Err(access_denied(principal, required)),
        }
    }

    /// Like [`Access::check`], but after a quorum read: a partitioned node may not know about a revocation yet.
    async fn check_linearizable(&self, principal: &Principal, required: Rights) -> Result<Rights, Refusal> {
        self.0.read().await?;
        self.check(principal, required)
    }
}

fn access_denied(principal: &Principal, required: Rights) -> Refusal {
    let (verb, right) = if required == Rights::READ { ("read", "read") } else { ("change", "full") };
    let (subject, account) = match principal {
        Principal::Local { caller, .. } => (format!("The user {}", caller.uid), Account::User(caller.uid)),
        Principal::Remote { key: Some(key), .. } => ("The holder of this key".to_owned(), *key),
        Principal::Remote { key: None, .. } => {
            let message = "Clients on other machines need a token, which encrypts the connection";
            return Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message)
                .next(format!("sudo quorate access token NAME {right}"));
        }
        Principal::Administrator { .. } | Principal::Network => {
            ("An anonymous network user".to_owned(), Account::Anonymous)
        }
    };
    let next = format!("sudo quorate access grant {} {right}", account.sid());
    Refusal::new(Win32Code::ERROR_ACCESS_DENIED, format!("{subject} may not {verb} this cluster")).next(next)
}

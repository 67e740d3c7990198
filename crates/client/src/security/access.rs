//! The cluster's access list (ACL), and the mapping between account names and SIDs.

use crate::Client;
use crate::database::registry::if_exists;
use crate::query::unexpected;
use api::keys::ACCOUNT_NAMES;
use bytes::Bytes;
use model::security::Descriptor;
use model::security::access::{AccessList, Change, PROPERTY};
use model::security::sid::{Account, Sid};
use model::{Refusal, Value, Win32Code};
use nix::unistd::{Gid, Group, Uid, User};
use proto::command::types::BatchStep;

/// Maximum number of attempts when other clients modify the access list concurrently.
const ATTEMPTS_MAX: usize = 16;
/// Path of the root key, which holds the cluster's properties.
const ROOT: &str = "";

/// Returns the access list that a backup has, if it is one and has a list. A rebuild grants none of its rights.
pub fn access_list_in_backup(backup: &[u8]) -> Option<AccessList> {
    match proto::backup::decode_backup(backup).ok()?.hive.value(ROOT, PROPERTY)? {
        Value::Binary(bytes) => AccessList::of_property(bytes),
        _ => None,
    }
}

impl Client {
    /// Returns the cluster's access list. `None` means that there is no list, so only root and the service's own user
    /// have access.
    pub async fn access_list(&self) -> Result<Option<AccessList>, Refusal> {
        let property = self.access_property().await?;
        Ok(property.and_then(|bytes| AccessList::of_property(&bytes)))
    }

    /// Adds an access list entry for an account, or removes all of its entries. Fails with ERROR_NONE_MAPPED if the SID
    /// does not denote a Linux account.
    ///
    /// An account that may change the cluster can run any program as root on every node.
    pub async fn set_account_access(&self, account: &Sid, change: Change) -> Result<(), Refusal> {
        if account.account().is_none() {
            return Err(unknown(&account.to_string()));
        }
        let name = Some(account_name(account)).filter(|name| *name != account.to_string());
        let is_grant = matches!(change, Change::Allow(_));
        if is_grant && name.is_some() && self.granted_name(account).await?.is_some_and(|old| Some(old) != name) {
            // The new holder of an id does not inherit the rights of the old one.
            self.change_access(account, Change::Forget, &[]).await?;
        }
        let extra_steps = match (change, account.account()) {
            (Change::Forget, Some(Account::User(_) | Account::Group(_))) => self.name_steps(account, None).await?,
            (Change::Allow(_), Some(Account::User(_) | Account::Group(_))) => self.name_steps(account, name).await?,
            (Change::Forget, _) => self.delete_token_steps(account).await?,
            _ => Vec::new(),
        };
        self.change_access(account, change, &extra_steps).await
    }

    /// Returns the steps that note whom an id stands for. On another node it may be somebody else's.
    async fn name_steps(&self, account: &Sid, name: Option<String>) -> Result<Vec<BatchStep>, Refusal> {
        let sid = account.to_string();
        let step = match name {
            _ if self.granted_name(account).await? == name => return Ok(Vec::new()),
            Some(name) => BatchStep::SetValue { name: sid, value: Value::Sz(name) },
            None => BatchStep::DeleteValue { name: sid },
        };
        Ok(vec![BatchStep::CreateKey { path: ACCOUNT_NAMES.into() }, step])
    }

    async fn granted_name(&self, account: &Sid) -> Result<Option<String>, Refusal> {
        let mut values = if_exists(self.key(ACCOUNT_NAMES).await)?.into_iter().flat_map(|key| key.values);
        Ok(values.find_map(|(sid, name)| match name {
            Value::Sz(name) if sid == account.to_string() => Some(name),
            _ => None,
        }))
    }

    /// Updates the access list and executes `extra_steps` in the same batch. Retries on concurrent modification.
    pub(crate) async fn change_access(
        &self,
        account: &Sid,
        change: Change,
        extra_steps: &[BatchStep],
    ) -> Result<(), Refusal> {
        let mut last_refusal = None;
        for _ in 0..ATTEMPTS_MAX {
            match self.try_change_access(account, change, extra_steps).await {
                Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {
                    last_refusal = Some(refusal);
                }
                result => return result,
            }
        }
        Err(last_refusal.expect("it was tried"))
    }

    async fn try_change_access(&self, account: &Sid, change: Change, extra_steps: &[BatchStep]) -> Result<(), Refusal> {
        let before = self.access_property().await?;
        let old =
            before.as_ref().filter(|bytes| !bytes.is_empty()).map(|bytes| Descriptor::parse(bytes)).transpose()?;
        let new = Descriptor::with_access(old.as_ref(), account, change)?;
        if new == old && extra_steps.is_empty() {
            return Ok(());
        }
        let name = PROPERTY.to_owned();
        let unchanged = match before {
            None => BatchStep::ValueNotExists { name: name.clone() },
            Some(bytes) => BatchStep::ValueEquals { name: name.clone(), value: Value::Binary(bytes) },
        };
        let step = match new {
            Some(new) => BatchStep::SetValue { name, value: Value::Binary(new.encode()) },
            None => BatchStep::DeleteValue { name },
        };
        self.batch(ROOT, [&[unchanged, step], extra_steps].concat()).await
    }

    async fn access_property(&self) -> Result<Option<Bytes>, Refusal> {
        match self.value(ROOT, PROPERTY).await {
            Ok(Value::Binary(bytes)) => Ok(Some(bytes)),
            Ok(_) => Err(unexpected()),
            Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => Ok(None),
            Err(refusal) => Err(refusal),
        }
    }
}

/// Resolves an account name to a SID. Accepts a SID, a user, a group, `@` followed by a group, or `Everyone`. Users and
/// groups are looked up on this machine (NSS); the resulting numeric id applies on every node that
/// has no other name for it.
///
/// Fails with ERROR_INVALID_PARAMETER if the name is empty, and with ERROR_NONE_MAPPED if it is unknown.
pub fn account_sid(name: &str) -> Result<Sid, Refusal> {
    if name.is_empty() || name.contains('\0') {
        let refusal = Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, "An account needs a name");
        return Err(refusal.next("quorate access list"));
    }
    if let Ok(sid) = name.parse::<Sid>() {
        return if sid.account().is_some() { Ok(sid) } else { Err(unknown(name)) };
    }
    // A failed lookup counts as an unknown name.
    let group = |name: &str| Group::from_name(name).ok().flatten().map(|group| Account::Group(group.gid.as_raw()));
    let account = match name.strip_prefix('@') {
        Some(name) => group(name),
        None => {
            let user = User::from_name(name).ok().flatten().map(|user| Account::User(user.uid.as_raw()));
            let everyone = || name.eq_ignore_ascii_case("Everyone").then_some(Account::Everyone);
            user.or_else(|| group(name)).or_else(everyone)
        }
    };
    account.map(Account::sid).ok_or_else(|| unknown(name))
}

/// Returns the account's name on this machine, or the SID as text if it has none. The inverse of [`account_sid`].
pub fn account_name(sid: &Sid) -> String {
    let name = match sid.account() {
        Some(Account::User(uid)) => User::from_uid(Uid::from_raw(uid)).ok().flatten().map(|user| user.name),
        Some(Account::Group(gid)) => {
            Group::from_gid(Gid::from_raw(gid)).ok().flatten().map(|group| format!("@{}", group.name))
        }
        Some(Account::Everyone) => Some("Everyone".into()),
        _ => None,
    };
    name.unwrap_or_else(|| sid.to_string())
}

fn unknown(name: &str) -> Refusal {
    let message = format!("There is no account \"{}\" on this machine", model::name::shorten(name));
    Refusal::new(Win32Code::ERROR_NONE_MAPPED, message).next("getent passwd; getent group")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn account_sid_resolves_names_and_sids() {
        let found = |name| account_sid(name).map(|sid| sid.to_string()).map_err(|refusal| refusal.code.number());
        assert_eq!(found("root"), Ok("S-1-22-1-0".into()));
        assert_eq!(found("@root"), Ok("S-1-22-2-0".into()));
        assert_eq!(found("everyone"), Ok("S-1-1-0".into()));
        assert_eq!(found("S-1-22-1-4000000000"), Ok("S-1-22-1-4000000000".into()));
        for unknown in ["no such account", "@no such group", "S-1-5-21-1-2-3-500", "S-1-22-1", "ada\\root"] {
            assert_eq!(found(unknown), Err(1332), "{unknown}");
        }
        assert_eq!((found(""), found("a\0b")), (Err(87), Err(87)));
    }

    #[test]
    fn account_name_round_trips() {
        for name in ["root", "@root", "Everyone", "S-1-22-1-4000000000", "S-1-5-7"] {
            assert_eq!(account_name(&account_sid(name).expect(name)), name);
        }
    }
}

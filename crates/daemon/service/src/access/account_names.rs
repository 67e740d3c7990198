//! The access list has numeric ids, and machines assign those by themselves. So rights that were granted to a name do
//! not hold on a node where its id has another one.

use api::keys::ACCOUNT_NAMES;
use model::security::sid::{Account, Sid};
use model::{Hive, Value};
use nix::unistd::{Gid, Group, Uid, User};
use std::collections::BTreeMap;
use std::sync::{Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// A directory service may hang, and the caller's thread also serves the other nodes. The last answer holds then.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(200);
const LIFETIME: Duration = Duration::from_secs(2);

#[derive(Default)]
struct Lookup {
    /// The latest answer, which may be that the id has no name here.
    answer: Option<Option<String>>,
    /// `None` while a thread is asking.
    answered: Option<Instant>,
}

static LOOKUPS: Mutex<BTreeMap<Sid, Lookup>> = Mutex::new(BTreeMap::new());
static ANSWERED: Condvar = Condvar::new();

/// Returns false if the id stands for somebody else here than where it got its rights, or if that is not known.
pub(super) fn is_same_account(hive: &Hive, sid: &Sid) -> bool {
    let Some(names) = hive.key(ACCOUNT_NAMES) else { return true };
    let Some(Value::Sz(granted)) = names.value(&sid.to_string()) else { return true };
    local_name(sid).is_some_and(|name| name.is_none_or(|name| name == *granted))
}

fn local_name(sid: &Sid) -> Option<Option<String>> {
    let mut lookups = LOOKUPS.lock().unwrap_or_else(PoisonError::into_inner);
    let is_new = !lookups.contains_key(sid);
    let lookup = lookups.entry(sid.clone()).or_default();
    if is_new || lookup.answered.take_if(|at| at.elapsed() > LIFETIME).is_some() {
        let asked = sid.clone();
        if std::thread::Builder::new().name("account name".into()).spawn(move || look_up(asked)).is_err() {
            lookup.answered = Some(Instant::now());
        }
        let waited = ANSWERED.wait_timeout_while(lookups, LOOKUP_TIMEOUT, |all| all[sid].answered.is_none());
        lookups = waited.unwrap_or_else(PoisonError::into_inner).0;
    }
    lookups[sid].answer.clone()
}

fn look_up(sid: Sid) {
    let answer = match sid.account() {
        Some(Account::User(uid)) => User::from_uid(Uid::from_raw(uid)).map(|user| user.map(|it| it.name)),
        Some(Account::Group(gid)) => Group::from_gid(Gid::from_raw(gid)).map(|it| it.map(|it| format!("@{}", it.name))),
        _ => Ok(None),
    };
    let lookup = Lookup { answer: answer.ok(), answered: Some(Instant::now()) };
    LOOKUPS.lock().unwrap_or_else(PoisonError::into_inner).insert(sid, lookup);
    ANSWERED.notify_all();
}

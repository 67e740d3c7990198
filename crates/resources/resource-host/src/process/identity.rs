//! Applies an application's user, group, resource limits and host name just before `exec`. The user is looked up in the
//! child process, where a slow lookup delays nothing else.

use crate::process::exec::ExecStep;
use nix::sched::{CloneFlags, unshare};
use nix::unistd::{self, Gid, Uid, User, getgrouplist, setgid, setgroups, setuid};
use resource_types::Identity;
use resource_types::context::resource_limit::ResourceLimit;
use rustix::io::Errno;
use rustix::process::{Resource, Rlimit, setrlimit};
use std::ffi::{CString, OsString};
use std::io;
use std::os::fd::AsFd;

/// Encoding of `false`.
const NO: &str = "";
const YES: &str = "y";

/// Encodes an identity for [`from_fields`].
pub(crate) fn to_fields(identity: &Identity) -> [OsString; 5] {
    let Identity { user, group, start_in_home, limits, host_name } = identity;
    let limits: Vec<String> = limits.iter().map(ToString::to_string).collect();
    let start_in_home = if *start_in_home { YES } else { NO };
    [user.as_str(), group, start_in_home, &limits.join(" "), host_name].map(OsString::from)
}

/// Decodes an identity. Returns `None` if the fields are invalid.
pub(crate) fn from_fields(fields: &mut impl Iterator<Item = OsString>) -> Option<Identity> {
    let mut next = || fields.next()?.into_string().ok();
    let (user, group, at_home, limits, host_name) = (next()?, next()?, next()?, next()?, next()?);
    let limits = limits.split_whitespace().map(|limit| limit.parse::<ResourceLimit>().ok());
    Some(Identity { user, group, start_in_home: at_home == YES, limits: limits.collect::<Option<_>>()?, host_name })
}

/// Applies the identity to this process. Returns the environment variables that a login would set.
pub(crate) fn apply(identity: &Identity) -> Result<Vec<(&'static str, OsString)>, (ExecStep, io::Error)> {
    if !identity.host_name.is_empty() {
        set_private_host_name(&identity.host_name);
    }
    identity.limits.iter().try_for_each(set_limit).map_err(|error| (ExecStep::SetLimits, error))?;
    if identity.user.is_empty() && identity.group.is_empty() {
        return Ok(Vec::new());
    }
    let account = find_user(&identity.user).map_err(|error| (ExecStep::BecomeUser, error))?;
    let group = find_group(&identity.group, &account).map_err(|error| (ExecStep::BecomeGroup, error))?;
    change_user(&account, group).map_err(|error| (ExecStep::BecomeUser, error))?;
    if identity.start_in_home && std::env::set_current_dir(&account.home).is_err() {
        // Fall back to the root directory, as login does.
        std::env::set_current_dir("/").map_err(|error| (ExecStep::Prepare, error))?;
    }
    Ok(account.variables().into_iter().filter(|(_, value)| !value.is_empty()).collect())
}

/// Sets the host name for this process and its descendants only. Without the required privilege, the program gets the
/// name only through its environment.
fn set_private_host_name(name: &str) {
    if unshare(CloneFlags::CLONE_NEWUTS).is_ok() {
        // A name that the kernel rejects is also still available in the environment.
        let _ = rustix::system::sethostname(name.as_bytes());
    }
}

const RLIMITS: [(&str, Resource); 16] = [
    ("as", Resource::As),
    ("core", Resource::Core),
    ("cpu", Resource::Cpu),
    ("data", Resource::Data),
    ("fsize", Resource::Fsize),
    ("locks", Resource::Locks),
    ("memlock", Resource::Memlock),
    ("msgqueue", Resource::Msgqueue),
    ("nice", Resource::Nice),
    ("nofile", Resource::Nofile),
    ("nproc", Resource::Nproc),
    ("rss", Resource::Rss),
    ("rtprio", Resource::Rtprio),
    ("rttime", Resource::Rttime),
    ("sigpending", Resource::Sigpending),
    ("stack", Resource::Stack),
];

fn set_limit(limit: &ResourceLimit) -> io::Result<()> {
    let kind = RLIMITS.iter().find(|(name, _)| *name == limit.name).map(|(_, kind)| *kind).ok_or(Errno::INVAL)?;
    Ok(setrlimit(kind, Rlimit { current: limit.soft, maximum: limit.hard })?)
}

/// A user account, either from the user database or known only by uid.
struct Account {
    user: Uid,
    group: Gid,
    /// Empty if the user database has no entry.
    name: String,
    home: OsString,
    shell: OsString,
}

impl Account {
    fn variables(&self) -> [(&'static str, OsString); 4] {
        [
            ("HOME", self.home.clone()),
            ("USER", OsString::from(&self.name)),
            ("LOGNAME", OsString::from(&self.name)),
            ("SHELL", self.shell.clone()),
        ]
    }
}

/// Looks up a user by name or uid. An empty name means this process's user.
fn find_user(name: &str) -> io::Result<Account> {
    let (number, known) = match name.parse::<u32>() {
        _ if name.is_empty() => (Some(Uid::effective()), User::from_uid(Uid::effective())?),
        Ok(number) => (Some(Uid::from_raw(number)), User::from_uid(Uid::from_raw(number))?),
        Err(_) => (None, User::from_name(name)?),
    };
    match (known, number) {
        (Some(user), _) => Ok(Account {
            user: user.uid,
            group: user.gid,
            name: user.name,
            home: user.dir.into(),
            shell: user.shell.into(),
        }),
        (None, Some(user)) => {
            let group = if name.is_empty() { Gid::effective() } else { Gid::from_raw(user.as_raw()) };
            Ok(Account { user, group, name: String::new(), home: "/".into(), shell: OsString::new() })
        }
        (None, None) => Err(Errno::NOENT.into()),
    }
}

fn find_group(name: &str, account: &Account) -> io::Result<Gid> {
    match name.parse::<u32>() {
        _ if name.is_empty() => Ok(account.group),
        Ok(number) => Ok(Gid::from_raw(number)),
        Err(_) => Ok(unistd::Group::from_name(name)?.ok_or(Errno::NOENT)?.gid),
    }
}

fn change_user(account: &Account, group: Gid) -> io::Result<()> {
    // No privilege is needed if the process already runs as that account.
    if account.user == Uid::effective() && group == Gid::effective() {
        return Ok(());
    }
    // Change the owner of the output pipes, so that the program can reopen them by name, as in /dev/stderr.
    let (user, owner_group) =
        (rustix::fs::Uid::from_raw(account.user.as_raw()), rustix::fs::Gid::from_raw(group.as_raw()));
    for output in [io::stdout().as_fd(), io::stderr().as_fd()] {
        rustix::fs::fchown(output, Some(user), Some(owner_group))?;
    }
    let groups = match CString::new(account.name.as_str()) {
        Ok(name) if !name.is_empty() => getgrouplist(&name, group)?,
        _ => vec![group],
    };
    setgroups(&groups)?;
    setgid(group)?;
    Ok(setuid(account.user)?)
}

/// Describes a failed identity step, in words that follow "cannot". Returns `None` for other steps.
pub(crate) fn describe_failure(identity: &Identity, step: ExecStep, error: &io::Error) -> Option<String> {
    let Identity { user, group, .. } = identity;
    let reason = match error.kind() {
        io::ErrorKind::NotFound => "it does not exist on this node".to_owned(),
        io::ErrorKind::PermissionDenied => "the service does not run as root".to_owned(),
        _ => error.to_string(),
    };
    match step {
        ExecStep::BecomeUser if user.is_empty() => Some(format!("run as group `{group}`: {reason}")),
        ExecStep::BecomeUser => Some(format!("run as user `{user}`: {reason}")),
        ExecStep::BecomeGroup => Some(format!("run as group `{group}`: {reason}")),
        ExecStep::SetLimits => Some(format!("set its limits: {error}")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use resource_types::context::resource_limit::LIMITS;

    #[test]
    fn identity_round_trips() {
        let limits = ["nofile=1024:4096", "core=unlimited"].map(|limit| limit.parse().unwrap()).to_vec();
        let identity = Identity {
            user: "www".into(),
            group: String::new(),
            start_in_home: true,
            limits,
            host_name: "shop".into(),
        };
        for identity in [identity, Identity::default()] {
            assert_eq!(from_fields(&mut to_fields(&identity).into_iter()), Some(identity));
        }
        assert_eq!(from_fields(&mut [OsString::new()].into_iter()), None);
    }

    #[test]
    fn every_accepted_limit_maps_to_an_rlimit() {
        assert_eq!(RLIMITS.map(|(name, _)| name), LIMITS);
    }

    #[test]
    fn user_is_found_by_name_and_uid() {
        let (root, nobody) = (find_user("root").unwrap(), find_user("4000000").unwrap());
        assert_eq!((root.user.as_raw(), root.name.as_str()), (0, "root"));
        assert_eq!((nobody.user.as_raw(), nobody.group.as_raw(), nobody.name.as_str()), (4_000_000, 4_000_000, ""));
        assert_eq!(find_user("0").unwrap().name, "root");
        assert_eq!(find_user("no-such-user").err().unwrap().kind(), io::ErrorKind::NotFound);
        assert_eq!(find_group("", &root).unwrap(), root.group);
        assert_eq!(find_group("no-such-group", &root).unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}

//! Peer credentials of a Unix socket: the user and groups that the kernel recorded for the peer process when it
//! connected.
//!
//! Out of scope: authorization, account names.

use model::security::sid::{Account, Sid};
use std::io::{Error, Result};
use std::os::fd::{AsFd, AsRawFd};

/// The kernel's `NGROUPS_MAX`: no process has more supplementary groups.
const GROUPS_MAX: usize = 65_536;
/// Initial size of the group buffer; enough for ordinary users.
const GROUPS_INITIAL: usize = 64;

/// Credentials of a local process that has connected.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Caller {
    pub uid: u32,
    /// The primary group, followed by the supplementary groups in kernel order.
    pub gids: Vec<u32>,
    /// 0 if the peer is not visible from this PID namespace.
    pub pid: u32,
}

impl Caller {
    /// Returns the credentials of the process that connected the socket or created the socket pair.
    pub fn of(socket: impl AsFd) -> Result<Caller> {
        let mut credentials = [0; 3];
        read_peer_option(&socket, libc::SO_PEERCRED, &mut credentials)?;
        let [pid, uid, gid] = credentials;
        let mut gids = vec![gid];
        gids.extend(groups(&socket)?);
        Ok(Caller { uid, gids, pid })
    }

    /// Returns the SIDs that can match this caller in an access list. Every local user counts as authenticated.
    pub fn sids(&self) -> Vec<Sid> {
        let groups = self.gids.iter().map(|gid| Account::Group(*gid));
        let accounts = [Account::User(self.uid), Account::Known, Account::Everyone].into_iter().chain(groups);
        accounts.map(Account::sid).collect()
    }
}

fn groups(socket: &impl AsFd) -> Result<Vec<u32>> {
    let mut gids = vec![0; GROUPS_INITIAL];
    loop {
        let capacity = gids.len();
        match read_peer_option(socket, libc::SO_PEERGROUPS, &mut gids) {
            Ok(count) => {
                gids.truncate(count);
                return Ok(gids);
            }
            // ERANGE: the buffer is too small.
            Err(error) if error.raw_os_error() == Some(libc::ERANGE) && capacity < GROUPS_MAX => {
                gids.resize(2 * capacity, 0)
            }
            Err(error) => return Err(error),
        }
    }
}

/// Reads a peer socket option (unix(7)) into `values` and returns the number of 32-bit values read.
fn read_peer_option(socket: &impl AsFd, option: libc::c_int, values: &mut [u32]) -> Result<usize> {
    let mut bytes = size_of_val(values) as libc::socklen_t;
    let descriptor = socket.as_fd().as_raw_fd();
    // SAFETY: the kernel writes at most `bytes` bytes to the buffer, and any bit pattern is a valid `u32`.
    #[allow(unsafe_code, reason = "see Cargo.toml")]
    let result =
        unsafe { libc::getsockopt(descriptor, libc::SOL_SOCKET, option, values.as_mut_ptr().cast(), &raw mut bytes) };
    if result == 0 { Ok(bytes as usize / size_of::<u32>()) } else { Err(Error::last_os_error()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::net::UnixStream;

    #[test]
    fn credentials_of_a_socket_pair_match_this_process() {
        let (near, _far) = UnixStream::pair().expect("a pair");
        let caller = Caller::of(&near).expect("a caller");
        assert_eq!(caller.uid, rustix::process::geteuid().as_raw());
        assert_eq!(caller.gids[0], rustix::process::getegid().as_raw());
        assert_eq!(caller.pid, std::process::id());
        let mut groups: Vec<u32> =
            rustix::process::getgroups().expect("groups").into_iter().map(|gid| gid.as_raw()).collect();
        groups.sort_unstable();
        let mut seen = caller.gids[1..].to_vec();
        seen.sort_unstable();
        assert_eq!(seen, groups);
    }

    #[test]
    fn sids_cover_user_groups_and_everyone() {
        let caller = Caller { uid: 1000, gids: vec![1000, 27], pid: 1 };
        let sids: Vec<String> = caller.sids().iter().map(Sid::to_string).collect();
        assert_eq!(sids, ["S-1-22-1-1000", "S-1-5-11", "S-1-1-0", "S-1-22-2-1000", "S-1-22-2-27"]);
    }
}

//! Client of multipathd. It registers a path that returns before it lets the map use it, provided that it has the key
//! and finds that key still registered on another path.
//!
//! The protocol is that of `libmpathcmd`: each message is its length as a `size_t`, then a string with a final NUL.

use crate::Key;
use std::io::{self, Read, Write};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixStream};
use std::time::Duration;

const SOCKET: &str = "/org/kernel/linux/storage/multipathd";
/// multipathd does not answer while it registers a path or reloads a map.
const TIMEOUT: Duration = Duration::from_secs(15);
const SCAN_TIMEOUT: Duration = Duration::from_secs(2);
/// Far more than its whole configuration takes.
const REPLY_BYTES_MAX: usize = 4 << 20;

pub(crate) const NEEDS_KEY_FILE: &str = "multipathd cannot register paths that return: add `reservation_key file` to \
     the section defaults of /etc/multipath.conf, and run `multipathd reconfigure`";

#[derive(Debug, thiserror::Error)]
pub enum MultipathdError {
    #[error("multipathd is not running, so a lost path will not return")]
    NotRunning,
    #[error("multipathd has refused `{0}`")]
    Refused(String),
    #[error("multipathd does not answer: {0}")]
    Io(#[from] io::Error),
}

fn request(command: &str, timeout: Duration) -> Result<String, MultipathdError> {
    let mut socket = match UnixStream::connect_addr(&SocketAddr::from_abstract_name(SOCKET)?) {
        Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => return Err(MultipathdError::NotRunning),
        connected => connected?,
    };
    socket.set_read_timeout(Some(timeout))?;
    socket.set_write_timeout(Some(timeout))?;
    Ok(exchange(&mut socket, command)?)
}

fn exchange(socket: &mut UnixStream, command: &str) -> io::Result<String> {
    socket.write_all(&[&(command.len() + 1).to_ne_bytes(), command.as_bytes(), b"\0"].concat())?;
    let mut length = [0; size_of::<usize>()];
    socket.read_exact(&mut length)?;
    let length = usize::from_ne_bytes(length);
    if length > REPLY_BYTES_MAX {
        return Err(io::Error::other(format!("its reply has {length} bytes")));
    }
    let mut reply = vec![0; length];
    socket.read_exact(&mut reply)?;
    Ok(String::from_utf8_lossy(&reply).trim_end_matches(['\0', '\n']).to_owned())
}

fn execute(command: String) -> Result<(), MultipathdError> {
    match request(&command, TIMEOUT)?.as_str() {
        "ok" => Ok(()),
        "timeout" => Err(io::Error::from(io::ErrorKind::TimedOut).into()),
        _ => Err(MultipathdError::Refused(command)),
    }
}

/// Gives multipathd the key of a map. Call it after the key is registered: newer versions forget a key that is not.
pub fn set_key(map: &str, key: Key) -> Result<(), MultipathdError> {
    // The latest registration decides for the whole disk whether reservations survive a loss of power (APTPL).
    execute(format!("setprkey map {map} key {key}:aptpl"))?;
    execute(format!("setprstatus map {map}"))
}

pub fn withdraw_key(map: &str) -> Result<(), MultipathdError> {
    execute(format!("unsetprstatus map {map}"))?;
    execute(format!("unsetprkey map {map}"))
}

/// Switches off the queueing of I/O without a path, or restores what is configured.
pub fn set_queueing(map: &str, is_on: bool) -> Result<(), MultipathdError> {
    execute(format!("{} map {map}", if is_on { "restorequeueing" } else { "disablequeueing" }))
}

pub(crate) fn resize(map: &str) -> Result<(), MultipathdError> {
    execute(format!("resize map {map}"))
}

/// Returns true if multipathd is known to take no key for any map.
pub(crate) fn lacks_key_file() -> bool {
    request("show config local", SCAN_TIMEOUT).is_ok_and(|config| config.contains("defaults") && !has_key_file(&config))
}

fn has_key_file(config: &str) -> bool {
    let mut settings = config.lines().filter_map(|line| line.trim().strip_prefix("reservation_key"));
    settings.any(|value| value.trim().trim_matches('"') == "file")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_a_length_and_a_final_nul() {
        let (mut client, mut server) = UnixStream::pair().unwrap();
        server.write_all(&[&4_usize.to_ne_bytes()[..], b"ok\n\0", &usize::MAX.to_ne_bytes()].concat()).unwrap();
        assert_eq!(exchange(&mut client, "ab").unwrap(), "ok");
        let mut sent = [0; size_of::<usize>() + 3];
        server.read_exact(&mut sent).unwrap();
        assert_eq!(sent[..], [&3_usize.to_ne_bytes()[..], b"ab\0"].concat());
        assert!(exchange(&mut client, "ab").is_err());
    }

    #[test]
    fn fixed_key_is_no_key_file() {
        assert!(has_key_file("defaults {\n\treservation_key \"file\"\n}"));
        assert!(!has_key_file("defaults {\n\treservation_key 0x12\n\tprkeys_file \"file\"\n}"));
    }
}

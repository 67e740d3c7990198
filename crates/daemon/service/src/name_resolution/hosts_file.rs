//! Maintains the cluster's names in /etc/hosts, for clusters without a name server. Each managed line ends in a marker
//! comment; all other lines are preserved byte for byte.

use crate::api_handle::ClientApi;
use cluster_state::{KnownName, State};
use os::Durability::Durable;
use rustix::fs::{Gid, Mode, Uid, XattrFlags, fchmod, fchown, fgetxattr, flistxattr, fsetxattr};
use std::fs::{self, File};
use std::io::{ErrorKind, Result, Write};
use std::net::IpAddr;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

const PATH: &str = "/etc/hosts";
/// Minimum interval between checks while the state keeps changing.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between checks without a state change, because other programs may rewrite the file.
const RESYNC_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum length of a host name (RFC 1035 2.3.4).
const NAME_BYTES_MAX: usize = 253;
/// Maximum size of extended attributes, such as an ACL or an SELinux label.
const ATTRIBUTE_BYTES_MAX: usize = 64 * 1024;

/// Keeps /etc/hosts up to date until the service stops.
pub(crate) async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut last_problem = String::new();
    // An earlier incarnation may have left lines behind.
    let mut may_have_lines = true;
    loop {
        // The state may be stale until this node is a member.
        let state = latest.get().state.clone();
        let desired = lines(&state);
        let is_idle = desired.is_empty() && !may_have_lines;
        if !is_idle && api.is_member(&state) {
            let has_lines = !desired.is_empty();
            let problem = sync_hosts_file(&api, desired).await;
            if problem != last_problem && !problem.is_empty() {
                tracing::warn!("{problem}");
            }
            may_have_lines = has_lines || !problem.is_empty();
            last_problem = problem;
        }
        if let Ok(false) = timeout(RESYNC_INTERVAL, latest.changed()).await {
            return;
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Updates the file. Returns the error message, or an empty string on success.
async fn sync_hosts_file(api: &ClientApi, desired: Vec<String>) -> String {
    let cluster = api.settings.cluster.instance.clone();
    let updated = spawn_blocking(move || update_file(Path::new(PATH), &cluster, &desired)).await;
    match updated.unwrap_or_else(|panic| Err(panic.into())) {
        Ok(()) => String::new(),
        Err(error) => format!("cannot write the names of the cluster to {PATH}: {error}"),
    }
}

/// Removes a cluster's names from /etc/hosts after this machine has left the cluster.
pub fn forget(cluster: &str) -> Result<()> {
    update_file(Path::new(PATH), cluster, &[])
}

/// Returns the lines that the file should have; none if the feature is off.
fn lines(state: &State) -> Vec<String> {
    if state.name_server().hosts_file { state.known_names().iter().flat_map(lines_of).collect() } else { Vec::new() }
}

fn lines_of(known: &KnownName) -> Vec<String> {
    let mut names: Vec<&str> = Vec::new();
    for name in known.names.iter().map(String::as_str).filter(|name| is_host_name(name)) {
        if !names.iter().any(|other| other.eq_ignore_ascii_case(name)) {
            names.push(name);
        }
    }
    let addresses = known.addresses.iter().filter_map(|address| address.trim().parse::<IpAddr>().ok());
    let addresses = addresses.filter(|address| !address.is_loopback() && !address.is_unspecified());
    addresses.filter(|_| !names.is_empty()).map(|address| format!("{address}\t{}", names.join(" "))).collect()
}

/// Returns true for a valid host name other than `localhost`. Keeps anything else from being injected into a line.
fn is_host_name(name: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
    };
    name.len() <= NAME_BYTES_MAX && name.split('.').all(is_label) && !name.eq_ignore_ascii_case("localhost")
}

/// Rewrites the file if its content has to change.
fn update_file(path: &Path, cluster: &str, desired: &[String]) -> Result<()> {
    // Follow symlinks, to update the file that other programs write too.
    let path = match fs::canonicalize(path) {
        Err(error) if error.kind() == ErrorKind::NotFound && desired.is_empty() => return Ok(()),
        path => path?,
    };
    let before = fs::read(&path)?;
    let after = with_lines(&before, cluster, desired);
    if after == before { Ok(()) } else { replace(&path, &before, &after) }
}

/// Returns the content with the cluster's lines replaced in place, or appended if there were none.
fn with_lines(before: &[u8], cluster: &str, desired: &[String]) -> Vec<u8> {
    let marker = format!("# quorate {cluster}");
    let is_own = |line: &[u8]| line.trim_ascii_end().ends_with(marker.as_bytes());
    let own: Vec<u8> = desired.iter().flat_map(|line| format!("{line}\t{marker}\n").into_bytes()).collect();
    let (mut after, mut written) = (Vec::with_capacity(before.len() + own.len()), false);
    for line in before.split_inclusive(|byte| *byte == b'\n') {
        if !is_own(line) {
            after.extend_from_slice(line);
        } else if !std::mem::replace(&mut written, true) {
            after.extend_from_slice(&own);
        }
    }
    if !written && !own.is_empty() {
        if after.last().is_some_and(|byte| *byte != b'\n') {
            after.push(b'\n');
        }
        after.extend_from_slice(&own);
    }
    after
}

/// Replaces the file atomically, so that no reader sees half of it. A bind-mounted file, as in containers, cannot be
/// replaced and is overwritten instead.
fn replace(path: &Path, before: &[u8], after: &[u8]) -> Result<()> {
    let Err(error) = os::file::replace_shared(path, after, 0o600, Durable, |new| copy_metadata(path, new)) else {
        return Ok(());
    };
    match error.kind() {
        ErrorKind::ResourceBusy
        | ErrorKind::CrossesDevices
        | ErrorKind::ReadOnlyFilesystem
        | ErrorKind::PermissionDenied => overwrite(path, after).inspect_err(|_| {
            // Restore the old content, for which there was enough space.
            drop(overwrite(path, before));
        }),
        _ => Err(error),
    }
}

fn overwrite(path: &Path, content: &[u8]) -> Result<()> {
    let mut file = File::options().write(true).open(path)?;
    file.write_all(content)?;
    file.set_len(content.len() as u64)?;
    file.sync_all()
}

/// Gives `new` the owner, mode and extended attributes of `old`.
fn copy_metadata(old: &Path, new: &File) -> Result<()> {
    let old = File::open(old)?;
    let metadata = old.metadata()?;
    fchown(new, Some(Uid::from_raw(metadata.uid())), Some(Gid::from_raw(metadata.gid())))?;
    copy_attributes(&old, new)?;
    Ok(fchmod(new, Mode::from_raw_mode(metadata.mode()))?)
}

fn copy_attributes(old: &File, new: &File) -> Result<()> {
    let mut names = vec![0; ATTRIBUTE_BYTES_MAX];
    let length = match flistxattr(old, names.as_mut_slice()) {
        // The filesystem does not support extended attributes.
        Err(rustix::io::Errno::NOTSUP) => 0,
        length => length?,
    };
    for name in names[..length].split(|byte| *byte == 0).filter(|name| !name.is_empty()) {
        let mut value = vec![0; ATTRIBUTE_BYTES_MAX];
        let length = fgetxattr(old, name, value.as_mut_slice())?;
        let mut current = vec![0; ATTRIBUTE_BYTES_MAX];
        // The new file may have inherited the attribute, and setting it again may require privileges.
        let is_same = fgetxattr(new, name, current.as_mut_slice()).is_ok_and(|size| current[..size] == value[..length]);
        if !is_same {
            fsetxattr(new, name, &value[..length], XattrFlags::empty())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn known(names: &[&str], addresses: &[&str]) -> KnownName {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        KnownName { names: texts(names), addresses: texts(addresses) }
    }

    #[test]
    fn lines_contain_only_valid_names_and_addresses() {
        let shop = known(
            &["shop.example.org", "SHOP", "shop", "two words", "a#b", "localhost", "x\ny"],
            &["10.0.0.80", "::1", "?"],
        );
        assert_eq!(lines_of(&shop), ["10.0.0.80\tshop.example.org SHOP"]);
        assert!(lines_of(&known(&["a b"], &["10.0.0.80"])).is_empty());
    }

    #[test]
    fn unmanaged_lines_are_preserved() {
        let others = b"127.0.0.1 localhost\r\n\xff old # quorate\n10.0.0.9 db".as_slice();
        let line = |text: &str| vec![text.to_owned()];
        let with = with_lines(others, "a", &line("10.0.0.80\tshop"));
        assert_eq!(with, [others, b"\n10.0.0.80\tshop\t# quorate a\n"].concat());
        let of_two = with_lines(&with, "b", &line("10.0.0.81\tshop2"));
        let moved = with_lines(&of_two, "a", &line("10.0.0.82\tshop"));
        assert_eq!(moved, [others, b"\n10.0.0.82\tshop\t# quorate a\n10.0.0.81\tshop2\t# quorate b\n"].concat());
        let without = with_lines(&with_lines(&moved, "a", &[]), "b", &[]);
        assert_eq!(without, [others, b"\n"].concat());
    }

    #[test]
    fn file_keeps_its_mode_and_is_written_only_on_change() {
        let directory = tempfile::tempdir().unwrap();
        let (file, link) = (directory.path().join("hosts"), directory.path().join("link"));
        fs::write(&file, "127.0.0.1 localhost\n").unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        std::os::unix::fs::symlink(&file, &link).unwrap();
        let desired = ["10.0.0.80\tshop".to_owned()];
        update_file(&link, "a", &desired).unwrap();
        let written = fs::metadata(&file).unwrap();
        assert_eq!(written.mode() & 0o7777, 0o640);
        assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
        assert_eq!(fs::read_to_string(&file).unwrap(), "127.0.0.1 localhost\n10.0.0.80\tshop\t# quorate a\n");
        update_file(&link, "a", &desired).unwrap();
        assert_eq!(fs::metadata(&file).unwrap().ino(), written.ino());
        update_file(&link, "a", &[]).unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), "127.0.0.1 localhost\n");
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 2, "nothing is left beside it");
        let nowhere = directory.path().join("none");
        assert!(update_file(&nowhere, "a", &[]).is_ok() && update_file(&nowhere, "a", &desired).is_err());
    }
}

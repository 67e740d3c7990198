//! Journal of the addresses that an incarnation has added to this machine, stored in the node's directory. A later
//! incarnation uses it to remove them (leases 10).

use crate::Subnet;
use crate::kernel::{Addresses, ClientAddress};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::net::IpAddr;
use std::path::Path;

/// Name of the journal in the node's directory. It holds one address per line, in CIDR notation.
const FILE: &str = "resource-host.addresses";

/// Records an address. Call this before adding the address; the entry stays until [`clear`].
pub fn record(state_dir: &Path, address: &ClientAddress) -> io::Result<()> {
    let line = format!("{}/{}\n", address.subnet.address, address.subnet.prefix);
    if fs::read_to_string(state_dir.join(FILE))
        .is_ok_and(|text| text.lines().any(|recorded| recorded == line.trim_end()))
    {
        return Ok(());
    }
    let mut file: File = OpenOptions::new().create(true).append(true).open(state_dir.join(FILE))?;
    file.write_all(line.as_bytes())
}

/// Removes all recorded addresses that are still on any interface, and returns them. Skips permanent addresses: another
/// program has configured those since.
pub fn remove_recorded(state_dir: &Path) -> io::Result<Vec<IpAddr>> {
    let text = match fs::read_to_string(state_dir.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        other => other?,
    };
    // If a crash truncated a line, its address was never added.
    let recorded: Vec<IpAddr> =
        text.lines().filter_map(|line| line.parse::<Subnet>().ok()).map(|subnet| subnet.address).collect();
    let mut kernel = Addresses::open()?;
    let mut removed = Vec::new();
    for address in kernel.list_dynamic()?.into_iter().filter(|found| recorded.contains(&found.subnet.address)) {
        if kernel.remove_from_kernel(&address)? {
            removed.push(address.subnet.address);
        }
    }
    Ok(removed)
}

/// Deletes the journal. Call this once none of the recorded addresses is left on this machine.
pub fn clear(state_dir: &Path) -> io::Result<()> {
    match fs::remove_file(state_dir.join(FILE)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Returns whether nothing was recorded since [`clear`].
pub fn is_empty(state_dir: &Path) -> bool {
    !state_dir.join(FILE).exists()
}

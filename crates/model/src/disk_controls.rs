//! Quorate's own control codes for disks and data. They are in the range that WSFC leaves to applications.

/// Extends an online Physical Disk. The input is a [`GrowRequest`], and the output of a failure is its reason.
pub const GROW: u32 = 0x0160_0006;
/// Returns a text that names what would keep a disk resource from being unmounted; empty for nothing.
pub const GET_USERS: u32 = 0x0120_0009;
/// For the type: succeeds if the node holds nothing of the disk resource whose id is the input.
pub const IS_RELEASED: u32 = 0x0220_000D;
/// For the type: succeeds if the disk whose id is the input answers on the node.
pub const IS_REACHABLE: u32 = 0x0220_0011;
/// For the type Virtual Machine: has the node report what it lacks for the machines of the cluster.
pub const CHECK_MACHINE_NEEDS: u32 = 0x0220_0015;
/// For a Libvirt Domain that is not online: forgets which images it has last used.
pub const RESET_IMAGES: u32 = 0x0160_001A;
/// For the type: returns the path that is the input, with its symbolic links resolved on the node.
pub const RESOLVE_PATH: u32 = 0x0260_001E;
/// For the type Generic Application: returns the identity of the directory or file whose path is the input.
pub const IDENTIFY_DATA: u32 = 0x0260_0022;
/// For the type PostgreSQL Replica: returns one byte for the replica on the node. The input is the id of its template's
/// resource.
pub const HAS_UNLOGGED_ROWS: u32 = 0x0260_0026;
/// The same for the names of its users' replication slots, one on a line.
pub const LIST_SLOTS: u32 = 0x0260_002A;

#[derive(Clone, PartialEq, Eq, Default, Debug)]
#[non_exhaustive]
pub struct GrowRequest {
    /// The mount point or logical volume to extend; empty for all.
    pub volume: String,
    /// The size of a logical volume, such as `200G` or `+50G`; empty for all free space.
    pub size: String,
}

impl GrowRequest {
    pub fn to_bytes(&self) -> Vec<u8> {
        format!("{}\n{}", self.size, self.volume).into_bytes()
    }

    pub fn read(bytes: &[u8]) -> Option<GrowRequest> {
        let (size, volume) = str::from_utf8(bytes).ok()?.split_once('\n')?;
        (size.is_empty() || is_size(size)).then(|| GrowRequest { volume: volume.into(), size: size.into() })
    }
}

/// Returns true for a size with a unit, which may be relative. `lvextend` would take a bare number as megabytes.
pub fn is_size(text: &str) -> bool {
    let number = text.strip_prefix('+').unwrap_or(text).strip_suffix(|unit| "MGTPmgtp".contains(unit));
    let is_decimal = |number: &&str| number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    number.filter(is_decimal).and_then(|number| number.parse::<f64>().ok()).is_some_and(|number| number > 0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn size_needs_a_unit_and_cannot_shrink() {
        assert!(["200G", "+1.5t"].into_iter().all(is_size));
        assert!(!["200", "-5G", "0G", "G", "1e3G", "--help", ""].into_iter().any(is_size));
        let request = GrowRequest { volume: "/srv/a\nb".into(), size: "+5G".into() };
        assert_eq!(GrowRequest::read(&request.to_bytes()), Some(request));
        assert_eq!(GrowRequest::read(b"-5G\n"), None);
    }
}

//! Security descriptors in self-relative form: parsing, selecting parts and merging.
//!
//! The descriptor of a key is only stored for the programs that use it. That of the cluster controls who may read and
//! change the cluster: see [`access`].

pub mod access;
pub mod sid;

use crate::code::Win32Code;
use crate::refusal::Refusal;
use bytes::Bytes;

/// SECURITY_INFORMATION: the parts of a descriptor that a call applies to.
pub mod part {
    pub const OWNER: u32 = 1;
    pub const GROUP: u32 = 2;
    pub const DACL: u32 = 4;
    pub const SACL: u32 = 8;
    pub const ALL: u32 = OWNER | GROUP | DACL | SACL;
}

/// Size of the header: revision, control word and four offsets.
const HEADER: usize = 20;
const REVISION: u8 = 1;
/// Maximum number of sub-authorities in a SID.
const SUB_AUTHORITIES_MAX: usize = sid::SUB_AUTHORITIES_MAX;
const SID_HEADER: usize = 8;
const ACL_HEADER: usize = 8;
const ACE_HEADER: usize = 4;
/// Maximum size of a descriptor: two SIDs and two ACLs, whose lengths are 16-bit numbers.
pub const DESCRIPTOR_BYTES_MAX: usize = HEADER + 2 * (SID_HEADER + 4 * SUB_AUTHORITIES_MAX) + 2 * 0x1_0000;

/// Bits of the control word.
mod control {
    pub const DACL_PRESENT: u16 = 0x4;
    pub const SACL_PRESENT: u16 = 0x10;
    pub const SELF_RELATIVE: u16 = 0x8000;
    /// Each mask has the bits that belong to one part: defaulted, present, inherited, protected.
    pub const OWNER_BITS: u16 = 0x1;
    pub const GROUP_BITS: u16 = 0x2;
    pub const DACL_BITS: u16 = 0x4 | 0x8 | 0x100 | 0x400 | 0x1000;
    pub const SACL_BITS: u16 = 0x10 | 0x20 | 0x200 | 0x800 | 0x2000;
}

/// A validated security descriptor.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Descriptor {
    control: u16,
    owner: Option<Bytes>,
    group: Option<Bytes>,
    sacl: Option<Bytes>,
    dacl: Option<Bytes>,
}

impl Descriptor {
    /// Parses the self-relative form.
    ///
    /// Fails with ERROR_INVALID_PARAMETER if it is malformed.
    pub fn parse(bytes: &[u8]) -> Result<Descriptor, Refusal> {
        if bytes.len() > DESCRIPTOR_BYTES_MAX {
            return Err(invalid(format!("it has more than {DESCRIPTOR_BYTES_MAX} bytes")));
        }
        let header = bytes.get(..HEADER).ok_or_else(|| invalid(format!("it has fewer than {HEADER} bytes")))?;
        if header[0] != REVISION {
            return Err(invalid(format!("its revision is {}, not {REVISION}", header[0])));
        }
        let control = u16::from_le_bytes([header[2], header[3]]);
        if control & control::SELF_RELATIVE == 0 {
            return Err(invalid("it is not in the self-relative form".into()));
        }
        let part = |at: usize, what: &str, length: fn(&[u8]) -> Option<usize>| {
            let offset = offset(header, at);
            let rest = if offset == 0 { return Ok(None) } else { bytes.get(offset..) };
            let rest = rest.filter(|_| offset >= HEADER);
            let found = rest.and_then(|rest| rest.get(..length(rest)?));
            found
                .map(|part| Some(Bytes::copy_from_slice(part)))
                .ok_or_else(|| invalid(format!("its {what} is malformed")))
        };
        let (owner, group) = (part(4, "owner", sid_length)?, part(8, "group", sid_length)?);
        let sacl = if control & control::SACL_PRESENT == 0 { None } else { part(12, "SACL", acl_length)? };
        let dacl = if control & control::DACL_PRESENT == 0 { None } else { part(16, "DACL", acl_length)? };
        Ok(Descriptor { control, owner, group, sacl, dacl })
    }

    /// Returns a descriptor with only the given parts.
    pub fn select(&self, parts: u32) -> Descriptor {
        let mut selected = Descriptor { control: control::SELF_RELATIVE, ..Descriptor::default() };
        selected.copy_parts(self, parts);
        selected
    }

    /// Returns this descriptor with the given parts replaced by those of `other`.
    ///
    /// Fails with ERROR_INVALID_PARAMETER if `parts` is invalid, or selects an owner or group that `other` lacks.
    pub fn merge(&self, other: &Descriptor, parts: u32) -> Result<Descriptor, Refusal> {
        if parts == 0 || parts & !part::ALL != 0 {
            return Err(invalid(format!("{parts:#x} is not a valid selection of its parts")));
        }
        if parts & part::OWNER != 0 && other.owner.is_none() || parts & part::GROUP != 0 && other.group.is_none() {
            return Err(invalid("it lacks the owner or group that is to be set".into()));
        }
        let mut merged = self.clone();
        merged.copy_parts(other, parts);
        Ok(merged)
    }

    fn copy_parts(&mut self, from: &Descriptor, parts: u32) {
        let mut mask = 0;
        if parts & part::OWNER != 0 {
            (self.owner, mask) = (from.owner.clone(), mask | control::OWNER_BITS);
        }
        if parts & part::GROUP != 0 {
            (self.group, mask) = (from.group.clone(), mask | control::GROUP_BITS);
        }
        if parts & part::DACL != 0 {
            (self.dacl, mask) = (from.dacl.clone(), mask | control::DACL_BITS);
        }
        if parts & part::SACL != 0 {
            (self.sacl, mask) = (from.sacl.clone(), mask | control::SACL_BITS);
        }
        self.control = self.control & !mask | from.control & mask;
    }

    /// Encodes the self-relative form, with the parts in the order owner, group, SACL, DACL.
    pub fn encode(&self) -> Bytes {
        let mut bytes = vec![0; HEADER];
        bytes[0] = REVISION;
        bytes[2..4].copy_from_slice(&self.control.to_le_bytes());
        for (at, part) in [(4, &self.owner), (8, &self.group), (12, &self.sacl), (16, &self.dacl)] {
            let Some(part) = part else { continue };
            let offset = bytes.len() as u32;
            bytes[at..at + 4].copy_from_slice(&offset.to_le_bytes());
            bytes.extend_from_slice(part);
            bytes.resize(bytes.len().next_multiple_of(4), 0);
        }
        bytes.into()
    }
}

/// Returns the descriptor of a key that neither has nor inherits one. Administrators (root on a node) own the key, and
/// they and the system have full access.
pub fn default_descriptor() -> Descriptor {
    const ADMINISTRATORS: &[u8] = &[1, 2, 0, 0, 0, 0, 0, 5, 32, 0, 0, 0, 0x20, 2, 0, 0];
    const SYSTEM: &[u8] = &[1, 1, 0, 0, 0, 0, 0, 5, 18, 0, 0, 0];
    const CONTAINER_INHERIT: u8 = 2;
    const KEY_ALL_ACCESS: u32 = 0xF_003F;
    let mut dacl = vec![2, 0, 0, 0, 2, 0, 0, 0];
    for sid in [ADMINISTRATORS, SYSTEM] {
        dacl.extend([0, CONTAINER_INHERIT]);
        dacl.extend((8 + sid.len() as u16).to_le_bytes());
        dacl.extend(KEY_ALL_ACCESS.to_le_bytes());
        dacl.extend(sid);
    }
    let length = (dacl.len() as u16).to_le_bytes();
    dacl[2..4].copy_from_slice(&length);
    Descriptor {
        control: control::SELF_RELATIVE | control::DACL_PRESENT,
        owner: Some(Bytes::from_static(ADMINISTRATORS)),
        group: Some(Bytes::from_static(SYSTEM)),
        sacl: None,
        dacl: Some(dacl.into()),
    }
}

/// Returns the offset of each part from a descriptor's header, 0 for an absent part. Returns `None` for another
/// revision or if it is not self-relative. Lets callers find the length of a descriptor in memory.
pub fn offsets(header: &[u8; HEADER]) -> Option<[(u32, usize); 4]> {
    let control = u16::from_le_bytes([header[2], header[3]]);
    if header[0] != REVISION || control & control::SELF_RELATIVE == 0 {
        return None;
    }
    let present = |bit: u16, at: usize| if control & bit == 0 { 0 } else { offset(header, at) };
    Some([
        (part::OWNER, offset(header, 4)),
        (part::GROUP, offset(header, 8)),
        (part::SACL, present(control::SACL_PRESENT, 12)),
        (part::DACL, present(control::DACL_PRESENT, 16)),
    ])
}

fn offset(header: &[u8], at: usize) -> usize {
    header[at..at + 4].iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

/// Returns the length of the SID at the start of `bytes`, if it is valid.
fn sid_length(bytes: &[u8]) -> Option<usize> {
    let (revision, count) = (*bytes.first()?, usize::from(*bytes.get(1)?));
    let length = SID_HEADER + 4 * count;
    (revision == 1 && count <= SUB_AUTHORITIES_MAX && bytes.len() >= length).then_some(length)
}

/// Returns the length of the ACL at the start of `bytes`, if it and all its entries are valid.
fn acl_length(bytes: &[u8]) -> Option<usize> {
    let header = bytes.get(..ACL_HEADER)?;
    let word = |at: usize| usize::from(u16::from_le_bytes([header[at], header[at + 1]]));
    let (length, count) = (word(2), word(4));
    if !(2..=4).contains(&header[0]) || length < ACL_HEADER {
        return None;
    }
    let mut rest = bytes.get(ACL_HEADER..length)?;
    for _ in 0..count {
        let ace = rest.get(..ACE_HEADER)?;
        let size = usize::from(u16::from_le_bytes([ace[2], ace[3]]));
        let body = rest.get(ACE_HEADER..size).filter(|_| size.is_multiple_of(4))?;
        // Allow, deny, audit and alarm entries have a mask and a SID. Other types are not inspected.
        if ace[0] <= 3 {
            sid_length(body.get(4..)?)?;
        }
        rest = &rest[size..];
    }
    Some(length)
}

fn invalid(why: String) -> Refusal {
    Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, format!("The security descriptor is not valid: {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_descriptor_round_trips() {
        let default = default_descriptor();
        assert_eq!(Descriptor::parse(&default.encode()), Ok(default.clone()));
        assert_eq!(default.encode().len(), 20 + 16 + 12 + 8 + 24 + 20);
    }

    #[test]
    fn parts_are_selected_and_merged() {
        let default = default_descriptor();
        let owner = default.select(part::OWNER);
        assert_eq!((owner.control, owner.encode().len()), (control::SELF_RELATIVE, 36));
        let other =
            Descriptor { owner: default.group.clone(), control: control::SELF_RELATIVE, ..Descriptor::default() };
        let merged = default.merge(&other, part::OWNER).expect("has an owner");
        assert_eq!(merged, Descriptor { owner: default.group.clone(), ..default.clone() });
        let open = default.merge(&other, part::DACL).expect("without a list");
        assert_eq!((open.dacl, open.control & control::DACL_PRESENT), (None, 0));
        for parts in [part::GROUP, 0, 16, 0x8000_0000] {
            assert!(default.merge(&other, parts).is_err(), "{parts}");
        }
        assert_eq!(default.merge(&default.select(part::ALL), part::ALL), Ok(default));
    }

    #[test]
    fn truncated_or_corrupt_descriptor_is_refused() {
        let valid = default_descriptor().encode();
        for length in 0..valid.len() {
            assert!(Descriptor::parse(&valid[..length]).is_err(), "{length}");
        }
        let with = |at: usize, byte: u8| {
            let mut bytes = valid.to_vec();
            bytes[at] = byte;
            Descriptor::parse(&bytes)
        };
        let acl = 20 + 16 + 12;
        for (at, byte) in
            [(0, 2), (3, 0), (4, 1), (5, 1), (20, 2), (21, 16), (acl, 1), (acl + 2, 4), (acl + 4, 3), (acl + 10, 21)]
        {
            assert!(with(at, byte).is_err(), "{byte} at {at}");
        }
        assert!(Descriptor::parse(&vec![1; DESCRIPTOR_BYTES_MAX + 1]).is_err());
    }
}

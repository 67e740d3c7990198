//! The cluster's access list (ACL): the entries of its security descriptor that say who may read and who may change it.

use super::sid::{Account, Sid};
use super::{ACE_HEADER, ACL_HEADER, Descriptor, control, default_descriptor, part};
use crate::code::Win32Code;
use crate::refusal::Refusal;
use bytes::Bytes;
use std::fmt;
use std::ops::{BitOr, Sub};

/// Cluster property that stores the descriptor.
pub const PROPERTY: &str = "Security Descriptor";

/// Maximum number of allow and deny entries in the list.
pub const ENTRIES_MAX: usize = 900;

/// Access rights of an account.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Rights(u32);

impl Rights {
    pub const NONE: Rights = Rights(0);
    /// CLUSAPI_READ_ACCESS
    pub const READ: Rights = Rights(1);
    /// CLUSAPI_CHANGE_ACCESS
    pub const CHANGE: Rights = Rights(2);
    pub const ALL: Rights = Rights(3);
    /// Reading, and starting, stopping, moving and draining. WSFC has no such right.
    pub const OPERATE: Rights = Rights(0x4001);

    /// Like [`Rights::contains`], but whoever may change the cluster may operate it too.
    pub fn allows(self, required: Rights) -> bool {
        self.contains(required) || required == Rights::OPERATE && self.contains(Rights::CHANGE)
    }

    pub fn contains(self, others: Rights) -> bool {
        self.0 & others.0 == others.0
    }

    /// Returns the bits: CLUSAPI_READ_ACCESS is 1, and CLUSAPI_CHANGE_ACCESS is 2.
    pub fn bits(self) -> u32 {
        self.0
    }

    /// Converts an access mask, ignoring all other bits.
    pub fn from_bits(bits: u32) -> Rights {
        match bits & (Rights::ALL.0 | Rights::OPERATE.0) {
            bits if bits == Rights::OPERATE.0 => Rights::OPERATE,
            bits => Rights(bits & Rights::ALL.0),
        }
    }
}

impl BitOr for Rights {
    type Output = Rights;

    fn bitor(self, other: Rights) -> Rights {
        Rights::from_bits(self.0 | other.0)
    }
}

impl Sub for Rights {
    type Output = Rights;

    fn sub(self, other: Rights) -> Rights {
        let operate = if other.contains(Rights::CHANGE) { Rights::OPERATE.0 & !Rights::READ.0 } else { 0 };
        Rights::from_bits(self.0 & !other.0 & !operate)
    }
}

impl fmt::Display for Rights {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match *self {
            Rights::READ => "read",
            Rights::CHANGE => "change",
            Rights::ALL => "full",
            Rights::OPERATE => "operate",
            _ => "none",
        })
    }
}

/// Whether an entry allows or denies. The numbers are the ACE types.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
    Allow = 0,
    Deny = 1,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    pub kind: Kind,
    pub sid: Sid,
    pub rights: Rights,
}

/// A change to an account's access, as made by ClusterSetAccountAccess.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Change {
    /// Grants these rights in addition to any that the account has.
    Allow(Rights),
    /// Denies these rights, whatever other entries allow.
    Deny(Rights),
    /// Removes all entries for the account.
    Forget,
}

impl Change {
    /// Converts the arguments of ClusterSetAccountAccess. `access`: read 1, change 2, both 3, none 4; `control`: allow
    /// 0, deny 1, delete all entries 2.
    ///
    /// Fails with ERROR_INVALID_PARAMETER for other numbers.
    pub fn from_numbers(access: u32, control: u32) -> Result<Change, Refusal> {
        const NO_ACCESS: u32 = 4;
        let refused = |what: &str, number: u32, known: &str| {
            Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, format!("There is no {what} {number}: {known}")))
        };
        if control == 2 {
            // Deleting ignores `access` (unconfirmed).
            return Ok(Change::Forget);
        }
        // Allowing "none" adds an entry that grants nothing, and denying "none" denies everything (unconfirmed).
        let (allowed, denied) = match access {
            1..=3 => (Rights(access), Rights(access)),
            NO_ACCESS => (Rights::NONE, Rights::ALL),
            _ => return refused("access", access, "read is 1, change 2, both 3, none 4"),
        };
        match control {
            0 => Ok(Change::Allow(allowed)),
            1 => Ok(Change::Deny(denied)),
            _ => refused("control type", control, "allow is 0, deny 1, delete 2"),
        }
    }
}

/// The allow and deny entries of an ACL.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct AccessList {
    entries: Vec<Entry>,
}

/// Converts an entry's access mask to rights, mapping generic rights to their cluster equivalents.
fn rights_from_mask(mask: u32) -> Rights {
    const GENERIC_READ: u32 = 0x8000_0000;
    const GENERIC_WRITE: u32 = 0x4000_0000;
    const GENERIC_ALL: u32 = 0x1000_0000;
    let generic = [(GENERIC_READ, Rights::READ), (GENERIC_WRITE, Rights::CHANGE), (GENERIC_ALL, Rights::ALL)];
    let mapped = generic.into_iter().filter(|(bit, _)| mask & bit != 0);
    mapped.fold(Rights::from_bits(mask), |rights, (_, mapped)| rights | mapped)
}

impl AccessList {
    /// Reads the access list from the value of [`PROPERTY`]. Returns `None` if the value is empty. A descriptor that is
    /// malformed or has no ACL allows nothing.
    pub fn of_property(bytes: &[u8]) -> Option<AccessList> {
        match bytes {
            [] => None,
            bytes => Some(Descriptor::parse(bytes).map(|descriptor| descriptor.access_list()).unwrap_or_default()),
        }
    }

    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the rights of a caller with these SIDs: everything that an entry allows, minus everything that an entry
    /// denies.
    pub fn rights(&self, sids: &[Sid]) -> Rights {
        let of = |kind: Kind| {
            let entries = self.entries.iter().filter(|entry| entry.kind == kind && sids.contains(&entry.sid));
            entries.fold(Rights::NONE, |rights, entry| rights | entry.rights)
        };
        of(Kind::Allow) - of(Kind::Deny)
    }

    /// Returns the rights of a token's holder. A key has rights only if the list grants it some directly, because
    /// entries for everyone are meant for the users of the nodes.
    pub fn rights_of_key(&self, key: Account) -> Rights {
        match self.rights(&[key.sid()]) {
            Rights::NONE => Rights::NONE,
            _ => self.rights(&[key.sid(), Account::Known.sid(), Account::Everyone.sid()]),
        }
    }

    /// Returns whether any entry grants a right.
    pub fn allows_anything(&self) -> bool {
        self.entries.iter().any(|entry| entry.kind == Kind::Allow && entry.rights != Rights::NONE)
    }
}

/// Lists the entries by SID, because account names differ between machines.
impl fmt::Display for AccessList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.entries.is_empty() {
            return f.write_str("nobody");
        }
        for (nth, Entry { kind, sid, rights }) in self.entries.iter().enumerate() {
            let comma = if nth == 0 { "" } else { ", " };
            match kind {
                Kind::Allow => write!(f, "{comma}{sid} {rights}")?,
                Kind::Deny => write!(f, "{comma}{sid} never {rights}")?,
            }
        }
        Ok(())
    }
}

/// An undecoded ACL entry.
struct RawEntry<'a> {
    bytes: &'a [u8],
}

impl RawEntry<'_> {
    /// Decodes the entry, and returns it with its mask. Returns `None` for inherit-only entries, and for types other
    /// than allow and deny.
    fn entry(&self) -> Option<(Entry, u32)> {
        const INHERIT_ONLY: u8 = 8;
        let (header, body) = self.bytes.split_first_chunk::<ACE_HEADER>()?;
        let kind = match header[0] {
            0 => Kind::Allow,
            1 => Kind::Deny,
            _ => return None,
        };
        if header[1] & INHERIT_ONLY != 0 {
            return None;
        }
        let (mask, sid) = body.split_first_chunk::<4>()?;
        let mask = u32::from_le_bytes(*mask);
        Some((Entry { kind, sid: Sid::read(sid)?, rights: rights_from_mask(mask) }, mask))
    }
}

impl Descriptor {
    /// Returns the allow and deny entries of the DACL, in order.
    pub fn access_list(&self) -> AccessList {
        AccessList { entries: self.raw_entries().filter_map(|raw| raw.entry()).map(|(entry, _)| entry).collect() }
    }

    /// Applies a change to the descriptor `old`. Returns `None` if the resulting ACL is empty. Entries of other types
    /// are preserved, after the deny and allow entries.
    ///
    /// Fails with ERROR_INVALID_PARAMETER if the ACL would exceed [`ENTRIES_MAX`] entries or its maximum size.
    pub fn with_access(old: Option<&Descriptor>, sid: &Sid, change: Change) -> Result<Option<Descriptor>, Refusal> {
        let empty = || Descriptor {
            control: control::SELF_RELATIVE | control::DACL_PRESENT,
            ..default_descriptor().select(part::OWNER | part::GROUP)
        };
        let mut descriptor = old.cloned().unwrap_or_else(empty);
        let (mut masks, mut others) = (Vec::new(), Vec::new());
        for raw in descriptor.raw_entries() {
            match raw.entry() {
                Some((entry, mask)) => masks.push((entry.kind, entry.sid, mask)),
                None => others.push(raw.bytes.to_vec()),
            }
        }
        let (kind, rights) = match change {
            Change::Allow(rights) => (Kind::Allow, rights),
            Change::Deny(rights) => (Kind::Deny, rights),
            Change::Forget => {
                masks.retain(|(_, of, _)| of != sid);
                (Kind::Allow, Rights::NONE)
            }
        };
        match masks.iter_mut().find(|(of_kind, of, _)| *of_kind == kind && of == sid) {
            _ if change == Change::Forget => {}
            Some((.., mask)) => *mask |= rights.bits(),
            None => masks.push((kind, sid.clone(), rights.bits())),
        }
        if masks.is_empty() && others.is_empty() {
            return Ok(None);
        }
        masks.sort_by_key(|(kind, ..)| std::cmp::Reverse(*kind));
        let count = masks.len();
        let entries = masks.into_iter().map(|(kind, sid, mask)| {
            let sid = sid.to_bytes();
            let size = (ACE_HEADER + 4 + sid.len()) as u16;
            [&[kind as u8, 0][..], &size.to_le_bytes(), &mask.to_le_bytes(), &sid].concat()
        });
        let acl = encode_acl(entries.chain(others).collect()).filter(|_| count <= ENTRIES_MAX);
        let full = || {
            let message = format!("The cluster's access list is full: it holds at most {ENTRIES_MAX} entries");
            Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate access list")
        };
        descriptor.dacl = Some(acl.ok_or_else(full)?);
        descriptor.control |= control::DACL_PRESENT;
        Ok(Some(descriptor))
    }

    /// Returns a descriptor that allows nothing, and still denies the same. Its ACL may be empty, but it has one.
    #[must_use]
    pub fn without_grants(&self) -> Descriptor {
        let denials = self.raw_entries().filter(|raw| raw.entry().is_some_and(|(entry, _)| entry.kind == Kind::Deny));
        let dacl = encode_acl(denials.map(|raw| raw.bytes.to_vec()).collect());
        Descriptor { dacl, control: self.control | control::DACL_PRESENT, ..self.clone() }
    }

    fn raw_entries(&self) -> impl Iterator<Item = RawEntry<'_>> {
        let dacl = self.dacl.as_deref().unwrap_or_default();
        let count = dacl.get(4..6).map_or(0, |count| u16::from_le_bytes([count[0], count[1]]));
        let mut rest = dacl.get(ACL_HEADER..).unwrap_or_default();
        (0..count).map_while(move |_| {
            let size = usize::from(u16::from_le_bytes([*rest.get(2)?, *rest.get(3)?]));
            let (bytes, tail) = rest.split_at_checked(size)?;
            rest = tail;
            Some(RawEntry { bytes })
        })
    }
}

/// Encodes an ACL from these entries. Returns `None` if they exceed its maximum size.
fn encode_acl(entries: Vec<Vec<u8>>) -> Option<Bytes> {
    const ACL_REVISION: u8 = 2;
    let length = ACL_HEADER + entries.iter().map(Vec::len).sum::<usize>();
    let mut bytes = vec![ACL_REVISION, 0];
    bytes.extend(u16::try_from(length).ok()?.to_le_bytes());
    bytes.extend(u16::try_from(entries.len()).ok()?.to_le_bytes());
    bytes.extend([0, 0]);
    bytes.extend(entries.concat());
    Some(bytes.into())
}

#[cfg(test)]
mod tests;

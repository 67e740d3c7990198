//! Security identifiers (SIDs), which name the accounts in the access list. Linux accounts are mapped as in Samba:
//! `S-1-22-1-<uid>` for a user and `S-1-22-2-<gid>` for a group. A few well-known Windows SIDs are supported too.

use crate::node_keys::PublicKey;
use std::fmt;
use std::str::FromStr;

/// A SID of revision 1: a 48-bit authority and up to 15 sub-authorities. Ordered by its parts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Sid {
    authority: u64,
    sub_authorities: Vec<u32>,
}

/// The Linux meaning of a SID.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Account {
    /// A user, by uid.
    User(u32),
    /// A group, by gid.
    Group(u32),
    /// A remote caller that has authenticated with this key, identified by the key's first 128 bits: `S-1-22-3-...`,
    /// which Samba does not use.
    Key([u32; 4]),
    /// Every caller, `S-1-1-0`.
    Everyone,
    /// Authenticated callers, such as every local user of a node, `S-1-5-11`.
    Known,
    /// Callers over TCP that do not identify themselves, `S-1-5-7`.
    Anonymous,
    /// root, `S-1-5-32-544`.
    Administrators,
}

/// Size of the header that precedes the sub-authorities.
const HEADER: usize = 8;
const REVISION: u8 = 1;
pub(super) const SUB_AUTHORITIES_MAX: usize = 15;

const WORLD: u64 = 1;
const NT: u64 = 5;
/// Samba's authority for "Unix User" and "Unix Group".
const UNIX: u64 = 22;
const UNIX_USER: u32 = 1;
const UNIX_GROUP: u32 = 2;
const UNIX_KEY: u32 = 3;

impl Account {
    pub fn of_key(key: &PublicKey) -> Account {
        let (words, _) = key.as_chunks::<4>();
        Account::Key(std::array::from_fn(|nth| u32::from_be_bytes(words[nth])))
    }

    pub fn sid(self) -> Sid {
        let (authority, sub_authorities) = match self {
            Account::User(uid) => (UNIX, vec![UNIX_USER, uid]),
            Account::Group(gid) => (UNIX, vec![UNIX_GROUP, gid]),
            Account::Key([a, b, c, d]) => (UNIX, vec![UNIX_KEY, a, b, c, d]),
            Account::Everyone => (WORLD, vec![0]),
            Account::Known => (NT, vec![11]),
            Account::Anonymous => (NT, vec![7]),
            Account::Administrators => (NT, vec![32, 544]),
        };
        Sid { authority, sub_authorities }
    }
}

impl Sid {
    /// Returns the Linux account, or `None` for a domain account or any other without a Linux equivalent.
    pub fn account(&self) -> Option<Account> {
        match (self.authority, &*self.sub_authorities) {
            (UNIX, [UNIX_USER, uid]) => Some(Account::User(*uid)),
            (UNIX, [UNIX_GROUP, gid]) => Some(Account::Group(*gid)),
            (UNIX, [UNIX_KEY, a, b, c, d]) => Some(Account::Key([*a, *b, *c, *d])),
            (WORLD, [0]) => Some(Account::Everyone),
            (NT, [11]) => Some(Account::Known),
            (NT, [7]) => Some(Account::Anonymous),
            (NT, [32, 544]) => Some(Account::Administrators),
            _ => None,
        }
    }

    /// Decodes the SID at the start of `bytes`.
    pub fn read(bytes: &[u8]) -> Option<Sid> {
        let (header, rest) = bytes.split_first_chunk::<HEADER>()?;
        let count = usize::from(header[1]);
        if header[0] != REVISION || count > SUB_AUTHORITIES_MAX {
            return None;
        }
        let authority = header[2..].iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        let sub_authorities = rest.get(..4 * count)?.as_chunks().0.iter().copied().map(u32::from_le_bytes).collect();
        Some(Sid { authority, sub_authorities })
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![REVISION, self.sub_authorities.len() as u8];
        bytes.extend(&self.authority.to_be_bytes()[2..]);
        bytes.extend(self.sub_authorities.iter().flat_map(|number| number.to_le_bytes()));
        bytes
    }
}

/// Writes the standard form, such as `S-1-5-32-544`. An authority of more than 32 bits is written in hexadecimal.
impl fmt::Display for Sid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match u32::try_from(self.authority) {
            Ok(authority) => write!(f, "S-1-{authority}")?,
            Err(_) => write!(f, "S-1-0x{:012X}", self.authority)?,
        }
        self.sub_authorities.iter().try_for_each(|number| write!(f, "-{number}"))
    }
}

/// Error from parsing text that is not a SID.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NotASid;

impl FromStr for Sid {
    type Err = NotASid;

    fn from_str(text: &str) -> Result<Sid, NotASid> {
        fn number<T: FromStr>(text: &str) -> Result<T, NotASid> {
            match text.bytes().all(|c| c.is_ascii_digit()) {
                true => text.parse().map_err(|_| NotASid),
                false => Err(NotASid),
            }
        }
        let mut parts = text.split('-');
        let (Some("S" | "s"), Some("1"), Some(authority)) = (parts.next(), parts.next(), parts.next()) else {
            return Err(NotASid);
        };
        let authority = match authority.strip_prefix("0x").or_else(|| authority.strip_prefix("0X")) {
            Some(digits) if digits.bytes().all(|c| c.is_ascii_hexdigit()) => {
                u64::from_str_radix(digits, 16).map_err(|_| NotASid)?
            }
            Some(_) => return Err(NotASid),
            None => number(authority)?,
        };
        let sub_authorities = parts.map(number).collect::<Result<Vec<u32>, NotASid>>()?;
        if authority >> 48 != 0 || sub_authorities.is_empty() || sub_authorities.len() > SUB_AUTHORITIES_MAX {
            return Err(NotASid);
        }
        Ok(Sid { authority, sub_authorities })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_and_binary_forms_match_windows() {
        let administrators: Sid = "S-1-5-32-544".parse().expect("a SID");
        assert_eq!(administrators.to_bytes(), [1, 2, 0, 0, 0, 0, 0, 5, 32, 0, 0, 0, 0x20, 2, 0, 0]);
        assert_eq!(administrators.account(), Some(Account::Administrators));
        for text in ["S-1-22-1-1000", "S-1-1-0", "S-1-4294967295-0", "S-1-0x010000000000-7", "S-1-5-21-1-2-3-4"] {
            let sid: Sid = text.parse().expect(text);
            assert_eq!(sid.to_string(), text);
            assert_eq!(Sid::read(&sid.to_bytes()), Some(sid));
        }
        for text in
            ["", "S", "S-1", "S-1-5", "S-2-5-1", "S-1-5-", "S-1-5-+1", "S-1-5-4294967296", "S-1-x-1", "S-1-0x-1"]
        {
            assert_eq!(text.parse::<Sid>(), Err(NotASid), "{text}");
        }
        assert_eq!(format!("S-1-5{}", "-1".repeat(16)).parse::<Sid>(), Err(NotASid));
        assert_eq!("S-1-0x1000000000000-1".parse::<Sid>(), Err(NotASid));
    }

    #[test]
    fn account_round_trips_through_its_sid() {
        for account in [
            Account::User(0),
            Account::Group(u32::MAX),
            Account::of_key(&std::array::from_fn(|i| i as u8)),
            Account::Everyone,
            Account::Known,
            Account::Anonymous,
            Account::Administrators,
        ] {
            assert_eq!(account.sid().account(), Some(account));
        }
        assert_eq!(Account::User(1000).sid().to_string(), "S-1-22-1-1000");
        assert_eq!("S-1-22-3-0".parse::<Sid>().expect("a SID").account(), None);
    }

    #[test]
    fn truncated_sid_is_rejected() {
        let bytes = Account::Group(7).sid().to_bytes();
        for length in 0..bytes.len() {
            assert_eq!(Sid::read(&bytes[..length]), None, "{length}");
        }
        assert_eq!(Sid::read(&[1, 16, 0, 0, 0, 0, 0, 5]), None);
        assert_eq!(Sid::read(&[2, 0, 0, 0, 0, 0, 0, 5]), None);
    }
}

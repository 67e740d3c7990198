//! Access levels of handles, and how a desired access mask is granted.

use crate::boundary::{Fail, Win32Result, check_parameter};
use crate::sys::{GENERIC_ALL, GENERIC_READ, MAXIMUM_ALLOWED};
use client::Rights;
use model::Win32Code;

/// Stands for the right `operate`, which WSFC lacks.
const GENERIC_EXECUTE: u32 = 0x2000_0000;

/// The access level of a handle. The level of the object's handle applies, not that of the cluster handle. Each call is
/// also checked against the cluster's current access list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Access {
    Read,
    /// May start, stop and move things.
    Operate,
    All,
}

impl Access {
    /// The access mask that functions without "Ex" request: all that the caller may do, which has to be more than
    /// reading.
    pub const FULL: u32 = MAXIMUM_ALLOWED | GENERIC_EXECUTE;

    /// Returns the highest level for a caller with these rights. The service refuses callers that have no rights.
    pub fn highest(rights: Rights) -> Access {
        if rights.contains(Rights::CHANGE) {
            Access::All
        } else if rights.contains(Rights::OPERATE) {
            Access::Operate
        } else {
            Access::Read
        }
    }

    pub fn mask(self) -> u32 {
        match self {
            Access::Read => GENERIC_READ,
            Access::Operate => GENERIC_READ | GENERIC_EXECUTE,
            Access::All => GENERIC_ALL,
        }
    }

    /// Fails with ERROR_ACCESS_DENIED unless this level permits changes.
    pub fn require_full(self) -> Win32Result<()> {
        self.require(Access::All)
    }

    pub fn require(self, needed: Access) -> Win32Result<()> {
        if self >= needed { Ok(()) } else { Err(Fail(Win32Code::ERROR_ACCESS_DENIED)) }
    }
}

/// The range of access levels that a program accepts when it opens an object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DesiredAccess {
    min: Access,
    max: Access,
}

impl DesiredAccess {
    /// Parses an access mask. Zero is undefined in WSFC and is rejected.
    pub fn from_mask(desired: u32) -> Win32Result<DesiredAccess> {
        const KNOWN: u32 = GENERIC_ALL | GENERIC_EXECUTE | GENERIC_READ | MAXIMUM_ALLOWED;
        check_parameter(desired != 0 && desired & !KNOWN == 0)?;
        let levels = [(GENERIC_ALL, Access::All), (GENERIC_EXECUTE, Access::Operate)];
        let min = levels.into_iter().find(|(bit, _)| desired & bit != 0).map_or(Access::Read, |(_, level)| level);
        let max = if desired & MAXIMUM_ALLOWED == 0 { min } else { Access::All };
        Ok(DesiredAccess { min, max })
    }

    /// Returns the level granted to a caller that is limited to `max_access`, or ERROR_ACCESS_DENIED if that is below
    /// the required minimum.
    pub fn granted_to(self, max_access: Access) -> Win32Result<Access> {
        let granted = self.max.min(max_access);
        if granted < self.min { Err(Fail(Win32Code::ERROR_ACCESS_DENIED)) } else { Ok(granted) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn granted(desired: u32, max_access: Access) -> Win32Result<Access> {
        DesiredAccess::from_mask(desired)?.granted_to(max_access)
    }

    #[test]
    fn granted_access_is_limited_by_caller_rights() {
        const DENIED: Win32Result<Access> = Err(Fail(Win32Code::ERROR_ACCESS_DENIED));
        for (desired, to_a_reader, to_an_administrator) in [
            (GENERIC_READ, Ok(Access::Read), Ok(Access::Read)),
            (GENERIC_ALL, DENIED, Ok(Access::All)),
            (MAXIMUM_ALLOWED, Ok(Access::Read), Ok(Access::All)),
            (GENERIC_ALL | GENERIC_READ, DENIED, Ok(Access::All)),
            (MAXIMUM_ALLOWED | GENERIC_ALL, DENIED, Ok(Access::All)),
        ] {
            assert_eq!(granted(desired, Access::Read), to_a_reader, "{desired:#x}");
            assert_eq!(granted(desired, Access::All), to_an_administrator, "{desired:#x}");
        }
        let to_an_operator =
            [Access::FULL, MAXIMUM_ALLOWED, GENERIC_READ, GENERIC_ALL].map(|it| granted(it, Access::Operate));
        assert_eq!(to_an_operator, [Ok(Access::Operate), Ok(Access::Operate), Ok(Access::Read), DENIED]);
        assert_eq!(granted(Access::FULL, Access::Read), DENIED);
        for bad in [0, 1, GENERIC_ALL | 1] {
            assert_eq!(granted(bad, Access::All), Err(Fail(Win32Code::ERROR_INVALID_PARAMETER)));
        }
        assert_eq!(Access::Read.require_full(), Err(Fail(Win32Code::ERROR_ACCESS_DENIED)));
        assert_eq!(Access::highest(Rights::READ), Access::Read);
        assert_eq!(Access::highest(Rights::ALL), Access::All);
    }
}

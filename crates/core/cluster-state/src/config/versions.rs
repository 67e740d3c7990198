//! Versions of the rules as the hive writes them (policies 18).

use super::derive::{Corruption, KeyReader};
use api::keys;
use model::{Version, VersionRange};

impl KeyReader<'_> {
    /// The cluster's. One that was formed before there were levels is at the first.
    pub(super) fn version(&self) -> Result<Version, Corruption> {
        let part = |name: &str, default: u16| -> Result<u16, Corruption> {
            let number = self.dword(name)?.unwrap_or(default.into());
            u16::try_from(number).map_err(|_| self.corruption(&format!("has {number} in {name}")))
        };
        Ok(Version {
            level: part(keys::FUNCTIONAL_LEVEL, Version::FIRST.level)?,
            revision: part(keys::UPGRADE_VERSION, Version::FIRST.revision)?,
        })
    }

    /// A node's, once it has joined.
    pub(super) fn version_range(&self) -> Result<Option<VersionRange>, Corruption> {
        let lowest = self.dword(keys::LOWEST_VERSION)?.map(Version::from_dword);
        let highest = self.dword(keys::HIGHEST_VERSION)?.map(Version::from_dword);
        Ok(lowest.zip(highest).map(|(lowest, highest)| VersionRange { lowest, highest }))
    }
}

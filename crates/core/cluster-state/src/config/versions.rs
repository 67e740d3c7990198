//! Reads the functional levels of the cluster and its nodes from the hive (policies 18).

use super::derive::{Corruption, KeyReader};
use api::keys;
use model::level::SUPPORTED_VERSIONS;
use model::{Version, VersionRange};

impl KeyReader<'_> {
    /// Reads the cluster's version. The empty hive has that of this program.
    pub(super) fn version(&self) -> Result<Version, Corruption> {
        let part = |name: &str, default: u16| -> Result<u16, Corruption> {
            let number = self.dword(name)?.unwrap_or(default.into());
            u16::try_from(number).map_err(|_| self.corruption(&format!("has {number} in {name}")))
        };
        Ok(Version {
            level: part(keys::FUNCTIONAL_LEVEL, SUPPORTED_VERSIONS.highest.level)?,
            revision: part(keys::UPGRADE_VERSION, 0)?,
        })
    }

    /// Reads the versions that a node supports; `None` until it has joined.
    pub(super) fn version_range(&self) -> Result<Option<VersionRange>, Corruption> {
        let lowest = self.dword(keys::LOWEST_VERSION)?.map(Version::from_dword);
        let highest = self.dword(keys::HIGHEST_VERSION)?.map(Version::from_dword);
        Ok(lowest.zip(highest).map(|(lowest, highest)| VersionRange { lowest, highest }))
    }
}

//! Functional levels: the version of the rules by which a cluster runs (policies 18).
//!
//! Levels are specific to Quorate. A new level is needed when `cluster_state` decides differently from
//! an older release, or when a log entry takes a form that an older release cannot read. All nodes run at the same
//! level, so that they make the same decisions. A revision counts additions that change no decision.
//!
//! A program runs the level of the previous release and its own. It reads the data of every earlier one, and raises it.
//! Decision 0008 says how to add a level.
//!
//! WSFC numbers its levels by product (6 for 2008 R2 to 12 for 2025). Programs that ask for that major version get 12,
//! because each of our levels has the features of that one.

use std::fmt;

/// A level with its revision. Encoded as in WSFC: `major << 16 | minor`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Version {
    pub level: u16,
    pub revision: u16,
}

/// The versions that one program can run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct VersionRange {
    pub lowest: Version,
    pub highest: Version,
}

/// Behaviour that the previous release lacks, and that begins when the cluster has this program's level.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Feature {
    /// Each log entry has the code of its reply, which every replay has to reach too (decision 0008).
    StoredResults,
    /// Only a confirmed stop, or fencing, ends the wait for what can outlive a lease (policies 22.1).
    StopProof,
    /// A drain ends when its last group is deleted, and a rolling restart when its copy can no longer start.
    AbandonedWork,
    /// A copy counts as online only while the providers are online that it alone runs (policies 33.8).
    CopyProviders,
    /// A task keeps the time zone of its first node.
    TaskZones,
    /// The cluster knows whether a former node has had its present key (decision 0011).
    KeyExposure,
    /// TakeFromOthers holds for one start (policies 25.8).
    SingleTakeover,
    /// A move for a check or a probe needs evidence that it helps (policies 5.21, 32.13, 35.16).
    Evidence,
    /// A group with an online resource is not Offline (policies 27.3).
    ServingProviders,
    /// Warnings, errors and failovers outlast other events.
    EventArchive,
    /// The properties of a task, and consents such as GiveUpData, need no restart; a write to the registry can need one.
    LiveChanges,
    /// Requests cannot grow an object, a key or the database beyond its budget.
    Budgets,
    /// Replicas, addresses and moves take account of sites, and a node can be renumbered (policies 38).
    Sites,
    /// Planned moves stop dependents first and prove the position of an agent's copy, failback respects sites and
    /// maintenance, placement counts the memory of machines, and a request starts a group's providers (policies 7.17,
    /// 9.54 to 9.58, 11.27, 11.28, 34.9).
    Policies,
}

/// Name of the validation check for what an upgrade changes.
pub const COMPATIBILITY_CHECK: &str = "compatibility";

/// Name of the validation check for a resource host that is older than its service.
pub const RESOURCE_HOST_CHECK: &str = "resource host";

/// Name of the validation check for a node that does not answer.
pub const REACHABLE_CHECK: &str = "reachable";

/// The versions that this program can run.
pub const SUPPORTED_VERSIONS: VersionRange =
    VersionRange { lowest: Version { level: 4, revision: 0 }, highest: Version { level: 5, revision: 0 } };

impl Version {
    pub fn supports(self, feature: Feature) -> bool {
        match feature {
            Feature::StoredResults
            | Feature::StopProof
            | Feature::AbandonedWork
            | Feature::CopyProviders
            | Feature::TaskZones
            | Feature::KeyExposure
            | Feature::SingleTakeover
            | Feature::Evidence
            | Feature::ServingProviders
            | Feature::EventArchive
            | Feature::LiveChanges
            | Feature::Budgets
            | Feature::Sites
            | Feature::Policies => self.level >= 5,
        }
    }

    pub fn as_dword(self) -> u32 {
        u32::from(self.level) << 16 | u32::from(self.revision)
    }

    pub fn from_dword(dword: u32) -> Version {
        Version { level: (dword >> 16) as u16, revision: dword as u16 }
    }
}

impl Default for Version {
    fn default() -> Version {
        SUPPORTED_VERSIONS.highest
    }
}

impl VersionRange {
    pub fn contains(self, version: Version) -> bool {
        self.lowest <= version && version <= self.highest
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.revision {
            0 => write!(f, "{}", self.level),
            revision => write!(f, "{}.{revision}", self.level),
        }
    }
}

/// Writes `level 5` or `levels 4 to 5.1`.
impl fmt::Display for VersionRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.lowest == self.highest {
            true => write!(f, "level {}", self.lowest),
            false => write!(f, "levels {} to {}", self.lowest, self.highest),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_round_trips_and_is_ordered() {
        let version = Version { level: 2, revision: 3 };
        assert_eq!(version.as_dword(), 0x0002_0003);
        assert_eq!(Version::from_dword(version.as_dword()), version);
        assert!(Version { level: 1, revision: 0 } < version && version < Version { level: 3, revision: 0 });
        assert_eq!(version.to_string(), "2.3");
    }

    #[test]
    fn range_contains_versions_between_its_bounds() {
        let version = |level, revision| Version { level, revision };
        let range = VersionRange { lowest: version(1, 0), highest: version(2, 1) };
        assert!(range.contains(version(1, 7)) && range.contains(version(2, 1)));
        assert!(!range.contains(version(2, 2)) && !range.contains(version(0, 9)));
        assert_eq!(range.to_string(), "levels 1 to 2.1");
        assert_eq!(SUPPORTED_VERSIONS.to_string(), "levels 4 to 5");
    }
}

//! Functional levels: the version of the rules by which a cluster runs (policies 18).
//!
//! Levels are specific to Quorate and start at 1. A new level is needed when `cluster_state` decides differently from
//! an older release, or when a log entry takes a form that an older release cannot read. All nodes run at the same
//! level, so that they make the same decisions. A revision counts additions that change no decision.
//!
//! To add a level: raise [`SUPPORTED_VERSIONS`], give the new behaviour a [`Feature`], and add a policy case
//! with a node that cannot run it.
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

/// Behaviour that needs a functional level of the cluster, or a resource host that supports that level.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Feature {
    /// Resource hosts answer control codes, and receive live migrations.
    HostControls,
    /// Resources are frozen when a lease expires (leases 27).
    Freezing,
    Secrets,
    /// A node that can be reached has to confirm that its groups have stopped (leases 34).
    StopConfirmation,
    /// The cluster knows what each resource host supports, and which watchdog it has armed.
    HostReports,
    /// Other nodes rely on a node's watchdog (leases 35 to 37).
    WatchdogFencing,
    /// A resource waits for its interface, disk, volume or predecessor instead of failing (policies 36).
    Preconditions,
    /// Failed resources are retried with growing pauses, and on untried nodes first (policies 5.14, 6.16).
    RetryBackoff,
    /// A quarantined node is a member that placement avoids (policies 13.14).
    SoftQuarantine,
    /// A pause does not start what was stopped in maintenance mode (policies 13.15).
    PausesInMaintenance,
    /// The state machine stops the groups of stopping nodes, and says what a drain interrupts (policies 12.42 to 12.45).
    OrderedShutdown,
    /// The state machine advances rolling updates (policies 37).
    RollingUpdates,
    /// A rolling restart waits until each copy has proved healthy (policies 37.7).
    RestartHealthGate,
    /// A transaction may refer to a secret that it creates.
    SecretsInTransactions,
    /// Every node refuses a token that has expired.
    TokenExpiry,
    /// The record of a database has the details of its replicas' reports, and decides on them (policies 35.9 to 35.15).
    ReplicaDetails,
    /// The history has added and evicted nodes, and the settings of HTTPS (policies 29.7).
    IdentityHistory,
    /// A machine keeps running if it cannot migrate, or if the target lacks what it needs (policies 31.8, 31.9).
    MigrationChecks,
    /// Resources start and stop in the order of the mount points that they use (policies 2.20, 2.21).
    MountOrder,
    /// Nodes record which disks, volumes and images a resource uses (policies 28.4).
    StorageInUse,
    /// A group fails back when a node has its network again (policies 7.16).
    LinkFailback,
    /// A group remembers the nodes that it has left because of a fault, for its hooks.
    FaultHistory,
    /// A copy is Pending while its start or stop waits for other groups (policies 33.10).
    PendingCopies,
    /// The timing of a failover takes the longer lease of a hand-over into account.
    HandOverTiming,
}

impl Feature {
    pub const fn since(self) -> Version {
        match self {
            Feature::HostControls => Version::SECOND,
            Feature::Freezing | Feature::Secrets => Version::THIRD,
            Feature::StopConfirmation
            | Feature::HostReports
            | Feature::WatchdogFencing
            | Feature::Preconditions
            | Feature::RetryBackoff
            | Feature::SoftQuarantine
            | Feature::PausesInMaintenance
            | Feature::OrderedShutdown
            | Feature::RollingUpdates
            | Feature::RestartHealthGate
            | Feature::SecretsInTransactions
            | Feature::TokenExpiry
            | Feature::ReplicaDetails
            | Feature::IdentityHistory
            | Feature::MigrationChecks
            | Feature::MountOrder
            | Feature::LinkFailback
            | Feature::FaultHistory
            | Feature::HandOverTiming
            | Feature::PendingCopies
            | Feature::StorageInUse => Version::FOURTH,
        }
    }
}

/// Name of the validation check for what an upgrade changes.
pub const COMPATIBILITY_CHECK: &str = "compatibility";

/// Name of the validation check for a resource host that is older than its service.
pub const RESOURCE_HOST_CHECK: &str = "resource host";

/// Name of the validation check for a node that does not answer.
pub const REACHABLE_CHECK: &str = "reachable";

/// The versions that this program can run.
pub const SUPPORTED_VERSIONS: VersionRange = VersionRange { lowest: Version::FIRST, highest: Version::FOURTH };

impl Version {
    /// The version of clusters and nodes that do not state one.
    pub const FIRST: Version = Version { level: 1, revision: 0 };
    /// See decision 0008, "What each level brought", for the differences from level 1.
    pub const SECOND: Version = Version { level: 2, revision: 0 };
    pub const THIRD: Version = Version { level: 3, revision: 0 };
    pub const FOURTH: Version = Version { level: 4, revision: 0 };

    pub fn supports(self, feature: Feature) -> bool {
        self >= feature.since()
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
        Version::FIRST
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

/// Writes `level 1` or `levels 1 to 2.1`.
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
        assert!(Version::FIRST < version && version < Version { level: 3, revision: 0 });
        assert_eq!(version.to_string(), "2.3");
    }

    #[test]
    fn range_contains_versions_between_its_bounds() {
        let version = |level, revision| Version { level, revision };
        let range = VersionRange { lowest: version(1, 0), highest: version(2, 1) };
        assert!(range.contains(version(1, 7)) && range.contains(version(2, 1)));
        assert!(!range.contains(version(2, 2)) && !range.contains(version(0, 9)));
        assert_eq!(range.to_string(), "levels 1 to 2.1");
        assert_eq!(SUPPORTED_VERSIONS.to_string(), "levels 1 to 4");
    }
}

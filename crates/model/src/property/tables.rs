//! The property tables, with one file for every one or two kinds of object.
//!
//! Omitted are properties without a documented default, those that WSFC dropped in 2012, and aliases (`Security` for
//! `Security Descriptor`).
//!
//! # Differences from WSFC (`docs/divergences.md`)
//!
//! - `SameSubnetDelay`, `CrossSubnetDelay` and `CrossSiteDelay` are 250 ms instead of 1000, and their thresholds 4
//!   instead of 5 to 20. A lease lasts delay times threshold (leases 1), and a node that is silent for a second should
//!   be failed over.
//! - `NodeWeight` is 1. WSFC's table says 0, but its nodes do have a vote.
//! - `Environment` of Generic Application is specific to Quorate. So are `MemoryNeeded` and `CpuNeeded` of a resource
//!   and `MemoryOffered` and `CpuOffered` of a node, which WSFC derives from its virtual machines.
//!
//! # Choices where the sources are unclear
//!
//! - Cluster: `AutoAssignNodeSite` 0; `AutoBalancerLevel` 1 of 1 to 3; `AutoBalancerMode` 2 of 0 to 2; `BlockCacheSize`
//!   0 (later releases 1024); `ClusSvcRegroupStageTimeout` 5 (later 15); `ClusterLogSize` 300 of 8 to 1024 (later
//!   1536); `ClusterUpgradeVersion` read-only; `CrossSiteDelay` and `CrossSiteThreshold` with the ranges of their
//!   `CrossSubnet` counterparts; `CsvBalancer` 1; `MaximumParallelMigrations` 1; `NetftIPSecEnabled` 1 means on;
//!   `QuarantineDuration` 7200 (one table says 0); `ResiliencyLevel` 1 (others say 2); `RouteHistoryLength` 10 (later
//!   20); `SecurityLevel` read-only; `SharedVolumeVssWriterOperationTimeout` 1800;
//!   `UseClientAccessNetworksForSharedVolumes` 0 (later 2); `WitnessDynamicWeight` read-only.
//! - Group set: `StartupDelay` 20 (an earlier page says 0); `StartupSetting` 1 (an earlier page says 2); the names
//!   `ReadyCount`, `ReadyDelay` and `ReadySetting` of earlier releases are omitted.
//! - Group: `Priority` accepts any number from 0 to 4999; `ResiliencyPeriod` 0 (possibly 0xFFFFFFFF = the cluster's
//!   value).
//! - Resource: `EmbeddedFailureAction` 2; poll intervals 0xFFFFFFFF = the type's; `RestartDelay` may be set;
//!   `RestartThreshold` 3 (possibly 1 since 2008); `Type` read-only.
//! - Resource type: `MaximumMonitors` 1.
//! - Affinity rule: `Enabled` 0 for a new rule.
//! - Errors: a read-only property gives 5089 (possibly 87), a wrong syntax 5895 (possibly 13), a value out of range
//!   5913 (possibly 87).

pub(super) mod cluster;
pub(super) mod group;
pub(super) mod group_set;
mod heartbeat;
pub(super) mod network;
pub(super) mod node;
pub(super) mod placement;
pub(super) mod resource;

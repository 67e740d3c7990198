//! `DRBD`: a disk that DRBD replicates to another machine, with the file systems on it.

use super::physical_disk::MOUNT_POINTS;
use crate::built_in::{BuiltInType, ResourceClass};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use crate::mount_properties::{MOUNT_OPTIONS, RUN_CHECK};
use model::property::row::{list, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        RUN_CHECK,
        text(DRBD_RESOURCE, "the name of the resource in /etc/drbd.d, the same on every node").required(),
        MOUNT_OPTIONS,
        list(MOUNT_POINTS, "where its file system is mounted: /srv/data"),
    ],
    class: ResourceClass::Storage,
    is_alive_poll_interval_ms: 10_000,
    ..BuiltInType::new(DRBD, "drbd-disk", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::BelowHost,
        leftover: LeftoverRule::Always(Leftover::Exclusive),
        cases: &[StopCase::usually("the mount, and data in the kernel's cache", Proof::TerminateOrOff)],
    },
    data: Data::ReplicatedDisk(DRBD_RESOURCE),
    secrets: SecretRule {
        place: SecretPlace::None("the configuration of DRBD has them"),
        command_lines: &["MountPoints", "MountOptions"],
        harmless: &["DrbdResource", "MountOptions", "MountPoints"],
    },
    serving: Serving::BuiltIn("the disk is mounted, and this node's replica is up to date"),
};

/// The name of the type.
pub const DRBD: &str = "DRBD";
/// The property that names the DRBD resource.
pub const DRBD_RESOURCE: &str = "DrbdResource";

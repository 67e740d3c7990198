//! `Physical Disk`: a disk that is attached to several nodes and owned by one at a time, with the file systems on it.

use crate::built_in::{BuiltInType, CAN_BE_QUORUM, ResourceClass};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule, ResourceSettings};
use crate::mount_properties::{MOUNT_OPTIONS, RUN_CHECK};
use crate::storage_in_use::STORAGE_IN_USE;
use model::property::row::{SWITCH, dword, list, text};
use model::{Incarnation, NodeId, SET_BACKUP_MODE, disk_controls};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        list(
            ADDITIONAL_DISKS,
            "the ids of further disks of its volume group. Needed only if they are encrypted, or if a node also sees snapshots of them",
        ),
        text(DISK_ID, "the disk, by the id that `quorate disk list` shows").required(),
        RUN_CHECK,
        list(LOGICAL_VOLUMES, "logical volumes to activate without mounting them: san/mail"),
        text(LUKS_PASSPHRASE, "the secret that unlocks LUKS on the disk: ${secret:luks}"),
        MOUNT_OPTIONS,
        list(
            MOUNT_POINTS,
            "where its file system is mounted: /srv/data. With several partitions or logical volumes, name each: 1=/srv/data,2=/srv/log or data=/srv/data,log=/srv/log",
        ),
        STORAGE_IN_USE,
        dword(
            "TakeFromOthers",
            0,
            SWITCH,
            "at the next start, take the disk even if another cluster or program has reserved it",
        ),
        dword(
            USE_RESERVATIONS,
            1,
            SWITCH,
            "reserve the disk for its owner. If 0, its group waits until an unreachable node is back or known to be off",
        ),
        list(VOLUME_GROUP_DISKS, "the further disks that it has reserved for its volume group").read_only(),
    ],
    characteristics: CAN_BE_QUORUM,
    class: ResourceClass::Storage,
    subclass: SUBCLASS,
    is_alive_poll_interval_ms: 10_000,
    controls: &[SET_BACKUP_MODE, CHECK_DISK, disk_controls::GROW],
    ..BuiltInType::new(PHYSICAL_DISK, "physical-disk", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::BelowHost,
        leftover: LeftoverRule::Depends(leftover),
        cases: &[
            StopCase::usually("the mount, and data in the kernel's cache", Proof::Reservation),
            StopCase {
                example: &[(USE_RESERVATIONS, "0")],
                remains: "the mount, and data in the kernel's cache",
                proof: Proof::TerminateOrOff,
            },
        ],
    },
    data: Data::SharedDisk(DISK_ID),
    secrets: SecretRule {
        place: SecretPlace::Properties(&[LUKS_PASSPHRASE]),
        command_lines: &["AdditionalDisks", "DiskId", "LogicalVolumes", "MountPoints", "MountOptions"],
        harmless: &[
            "AdditionalDisks",
            "DiskId",
            "LogicalVolumes",
            "MountOptions",
            "MountPoints",
            "StorageInUse",
            "VolumeGroupDisks",
        ],
    },
    serving: Serving::BuiltIn("the disk answers, and is mounted"),
};

/// The name of the type.
pub const PHYSICAL_DISK: &str = "Physical Disk";
/// The property that holds the disk's id.
pub const DISK_ID: &str = "DiskId";
/// The property that lists the mount points.
pub const MOUNT_POINTS: &str = "MountPoints";
/// The property that is set to 0 for a disk that does not support reservations.
pub const USE_RESERVATIONS: &str = "UseReservations";
pub const ADDITIONAL_DISKS: &str = "AdditionalDisks";
pub const LOGICAL_VOLUMES: &str = "LogicalVolumes";
pub const LUKS_PASSPHRASE: &str = "LuksPassphrase";
pub const VOLUME_GROUP_DISKS: &str = "VolumeGroupDisks";

/// Extra property passed to a Physical Disk that is a shared volume: the volume's name.
pub const SHARED_VOLUME: &str = "SharedVolume";

/// Extra property passed to a shared volume: the nodes that may reclaim their open files ([`member_name`]).
pub const VOLUME_MEMBERS: &str = "VolumeMembers";

/// Extra property passed to a Physical Disk: 1 if it holds the cluster's witness.
pub const WITNESS_DISK: &str = "WitnessDisk";

/// Extra property passed to a Physical Disk or Virtual Machine: 1 if a node was unreachable when it started. That node
/// may have owned the disk and may still write to it.
pub const NODE_IS_SILENT: &str = "NodeIsSilent";

/// Part of the status text of a shared volume while it is in backup mode.
pub const BACKUP_STATUS: &str = "writes are frozen";

/// Control code that checks the disk now, and fails the resource if the check fails. It is in the range that WSFC
/// leaves to applications.
pub const CHECK_DISK: u32 = 0x0120_0001;

/// CLUS_RESSUBCLASS_SHARED.
const SUBCLASS: u32 = 0x8000_0000;

fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    if resource.is_off(USE_RESERVATIONS) { Leftover::Exclusive } else { Leftover::Fenced }
}

/// Returns the name by which the server of a shared volume knows an incarnation of a node.
pub fn member_name(node: NodeId, incarnation: Incarnation) -> String {
    format!("quorate-{node}-{incarnation}")
}

//! `Virtual Machine`: a QEMU guest.

use super::physical_disk::USE_RESERVATIONS;
use crate::built_in::BuiltInType;
use crate::data_in_use::{DATA_IN_USE, GIVE_UP_DATA};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::health_properties::{HEALTH_CHECK, HEALTH_CHECK_TIMEOUT, STARTUP_TIME};
use crate::leftover::{Leftover, LeftoverRule, ResourceSettings};
use crate::storage_in_use::STORAGE_IN_USE;
use model::property::Property;
use model::property::Range::{Any, Within};
use model::property::row::{SWITCH, dword, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(
            "Bridge",
            "the bridge on the node to which its network card is connected; if empty, it can only make outgoing connections, through the node",
        ),
        DATA_IN_USE,
        HEALTH_CHECK,
        HEALTH_CHECK_TIMEOUT,
        text(IMAGE, "its disk: a file or a device, with the same path on every node").required(),
        dword(MEMORY, DEFAULT_MEMORY_MB as u64, Within(16, 16 * 1024 * 1024), "memory size").unit("MB"),
        text("Options", "additional QEMU options: -cdrom /srv/debian.iso -vnc 127.0.0.1:1"),
        dword("Processors", 1, Within(1, 1024), "number of virtual processors"),
        STARTUP_TIME,
        STORAGE_IN_USE,
        dword(
            TERMINATE_DELAY,
            180_000,
            Any,
            "how long its operating system may take to shut down before the machine is powered off",
        )
        .unit("ms"),
    ],
    optional: &[
        GIVE_UP_DATA,
        HEALTH_CHECK_GRACE,
        dword(SANDBOX, 1, SWITCH, "run QEMU as an unprivileged user and in its sandbox, as far as Options allow that"),
        dword(
            TAKE_FROM_OTHERS,
            0,
            SWITCH,
            "at the next start, take its device even if another cluster or program has reserved it",
        ),
        dword(
            USE_RESERVATIONS,
            1,
            SWITCH,
            "reserve an Image that is a device. If 0, its group waits until an unreachable node is back or known to be off",
        ),
    ],
    migrates: true,
    ..BuiltInType::new(VIRTUAL_MACHINE, "virtual-machine", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::BelowHost,
        leftover: LeftoverRule::Depends(leftover),
        cases: &[
            StopCase::usually("nothing: QEMU leaves no data in the kernel's cache", Proof::Processes),
            StopCase { example: &[(IMAGE, "/dev/...")], remains: "writes in flight", proof: Proof::Reservation },
            StopCase {
                example: &[(IMAGE, "/dev/..."), (USE_RESERVATIONS, "0")],
                remains: "writes in flight",
                proof: Proof::TerminateOrOff,
            },
        ],
    },
    data: Data::Image(IMAGE),
    secrets: SecretRule {
        place: SecretPlace::None("the guest has its own"),
        command_lines: &["HealthCheck", "Image", "Options"],
        harmless: &["Bridge", DATA_IN_USE.name, "Image", "StorageInUse"],
    },
    serving: Serving::HealthCheck,
};

/// The name of the type.
pub const VIRTUAL_MACHINE: &str = "Virtual Machine";
pub const TERMINATE_DELAY: &str = "TerminateDelay";
pub const IMAGE: &str = "Image";
pub const MEMORY: &str = "Memory";
pub const DEFAULT_MEMORY_MB: u32 = 1024;
pub const SANDBOX: &str = "Sandbox";
pub const TAKE_FROM_OTHERS: &str = "TakeFromOthers";

pub const HEALTH_CHECK_GRACE: Property =
    dword("HealthCheckGrace", 120_000, Any, "how long its health check may keep failing, as it does during a reboot")
        .unit("ms");

/// Extra property passed to a Virtual Machine: the ids of the disk resources in its group, which do their own fencing.
pub const GROUP_DISKS: &str = "GroupDisks";

/// An image below this directory is a device.
pub const DEVICES: &str = "/dev/";

/// After a failure a reservation stays until the next owner preempts it, so only an unreserved device leaves something
/// to wait for.
fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    let is_unreserved = resource.text(IMAGE).starts_with(DEVICES) && resource.is_off(USE_RESERVATIONS);
    if is_unreserved { Leftover::Exclusive } else { Leftover::Nothing }
}

/// Returns whether an instruction of a move asks for machines to be stopped instead of migrated.
pub fn prevents_live_migration(type_name: &str, instruction: &model::Value) -> bool {
    const LIVE_MIGRATION: model::Value = model::Value::Dword(4);
    crate::find(type_name).is_some_and(|known| known.migrates) && *instruction != LIVE_MIGRATION
}

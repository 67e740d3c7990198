//! `Libvirt Domain`: a virtual machine that libvirt runs.

use super::virtual_machine::{HEALTH_CHECK_GRACE, TERMINATE_DELAY};
use crate::built_in::BuiltInType;
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::health_properties::{HEALTH_CHECK, HEALTH_CHECK_TIMEOUT};
use crate::leftover::{Leftover, LeftoverRule};
use crate::storage_in_use::STORAGE_IN_USE;
use model::property::Range::Any;
use model::property::row::{dword, list, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(DOMAIN_XML, "the definition of the domain; `quorate domain set` checks and changes it").required(),
        HEALTH_CHECK,
        HEALTH_CHECK_TIMEOUT,
        list(SNAPSHOTS, "its snapshots and checkpoints, which libvirt gets back at each start").read_only(),
        STORAGE_IN_USE,
        dword(
            TERMINATE_DELAY,
            180_000,
            Any,
            "how long its operating system may take to shut down before it is powered off",
        )
        .unit("ms"),
        text(TPM_STATE, "the directory with the state of its TPM, to which /var/lib/libvirt/swtpm/UUID is linked"),
    ],
    optional: &[HEALTH_CHECK_GRACE],
    migrates: true,
    ..BuiltInType::new(LIBVIRT_DOMAIN, "libvirt-domain", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Anywhere,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("nothing: its disks are resources that fence by themselves", Proof::ControlGroup)],
    },
    data: Data::DomainImages(DOMAIN_XML),
    secrets: SecretRule {
        place: SecretPlace::None("the definition can refer to a secret for the password of a console"),
        command_lines: &["HealthCheck", "TpmState"],
        harmless: &["StorageInUse", "TpmState"],
    },
    serving: Serving::HealthCheck,
};

/// The name of the type.
pub const LIBVIRT_DOMAIN: &str = "Libvirt Domain";
pub const DOMAIN_XML: &str = "DomainXml";
pub const SNAPSHOTS: &str = "Snapshots";
pub const TPM_STATE: &str = "TpmState";

/// The check of `quorate validate` that finds a domain of the cluster defined in the libvirt of a node.
pub const DEFINITIONS_CHECK: &str = "libvirt definitions";

/// The status code of a running domain whose present images the next start would refuse.
pub const CANNOT_RESTART: model::Win32Code = model::Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;

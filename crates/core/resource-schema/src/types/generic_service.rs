//! `Generic Service`: a systemd service.

use crate::NameError;
use crate::built_in::BuiltInType;
use crate::data_in_use::{DATA_DIRECTORY, DATA_IN_USE, GIVE_UP_DATA};
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretRule, Serving, StopCase, StopProof};
use crate::health_properties::{HEALTH_CHECK, HEALTH_CHECK_TIMEOUT};
use crate::leftover::{LEFTOVER, Leftover, LeftoverRule, ResourceSettings};
use model::property::Range;
use model::property::row::{SWITCH, dword, text};
use model::release::{TERMINATE_TIMEOUT, TERMINATE_TIMEOUT_MS};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        DATA_IN_USE,
        text(SERVICE_NAME, "the systemd service: nginx, postgresql@15-main").required(),
        text("StartupParameters", "value of the variable STARTUP_PARAMETERS in the environment of the service"),
        text(UNIT_TYPE, "oneshot if the unit had that type at its last start; it then has the Leftover service")
            .read_only(),
        dword("UseNetworkName", 0, SWITCH, "the service sees the network name of its group as its host name"),
    ],
    optional: &[
        DATA_DIRECTORY,
        GIVE_UP_DATA,
        HEALTH_CHECK,
        HEALTH_CHECK_TIMEOUT,
        text(
            LEFTOVER,
            "what remains until the unit is stopped, as with Type=oneshot: none, harmless, service or exclusive",
        ),
        dword(
            TERMINATE_TIMEOUT,
            TERMINATE_TIMEOUT_MS as u64,
            Range::Any,
            "with a Leftover, how long the stop may take",
        )
        .unit("ms"),
    ],
    can_be_copied: true,
    ..BuiltInType::new(GENERIC_SERVICE, "generic-service", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Anywhere,
        leftover: LeftoverRule::Depends(leftover),
        cases: &[
            StopCase::usually("nothing", Proof::ControlGroup),
            StopCase {
                example: &[(UNIT_TYPE, ONESHOT)],
                remains: "what `ExecStart=` has set up",
                proof: Proof::TerminateOrOff,
            },
            super::generic_script::HARMLESS,
            StopCase {
                example: &[(LEFTOVER, "exclusive")],
                remains: "a mount, a disk, an address",
                proof: Proof::TerminateOrOff,
            },
        ],
    },
    data: Data::Directory(DATA_DIRECTORY.name),
    secrets: SecretRule {
        command_lines: &["HealthCheck"],
        ..SecretRule::none(
            "the unit has its own",
            &[DATA_DIRECTORY.name, DATA_IN_USE.name, "Leftover", "ServiceName", "UnitType"],
        )
    },
    serving: Serving::HealthCheck,
};

fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    resource.declared().unwrap_or(if resource.text(UNIT_TYPE) == ONESHOT {
        Leftover::Service
    } else {
        Leftover::Nothing
    })
}

/// The property in which the cluster records [`ONESHOT`] before such a unit starts.
pub const UNIT_TYPE: &str = "UnitType";
pub const ONESHOT: &str = "oneshot";

/// The name of the type.
pub const GENERIC_SERVICE: &str = "Generic Service";
/// The property that names the service.
pub const SERVICE_NAME: &str = "ServiceName";

/// Services that every node needs: the cluster itself, and the bus through which it talks to systemd.
const ESSENTIAL_SERVICES: &[&str] = &["dbus", "dbus-broker", "quorate"];
const SYSTEMD_PREFIX: &str = "systemd-";

/// Checks that a service is allowed to be a resource. Whether it exists is left to systemd.
pub fn check_service_name(name: &str) -> Result<(), NameError> {
    let stem = name.strip_suffix(".service").unwrap_or(name);
    match stem {
        "" => Err(NameError::NotSet(SERVICE_NAME)),
        stem if ESSENTIAL_SERVICES.contains(&stem) || stem.starts_with(SYSTEMD_PREFIX) => {
            Err(NameError::EssentialService(stem.to_owned()))
        }
        _ => Ok(()),
    }
}

/// Says why a unit that stands for other services cannot be a resource.
pub fn wrapper_problem(unit: &str, wrapped: &[String]) -> Option<String> {
    let wrapped = wrapped.join(" or ");
    (!wrapped.is_empty()).then(|| {
        format!(
            "{unit} starts a service that the cluster could neither watch nor kill: set {SERVICE_NAME} to {wrapped}"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::check_service_name;

    #[test]
    fn essential_services_cannot_be_resources() {
        for good in ["nginx", "postgresql@15-main.service", "dbus-x"] {
            assert_eq!(check_service_name(good), Ok(()));
        }
        for bad in ["", "quorate", "quorate.service", "dbus", "systemd-journald.service"] {
            assert!(check_service_name(bad).is_err(), "{bad}");
        }
    }
}

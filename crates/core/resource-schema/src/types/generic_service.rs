//! `Generic Service`: a systemd service.

use crate::NameError;
use crate::built_in::BuiltInType;
use crate::leftover::{Leftover, LeftoverRule};
use model::property::row::{SWITCH, dword, text};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(SERVICE_NAME, "the systemd service: nginx, postgresql@15-main").required(),
        text("StartupParameters", "value of the variable STARTUP_PARAMETERS in the environment of the service"),
        dword("UseNetworkName", 0, SWITCH, "the service sees the network name of its group as its host name"),
    ],
    level: 2,
    can_be_copied: true,
    ..BuiltInType::new(GENERIC_SERVICE, "generic-service", LeftoverRule::Always(Leftover::Nothing))
};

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

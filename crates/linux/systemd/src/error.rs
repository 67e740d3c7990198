//! Errors from operations on systemd services.

use model::Win32Code;

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum UnitError {
    /// systemd is not running on this machine, or cannot be reached.
    #[error("cannot reach systemd on this machine: {0}")]
    NoSystemd(String),
    /// No service with this name exists.
    #[error("there is no service {0}")]
    Unknown(String),
    /// The service is masked and cannot be started.
    #[error("{0} is masked, so it cannot be started")]
    Masked(String),
    /// The unit file or one of its drop-ins is invalid.
    #[error("systemd cannot load the unit file of {0}: systemctl status {0}")]
    Unusable(String),
    /// Permission denied.
    #[error("{0}: permission denied")]
    Denied(String),
    /// The service is not running after a start. `result` is the reason that systemd gives.
    #[error("{service} is not running after it was started: {result}")]
    NotStarted { service: String, result: String },
    /// The service is still running after a stop. `result` is the reason that systemd gives.
    #[error("{service} has not stopped: {result}")]
    NotStopped { service: String, result: String },
    /// systemd did not respond in time.
    #[error("{0}: systemd did not respond in time")]
    TimedOut(String),
    /// Any other error from systemd or the bus.
    #[error("{0}")]
    Refused(String),
    /// A drop-in cannot be written or removed.
    #[error("a drop-in cannot be changed: {0}")]
    DropIn(String),
}

impl UnitError {
    /// Returns the corresponding Win32 error code.
    pub fn code(&self) -> Win32Code {
        match self {
            UnitError::NoSystemd(_) => Win32Code::ERROR_NOT_SUPPORTED,
            UnitError::Unknown(_) => Win32Code::ERROR_SERVICE_DOES_NOT_EXIST,
            UnitError::Masked(_) => Win32Code::ERROR_SERVICE_DISABLED,
            UnitError::Denied(_) => Win32Code::ERROR_ACCESS_DENIED,
            UnitError::NotStarted { .. } => Win32Code::ERROR_SERVICE_NEVER_STARTED,
            UnitError::NotStopped { .. } | UnitError::TimedOut(_) => Win32Code::ERROR_SERVICE_REQUEST_TIMEOUT,
            UnitError::Unusable(_) | UnitError::Refused(_) | UnitError::DropIn(_) => {
                Win32Code::ERROR_SERVICE_CANNOT_ACCEPT_CTRL
            }
        }
    }

    /// Converts the error of a D-Bus call. `what` names the subject of the call.
    pub(crate) fn from_call(what: &str, error: zbus::Error) -> UnitError {
        let (name, text) = match &error {
            zbus::Error::MethodError(name, text, _) => (name.to_string(), text.clone().unwrap_or_default()),
            zbus::Error::FDO(known) => {
                use zbus::DBusError;
                (known.name().to_string(), known.description().unwrap_or_default().to_owned())
            }
            zbus::Error::InputOutput(error) if error.kind() == std::io::ErrorKind::TimedOut => {
                return UnitError::TimedOut(what.to_owned());
            }
            other => return UnitError::NoSystemd(other.to_string()),
        };
        UnitError::from_error_name(&name, what, text)
    }

    /// Converts a D-Bus error by its name.
    fn from_error_name(name: &str, what: &str, text: String) -> UnitError {
        match name.rsplit('.').next().unwrap_or(name) {
            // No process owns systemd's name on the bus.
            "ServiceUnknown" | "NameHasNoOwner" | "Disconnected" | "NoServer" => UnitError::NoSystemd(text),
            _ if name.contains(".Spawn.") => UnitError::NoSystemd(text),
            "NoSuchUnit" | "NoUnitForPID" | "InvalidArgs" | "InvalidName" => UnitError::Unknown(what.to_owned()),
            "UnitMasked" => UnitError::Masked(what.to_owned()),
            "BadUnitSetting" | "LoadFailed" => UnitError::Unusable(what.to_owned()),
            "AccessDenied" | "InteractiveAuthorizationRequired" | "AuthFailed" => UnitError::Denied(what.to_owned()),
            "NoReply" | "Timeout" | "TimedOut" => UnitError::TimedOut(what.to_owned()),
            _ => UnitError::Refused(format!("{what}: {text} ({name})")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dbus_errors_map_to_win32_codes() {
        let code = |name| UnitError::from_error_name(name, "web.service", "text".into()).code().number();
        for (name, expected) in [
            ("org.freedesktop.DBus.Error.ServiceUnknown", 50),
            ("org.freedesktop.DBus.Error.Spawn.ChildExited", 50),
            ("org.freedesktop.systemd1.NoSuchUnit", 1060),
            ("org.freedesktop.systemd1.UnitMasked", 1058),
            ("org.freedesktop.DBus.Error.AccessDenied", 5),
            ("org.freedesktop.DBus.Error.InteractiveAuthorizationRequired", 5),
            ("org.freedesktop.DBus.Error.NoReply", 1053),
            ("org.freedesktop.systemd1.TransactionIsDestructive", 1061),
        ] {
            assert_eq!(code(name), expected, "{name}");
        }
    }
}

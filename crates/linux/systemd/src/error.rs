//! Why something cannot be done with a service.

use model::Win32Code;
use std::fmt;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UnitError {
    /// No systemd runs on this machine, or it cannot be reached.
    NoSystemd(String),
    /// There is no service of this name.
    Unknown(String),
    /// The administrator has masked the service: it cannot be started.
    Masked(String),
    /// The file of the service, or a drop-in, cannot be used.
    Unusable(String),
    /// This user may not.
    Denied(String),
    /// It was started, and does not run. With what systemd says of that.
    NotStarted { service: String, result: String },
    /// It was to stop, and has not. With what systemd says of that.
    NotStopped { service: String, result: String },
    /// No answer came in time.
    TimedOut(String),
    /// Anything else that systemd or the bus refused.
    Refused(String),
    /// A drop-in cannot be written or removed.
    DropIn(String),
}

impl UnitError {
    /// What a program for Windows is told.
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

    /// Of a call to systemd about `what`.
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

    /// By the name of the error on the bus.
    fn from_error_name(name: &str, what: &str, text: String) -> UnitError {
        match name.rsplit('.').next().unwrap_or(name) {
            // No program has systemd's name on the bus.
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

impl fmt::Display for UnitError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            UnitError::NoSystemd(why) => write!(f, "no systemd answers on this machine: {why}"),
            UnitError::Unknown(service) => write!(f, "there is no service {service}"),
            UnitError::Masked(service) => write!(f, "{service} is masked, so it cannot be started"),
            UnitError::Unusable(service) => {
                write!(f, "systemd cannot use the file of {service}: systemctl status {service}")
            }
            UnitError::Denied(what) => write!(f, "{what}: this user may not do that"),
            UnitError::NotStarted { service, result } => write!(f, "{service} does not run after its start: {result}"),
            UnitError::NotStopped { service, result } => write!(f, "{service} has not stopped: {result}"),
            UnitError::TimedOut(what) => write!(f, "{what}: systemd has not answered in time"),
            UnitError::Refused(why) => f.write_str(why),
            UnitError::DropIn(why) => write!(f, "a drop-in cannot be changed: {why}"),
        }
    }
}

impl std::error::Error for UnitError {}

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

//! Checks that the configured watchdog is armed: an unused one never resets the machine.

use crate::finding::finding;
use proto::client::Finding;
use proto::client::Severity::{Error, Passed};
use resource_host::WATCHDOG;
use std::path::Path;

const SYSFS_CLASS: &str = "/sys/class/watchdog";

/// Returns `None` if no watchdog is configured.
pub fn check_watchdog(node: &str) -> Option<Finding> {
    let path = std::env::var_os(WATCHDOG).filter(|path| !path.is_empty())?;
    Some(check_device(node, Path::new(&path), Path::new(SYSFS_CLASS)))
}

fn check_device(node: &str, device: &Path, class: &Path) -> Finding {
    let (check, name) = ("watchdog", device.file_name().unwrap_or_default());
    // /dev/watchdog is an alias of /dev/watchdog0.
    let name = if name == "watchdog" { "watchdog0".as_ref() } else { name };
    let attribute =
        |file: &str| std::fs::read_to_string(class.join(name).join(file)).map(|text| text.trim().to_owned());
    let shown = device.display();
    match (attribute("state").as_deref(), attribute("timeout")) {
        (Ok("active"), Ok(seconds)) => finding(
            Passed,
            node,
            check,
            format!("{shown} resets the machine {seconds} s after it is no longer fed"),
            "",
        ),
        (Ok(_), _) => finding(Error, node, check, format!("{shown} is not used: another program may have it"), "wdctl"),
        (Err(error), _) => {
            finding(Error, node, check, format!("{shown} is not a watchdog on this machine: {error}"), "wdctl")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_active_watchdog_passes() {
        let class = tempfile::tempdir().expect("a folder");
        let severity = |device: &str| check_device("n1", Path::new(device), class.path()).severity();
        assert_eq!(severity("/dev/watchdog"), Error);
        let own = class.path().join("watchdog0");
        std::fs::create_dir(&own).expect("made");
        for (state, expected) in [("inactive\n", Error), ("active\n", Passed)] {
            std::fs::write(own.join("state"), state).expect("written");
            std::fs::write(own.join("timeout"), "30\n").expect("written");
            assert_eq!((severity("/dev/watchdog"), severity("/dev/watchdog0")), (expected, expected));
        }
        assert_eq!(severity("/dev/watchdog1"), Error);
    }
}

//! Recognizes watchdogs that run out without resetting their machine.

use std::io;
use std::time::Duration;
use sys::watchdog::Info;

const IPMI_ACTION: &str = "/sys/module/ipmi_watchdog/parameters/action";
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns why the device would not reset the machine, if that is so.
pub(super) fn reason(info: &Info) -> io::Result<Option<&'static str>> {
    Ok(match info.identity() {
        _ if info.only_raises_an_alarm() => Some("it only raises an alarm"),
        b"Software Watchdog" => softdog_reason(soft_noboot()?),
        b"IPMI" => {
            let action = os::file::read_text_if_present(IPMI_ACTION)?;
            action.is_some_and(|action| action.trim() == "none").then_some("ipmi_watchdog has action=none")
        }
        _ => None,
    })
}

/// The module may have been loaded by hand, with any parameter.
fn softdog_reason(soft_noboot: Option<bool>) -> Option<&'static str> {
    match soft_noboot {
        Some(is_set) => is_set.then_some("softdog has soft_noboot set"),
        None => Some("softdog may have soft_noboot set; put `options softdog soft_noboot=0` in /etc/modprobe.d"),
    }
}

/// The parameter is not in sysfs. The driver logs it when it is loaded; once that line is gone, only the configuration
/// of modprobe, which includes the kernel's command line, is left.
fn soft_noboot() -> io::Result<Option<bool>> {
    let output = |words: &[&str]| {
        let output = os::Program::new(words[0]).args(&words[1..]).timeout(PROGRAM_TIMEOUT).blocking_output();
        output
            .map(|output| output.stdout)
            .map_err(|error| io::Error::other(format!("softdog cannot be checked: {error}")))
    };
    // The log may be closed to this process, which is no worse than a line that is gone.
    match output(&["dmesg"]).ok().and_then(|log| last_soft_noboot(&log)) {
        None => Ok(last_soft_noboot(&output(&["modprobe", "--showconfig"])?)),
        logged => Ok(logged),
    }
}

fn last_soft_noboot(text: &str) -> Option<bool> {
    let words = text.lines().filter(|line| line.contains("softdog")).flat_map(str::split_whitespace);
    words.filter_map(|word| word.split_once("soft_noboot=")).next_back().map(|(_, value)| value != "0")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latest_setting_of_softdog_counts() {
        let loaded = |value| format!("[ 9.1] softdog: initialized. soft_noboot={value} soft_margin=60 sec\n");
        assert_eq!(last_soft_noboot(&(loaded(0) + &loaded(1))), Some(true));
        assert_eq!(last_soft_noboot(&(loaded(1) + &loaded(0))), Some(false));
        assert_eq!(last_soft_noboot("options softdog nowayout=1 soft_noboot=1\n"), Some(true));
        assert_eq!(last_soft_noboot("options s3c2410_wdt soft_noboot=1\n"), None);
    }

    #[test]
    fn softdog_counts_only_if_it_is_known_to_reset() {
        assert_eq!([Some(false), Some(true), None].map(|it| softdog_reason(it).is_none()), [true, false, false]);
    }
}

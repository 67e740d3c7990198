//! Whether the guest of a running QEMU runs too, and what to do if it does not (`RunState` in QEMU's QMP reference).

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RunState {
    Running,
    /// Waits for its memory from another node.
    Incoming,
    /// Paused for the last step of a migration.
    SwitchingOver,
    /// Another QEMU has the complete state, so this one must not run again.
    Migrated,
    /// QEMU resumes the guest after a failed migration only if it was running before.
    MigrationFailed,
    /// QEMU holds the failed request, and repeats it when the guest is resumed.
    DiskError {
        is_full: bool,
    },
    /// The guest has suspended itself to RAM.
    Suspended,
    /// Somebody has stopped it on purpose, for example to copy its disk.
    Paused,
    /// Only a reset makes it run again. Holds the reason.
    Dead(&'static str),
    /// A state that ends by itself, such as saving a snapshot, or one of a later QEMU.
    Other(String),
}

/// What a health check does about a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Action {
    Wait,
    Continue,
    WakeUp,
    Fail(&'static str),
}

impl RunState {
    /// `status` is from `query-status`. `details` is the reply to `query-migrate` after a migration, and to
    /// `query-block` after a disk error.
    pub fn parse(status: &str, details: &str) -> RunState {
        match status {
            "running" => RunState::Running,
            "inmigrate" => RunState::Incoming,
            "finish-migrate" => RunState::SwitchingOver,
            "postmigrate" if members(details, "status").any(|status| status == "completed") => RunState::Migrated,
            "postmigrate" if members(details, "status").any(|status| ["failed", "cancelled"].contains(&status)) => {
                RunState::MigrationFailed
            }
            // A cancellation is under way.
            "postmigrate" => RunState::SwitchingOver,
            "io-error" => {
                RunState::DiskError { is_full: members(details, "io-status").any(|status| status == "nospace") }
            }
            "suspended" => RunState::Suspended,
            "paused" | "prelaunch" | "debug" => RunState::Paused,
            "guest-panicked" => RunState::Dead("the operating system of the machine has panicked"),
            "internal-error" => RunState::Dead("QEMU has stopped the machine after an internal error"),
            "watchdog" => RunState::Dead("the watchdog of the machine has expired"),
            "shutdown" => RunState::Dead("the machine was shut down from inside"),
            other => RunState::Other(other.to_owned()),
        }
    }

    pub fn action(&self) -> Action {
        match self {
            RunState::DiskError { .. } | RunState::MigrationFailed => Action::Continue,
            RunState::Suspended => Action::WakeUp,
            RunState::Dead(why) => Action::Fail(why),
            _ => Action::Wait,
        }
    }

    /// Returns why the guest stands still, for the status of the resource. `None` if it runs.
    pub fn reason(&self) -> Option<String> {
        let why = match self {
            RunState::Running => return None,
            RunState::DiskError { is_full: true } => "its storage is full; it resumes when there is room",
            RunState::DiskError { is_full: false } => "its disk reports errors; it resumes when the disk works",
            RunState::Paused => "it was paused through QEMU's monitor; `cont` there resumes it",
            RunState::Suspended => "it has suspended itself, and is woken up",
            RunState::MigrationFailed => "a live migration has failed, and it is resumed",
            RunState::Migrated => "its memory was sent to another QEMU",
            RunState::Incoming | RunState::SwitchingOver => "it is being migrated",
            RunState::Dead(why) => why,
            RunState::Other(status) => &format!("QEMU is in the state `{status}`"),
        };
        Some(format!("the machine stands still: {why}"))
    }
}

/// Returns the first member with this name in a QMP reply, if its value is one of QEMU's keywords.
pub fn member<'a>(reply: &'a str, name: &'a str) -> Option<&'a str> {
    members(reply, name).next()
}

fn members<'a>(reply: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    reply.match_indices(name).filter(|(at, _)| reply[..*at].ends_with('"')).filter_map(|(at, name)| {
        let value = reply[at + name.len()..].strip_prefix("\":")?.trim_start().strip_prefix('"')?;
        Some(value.split_once('"')?.0)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_is_found_by_whole_name() {
        let reply = r#"{"return": {"io-status": "ok", "file": "/srv/\"status\": \"x\"", "status": "io-error"}}"#;
        assert_eq!(member(reply, "status"), Some("io-error"));
        assert_eq!(member(r#"{"return":{"status":"paused"}}"#, "status"), Some("paused"));
        assert_eq!(member(r#"{"return": {}}"#, "status"), None);
    }

    #[test]
    fn guest_is_resumed_only_after_a_migration_that_has_failed() {
        let after =
            |status: &str| RunState::parse("postmigrate", &format!(r#"{{"return": {{"status": "{status}"}}}}"#));
        assert_eq!(after("completed"), RunState::Migrated);
        assert_eq!([after("failed").action(), after("cancelled").action()], [Action::Continue; 2]);
        for status in ["completed", "device", "cancelling", ""] {
            assert_eq!(after(status).action(), Action::Wait, "{status}");
        }
    }

    #[test]
    fn every_halt_has_a_reason() {
        let disks = r#"{"return": [{"io-status": "ok"}, {"io-status": "nospace"}]}"#;
        for (status, action, words) in [
            ("io-error", Action::Continue, "is full"),
            ("paused", Action::Wait, "was paused"),
            ("suspended", Action::WakeUp, "suspended"),
            ("save-vm", Action::Wait, "`save-vm`"),
        ] {
            let state = RunState::parse(status, disks);
            assert_eq!(state.action(), action, "{status}");
            assert!(state.reason().unwrap().contains(words), "{status}");
        }
        for status in ["guest-panicked", "internal-error", "watchdog", "shutdown"] {
            assert!(matches!(RunState::parse(status, "").action(), Action::Fail(_)), "{status}");
        }
        assert_eq!(RunState::parse("running", "").reason(), None);
    }
}

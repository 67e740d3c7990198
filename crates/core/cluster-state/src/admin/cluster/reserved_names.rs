//! Keeps an upgrade from turning application data into settings that start programs or reset machines
//! (policies 18.16).

use crate::config::{OWNER_SELECTION, START_FAILURE_IS_FATAL};
use crate::state::State;
use api::copies::{COPIES, COPY_NODE, COPY_OF};
use api::node_check::{GROUP_CHECKS, NODE_CHECKS, STOP_WHEN_CHECKS_FAIL};
use api::{hooks, keys};
use model::hive::{Key, join};
use model::watchdog::TIMEOUT_PROPERTY;
use model::{Feature, Refused, Version, Win32Code, message, shell_word};

const RESERVED_VALUES: [(Version, &str, &[&str]); 4] = [
    (
        Version::THIRD,
        keys::GROUPS,
        &[COPIES, COPY_OF, COPY_NODE, GROUP_CHECKS, STOP_WHEN_CHECKS_FAIL, hooks::ON_ACTIVE, hooks::ON_STANDBY],
    ),
    (Version::THIRD, keys::RESOURCES, &[COPY_OF]),
    (Version::FOURTH, keys::GROUPS, &[OWNER_SELECTION, hooks::STYLE]),
    (Version::FOURTH, keys::RESOURCES, &[START_FAILURE_IS_FATAL]),
];

impl State {
    pub(super) fn check_names_are_free(&self, next: Version) -> Result<(), Refused> {
        let version = Version { revision: 0, ..next };
        let refuse = |path: &str, value: &str| {
            let what = if value.is_empty() { path.to_owned() } else { join(path, value) };
            let message = message!(NameIsReservedAtLevel { what, version });
            Err(Refused::new(Win32Code::ERROR_ALREADY_EXISTS, message)
                .next(format!("quorate db get {}", shell_word(path))))
        };
        let is_in_root = |name| self.hive.key("").is_some_and(|root| root.value(name).is_some());
        if version == Feature::WatchdogFencing.since() && is_in_root(TIMEOUT_PROPERTY) {
            return refuse("", TIMEOUT_PROPERTY);
        }
        for (_, class, names) in RESERVED_VALUES.into_iter().filter(|(since, ..)| *since == version) {
            for key in self.hive.key(class).into_iter().flat_map(Key::subkeys) {
                if let Some(name) = names.iter().find(|name| key.value(name).is_some()) {
                    return refuse(&join(class, key.name()), name);
                }
            }
        }
        self.hive.key(NODE_CHECKS).filter(|_| version == Version::THIRD).map_or(Ok(()), |_| refuse(NODE_CHECKS, ""))
    }
}

//! Classifies what a resource may leave on its node after all processes that its resource host started have exited. The
//! host uses this when it releases its resources, and the cluster when a node stops responding. Each type declares a
//! [`LeftoverRule`]; docs/resource-types.md has the table.

use crate::built_in::implementation;
use model::property::Property;
use model::property::row::text;
use model::release::{TERMINATE_TIMEOUT_MS, terminate_limit_ms};
use model::{Value, Version};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Leftover {
    Nothing,
    /// State that cannot harm the next owner: an export that clients cannot reach without the group's address, or a
    /// disk from which the next owner fences this node. `terminate` removes it, but no other node waits for that.
    Fenced,
    /// Something that another daemon runs, as after `systemctl start`. Only `terminate` stops it, and other nodes wait
    /// for as long as that may take.
    Service,
    /// Kernel state that only one node may have, such as a mounted file system. Other nodes wait indefinitely, until
    /// `terminate` has removed it or the machine is off.
    Exclusive,
}

/// Determines the leftover of a type's resources.
#[derive(Clone, Copy, Debug)]
pub enum LeftoverRule {
    Always(Leftover),
    /// Computed from the resource's settings. `apply` uses the result, so it must not change within a functional level.
    Depends(fn(&ResourceSettings<'_>) -> Leftover),
}

/// The inputs on which a resource's leftover may depend.
pub struct ResourceSettings<'a> {
    pub type_name: &'a str,
    /// The cluster's functional level.
    pub level: u32,
    /// Looks up a private property by name.
    pub property: &'a dyn Fn(&str) -> Option<&'a Value>,
}

/// The private property with which an administrator declares the leftover of a script or an agent.
pub const LEFTOVER: &str = "Leftover";
pub(crate) const LEFTOVER_PROPERTY: Property = text(
    LEFTOVER,
    "what remains after its processes are killed: none, service (such as a container) or exclusive (such as a mounted disk)",
)
.since(Version::THIRD.level as u32);

impl ResourceSettings<'_> {
    pub fn leftover(&self) -> Leftover {
        match implementation(self.type_name).map(|known| known.leftover) {
            None => Leftover::Nothing,
            Some(LeftoverRule::Always(leftover)) => leftover,
            Some(LeftoverRule::Depends(rule)) => rule(self),
        }
    }

    pub(crate) fn has_level(&self, version: Version) -> bool {
        self.level >= version.level.into()
    }

    /// Returns a trimmed text property, or an empty string if it is not set.
    pub(crate) fn text(&self, name: &str) -> &str {
        match (self.property)(name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => text.trim(),
            _ => "",
        }
    }

    pub(crate) fn is_off(&self, switch: &str) -> bool {
        (self.property)(switch) == Some(&Value::Dword(0))
    }

    /// Returns the leftover that [`LEFTOVER`] declares. An unrecognized value counts as the strictest one.
    pub(crate) fn declared(&self) -> Option<Leftover> {
        let word = Some(self.text(LEFTOVER)).filter(|word| !word.is_empty() && self.has_level(Version::THIRD))?;
        Some(Leftover::parse(word).unwrap_or(Leftover::Exclusive))
    }
}

impl Leftover {
    /// Parses a value of [`LEFTOVER`].
    pub fn parse(word: &str) -> Option<Leftover> {
        let words = [("none", Leftover::Nothing), ("service", Leftover::Service), ("exclusive", Leftover::Exclusive)];
        words.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(word.trim())).map(|(_, leftover)| leftover)
    }

    /// Returns the timeout for `terminate` when a node releases its resources, or 0 if it should not be called. It is
    /// always called for a leftover that may harm others, regardless of the private property TerminateTimeout.
    pub fn terminate_limit_ms(self, terminate_timeout: Option<&Value>, deadlock_timeout_ms: u32) -> u32 {
        let limit_ms = terminate_limit_ms(terminate_timeout, deadlock_timeout_ms);
        match self {
            Leftover::Nothing => 0,
            Leftover::Service => limit_ms,
            Leftover::Fenced | Leftover::Exclusive if limit_ms == 0 => TERMINATE_TIMEOUT_MS,
            Leftover::Fenced | Leftover::Exclusive => limit_ms,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Leftover::{Exclusive, Fenced, Nothing, Service};

    /// Checks the leftover at levels 2 and 3. The value `0` is passed as a number.
    #[track_caller]
    fn check(type_name: &str, set: &[(&str, &str)], expected: [Leftover; 2]) {
        let value = |text: &str| if text == "0" { Value::Dword(0) } else { Value::Sz(text.into()) };
        let set: Vec<(&str, Value)> = set.iter().map(|(name, text)| (*name, value(text))).collect();
        let property = |name: &str| set.iter().find(|(known, _)| *known == name).map(|(_, value)| value);
        let found = [2, 3].map(|level| ResourceSettings { type_name, level, property: &property }.leftover());
        assert_eq!(found, expected, "{type_name} {set:?}");
    }

    #[test]
    fn leftovers_of_built_in_types() {
        check("Generic Application", &[], [Nothing; 2]);
        check("Generic Script", &[], [Service; 2]);
        check("File Share", &[], [Nothing; 2]);
        check("File Share", &[("Protocol", "nfs")], [Fenced; 2]);
        check("Physical Disk", &[], [Fenced; 2]);
        check("Physical Disk", &[("UseReservations", "0")], [Exclusive; 2]);
        check("DRBD", &[], [Exclusive; 2]);
        check("Virtual Machine", &[("Image", "/dev/vg/mail")], [Nothing; 2]);
        check("Virtual Machine", &[("Image", "/dev/vg/mail"), ("UseReservations", "0")], [Nothing, Exclusive]);
        check("Fax", &[], [Nothing; 2]);
    }

    #[test]
    fn file_system_is_exclusive_unless_known_to_be_shared() {
        let agent = "ocf:heartbeat:Filesystem";
        check(agent, &[], [Exclusive; 2]);
        check(agent, &[("fstype", "xfs")], [Exclusive; 2]);
        check(agent, &[("fstype", "beegfs")], [Exclusive; 2]);
        check(agent, &[("fstype", "nfs4")], [Service; 2]);
        check(agent, &[("fstype", "lustre"), ("device", "/dev/sdb")], [Service, Exclusive]);
        check(agent, &[("fstype", "lustre"), ("device", "10.0.0.5@tcp:/data")], [Service; 2]);
    }

    #[test]
    fn leftovers_of_agents() {
        check("ocf:heartbeat:pgsql", &[], [Service; 2]);
        check("ocf:heartbeat:exportfs", &[], [Exclusive; 2]);
        check("ocf:heartbeat:ZFS", &[], [Exclusive; 2]);
        for name in ["ocf:lustre:Lustre", "ocf:heartbeat:aws-vpc-move-ip", "ocf:mine:Filesystem"] {
            check(name, &[], [Service, Exclusive]);
        }
    }

    #[test]
    fn declared_leftover_overrides_default() {
        for type_name in ["Generic Script", "ocf:mine:keeper"] {
            check(type_name, &[(LEFTOVER, "None")], [Service, Nothing]);
            check(type_name, &[(LEFTOVER, "exclusive")], [Service, Exclusive]);
            check(type_name, &[(LEFTOVER, "non")], [Service, Exclusive]);
        }
        check("ocf:heartbeat:Filesystem", &[("fstype", "beegfs"), (LEFTOVER, "service")], [Exclusive, Service]);
        check("DRBD", &[(LEFTOVER, "none")], [Exclusive; 2]);
        check("Generic Service", &[(LEFTOVER, "service")], [Nothing; 2]);
    }

    #[test]
    fn harmful_leftovers_are_always_terminated() {
        let none = Value::Dword(0);
        let limit = |leftover: Leftover, set: Option<&Value>| leftover.terminate_limit_ms(set, 300_000);
        assert_eq!(limit(Service, Some(&none)), 0);
        assert_eq!(limit(Exclusive, Some(&none)), TERMINATE_TIMEOUT_MS);
        assert_eq!(limit(Exclusive, Some(&Value::Dword(60_000))), 60_000);
        assert_eq!(limit(Nothing, Some(&Value::Dword(60_000))), 0);
    }
}

//! Classifies what a resource may leave on its node after all processes that its resource host started have exited. The
//! host uses this when it releases its resources, and the cluster when a node stops responding. Each type declares a
//! [`LeftoverRule`]; docs/resource-types.md has the table.

use crate::built_in::implementation;
use model::Value;
use model::property::Property;
use model::property::row::text;
use model::release::{TERMINATE_TIMEOUT_MS, terminate_limit_ms};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Leftover {
    Nothing,
    /// State that cannot harm the next owner: an export that clients cannot reach without the group's address, or a
    /// disk from which the next owner fences this node. `terminate` removes it, but no other node waits for that.
    Fenced,
    /// A service of which the administrator has declared that a second copy does no harm. Other nodes wait for as long
    /// as `terminate` may take.
    Harmless,
    /// Something that another daemon runs, as after `systemctl start`. Other nodes wait until `terminate` has stopped
    /// it or the machine is off.
    Service,
    /// Kernel state that only one node may have, such as a mounted file system. Other nodes wait as for a service,
    /// whatever TerminateTimeout says.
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
    /// Looks up a private property by name.
    pub property: &'a dyn Fn(&str) -> Option<&'a Value>,
}

/// The private property with which an administrator declares the leftover of a script or an agent.
pub const LEFTOVER: &str = "Leftover";
pub(crate) const LEFTOVER_PROPERTY: Property = text(
    LEFTOVER,
    "what remains after its processes are killed: none, harmless (a second copy does no harm), service (such as a container) or exclusive (such as a mounted disk)",
);

impl ResourceSettings<'_> {
    pub fn leftover(&self) -> Leftover {
        match implementation(self.type_name).map(|known| known.safeguards.stop_proof.leftover) {
            None => Leftover::Nothing,
            Some(LeftoverRule::Always(leftover)) => leftover,
            Some(LeftoverRule::Depends(rule)) => rule(self),
        }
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
        let word = Some(self.text(LEFTOVER)).filter(|word| !word.is_empty())?;
        Some(Leftover::parse(word).unwrap_or(Leftover::Exclusive))
    }
}

impl Leftover {
    /// Parses a value of [`LEFTOVER`].
    pub fn parse(word: &str) -> Option<Leftover> {
        let words = [
            ("none", Leftover::Nothing),
            ("harmless", Leftover::Harmless),
            ("service", Leftover::Service),
            ("exclusive", Leftover::Exclusive),
        ];
        words.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(word.trim())).map(|(_, leftover)| leftover)
    }

    /// Returns the timeout for `terminate` when a node releases its resources, or 0 if it should not be called. It is
    /// always called for a leftover that may harm others, regardless of the private property TerminateTimeout.
    pub fn terminate_limit_ms(self, terminate_timeout: Option<&Value>, deadlock_timeout_ms: u32) -> u32 {
        let limit_ms = terminate_limit_ms(terminate_timeout, deadlock_timeout_ms);
        match self {
            Leftover::Nothing => 0,
            Leftover::Harmless | Leftover::Service => limit_ms,
            Leftover::Fenced | Leftover::Exclusive if limit_ms == 0 => TERMINATE_TIMEOUT_MS,
            Leftover::Fenced | Leftover::Exclusive => limit_ms,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Leftover::{Exclusive, Fenced, Nothing, Service};

    /// The value `0` is passed as a number.
    #[track_caller]
    fn check(type_name: &str, set: &[(&str, &str)], expected: Leftover) {
        let value = |text: &str| if text == "0" { Value::Dword(0) } else { Value::Sz(text.into()) };
        let set: Vec<(&str, Value)> = set.iter().map(|(name, text)| (*name, value(text))).collect();
        let property = |name: &str| set.iter().find(|(known, _)| *known == name).map(|(_, value)| value);
        let found = ResourceSettings { type_name, property: &property }.leftover();
        assert_eq!(found, expected, "{type_name} {set:?}");
    }

    #[test]
    fn leftovers_of_built_in_types() {
        check("Generic Application", &[], Nothing);
        check("Generic Script", &[], Service);
        check("File Share", &[], Nothing);
        check("File Share", &[("Protocol", "nfs")], Fenced);
        check("Physical Disk", &[], Fenced);
        check("Physical Disk", &[("UseReservations", "0")], Exclusive);
        check("DRBD", &[], Exclusive);
        check("Virtual Machine", &[("Image", "/dev/vg/mail")], Nothing);
        check("Virtual Machine", &[("Image", "/dev/vg/mail"), ("UseReservations", "0")], Exclusive);
        check("Fax", &[], Nothing);
    }

    #[test]
    fn file_system_is_exclusive_unless_known_to_be_shared() {
        let agent = "ocf:heartbeat:Filesystem";
        check(agent, &[], Exclusive);
        check(agent, &[("fstype", "xfs")], Exclusive);
        check(agent, &[("fstype", "beegfs")], Exclusive);
        check(agent, &[("fstype", "nfs4")], Service);
        check(agent, &[("fstype", "lustre"), ("device", "/dev/sdb")], Exclusive);
        check(agent, &[("fstype", "lustre"), ("device", "10.0.0.5@tcp:/data")], Service);
    }

    #[test]
    fn leftovers_of_agents() {
        check("ocf:heartbeat:pgsql", &[], Service);
        check("ocf:heartbeat:exportfs", &[], Exclusive);
        check("ocf:heartbeat:ZFS", &[], Exclusive);
        for name in ["ocf:lustre:Lustre", "ocf:heartbeat:aws-vpc-move-ip", "ocf:mine:Filesystem"] {
            check(name, &[], Exclusive);
        }
    }

    #[test]
    fn declared_leftover_overrides_default() {
        for type_name in ["Generic Script", "ocf:mine:keeper"] {
            check(type_name, &[(LEFTOVER, "None")], Nothing);
            check(type_name, &[(LEFTOVER, "exclusive")], Exclusive);
            check(type_name, &[(LEFTOVER, "non")], Exclusive);
        }
        check("ocf:heartbeat:Filesystem", &[("fstype", "beegfs"), (LEFTOVER, "service")], Service);
        check("DRBD", &[(LEFTOVER, "none")], Exclusive);
        check("Generic Service", &[(LEFTOVER, "service")], Service);
        check("Generic Service", &[("UnitType", "oneshot")], Service);
        check("Generic Service", &[("UnitType", "oneshot"), (LEFTOVER, "harmless")], Leftover::Harmless);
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

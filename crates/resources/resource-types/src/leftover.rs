//! What a resource may leave on its node when every process that its resource host has started there has ended. The host goes by it when it lets go,
//! and the cluster when the node has fallen silent. Each type declares it ([`LeftoverRule`]); docs/resource-types.md has the table.

use crate::built_in::implementation;
use model::property::Property;
use model::property::row::text;
use model::release::{TERMINATE_TIMEOUT_MS, terminate_limit_ms};
use model::{Value, Version};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Leftover {
    Nothing,
    /// What does no harm to the next owner: an export, to which clients find no way without the group's address; a disk, from which the next owner
    /// keeps this node. `terminate` ends it, and no other node waits for that.
    Fenced,
    /// What others run for it, as after `systemctl start`: only `terminate` ends it, and other nodes wait as long as that may take.
    Service,
    /// What the kernel holds and only one node may have, such as a mounted file system. Other nodes wait until `terminate` has ended it or the
    /// machine is off, however long that takes.
    Exclusive,
}

/// How a type finds the leftover of one of its resources.
#[derive(Clone, Copy, Debug)]
pub enum LeftoverRule {
    Always(Leftover),
    /// `apply` uses the answer, so it must not change within a functional level.
    Depends(fn(&ResourceSettings<'_>) -> Leftover),
}

/// What the leftover of a resource may depend on.
pub struct ResourceSettings<'a> {
    pub type_name: &'a str,
    /// Of the cluster.
    pub level: u32,
    /// A private property by its name.
    pub property: &'a dyn Fn(&str) -> Option<&'a Value>,
}

/// The private property by which an administrator declares the leftover of a script or an agent.
pub const LEFTOVER: &str = "Leftover";
pub(crate) const LEFTOVER_PROPERTY: Property = text(
    LEFTOVER,
    "what it leaves when its processes are killed: none, service (such as a container) or exclusive (such as a mounted disk)",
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

    /// Empty when it is not set.
    pub(crate) fn text(&self, name: &str) -> &str {
        match (self.property)(name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => text.trim(),
            _ => "",
        }
    }

    pub(crate) fn is_off(&self, switch: &str) -> bool {
        (self.property)(switch) == Some(&Value::Dword(0))
    }

    /// What [`LEFTOVER`] says. A mistyped word counts as the strictest one.
    pub(crate) fn declared(&self) -> Option<Leftover> {
        let word = Some(self.text(LEFTOVER)).filter(|word| !word.is_empty() && self.has_level(Version::THIRD))?;
        Some(Leftover::parse(word).unwrap_or(Leftover::Exclusive))
    }
}

impl Leftover {
    /// A value of [`LEFTOVER`].
    pub fn parse(word: &str) -> Option<Leftover> {
        let words = [("none", Leftover::Nothing), ("service", Leftover::Service), ("exclusive", Leftover::Exclusive)];
        words.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(word.trim())).map(|(_, leftover)| leftover)
    }

    /// How long `terminate` may take when a node lets go; 0 when it is not to be called. It is always called for
    /// what may harm others, whatever the private property TerminateTimeout says.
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

    /// At levels 2 and 3. A value of `0` is a number.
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

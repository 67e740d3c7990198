//! The static description of a built-in resource type: its name, its properties and everything else that the cluster
//! needs to know about it.

use crate::declarations::{Data, Safeguards};
use crate::leftover::{Leftover, LeftoverRule};
use crate::ocf::{self, AgentName};
use model::fold;
use model::property::Property;

/// CLUSTER_RESOURCE_CLASS.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ResourceClass {
    Unknown,
    Storage,
    Network,
}

impl ResourceClass {
    /// Returns the numeric value that the WSFC API uses.
    pub fn number(self) -> u32 {
        match self {
            ResourceClass::Unknown => 0,
            ResourceClass::Storage => 1,
            ResourceClass::Network => 2,
        }
    }
}

/// CLUS_CHAR_QUORUM: a resource of the type can be the witness.
pub const CAN_BE_QUORUM: u32 = 1;

/// One built-in resource type.
#[derive(Clone, Copy, Debug)]
pub struct BuiltInType {
    pub name: &'static str,
    /// The DllName property, which selects the code that a resource host runs for this type.
    pub implementation: &'static str,
    /// The private properties of its resources, sorted by name.
    pub private: &'static [Property],
    /// Private properties that the implementation reads but the cluster does not know: they are neither validated nor
    /// listed until they are set.
    pub optional: &'static [Property],
    pub class: ResourceClass,
    pub subclass: u32,
    /// CLUS_CHAR_* bits.
    pub characteristics: u32,
    /// The class of provider that the type needs to be of use. It is reported to programs, and not enforced.
    pub required_class: Option<ResourceClass>,
    pub looks_alive_poll_interval_ms: u32,
    pub is_alive_poll_interval_ms: u32,
    /// Private properties that can be changed while the resource is online.
    pub reconfigurable: &'static [&'static str],
    /// Control codes that an online resource executes.
    pub controls: &'static [u32],
    /// There is no default, because a wrong one would let a resource run twice, lose data or show a secret.
    pub safeguards: Safeguards,
    /// The type supports live migration.
    pub migrates: bool,
    /// Resources of the type may run on several nodes at once, as copies.
    pub can_be_copied: bool,
}

impl BuiltInType {
    /// Returns whether the resource host executes this control code for a running resource of the type.
    pub fn has_control(&self, code: u32) -> bool {
        code == model::release::CONFIRM_STOPPED || self.controls.contains(&code)
    }

    /// Returns a description with the defaults that suit most types.
    pub(crate) const fn new(name: &'static str, implementation: &'static str, safeguards: Safeguards) -> BuiltInType {
        BuiltInType {
            name,
            implementation,
            private: &[],
            optional: &[],
            class: ResourceClass::Unknown,
            subclass: 0,
            characteristics: 0,
            required_class: None,
            looks_alive_poll_interval_ms: 5000,
            is_alive_poll_interval_ms: 60_000,
            reconfigurable: &[],
            controls: &[],
            safeguards,
            migrates: false,
            can_be_copied: false,
        }
    }

    /// Returns true if the type may start something that the resource host cannot kill, as with `systemctl start`, and
    /// that only its `terminate` stops.
    pub fn may_outlive_host(&self) -> bool {
        !matches!(self.safeguards.stop_proof.leftover, LeftoverRule::Always(Leftover::Nothing))
    }

    /// Returns all private properties that have an effect, including the optional ones.
    pub fn properties(&self) -> impl Iterator<Item = &'static Property> + use<> {
        self.private.iter().chain(self.optional)
    }
}

/// Looks up a built-in type by name, ignoring case.
pub fn find(name: &str) -> Option<&'static BuiltInType> {
    // Fast path for the usual exact spelling: decisions about thousands of resources call this.
    let exact = crate::BUILT_IN_TYPES.iter().find(|known| known.name == name);
    exact.or_else(|| crate::BUILT_IN_TYPES.iter().find(|known| fold::equals(known.name, name)))
}

/// Returns the type that a resource host runs for this type name: a built-in type, or the OCF type for an agent
/// (`ocf:heartbeat:pgsql`).
pub fn implementation(type_name: &str) -> Option<&'static BuiltInType> {
    if AgentName::is_agent_type(type_name) { Some(&ocf::TYPE) } else { find(type_name) }
}

/// Returns where the resources of a type have their data. The name is spelled as the cluster has registered it.
pub fn data(type_name: &str) -> Data {
    let known = crate::BUILT_IN_TYPES.iter().find(|known| known.name == type_name);
    known.map_or(Data::Unknown("the type is not built in"), |known| known.safeguards.data)
}

/// Returns the private properties of a built-in type, or none for any other type.
pub fn private_properties(type_name: &str) -> &'static [Property] {
    find(type_name).map_or(&[], |known| known.private)
}

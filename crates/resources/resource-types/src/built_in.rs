//! What a built-in resource type is: its name, its properties, and what the cluster has to know of it.

use crate::ResourceType;
use crate::leftover::{Leftover, LeftoverRule};
use crate::ocf::{self, AgentName};
use model::Version;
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
    /// The number of WSFC's interface.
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
    /// The DllName property: what a resource host runs for resources of this type.
    pub implementation: &'static str,
    /// A new instance of it.
    pub create: fn() -> Box<dyn ResourceType>,
    /// The functional level since which clusters have it.
    pub level: u16,
    /// The private properties of its resources, in the order of their names.
    pub private: &'static [Property],
    /// Private properties that its implementation looks for and the cluster does not know: nothing is checked or listed before it is set.
    pub optional: &'static [Property],
    pub class: ResourceClass,
    pub subclass: u32,
    /// CLUS_CHAR_* bits.
    pub characteristics: u32,
    /// The class of provider that the type asks for; see [`BuiltInType::needed_provider`].
    pub required_class: Option<ResourceClass>,
    pub looks_alive_poll_interval_ms: u32,
    pub is_alive_poll_interval_ms: u32,
    /// It comes online without the provider that it asks for too, and then only holds its name.
    pub name_only: bool,
    /// Private properties that an online resource takes at once.
    pub reconfigurable: &'static [&'static str],
    /// Control codes that an online resource carries out.
    pub controls: &'static [u32],
    /// What its resources may leave on a node whose processes are gone. It has no default: a wrong one would run something twice.
    pub leftover: LeftoverRule,
    /// It can go to another node while it runs ([`ResourceType::receive`]).
    pub migrates: bool,
}

impl BuiltInType {
    /// What holds of most.
    pub(crate) const fn new(
        name: &'static str,
        implementation: &'static str,
        leftover: LeftoverRule,
        create: fn() -> Box<dyn ResourceType>,
    ) -> BuiltInType {
        BuiltInType {
            name,
            implementation,
            create,
            level: Version::FIRST.level,
            private: &[],
            optional: &[],
            class: ResourceClass::Unknown,
            subclass: 0,
            characteristics: 0,
            required_class: None,
            looks_alive_poll_interval_ms: 5000,
            is_alive_poll_interval_ms: 60_000,
            name_only: false,
            reconfigurable: &[],
            controls: &[],
            leftover,
            migrates: false,
        }
    }

    /// What it starts may run where the resource host cannot end it, as by `systemctl start`: only its `terminate` does.
    pub fn may_outlive_host(&self) -> bool {
        !matches!(self.leftover, LeftoverRule::Always(Leftover::Nothing))
    }

    /// Every private property that has an effect.
    pub fn properties(&self) -> impl Iterator<Item = &'static Property> + use<> {
        self.private.iter().chain(self.optional)
    }

    /// The class of which a resource must have a provider before it comes online. A type that only holds its name needs
    /// none: `Cluster Name` is made with the cluster, before the cluster has an address.
    pub fn needed_provider(&self) -> Option<ResourceClass> {
        if self.name_only { None } else { self.required_class }
    }
}

/// A built-in type by its name, in any case.
pub fn find(name: &str) -> Option<&'static BuiltInType> {
    // As it is written nearly always; decisions about thousands of resources ask.
    let exact = crate::BUILT_IN_TYPES.iter().find(|known| known.name == name);
    exact.or_else(|| crate::BUILT_IN_TYPES.iter().find(|known| fold::equals(known.name, name)))
}

/// What a resource host runs for resources of a type: the built-in type, or that of an agent (`ocf:heartbeat:pgsql`).
pub fn implementation(type_name: &str) -> Option<&'static BuiltInType> {
    if AgentName::is_agent_type(type_name) { Some(&ocf::TYPE) } else { find(type_name) }
}

/// The private properties of a resource type known to this version; none of any other type.
pub fn private_properties(type_name: &str) -> &'static [Property] {
    find(type_name).map_or(&[], |known| known.private)
}

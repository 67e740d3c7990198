//! The kinds of object.

/// The kind of a cluster object. The numbers are those in control codes, and are also used in snapshots and the API.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ObjectKind {
    Resource = 1,
    ResourceType = 2,
    Group = 3,
    Node = 4,
    Network = 5,
    NetworkInterface = 6,
    Cluster = 7,
    GroupSet = 8,
    AffinityRule = 9,
    /// Fault domains have no control codes, so this is the number that their notifications use.
    FaultDomain = 17,
}

impl ObjectKind {
    /// All kinds, in the order of the manual.
    pub const ALL: [ObjectKind; 10] = [
        ObjectKind::Cluster,
        ObjectKind::Node,
        ObjectKind::Group,
        ObjectKind::Resource,
        ObjectKind::ResourceType,
        ObjectKind::Network,
        ObjectKind::NetworkInterface,
        ObjectKind::GroupSet,
        ObjectKind::AffinityRule,
        ObjectKind::FaultDomain,
    ];

    pub fn from_number(number: u32) -> Option<ObjectKind> {
        ObjectKind::ALL.into_iter().find(|kind| *kind as u32 == number)
    }

    /// Returns the lower-case name for use in messages.
    pub fn name(self) -> &'static str {
        match self {
            ObjectKind::Cluster => "cluster",
            ObjectKind::Node => "node",
            ObjectKind::Group => "group",
            ObjectKind::Resource => "resource",
            ObjectKind::ResourceType => "resource type",
            ObjectKind::Network => "network",
            ObjectKind::NetworkInterface => "network interface",
            ObjectKind::GroupSet => "group set",
            ObjectKind::AffinityRule => "affinity rule",
            ObjectKind::FaultDomain => "fault domain",
        }
    }
}

//! The resource partition of a domain, which is the cgroup below which libvirt puts its processes.

use model::{Attempt, Incarnation, ResourceId};

pub(crate) const PREFIX: &str = "/quorate_";

/// A partition that belongs to one attempt of one resource in one incarnation of a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Partition(String);

impl Partition {
    pub fn new(resource: ResourceId, incarnation: Incarnation, attempt: Attempt) -> Partition {
        // In the name of a slice, a hyphen would start a child slice.
        let resource = resource.to_string().replace('-', "");
        Partition(format!("{PREFIX}{incarnation}_{resource}_{}", attempt.0))
    }

    /// Returns `None` for a partition that the cluster has not named.
    pub(crate) fn parse(name: &str) -> Option<Partition> {
        name.starts_with(PREFIX).then(|| Partition(name.to_owned()))
    }

    pub fn name(&self) -> &str {
        &self.0
    }

    pub fn belongs_to(&self, resource: ResourceId) -> bool {
        self.0.split('_').nth(2) == Some(&resource.to_string().replace('-', ""))
    }

    /// Returns the cgroup that libvirt uses without systemd-machined. libvirt does not create it.
    pub fn plain_cgroup(&self) -> String {
        format!("{}.partition", self.0)
    }

    /// Returns the cgroup that systemd creates when libvirt registers the domain with systemd-machined.
    pub fn slice(&self) -> String {
        format!("{}.slice", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;

    #[test]
    fn partition_is_recognized_by_its_resource() {
        let (own, other) = (ResourceId(Guid([1; 16])), ResourceId(Guid([2; 16])));
        let partition = Partition::parse(Partition::new(own, Incarnation(7), Attempt(3)).name()).unwrap();
        assert!(partition.belongs_to(own) && !partition.belongs_to(other));
        assert!(!partition.name().contains(['-', '.']), "libvirt and systemd would change it");
        assert_eq!(Partition::parse("/machine"), None);
    }
}

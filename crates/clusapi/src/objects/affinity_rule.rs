//! Affinity rule functions. Rules are addressed by name and have no handles.

use crate::boundary::INVALID;
use crate::ffi::{handle, marshal};
use crate::session::{Cluster, Group, map_deleted};
use crate::sys::*;
use model::AffinityType;

exported! {
    /// Creates a disabled rule without groups.
    fn ClusterCreateAffinityRule(
        hcluster: HCLUSTER,
        rulename: PCWSTR,
        ruletype: CLUS_AFFINITY_RULE_TYPE,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(rulename)?;
        let kind = AffinityType::from_number(ruletype.cast_unsigned());
        let kind = kind.ok_or(INVALID)?;
        cluster.change(async |client| client.create_affinity_rule(&name, kind, &[], false).await)
    }

    /// Deletes a rule. Its groups are not changed.
    fn ClusterRemoveAffinityRule(hcluster: HCLUSTER, rulename: PCWSTR) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(rulename)?;
        cluster.change(async |client| client.delete_affinity_rule(&name).await)
    }

    fn ClusterAddGroupToAffinityRule(hcluster: HCLUSTER, rulename: PCWSTR, hgroup: HGROUP) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let group = cluster.id_of::<Group>(hgroup)?;
        let name = marshal::read_str(rulename)?;
        cluster.change(async |client| client.add_group_to_affinity_rule(&name, &group).await).map_err(map_deleted)
    }

    fn ClusterRemoveGroupFromAffinityRule(hcluster: HCLUSTER, rulename: PCWSTR, hgroup: HGROUP) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let group = cluster.id_of::<Group>(hgroup)?;
        let name = marshal::read_str(rulename)?;
        cluster.change(async |client| client.remove_group_from_affinity_rule(&name, &group).await)
    }
}

//! Group dependencies: a group can start after other groups and after one group set.

use crate::boundary::Win32Result;
use crate::ffi::{handle, marshal};
use crate::session::{Group, GroupSet, object_and_id};
use crate::sys::*;
use client::GroupDependency;

exported! {
    /// Makes the first group start after the second.
    fn AddClusterGroupDependency | AddClusterGroupDependencyEx(hdependentgroup: HGROUP, hprovidergroup: HGROUP) -> code u32 {
        let (group, provider) = object_and_id::<Group, Group>(hdependentgroup, hprovidergroup)?;
        change(&group, GroupDependency::Add { provider })
    }

    fn RemoveClusterGroupDependency | RemoveClusterGroupDependencyEx(hgroup: HGROUP, hdependson: HGROUP) -> code u32 {
        let (group, provider) = object_and_id::<Group, Group>(hgroup, hdependson)?;
        change(&group, GroupDependency::Remove { provider })
    }

    /// Replaces the group's dependencies on groups with an expression such as `[name] and [id]`. An empty one clears
    /// them.
    fn SetGroupDependencyExpression | SetGroupDependencyExpressionEx(
        hgroup: HGROUP,
        lpszdependencyexpression: PCWSTR,
    ) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let expression = marshal::read_opt_str(lpszdependencyexpression)?.unwrap_or_default();
        change(&group, GroupDependency::Set { expression })
    }

    /// Makes the group start after a group set. A group can depend on at most one set.
    fn AddClusterGroupToGroupSetDependency | AddClusterGroupToGroupSetDependencyEx(
        hdependentgroup: HGROUP,
        hprovidergroupset: HGROUPSET,
    ) -> code u32 {
        let (group, set) = object_and_id::<Group, GroupSet>(hdependentgroup, hprovidergroupset)?;
        change(&group, GroupDependency::AddSet { set })
    }

    fn RemoveClusterGroupToGroupSetDependency | RemoveClusterGroupToGroupSetDependencyEx(
        hgroup: HGROUP,
        hdependson: HGROUPSET,
    ) -> code u32 {
        let (group, set) = object_and_id::<Group, GroupSet>(hgroup, hdependson)?;
        change(&group, GroupDependency::RemoveSet { set })
    }
}

fn change(group: &Group, change: GroupDependency) -> Win32Result<()> {
    group.change(async |client, id| client.change_group_dependency(&id, change).await)
}

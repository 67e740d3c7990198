//! What a group starts after: other groups, and one group set.

use crate::boundary::Win32Result;
use crate::ffi::{handle, marshal};
use crate::session::{Group, GroupSet, ObjectHandle};
use crate::sys::*;
use client::GroupDependency;
use std::sync::Arc;

exported! {
    /// The first starts after the second.
    fn AddClusterGroupDependency | AddClusterGroupDependencyEx(hdependentgroup: HGROUP, hprovidergroup: HGROUP) -> code u32 {
        let (group, provider) = group_and_provider::<Group>(hdependentgroup, hprovidergroup)?;
        change(&group, GroupDependency::Add { provider })
    }

    fn RemoveClusterGroupDependency | RemoveClusterGroupDependencyEx(hgroup: HGROUP, hdependson: HGROUP) -> code u32 {
        let (group, provider) = group_and_provider::<Group>(hgroup, hdependson)?;
        change(&group, GroupDependency::Remove { provider })
    }

    /// Replaces the groups: `[name] and [id]`; empty for none.
    fn SetGroupDependencyExpression | SetGroupDependencyExpressionEx(
        hgroup: HGROUP,
        lpszdependencyexpression: PCWSTR,
    ) -> code u32 {
        let group = handle::get::<Group>(hgroup)?;
        let expression = marshal::read_opt_str(lpszdependencyexpression)?.unwrap_or_default();
        change(&group, GroupDependency::Set { expression })
    }

    /// A group starts after one set at most.
    fn AddClusterGroupToGroupSetDependency | AddClusterGroupToGroupSetDependencyEx(
        hdependentgroup: HGROUP,
        hprovidergroupset: HGROUPSET,
    ) -> code u32 {
        let (group, set) = group_and_provider::<GroupSet>(hdependentgroup, hprovidergroupset)?;
        change(&group, GroupDependency::AddSet { set })
    }

    fn RemoveClusterGroupToGroupSetDependency | RemoveClusterGroupToGroupSetDependencyEx(
        hgroup: HGROUP,
        hdependson: HGROUPSET,
    ) -> code u32 {
        let (group, set) = group_and_provider::<GroupSet>(hgroup, hdependson)?;
        change(&group, GroupDependency::RemoveSet { set })
    }
}

/// A group, and the id of what it is to start after, of the same connection.
fn group_and_provider<Provider: ObjectHandle>(group: HGROUP, provider: isize) -> Win32Result<(Arc<Group>, String)> {
    let group = handle::get::<Group>(group)?;
    let provider = handle::get::<Provider>(provider)?;
    provider.opened().cluster.check_same_connection(&group.cluster)?;
    Ok((group, provider.opened().id.clone()))
}

fn change(group: &Group, change: GroupDependency) -> Win32Result<()> {
    group.change(async |client, id| client.change_group_dependency(&id, change).await)
}

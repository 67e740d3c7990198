//! Group set functions: membership, dependencies and enumeration.

use crate::boundary::{INVALID, check_parameter};
use crate::ffi::{handle, marshal};
use crate::objects::enumeration::{self, Enumeration, items};
use crate::session::access::Access;
use crate::session::{Cluster, Group, GroupSet, close, object_and_id, open_named};
use crate::sys::*;
use client::{Domains, ItemsQuery, ObjectKind};
use model::{Refusal, Win32Code};

/// GetClusterFromGroupSet, which the SDK declares and the metadata does not.
#[unsafe(no_mangle)]
pub extern "system" fn quorate_GetClusterFromGroupSet(hgroupset: HGROUPSET) -> HCLUSTER {
    crate::boundary::handle(|| crate::session::cluster_of::<GroupSet>(hgroupset))
}

exported! {
    /// Creates an empty group set.
    fn CreateClusterGroupSet(hcluster: HCLUSTER, groupsetname: PCWSTR) -> handle HGROUPSET {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(groupsetname)?;
        let id = cluster.change(async |client| client.create_group_set(&name).await)?;
        Ok(cluster.new_handle::<GroupSet>(Access::All, id.to_string()))
    }

    /// Creates an empty set whose groups are assigned fault and update domains.
    fn CreateClusterAvailabilitySet(
        hcluster: HCLUSTER,
        lpavailabilitysetname: PCWSTR,
        pavailabilitysetconfig: *const CLUSTER_AVAILABILITY_SET_CONFIG,
    ) -> handle HGROUPSET {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpavailabilitysetname)?;
        let config = match pavailabilitysetconfig.as_ref() {
            Some(config) if config.dwVersion == CLUSTER_AVAILABILITY_SET_CONFIG_V1 => *config,
            _ => return Err(INVALID),
        };
        let domains = Domains { fault: config.dwFaultDomains, update: config.dwUpdateDomains };
        let spare = config.bReserveSpareNode != 0;
        let id = cluster.change(async |client| client.create_availability_set(&name, domains, spare).await)?;
        Ok(cluster.new_handle::<GroupSet>(Access::All, id.to_string()))
    }

    /// Opens a group set by name or id.
    fn OpenClusterGroupSet(hcluster: HCLUSTER, lpszgroupsetname: PCWSTR) -> handle HGROUPSET {
        open_named::<GroupSet>(hcluster, lpszgroupsetname, Access::FULL, std::ptr::null_mut())
    }

    fn CloseClusterGroupSet(hgroupset: HGROUPSET) -> boolean BOOL {
        close::<GroupSet>(hgroupset)
    }

    /// Deletes the set, but not its groups. The handle must still be closed.
    fn DeleteClusterGroupSet | DeleteClusterGroupSetEx(hgroupset: HGROUPSET) -> code u32 {
        let set = handle::get::<GroupSet>(hgroupset)?;
        set.change(async |client, id| client.delete_group_set(&id).await)
    }

    /// Adds a group, which can belong to at most one set. An availability set assigns it domains.
    fn ClusterAddGroupToGroupSet(hgroupset: HGROUPSET, hgroup: HGROUP) -> code u32 {
        let (set, group) = object_and_id::<GroupSet, Group>(hgroupset, hgroup)?;
        set.change(async |client, id| client.add_to_group_set(&id, &group).await)
    }

    /// Like [`ClusterAddGroupToGroupSet`], with explicit zero-based domains of an availability set.
    fn ClusterAddGroupToGroupSetWithDomains | ClusterAddGroupToGroupSetWithDomainsEx(
        hgroupset: HGROUPSET,
        hgroup: HGROUP,
        faultdomain: u32,
        updatedomain: u32,
    ) -> code u32 {
        let (set, group) = object_and_id::<GroupSet, Group>(hgroupset, hgroup)?;
        let domains = Domains { fault: faultdomain, update: updatedomain };
        set.change(async |client, id| client.add_to_group_set_in(&id, &group, domains).await)
    }

    /// Removes the group from its set.
    fn ClusterRemoveGroupFromGroupSet | ClusterRemoveGroupFromGroupSetEx(hgroup: HGROUP) -> code u32 {
        handle::get::<Group>(hgroup)?.change(async |client, id| {
            let set = client.group(&id).await?.group_set;
            if set.is_empty() {
                return Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, "The group is in no group set"));
            }
            client.remove_from_group_set(&set, &id).await
        })
    }

    /// Makes the groups of the first set start after those of the second.
    fn AddClusterGroupSetDependency | AddClusterGroupSetDependencyEx(
        hdependentgroupset: HGROUPSET,
        hprovidergroupset: HGROUPSET,
    ) -> code u32 {
        let (set, provider) = object_and_id::<GroupSet, GroupSet>(hdependentgroupset, hprovidergroupset)?;
        set.change(async |client, id| client.add_group_set_dependency(&id, &provider).await)
    }

    fn RemoveClusterGroupSetDependency | RemoveClusterGroupSetDependencyEx(
        hgroupset: HGROUPSET,
        hdependson: HGROUPSET,
    ) -> code u32 {
        let (set, provider) = object_and_id::<GroupSet, GroupSet>(hgroupset, hdependson)?;
        set.change(async |client, id| client.remove_group_set_dependency(&id, &provider).await)
    }

    /// Replaces all dependencies with an expression such as `[name] and [id]`. An empty one clears them.
    fn SetClusterGroupSetDependencyExpression | SetClusterGroupSetDependencyExpressionEx(
        hgroupset: HGROUPSET,
        lpszdependencyexpression: PCWSTR,
    ) -> code u32 {
        let set = handle::get::<GroupSet>(hgroupset)?;
        let expression = marshal::read_opt_str(lpszdependencyexpression)?.unwrap_or_default();
        set.change(async |client, id| client.set_group_set_dependencies(&id, &expression).await)
    }

    /// Adds a dependency on a set in another cluster. That cluster must be reachable and have the set.
    fn AddCrossClusterGroupSetDependency(
        hdependentgroupset: HGROUPSET,
        lpremoteclustername: PCWSTR,
        lpremotegroupsetname: PCWSTR,
    ) -> code u32 {
        let set = handle::get::<GroupSet>(hdependentgroupset)?;
        let (cluster, name) = (marshal::read_str(lpremoteclustername)?, marshal::read_str(lpremotegroupsetname)?);
        check_parameter(!cluster.is_empty() && !name.is_empty())?;
        let remote = Cluster::connect(Some(&cluster), Access::Read)?;
        let provider = remote.query(async |client| client.group_set(&name).await)?.name;
        set.change(async |client, id| client.add_remote_dependency(&id, &cluster, &provider).await)
    }

    /// Removes a dependency without contacting the other cluster, which may no longer exist.
    fn RemoveCrossClusterGroupSetDependency(
        hdependentgroupset: HGROUPSET,
        lpremoteclustername: PCWSTR,
        lpremotegroupsetname: PCWSTR,
    ) -> code u32 {
        let set = handle::get::<GroupSet>(hdependentgroupset)?;
        let (cluster, provider) = (marshal::read_str(lpremoteclustername)?, marshal::read_str(lpremotegroupsetname)?);
        set.change(async |client, id| client.remove_remote_dependency(&id, &cluster, &provider).await)
    }

    /// Enumerates all group sets. The items have no type.
    fn ClusterGroupSetOpenEnum(hcluster: HCLUSTER) -> handle HGROUPSETENUM {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let query = ItemsQuery { kinds: vec![ObjectKind::GroupSet], ..ItemsQuery::default() };
        let sets = cluster.query(async |client| client.items(&query).await)?.items;
        Ok(enumeration::insert::<GroupSet>(items(0, sets.into_iter().map(|set| set.name))))
    }

    fn ClusterGroupSetGetEnumCount(hgroupsetenum: HGROUPSETENUM) -> count u32 {
        enumeration::count::<GroupSet>(hgroupsetenum)
    }

    fn ClusterGroupSetEnum(hgroupsetenum: HGROUPSETENUM, dwindex: u32, lpszname: PWSTR, lpcchname: *mut u32) -> code u32 {
        enumeration::write_item::<GroupSet>(hgroupsetenum, dwindex, std::ptr::null_mut(), lpszname, lpcchname)
    }

    fn ClusterGroupSetCloseEnum(hgroupsetenum: HGROUPSETENUM) -> code u32 {
        close::<Enumeration<GroupSet>>(hgroupsetenum).map(|_| ())
    }
}

//! The cluster's core objects: its group, its name and address resources, and the witness.

use crate::boundary::Win32Result;
use crate::ffi::{handle, marshal};
use crate::resutils::dependency_search::{ResourceClass, find_provider};
use crate::session::access::Access;
use crate::session::{Cluster, Group, ObjectHandle, Opened, Resource};
use crate::sys::*;
use client::GroupView;
use model::{Win32Code, fold};
use resource_schema::NETWORK_NAME;

exported! {
    /// Opens the cluster's name resource, its first address resource and the witness. A resource that does not exist
    /// yields a null handle. Each output pointer may be null.
    fn ResUtilGetCoreClusterResources(
        hcluster: HCLUSTER,
        phclusternameresource: *mut HRESOURCE,
        phclusteripaddressresource: *mut HRESOURCE,
        phclusterquorumresource: *mut HRESOURCE,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let access = cluster.grant(Access::FULL)?;
        let core = CoreResources::find(&cluster, !phclusteripaddressresource.is_null())?;
        let outputs = [
            (core.name, phclusternameresource),
            (core.address, phclusteripaddressresource),
            (core.witness, phclusterquorumresource),
        ];
        outputs.into_iter().for_each(|(id, out)| put_handle(&cluster, access, id, out));
        Ok(())
    }

    /// Like [`ResUtilGetCoreClusterResources`] without the address, and with the desired access.
    fn ResUtilGetCoreClusterResourcesEx(
        hclusterin: HCLUSTER,
        phclusternameresourceout: *mut HRESOURCE,
        phclusterquorumresourceout: *mut HRESOURCE,
        dwdesiredaccess: u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hclusterin)?;
        let access = cluster.grant(dwdesiredaccess)?;
        let core = CoreResources::find(&cluster, false)?;
        put_handle(&cluster, access, core.name, phclusternameresourceout);
        put_handle(&cluster, access, core.witness, phclusterquorumresourceout);
        Ok(())
    }

    /// Opens the group that contains the cluster's name and address.
    fn ResUtilGetCoreGroup(hcluster: HCLUSTER) -> handle HGROUP {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let access = cluster.grant(Access::FULL)?;
        Ok(cluster.new_handle::<Group>(access, core_group(&cluster)?.id))
    }
}

fn core_group(cluster: &Cluster) -> Win32Result<GroupView> {
    let groups = cluster.query(async |client| client.groups().await)?;
    let core = groups.into_iter().find(|group| group.group_type == ClusGroupTypeCoreCluster.cast_unsigned());
    core.ok_or(Win32Code::ERROR_GROUP_NOT_FOUND.into())
}

/// Ids of the core resources.
struct CoreResources {
    name: Option<String>,
    address: Option<String>,
    witness: Option<String>,
}

impl CoreResources {
    /// Finds the core resources. The address is looked up only if `with_address` is set.
    fn find(cluster: &Cluster, with_address: bool) -> Win32Result<CoreResources> {
        let witness = cluster.query(async |client| client.cluster().await)?.witness.map(|witness| witness.resource);
        let group = core_group(cluster)?.id;
        let resources = cluster.query(async |client| client.resources_of(&group).await)?;
        let is_name =
            |resource: &client::ResourceView| resource.core && fold::equals(&resource.type_name, NETWORK_NAME);
        let name = resources.into_iter().find(is_name).map(|resource| resource.id);
        let address = match &name {
            Some(name) if with_address => address_of(cluster, name)?,
            _ => None,
        };
        Ok(CoreResources { name, address, witness })
    }
}

/// Returns the first resource of the network class that a network name depends on.
fn address_of(cluster: &Cluster, name: &str) -> Win32Result<Option<String>> {
    let name = Resource::new(Opened { cluster: cluster.clone(), access: Access::Read, id: name.to_owned() });
    let network = ResourceClass { class: CLUS_RESCLASS_NETWORK.cast_unsigned(), subclass: 0 };
    Ok(find_provider(&name, false, network.matcher(cluster))?.map(|address| address.id))
}

/// Writes a handle for `id` to `out`, unless `out` is null.
///
/// # Safety
/// `out` is null or valid for writes.
unsafe fn put_handle(cluster: &Cluster, access: Access, id: Option<String>, out: *mut HRESOURCE) {
    if out.is_null() {
        return;
    }
    let handle = id.map_or(0, |id| cluster.new_handle::<Resource>(access, id));
    // SAFETY: as above.
    unsafe { marshal::put(out, handle) };
}

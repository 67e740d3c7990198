//! Resource type functions. Types are addressed by name and have no handles.

use crate::ffi::{handle, marshal};
use crate::session::{Cluster, Resource};
use crate::sys::*;
use model::fold;

exported! {
    /// Registers a resource type. Intervals are in milliseconds, and 0 means the default. Does not check that the
    /// implementing library exists.
    fn CreateClusterResourceType | CreateClusterResourceTypeEx(
        hcluster: HCLUSTER,
        lpszresourcetypename: PCWSTR,
        lpszdisplayname: PCWSTR,
        lpszresourcetypedll: PCWSTR,
        dwlooksalivepollinterval: u32,
        dwisalivepollinterval: u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let (name, dll) = (marshal::read_str(lpszresourcetypename)?, marshal::read_str(lpszresourcetypedll)?);
        let display = marshal::read_opt_str(lpszdisplayname)?.unwrap_or_else(|| name.clone());
        let (looks_alive, is_alive) = (dwlooksalivepollinterval, dwisalivepollinterval);
        cluster.change(async |client| {
            client.create_resource_type(&name, &display, &dll, looks_alive, is_alive).await
        })
    }

    /// Deletes a resource type that has no resources.
    fn DeleteClusterResourceType | DeleteClusterResourceTypeEx(hcluster: HCLUSTER, lpszresourcetypename: PCWSTR) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpszresourcetypename)?;
        cluster.change(async |client| client.delete_resource_type(&name).await)
    }
    /// Returns whether a resource is of the named type.
    fn ResUtilResourceTypesEqual(lpszresourcetypename: PCWSTR, hresource: HRESOURCE) -> boolean BOOL {
        let resource = handle::get::<Resource>(hresource)?;
        let name = marshal::read_str(lpszresourcetypename)?;
        let view = resource.query(async |client, id| { client.resource(&id).await })?;
        Ok(fold::equals(&view.type_name, &name))
    }
}

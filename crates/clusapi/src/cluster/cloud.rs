//! Cloud type of machines, as they report it themselves, and the type of cluster name resource that follows from it.

use crate::boundary::{Win32Result, check_not_null, check_parameter};
use crate::cluster::lifecycle::read_names;
use crate::ffi::{handle, marshal, runtime};
use crate::session::Cluster;
use crate::sys::*;
use client::lifecycle::{CloudType, cloud_types};

exported! {
    /// Returns the cloud type of the nodes: none 0, Azure 1, mixed 128, unknown -1. A node that does not respond counts
    /// as unknown.
    fn DetermineClusterCloudTypeFromCluster(hcluster: HCLUSTER, pcloudtype: *mut CLUSTER_CLOUD_TYPE) -> code u32 {
        let types = cluster_cloud_types(hcluster, pcloudtype)?;
        marshal::put_required(pcloudtype, combined_type(&types))
    }

    /// Like [`DetermineClusterCloudTypeFromCluster`] for a list of machines. One that does not respond yields
    /// ERROR_CLUSTER_NODE_DOWN.
    fn DetermineClusterCloudTypeFromNodelist(
        cnodes: u32,
        ppsznodenames: *const PCWSTR,
        pcloudtype: *mut CLUSTER_CLOUD_TYPE,
    ) -> code u32 {
        let types = machine_cloud_types(cnodes, ppsznodenames, pcloudtype)?;
        marshal::put_required(pcloudtype, combined_type(&types))
    }

    /// Returns distributed network name (2) if all nodes run in Azure, otherwise singleton network name (1).
    fn DetermineCNOResTypeFromCluster(hcluster: HCLUSTER, pcnorestype: *mut CLUSTER_MGMT_POINT_RESTYPE) -> code u32 {
        let types = cluster_cloud_types(hcluster, pcnorestype)?;
        marshal::put_required(pcnorestype, name_resource_type(&types))
    }

    /// Like [`DetermineCNOResTypeFromCluster`], for machines that are not a cluster yet.
    fn DetermineCNOResTypeFromNodelist(
        cnodes: u32,
        ppsznodenames: *const PCWSTR,
        pcnorestype: *mut CLUSTER_MGMT_POINT_RESTYPE,
    ) -> code u32 {
        let types = machine_cloud_types(cnodes, ppsznodenames, pcnorestype)?;
        marshal::put_required(pcnorestype, name_resource_type(&types))
    }

    /// Returns the cloud type of one machine as a DWORD.
    fn GetNodeCloudTypeDW(ppsznodename: PCWSTR, nodecloudtype: *mut u32) -> code u32 {
        let types = machine_cloud_types(1, &raw const ppsznodename, nodecloudtype)?;
        marshal::put_required(nodecloudtype, combined_type(&types).cast_unsigned())
    }
}

fn cluster_cloud_types<T>(cluster: HCLUSTER, out: *mut T) -> Win32Result<Vec<CloudType>> {
    let cluster = handle::get::<Cluster>(cluster)?;
    check_not_null(out)?;
    cluster.query(async |client| client.node_cloud_types().await)
}

unsafe fn machine_cloud_types<T>(count: u32, list: *const PCWSTR, out: *mut T) -> Win32Result<Vec<CloudType>> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let names = unsafe { read_names(count, list) }?;
    check_parameter(!out.is_null() && !names.iter().any(String::is_empty))?;
    Ok(runtime::block_on(cloud_types(&names))?)
}

/// Combines cloud types: mixed if the known ones differ, otherwise unknown if any is unknown.
fn combined_type(types: &[CloudType]) -> CLUSTER_CLOUD_TYPE {
    let known: Vec<CloudType> = types.iter().copied().filter(|one| *one != CloudType::Unknown).collect();
    match known.first() {
        Some(first) if known.iter().any(|one| one != first) => CLUSTER_CLOUD_TYPE_MIXED,
        Some(first) if known.len() == types.len() => *first as i32,
        _ => CLUSTER_CLOUD_TYPE_UNKNOWN,
    }
}

fn name_resource_type(types: &[CloudType]) -> CLUSTER_MGMT_POINT_RESTYPE {
    match combined_type(types) {
        CLUSTER_CLOUD_TYPE_AZURE => CLUSTER_MGMT_POINT_RESTYPE_DNN,
        _ => CLUSTER_MGMT_POINT_RESTYPE_SNN,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cloud_types_combine_to_same_mixed_or_unknown() {
        use CloudType::{Azure, None, Unknown};
        for (types, expected, name) in [
            (&[None, None][..], 0, 1),
            (&[Azure, Azure], 1, 2),
            (&[Azure, None], 128, 1),
            (&[Azure, None, Unknown], 128, 1),
            (&[Azure, Unknown], -1, 1),
            (&[Unknown], -1, 1),
            (&[], -1, 1),
        ] {
            assert_eq!((combined_type(types), name_resource_type(types)), (expected, name), "{types:?}");
        }
    }
}

//! Cluster network functions.

use crate::ffi::{handle, marshal};
use crate::objects::enumeration::{self, Enumeration, check_mask, items};
use crate::session::access::Access;
use crate::session::{Network, close, cluster_of, open_named};
use crate::sys::*;
use client::Reply;

exported! {
    /// Opens a network by name or id.
    fn OpenClusterNetwork(hcluster: HCLUSTER, lpsznetworkname: PCWSTR) -> handle HNETWORK {
        open_named::<Network>(hcluster, lpsznetworkname, Access::FULL, std::ptr::null_mut())
    }

    /// Like [`OpenClusterNetwork`], with the desired access.
    fn OpenClusterNetworkEx(
        hcluster: HCLUSTER,
        lpsznetworkname: PCWSTR,
        dwdesiredaccess: u32,
        lpdwgrantedaccess: *mut u32,
    ) -> handle HNETWORK {
        open_named::<Network>(hcluster, lpsznetworkname, dwdesiredaccess, lpdwgrantedaccess)
    }

    fn CloseClusterNetwork(hnetwork: HNETWORK) -> boolean BOOL {
        close::<Network>(hnetwork)
    }

    fn GetClusterFromNetwork(hnetwork: HNETWORK) -> handle HCLUSTER {
        cluster_of::<Network>(hnetwork)
    }

    /// Returns the id as a string. Queries the cluster, because the network may have been deleted.
    fn GetClusterNetworkId(hnetwork: HNETWORK, lpsznetworkid: PWSTR, lpcchname: *mut u32) -> code u32 {
        let network = handle::get::<Network>(hnetwork)?;
        let view = network.query(async |client, id| { client.network(&id).await })?;
        marshal::write_str(&view.id, lpsznetworkid, lpcchname)
    }

    /// Returns the state: Unavailable 0, Down 1, Partitioned 2, Up 3.
    fn GetClusterNetworkState(hnetwork: HNETWORK) -> state CLUSTER_NETWORK_STATE {
        let network = handle::get::<Network>(hnetwork)?;
        let view = network.query(async |client, id| { client.network(&id).await })?;
        Ok(view.state().number())
    }

    fn SetClusterNetworkName | SetClusterNetworkNameEx(hnetwork: HNETWORK, lpszname: PCWSTR) -> code u32 {
        let network = handle::get::<Network>(hnetwork)?;
        let name = marshal::read_str(lpszname)?;
        network.change(async |client, id| { client.rename_network(&id, &name).await }).map(|()| Reply::Done)
    }

    /// Enumerates the network's interfaces.
    fn ClusterNetworkOpenEnum(hnetwork: HNETWORK, dwtype: u32) -> handle HNETWORKENUM {
        let network = handle::get::<Network>(hnetwork)?;
        check_mask(dwtype, CLUSTER_NETWORK_ENUM_ALL)?;
        let view = network.query(async |client, id| { client.network(&id).await })?;
        Ok(enumeration::insert::<Network>(items(CLUSTER_NETWORK_ENUM_NETINTERFACES, view.interfaces)))
    }

    fn ClusterNetworkGetEnumCount(hnetworkenum: HNETWORKENUM) -> count u32 {
        enumeration::count::<Network>(hnetworkenum)
    }

    fn ClusterNetworkEnum(
        hnetworkenum: HNETWORKENUM,
        dwindex: u32,
        lpdwtype: *mut u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
    ) -> code u32 {
        enumeration::write_item::<Network>(hnetworkenum, dwindex, lpdwtype, lpszname, lpcchname)
    }

    fn ClusterNetworkCloseEnum(hnetworkenum: HNETWORKENUM) -> code u32 {
        close::<Enumeration<Network>>(hnetworkenum).map(|_| ())
    }
}

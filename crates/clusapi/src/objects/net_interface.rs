//! Network interface functions. An interface connects a node to a network.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal};
use crate::objects::enumeration::{self, Enumeration, items};
use crate::session::access::Access;
use crate::session::{Cluster, NetInterface, close, cluster_of, open_named};
use crate::sys::*;
use client::NetworkInterfaceView;
use model::Win32Code;

exported! {
    /// Opens an interface by name or id.
    fn OpenClusterNetInterface(hcluster: HCLUSTER, lpszinterfacename: PCWSTR) -> handle HNETINTERFACE {
        open_named::<NetInterface>(hcluster, lpszinterfacename, Access::FULL, std::ptr::null_mut())
    }

    /// Like [`OpenClusterNetInterface`], with the desired access.
    fn OpenClusterNetInterfaceEx(
        hcluster: HCLUSTER,
        lpszinterfacename: PCWSTR,
        dwdesiredaccess: u32,
        lpdwgrantedaccess: *mut u32,
    ) -> handle HNETINTERFACE {
        open_named::<NetInterface>(hcluster, lpszinterfacename, dwdesiredaccess, lpdwgrantedaccess)
    }

    /// Returns the name of the interface that connects a node to a network, each given by name or id.
    fn GetClusterNetInterface(
        hcluster: HCLUSTER,
        lpsznodename: PCWSTR,
        lpsznetworkname: PCWSTR,
        lpszinterfacename: PWSTR,
        lpcchinterfacename: *mut u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let (node, network) = (marshal::read_str(lpsznodename)?, marshal::read_str(lpsznetworkname)?);
        let found = find_interfaces(&cluster, Some(&node), Some(&network))?;
        let found = found.first().ok_or(Fail(Win32Code::ERROR_CLUSTER_NETINTERFACE_NOT_FOUND))?;
        marshal::write_str(&found.name, lpszinterfacename, lpcchinterfacename)
    }

    fn CloseClusterNetInterface(hnetinterface: HNETINTERFACE) -> boolean BOOL {
        close::<NetInterface>(hnetinterface)
    }

    fn GetClusterFromNetInterface(hnetinterface: HNETINTERFACE) -> handle HCLUSTER {
        cluster_of::<NetInterface>(hnetinterface)
    }

    /// Returns the state: Unavailable 0, Failed 1, Unreachable 2, Up 3.
    fn GetClusterNetInterfaceState(hnetinterface: HNETINTERFACE) -> state CLUSTER_NETINTERFACE_STATE {
        let interface = handle::get::<NetInterface>(hnetinterface)?;
        let view = interface.query(async |client, id| { client.network_interface(&id).await })?;
        Ok(view.state().number())
    }

    /// Enumerates interfaces, optionally filtered by node, network or both.
    fn ClusterNetInterfaceOpenEnum(
        hcluster: HCLUSTER,
        lpsznodename: PCWSTR,
        lpsznetworkname: PCWSTR,
    ) -> handle HNETINTERFACEENUM {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let (node, network) = (marshal::read_opt_str(lpsznodename)?, marshal::read_opt_str(lpsznetworkname)?);
        let found = find_interfaces(&cluster, node.as_deref(), network.as_deref())?;
        let names = found.into_iter().map(|interface| interface.name);
        Ok(enumeration::insert::<NetInterface>(items(CLUSTER_ENUM_NETINTERFACE, names)))
    }

    fn ClusterNetInterfaceEnum(
        hnetinterfaceenum: HNETINTERFACEENUM,
        dwindex: u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
    ) -> code u32 {
        enumeration::write_item::<NetInterface>(hnetinterfaceenum, dwindex, std::ptr::null_mut(), lpszname, lpcchname)
    }

    fn ClusterNetInterfaceCloseEnum(hnetinterfaceenum: HNETINTERFACEENUM) -> code u32 {
        close::<Enumeration<NetInterface>>(hnetinterfaceenum).map(|_| ())
    }
}

/// Lists the interfaces that match the given node and network. An unknown name is an error.
fn find_interfaces(
    cluster: &Cluster,
    node: Option<&str>,
    network: Option<&str>,
) -> Win32Result<Vec<NetworkInterfaceView>> {
    cluster.query(async |client| {
        let node = match node {
            Some(node) => Some(client.node(node).await?.id),
            None => None,
        };
        let network = match network {
            Some(network) => Some(client.network(network).await?.id),
            None => None,
        };
        let mut found = client.network_interfaces().await?;
        found.retain(|interface| {
            node.is_none_or(|node| interface.node_id == node)
                && network.as_ref().is_none_or(|network| interface.network_id == *network)
        });
        Ok(found)
    })
}

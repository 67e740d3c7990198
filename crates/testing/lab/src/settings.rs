//! Generates the settings files for the nodes of a new cluster, as an administrator would write them.

use std::fmt::Write;
use std::net::SocketAddr;
use std::path::Path;

/// Returns the `[cluster]` section, which is the same on all nodes: n1, n2, ... at these addresses.
pub(crate) fn cluster_section(name: &str, addresses: &[SocketAddr]) -> String {
    let guid = uuid::Uuid::new_v4;
    let mut text = format!(
        "\n[cluster]\nname = \"{name}\"\ninstance = \"{}\"\nfounding = true\ncluster_group = \"{}\"\navailable_storage = \"{}\"\n\
         cluster_name_resource = \"{}\"\n",
        guid(),
        guid(),
        guid(),
        guid()
    );
    for (id, address) in (1..).zip(addresses) {
        let _ =
            write!(text, "\n[[cluster.nodes]]\nid = {id}\nname = \"n{id}\"\nstorage = 1\naddress = \"{address}\"\n");
    }
    text
}

/// Returns the settings of one node, which must precede the cluster section.
pub(crate) fn node_section(id: u32, state_dir: &Path, socket: &Path, address: SocketAddr) -> String {
    format!(
        "node_id = {id}\nnode_name = \"n{id}\"\nstorage = 1\nstate_dir = {state_dir:?}\nsocket = {socket:?}\npeer_listen = \"{address}\"\n"
    )
}

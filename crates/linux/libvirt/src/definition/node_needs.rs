//! Lists what a domain needs on every node, apart from the storage that the cluster fences.

use super::{Definition, attribute, has, select, text, writable_disks};
use roxmltree::Node;
use std::net::IpAddr;

impl Definition {
    /// Returns the paths of read-only media, firmware and kernels.
    pub fn read_only_files(&self) -> Vec<String> {
        self.read(|domain| {
            let written = writable_disks(domain);
            let media = select(domain, "devices/disk").into_iter().filter(|disk| !written.contains(disk));
            let required = media.filter(|disk| attribute(*disk, "source", "startupPolicy") != Some("optional"));
            let media =
                required.filter_map(|disk| attribute(disk, "source", "file").or(attribute(disk, "source", "dev")));
            let boot = ["os/loader", "os/kernel", "os/initrd"].into_iter().flat_map(|path| select(domain, path));
            media.map(str::to_owned).chain(boot.map(text)).filter(|path| path.starts_with('/')).collect()
        })
    }

    /// Returns the kind and the name of everything else that a node has to have.
    pub fn node_needs(&self) -> Vec<(&'static str, String)> {
        let is_on_nfs = self.storage().iter().flatten().any(|it| it.path.starts_with(model::SHARED_VOLUMES_ROOT));
        self.read(|domain| {
            let mut needs = Vec::new();
            for card in select(domain, "devices/interface") {
                needs.push(match card.attribute("type") {
                    Some("bridge") => ("bridge", attribute(card, "source", "bridge")),
                    Some("network") => ("network", attribute(card, "source", "network")),
                    kind => ("interface", attribute(card, "source", "dev").filter(|_| kind == Some("direct"))),
                });
                needs.push(("filter", attribute(card, "filterref", "filter")));
            }
            for console in select(domain, "devices/graphics") {
                let is_of_one_node =
                    |text: &&str| text.parse::<IpAddr>().is_ok_and(|it| !it.is_unspecified() && !it.is_loopback());
                needs.push((
                    "address",
                    console.attribute("listen").or(attribute(console, "listen", "address")).filter(is_of_one_node),
                ));
            }
            for part in select(domain, "devices").iter().flat_map(Node::descendants) {
                match part.tag_name().name() {
                    "secret" => needs.push(("secret", part.attribute("uuid").or(part.attribute("usage")))),
                    "encryption" => needs.push(("secret", part.attribute("secret"))),
                    _ => {}
                }
            }
            needs.push(("pool", has(domain, "memoryBacking/hugepages").then_some("of huge pages")));
            needs.push(("SELinux", is_on_nfs.then_some("boolean virt_use_nfs")));
            needs.into_iter().filter_map(|(kind, name)| Some((kind, name?.to_owned()))).collect()
        })
    }
}

//! Lists what a domain needs on every node, apart from the storage that the cluster fences.

use super::{Definition, attribute, select, text, writable_disks};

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

    /// Returns the names of the bridges that the domain's network cards are connected to.
    pub fn bridges(&self) -> Vec<String> {
        self.connections("bridge")
    }

    /// Returns the names of libvirt's virtual networks that the domain's network cards are connected to.
    pub fn networks(&self) -> Vec<String> {
        self.connections("network")
    }

    fn connections(&self, kind: &str) -> Vec<String> {
        self.read(|domain| {
            let cards = select(domain, "devices/interface").into_iter().filter(|it| it.attribute("type") == Some(kind));
            cards.filter_map(|card| attribute(card, "source", kind)).map(str::to_owned).collect()
        })
    }
}

//! Replaces the volumes of storage pools with their paths. A pool is defined on one node, and a path means the same on
//! all of them.

use super::{Definition, select, text};
use crate::Error;
use roxmltree::{Document, Node};

impl Definition {
    /// Returns the pool and the name of each volume that a disk uses.
    pub(crate) fn pool_volumes(&self) -> Vec<[String; 2]> {
        let names = |source: Node| ["pool", "volume"].map(|name| source.attribute(name).unwrap_or_default().to_owned());
        self.read(|domain| volume_sources(domain).into_iter().map(|(_, source)| names(source)).collect())
    }

    /// `volumes` has the output of `virsh vol-dumpxml` for each of the pool volumes, in their order. One that is neither
    /// a file nor a block device stays as it is.
    pub fn with_volume_paths(&self, volumes: &[String]) -> Result<Definition, Error> {
        self.edit(|domain, edits| {
            for ((disk, source), volume) in volume_sources(domain).into_iter().zip(volumes) {
                let volume = Document::parse(volume)?;
                let volume = volume.root_element();
                let (kind, attribute) = match volume.attribute("type") {
                    Some("file") => ("file", "file"),
                    Some("block") => ("block", "dev"),
                    _ => continue,
                };
                let Some(path) = select(volume, "target/path").first().map(|path| text(*path)) else { continue };
                edits.set_attribute(disk, "type", kind);
                edits.set_attribute(source, attribute, &path);
                ["pool", "volume", "mode"].into_iter().for_each(|name| edits.remove_attribute(source, name));
            }
            Ok(())
        })
    }
}

/// Returns each disk that is a pool volume, with its source. In the mode `direct`, QEMU itself logs in to a server.
fn volume_sources<'a, 'input>(domain: Node<'a, 'input>) -> Vec<(Node<'a, 'input>, Node<'a, 'input>)> {
    let disks = select(domain, "devices/disk").into_iter().filter(|disk| disk.attribute("type") == Some("volume"));
    let sources = disks.filter_map(|disk| Some((disk, *select(disk, "source").first()?)));
    sources.filter(|(_, source)| source.has_attribute("volume") && source.attribute("mode") != Some("direct")).collect()
}

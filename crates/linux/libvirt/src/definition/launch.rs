//! Derives the XML with which libvirt starts or receives a domain from the XML that the cluster keeps.

use super::edits::{Edits, escape};
use super::{Definition, attribute, emulated_tpms, has, select, text, writable_disks};
use crate::{Error, Partition};
use roxmltree::Node;

/// When a domain ends, libvirt gives its files back to root. It would do that on an old node too, and take the files
/// from the QEMU of the new one.
const KEEP_OWNER: &str = "<seclabel model='dac' relabel='no'/>";

impl Definition {
    /// Returns the definition for one attempt, whose processes libvirt is to put into `partition`.
    pub fn for_launch(&self, partition: &Partition) -> Result<Definition, Error> {
        self.edit(|domain, edits| {
            let element = format!("<partition>{}</partition>", partition.name());
            select(domain, "resource/partition").into_iter().for_each(|earlier| edits.remove(earlier));
            match select(domain, "resource").first() {
                Some(resource) => edits.append(*resource, &element),
                None => edits.append(domain, &format!("  <resource>{element}</resource>\n")),
            }
            keep_data_safe(domain, edits);
            use_native_io(domain, edits);
            for source in select(domain, "os/nvram/source").into_iter().filter(|it| it.has_attribute("file")) {
                owner_labels(source).for_each(|label| edits.remove(label));
                edits.append(source, KEEP_OWNER);
            }
            for nvram in select(domain, "os/nvram").into_iter().filter(|nvram| !has(*nvram, "source")) {
                let path = escape(&text(nvram));
                nvram.children().for_each(|child| edits.replace(child, ""));
                edits.set_attribute(nvram, "type", "file");
                edits.append(nvram, &format!("<source file='{path}'>{KEEP_OWNER}</source>"));
            }
            Ok(())
        })
    }

    /// Keeps libvirt from changing the owner of the images. A plain `virsh blockcopy` then fails, because the copy inherits
    /// that.
    pub fn without_relabelling(&self) -> Result<Definition, Error> {
        self.edit(|domain, edits| {
            for source in written_files(domain) {
                owner_labels(source).for_each(|label| edits.remove(label));
                edits.append(source, KEEP_OWNER);
            }
            Ok(())
        })
    }

    /// Returns the `user:group` that QEMU runs as, if the domain names one.
    pub fn qemu_user(&self) -> Option<String> {
        self.read(|domain| {
            let label = owner_labels(domain).find(|label| label.attribute("type") == Some("static"))?;
            select(label, "label").first().map(|label| text(*label))
        })
    }
}

/// Keeps writes out of the node's page cache, where they would outlive QEMU. Keeps libvirt from deleting the state of
/// the TPM when a transient domain ends.
pub(super) fn keep_data_safe(domain: Node, edits: &mut Edits) {
    for disk in writable_disks(domain) {
        match select(disk, "driver").first() {
            _ if attribute(disk, "driver", "cache") == Some("directsync") => {}
            // Such a guest may never flush.
            Some(driver) if driver.attribute("cache") == Some("writethrough") => {
                edits.set_attribute(*driver, "cache", "directsync");
            }
            Some(driver) => edits.set_attribute(*driver, "cache", "none"),
            None => edits.append(disk, "<driver name='qemu' type='raw' cache='none'/>"),
        }
    }
    emulated_tpms(domain).into_iter().for_each(|backend| edits.set_attribute(backend, "persistent_state", "yes"));
}

/// Selects Linux AIO for block devices, as `virt-install` does. QEMU's default, a thread pool, slows small writes down.
fn use_native_io(domain: Node, edits: &mut Edits) {
    let devices = writable_disks(domain).into_iter().filter(|disk| disk.attribute("type") == Some("block"));
    for driver in devices.flat_map(|disk| select(disk, "driver")).filter(|driver| !driver.has_attribute("io")) {
        edits.set_attribute(driver, "io", "native");
    }
}

/// Removes from the XML of a running domain what belongs only to its attempt.
pub(super) fn undo(domain: Node, edits: &mut Edits) {
    edits.remove_attribute(domain, "id");
    for resource in select(domain, "resource") {
        let has_more = resource.children().filter(Node::is_element).count() > 1;
        let removed = if has_more { select(resource, "partition") } else { vec![resource] };
        removed.into_iter().for_each(|element| edits.remove(element));
    }
    written_files(domain).into_iter().flat_map(owner_labels).for_each(|label| edits.remove(label));
}

/// Returns the `source` elements of the files that QEMU writes to.
fn written_files<'a, 'input>(domain: Node<'a, 'input>) -> Vec<Node<'a, 'input>> {
    let images = writable_disks(domain).into_iter().chain(select(domain, "os/nvram"));
    images.flat_map(|image| select(image, "source")).filter(|source| source.has_attribute("file")).collect()
}

fn owner_labels<'a, 'input>(element: Node<'a, 'input>) -> impl Iterator<Item = Node<'a, 'input>> {
    select(element, "seclabel").into_iter().filter(|label| label.attribute("model") == Some("dac"))
}

//! The XML of a domain (libvirt's `docs/formatdomain.rst`). Nothing here does I/O.

mod edits;
mod images;
mod launch;
mod node_needs;
mod pin;
mod pool_volumes;
mod snapshot;
mod storage_uses;

use crate::{Error, Partition};
use edits::Edits;
pub use images::ImageRecord;
use model::Guid;
use roxmltree::{Document, Node};
pub use snapshot::Snapshot;
use std::path::Path;
pub use storage_uses::{Purpose, StorageUse};

/// Limits the recursion that follows a backing chain. libvirt accepts a chain of 200 images.
const DEPTH_MAX: usize = 256;

/// A well-formed definition of a QEMU domain that has a name and a UUID.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Definition {
    xml: String,
    name: String,
    uuid: String,
}

impl Definition {
    pub fn parse(xml: &str) -> Result<Definition, Error> {
        let xml = xml.trim().replace("\r\n", "\n");
        let document = Document::parse(&xml)?;
        let domain = document.root_element();
        if !domain.has_tag_name("domain") || !matches!(domain.attribute("type"), Some("kvm" | "qemu")) {
            return Err(Error::unusable("the XML is not that of a domain of the type kvm or qemu"));
        }
        if domain.descendants().any(|node| node.ancestors().nth(DEPTH_MAX).is_some()) {
            return Err(Error::unusable(format!("the XML is nested more than {DEPTH_MAX} levels deep")));
        }
        let text_of = |name| select(domain, name).first().map(|element| text(*element)).unwrap_or_default();
        let (name, uuid) = (text_of("name"), text_of("uuid"));
        if name.is_empty() || name.contains(['/', '\n']) {
            return Err(Error::unusable("the domain needs a <name> of one line without a slash"));
        }
        let without_uuid = |_| Error::unusable("the domain needs a <uuid> as `virsh dumpxml` prints it");
        let uuid = uuid.parse::<Guid>().map_err(without_uuid)?.to_string();
        Ok(Definition { xml, name, uuid })
    }

    pub fn xml(&self) -> &str {
        &self.xml
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn uuid(&self) -> &str {
        &self.uuid
    }

    /// Returns the partition, if the cluster has set it.
    pub fn partition(&self) -> Option<Partition> {
        self.read(|domain| Partition::parse(&text(*select(domain, "resource/partition").first()?)))
    }

    pub fn has_emulated_tpm(&self) -> bool {
        self.read(|domain| !emulated_tpms(domain).is_empty())
    }

    /// Returns true if the password of a console is written out.
    pub fn has_password(&self) -> bool {
        let is_plain = |password: &str| model::secret::is_password("passwd", password);
        self.read(|domain| {
            select(domain, "devices/graphics").iter().any(|it| it.attribute("passwd").is_some_and(is_plain))
        })
    }

    /// Writes the XML to a file that only its owner can read.
    pub fn save(&self, file: &Path) -> Result<(), Error> {
        crate::virsh::write_private(file, &self.xml)
    }

    fn read<T>(&self, read: impl FnOnce(Node) -> T) -> T {
        read(Document::parse(&self.xml).expect("it was parsed before").root_element())
    }

    fn edit(&self, edit: impl FnOnce(Node, &mut Edits) -> Result<(), Error>) -> Result<Definition, Error> {
        let mut edits = Edits::default();
        self.read(|domain| edit(domain, &mut edits))?;
        Definition::parse(&edits.apply(&self.xml))
    }
}

/// Returns all elements at a path such as `devices/disk`.
fn select<'a, 'input>(from: Node<'a, 'input>, path: &str) -> Vec<Node<'a, 'input>> {
    path.split('/').fold(vec![from], |parents, name| {
        parents
            .iter()
            .flat_map(Node::children)
            .filter(|child| child.is_element() && child.tag_name().name() == name)
            .collect()
    })
}

fn has(element: Node, path: &str) -> bool {
    !select(element, path).is_empty()
}

/// Returns an attribute of the first element at the path that has it.
fn attribute<'a>(from: Node<'a, '_>, path: &str, name: &str) -> Option<&'a str> {
    select(from, path).iter().find_map(|element| element.attribute(name))
}

fn text(element: Node) -> String {
    let parts = element.children().filter(Node::is_text).filter_map(|child| child.text());
    parts.collect::<String>().trim().to_owned()
}

fn emulated_tpms<'a, 'input>(domain: Node<'a, 'input>) -> Vec<Node<'a, 'input>> {
    let backends = select(domain, "devices/tpm/backend").into_iter();
    backends.filter(|backend| backend.attribute("type") == Some("emulator")).collect()
}

/// Returns the disks to which the guest can write. libvirt makes a CD-ROM read-only by itself.
fn writable_disks<'a, 'input>(domain: Node<'a, 'input>) -> Vec<Node<'a, 'input>> {
    let disks = select(domain, "devices/disk").into_iter();
    disks.filter(|disk| !has(*disk, "readonly") && disk.attribute("device") != Some("cdrom")).collect()
}

#[cfg(test)]
mod tests;

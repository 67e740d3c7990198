//! The metadata of a snapshot or a checkpoint (libvirt's `docs/formatsnapshot.rst` and `formatcheckpoint.rst`).

use super::edits::{Edits, source};
use super::{Definition, select, text};
use crate::{Error, Partition};
use roxmltree::{Document, Node};

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Snapshot {
    xml: String,
    pub name: String,
    pub(crate) parent: Option<String>,
    pub(crate) is_checkpoint: bool,
    pub(crate) is_current: bool,
}

impl Snapshot {
    pub fn parse(xml: &str) -> Result<Snapshot, Error> {
        let document = Document::parse(xml)?;
        let root = document.root_element();
        let text_of = |path| select(root, path).first().map(|element| text(*element));
        Ok(Snapshot {
            xml: source(root).into(),
            name: text_of("name").ok_or_else(|| Error::unusable("the snapshot has no name"))?,
            parent: text_of("parent/name"),
            is_checkpoint: root.has_tag_name("domaincheckpoint"),
            is_current: text_of("active").is_some_and(|it| it == "1"),
        })
    }

    /// Returns the XML that the cluster keeps, and that all its readers see. Of a domain that may contain the value of a
    /// secret, that has only the disks.
    pub fn to_stored(&self, uses_secrets: bool) -> Result<String, Error> {
        let xml = self.edit_domain(|domain, edits| {
            if self.is_checkpoint {
                edits.remove(domain);
            } else if uses_secrets || Definition::parse(source(domain))?.has_password() {
                let disks: String = select(domain, "devices/disk").into_iter().map(source).collect();
                edits.replace(domain, format!("<domain>{disks}</domain>"));
            } else {
                select(domain, "resource/partition").into_iter().for_each(|it| edits.remove(it));
            }
            Ok(())
        })?;
        // A description must not refer to a secret.
        Ok(xml.replace('$', "&#36;"))
    }

    /// Returns the XML for libvirt. A revert starts a new QEMU, which has to be in the partition of the present attempt.
    pub fn to_defined(&self, current: &Definition, partition: Option<&Partition>) -> Result<String, Error> {
        self.edit_domain(|domain, edits| {
            let mut whole = match domain.has_attribute("type") {
                true => Definition::parse(source(domain))?,
                false => current.with_disks(&domain.children().map(source).collect::<String>())?,
            };
            if let Some(partition) = partition {
                whole = whole.for_launch(partition)?;
            }
            edits.replace(domain, whole.xml());
            Ok(())
        })
    }

    fn edit_domain(&self, edit: impl Fn(Node, &mut Edits) -> Result<(), Error>) -> Result<String, Error> {
        let (document, mut edits) = (Document::parse(&self.xml)?, Edits::default());
        select(document.root_element(), "inactiveDomain").into_iter().for_each(|it| edits.remove(it));
        select(document.root_element(), "domain").into_iter().try_for_each(|domain| edit(domain, &mut edits))?;
        Ok(edits.apply(&self.xml))
    }
}

impl Definition {
    fn with_disks(&self, disks: &str) -> Result<Definition, Error> {
        self.edit(|domain, edits| {
            select(domain, "devices/disk").into_iter().for_each(|disk| edits.remove(disk));
            select(domain, "devices").into_iter().take(1).for_each(|devices| edits.append(devices, disks));
            Ok(())
        })
    }
}

//! Applies the node checks of a file. Like alerts, they are pruned only if the file has the key for them.

use super::{Builder, FileObject};
use crate::error::ConfigFileError;
use crate::file_format::{self, FieldType, Fields, field};
use crate::properties::ExpectedType;
use crate::value;
use crate::yaml_parser::{Key, Node};
use api::node_check::{self, CheckReference, GROUP_CHECKS, InvalidCheck, NODE_CHECKS, NodeCheck, PROBES, SETTINGS};
use model::Value;
use model::name::shorten;

impl Builder<'_> {
    pub(super) fn node_checks(
        &mut self,
        file: &Fields<'_>,
        groups: &[FileObject<'_>],
        is_whole_cluster: bool,
    ) -> Result<(), ConfigFileError> {
        if let Some(section) = file.get("nodeChecks") {
            let entries = file_format::named_entries(section, "nodeChecks")?;
            entries.iter().try_for_each(|(name, settings)| self.node_check(name, settings))?;
            if is_whole_cluster {
                self.prune_records(NODE_CHECKS, entries);
            }
        }
        groups.iter().try_for_each(|group| self.check_references(group))
    }

    fn node_check(&mut self, name: &Key, settings: &Node) -> Result<(), ConfigFileError> {
        let invalid = |why: InvalidCheck| {
            ConfigFileError::new(
                name.position,
                format!("the node check {:?} cannot be used: {why}", shorten(&name.text)),
            )
        };
        node_check::check_name(&name.text).map_err(invalid)?;
        let known = Vec::from_iter(SETTINGS.iter().map(|row| field(row.name, FieldType::Text, row.meaning)));
        let (fields, path) = (Fields::read(settings, "a node check", &known)?, node_check::path(&name.text));
        self.check_spelling(&path, &name.text, name.position)?;
        let has_new_probe =
            PROBES.iter().any(|row| fields.get(row.name).is_some() && self.current.value(&path, row.name).is_none());
        self.positions.insert(path.clone(), name.position);
        for row in SETTINGS {
            match fields.get(row.name) {
                Some(node) => {
                    let value =
                        value::read(row.name, ExpectedType::Row(row), self.current.value(&path, row.name), node)?;
                    self.set(&path, row.name, value, node.position)?;
                }
                None if has_new_probe && (PROBES.contains(row) || *row == node_check::USER) => {
                    self.set(&path, row.name, None, name.position)?
                }
                None => self.prune_setting(&path, row.name),
            }
        }
        self.hive.key(&path).map_or(Err(InvalidCheck::ProbeCount), NodeCheck::read).map(drop).map_err(invalid)
    }

    /// The cluster would refuse an unknown check too, but could not name the line.
    fn check_references(&self, group: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let listed = self.hive.value(&group.path, GROUP_CHECKS).map_or(&[][..], Value::texts);
        let mut references = listed.iter().filter_map(|text| CheckReference::parse(text));
        match references.find(|check| self.hive.key(&node_check::path(&check.name)).is_none()) {
            Some(missing) => {
                Err(ConfigFileError::new(group.position, format!("there is no node check {:?}", missing.name)))
            }
            None => Ok(()),
        }
    }
}

//! Applies the alerts and checkpoints of a file. They are pruned only where the file has the key for them, so that a
//! file without it deletes nothing.

use super::{Builder, FileObject, NOW};
use crate::error::{ConfigFileError, Position};
use crate::file_format::{self, ALERT, ALERT_VALUES, Field, FieldType, Fields};
use crate::stored;
use crate::yaml_parser::{Key, Node};
use api::alert::{self, ALERTS, Alert, Way};
use api::keys::{FILE_CHECKPOINTS, REGISTRY_CHECKPOINTS};
use model::fold::equals;
use model::hive::join;
use model::{Value, name};
use std::sync::Arc;

impl Builder<'_> {
    pub(super) fn records<'f>(
        &mut self,
        file: &Fields<'_>,
        mut resources: impl Iterator<Item = &'f FileObject<'f>>,
        is_whole_cluster: bool,
    ) -> Result<(), ConfigFileError> {
        resources.try_for_each(|resource| self.checkpoints(resource))?;
        if let Some(node) = file.get("alerts") {
            self.alerts(node, is_whole_cluster)?;
        }
        Ok(())
    }

    fn checkpoints(&mut self, resource: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let Some(node) = resource.fields.get("checkpoints") else { return Ok(()) };
        let listed = file_format::list(node, "checkpoints")?;
        let [files, keys] = [FILE_CHECKPOINTS, REGISTRY_CHECKPOINTS].map(|list| join(&resource.path, list));
        for old in self.current.key(&resource.path).map(stored::checkpoints).unwrap_or_default() {
            match old.starts_with('/') {
                _ if listed.iter().any(|(path, _)| equals(path, old)) => {}
                true => drop(self.hive.delete_key(&join(&files, old), true, NOW)),
                false => self.set(&keys, old, None, node.position)?,
            }
        }
        for (path, position) in listed {
            let invalid = |why| ConfigFileError::new(position, format!("{path:?} cannot be a checkpoint: {why}"));
            match model::checkpoint::path_error(path) {
                Some(why) => return Err(invalid(why)),
                None if path.starts_with('/') => {
                    self.hive.create_key(&join(&files, path), NOW).map_err(|why| invalid(why.to_string()))?;
                }
                None if path.contains('/') && self.hive.value(&keys, path).is_none() => {
                    return Err(invalid("a file needs an absolute path".into()));
                }
                None => self.set(&keys, path, Some(Value::Dword(0)), position)?,
            }
        }
        Ok(())
    }

    fn alerts(&mut self, section: &Node, is_whole_cluster: bool) -> Result<(), ConfigFileError> {
        let entries = file_format::named_entries(section, "alerts")?;
        for (key, node) in entries {
            self.alert(&key.text, key.position, &Fields::read(node, "an alert", ALERT)?)?;
        }
        if is_whole_cluster {
            self.prune_records(ALERTS, entries);
        }
        Ok(())
    }

    /// Handles the records of a class that the file does not list.
    pub(super) fn prune_records(&mut self, class: &str, entries: &[(Key, Arc<Node>)]) {
        for old in stored::objects(self.current, class) {
            match self.prune {
                _ if entries.iter().any(|(key, _)| equals(&key.text, old.name())) => {}
                true => self.delete(class, old.name()),
                false => self.unpruned += 1,
            }
        }
    }

    fn alert(&mut self, name: &str, position: Position, fields: &Fields<'_>) -> Result<(), ConfigFileError> {
        let invalid =
            |why| ConfigFileError::new(position, format!("the alert {:?} cannot be used: {why}", name::shorten(name)));
        name::check_key_name("alert", name).map_err(|refused| invalid(refused.message.to_string()))?;
        let path = alert::path(name);
        self.check_spelling(&path, name, position)?;
        if let Some(host) = fields.get("webhookHost").map(|node| file_format::text(node, "webhookHost")).transpose()?
            && self.current.value(&path, alert::HOST) != Some(&Value::Sz(host.into()))
        {
            self.warnings.push(format!(
                "the alert {name} is skipped, because a file has no webhook URLs: see quorate alert create"
            ));
            return Ok(());
        }
        self.positions.insert(path.clone(), position);
        for (field, value_name) in ALERT.iter().zip(ALERT_VALUES) {
            match fields.get(field.name) {
                Some(node) if node.is_null() => self.set(&path, value_name, None, node.position)?,
                Some(node) => self.set(&path, value_name, Some(self.alert_value(field, node)?), node.position)?,
                None if value_name == alert::HOST => {}
                None => self.prune_setting(&path, value_name),
            }
        }
        if [alert::COMMAND, alert::HOST, alert::MAIL].iter().filter(|way| self.hive.value(&path, way).is_some()).count()
            > 1
        {
            return Err(invalid("it can have only one of a command, a webhook and email addresses".into()));
        }
        let is_switched_on = |name: &str| {
            let value = self.hive.value(&path, name).filter(|value| Some(*value) != self.current.value(&path, name));
            value.is_some_and(|value| ![Value::Dword(0), Value::Sz(String::new())].contains(value))
        };
        let way = Alert::read(name, |value| self.hive.value(&path, value).cloned()).map_err(invalid)?.way;
        if is_switched_on(alert::USER) && !matches!(way, Way::Command { .. })
            || is_switched_on(alert::TEXT_ONLY) && !matches!(way, Way::Webhook { .. })
        {
            return Err(invalid("user applies only to a command, and textOnly only to a webhook".into()));
        }
        Ok(())
    }

    fn alert_value(&self, field: &Field, node: &Node) -> Result<Value, ConfigFileError> {
        let by_id = |(text, position): (&str, Position)| {
            let Some((class, name)) = stored::split_object(text) else { return Ok(text.to_owned()) };
            let kind = stored::kind_of(class).name();
            // An alert keeps the id of an object that was deleted.
            let id = self
                .names
                .id(class, name)
                .or((name.parse::<model::Guid>().is_ok() || name.parse::<u32>().is_ok()).then_some(name));
            id.map(|id| format!("{kind}:{id}")).ok_or_else(|| self.unknown_object(class, kind, name, position))
        };
        Ok(match field.field_type {
            FieldType::Bool => Value::Dword(file_format::switch(node, field.name)?.into()),
            FieldType::Names => {
                Value::MultiSz(file_format::list(node, field.name)?.into_iter().map(by_id).collect::<Result<_, _>>()?)
            }
            FieldType::Number => {
                let number = file_format::text(node, field.name)?.parse();
                Value::Dword(
                    number
                        .map_err(|_| ConfigFileError::new(node.position, format!("{} must be a number", field.name)))?,
                )
            }
            _ => Value::Sz(file_format::text(node, field.name)?.into()),
        })
    }
}

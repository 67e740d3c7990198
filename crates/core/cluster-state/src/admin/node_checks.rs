//! Validates node checks, and the references of groups to them, after a request has changed either (policies 32.1).

use crate::config::shorten;
use crate::next_command::group_command;
use crate::state::State;
use api::history::ChangedObject;
use api::keys;
use api::node_check::{self, CHECKS_MAX, CheckReference, GROUP_CHECKS, NODE_CHECKS, NodeCheck, WEIGHT_MAX};
use api::record::RecordKind;
use model::{Refused, Value, Win32Code, fold, message};
use std::collections::BTreeSet;

const LIST_COMMAND: &str = "quorate node-check list";

impl State {
    pub(crate) fn check_node_checks(
        &self,
        objects: &[ChangedObject],
        records: &[ChangedObject],
    ) -> Result<(), Refused> {
        for record in records.iter().filter(|record| RecordKind::of(&record.path) == Some(RecordKind::NodeCheck)) {
            self.check_definition(&record.name)?;
        }
        let is_group = |object: &&ChangedObject| {
            matches!(keys::classify_path(&object.path), keys::PathKind::Object { class: keys::GROUPS, .. })
        };
        objects.iter().filter(is_group).try_for_each(|group| self.check_references_of(group))
    }

    fn check_definition(&self, name: &str) -> Result<(), Refused> {
        let Some(key) = self.hive.key(&node_check::path(name)) else {
            let Some(group) = self.config.groups_with_check(name).next() else { return Ok(()) };
            let message = message!(GroupNeedsNodeCheck { group: group.name, check: name });
            return Err(Refused::new(Win32Code::ERROR_DEPENDENT_RESOURCE_EXISTS, message)
                .next(group_command("properties", &group.name)));
        };
        if self.hive.key(NODE_CHECKS).is_some_and(|all| all.subkey_count() > CHECKS_MAX) {
            let message = message!(TooManyNodeChecks { most: CHECKS_MAX });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(LIST_COMMAND));
        }
        NodeCheck::read(key).map(drop).map_err(|why| {
            let message = message!(NodeCheckIsInvalid { check: shorten(name), why: why.to_string() });
            Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate node-check create --help")
        })
    }

    fn check_references_of(&self, group: &ChangedObject) -> Result<(), Refused> {
        let mut seen = BTreeSet::new();
        for text in self.hive.value(&group.path, GROUP_CHECKS).map_or(&[][..], Value::texts) {
            let Some(check) = CheckReference::parse(text).filter(|check| seen.insert(fold::fold(&check.name))) else {
                let message = message!(CheckReferenceIsInvalid { text: shorten(text), most: WEIGHT_MAX });
                return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(LIST_COMMAND));
            };
            if !self.has_node_check(&check.name) {
                let message = message!(GroupNeedsNodeCheck { group: group.name, check: check.name });
                return Err(Refused::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next(LIST_COMMAND));
            }
        }
        Ok(())
    }
}

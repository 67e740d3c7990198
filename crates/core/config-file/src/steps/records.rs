//! Plans changes to alerts, secrets, node checks and checkpoints, which are plain keys.

use super::PlannedCommand;
use super::properties::registry_command;
use api::command::{Command, RegistryCommand};
use api::history::Fate;
use api::keys::RESOURCES;
use api::record::{changed_records, resource_of};
use model::hive::{Hive, join};

pub(super) fn steps(before: &Hive, after: &Hive) -> Vec<PlannedCommand> {
    let mut steps = Vec::new();
    for record in changed_records(before, after) {
        let path = record.path.clone();
        let goes_with_its_resource = resource_of(&path).is_some_and(|id| after.key(&join(RESOURCES, id)).is_none());
        let mut commands = match record.fate {
            _ if goes_with_its_resource => continue,
            Fate::Deleted => vec![Command::Registry(RegistryCommand::DeleteKey { path, tree: true })],
            Fate::Made => vec![Command::Registry(RegistryCommand::CreateKey { path })],
            Fate::Changed => Vec::new(),
        };
        let values = record.values.iter().filter(|_| record.fate != Fate::Deleted);
        commands.extend(values.map(|value| registry_command(&record.path, value)));
        steps.extend(commands.into_iter().map(|command| PlannedCommand { command, path: record.path.clone() }));
    }
    steps
}

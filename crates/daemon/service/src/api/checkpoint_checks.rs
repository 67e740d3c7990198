//! Refuses a file checkpoint for a resource with copies: they run side by side, so none of them has the newest file.
//! Such checkpoints that are stored already stay, and do nothing.

use api::copies::COPIES;
use api::record::changes_a_file_checkpoint;
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, ResourceCommand};
use model::{Refusal, Win32Code, fold, shell_word};

pub(super) fn applies_to(command: &Command) -> bool {
    match command {
        Command::Group(GroupCommand::SetProperties { changes, .. }) => {
            changes.iter().any(|change| fold::equals(&change.name, COPIES))
        }
        Command::Resource(ResourceCommand::ChangeGroup { .. }) => true,
        Command::Transaction(transaction) => transaction.steps.iter().any(applies_to),
        _ => changes_a_file_checkpoint(command),
    }
}

pub(super) fn check(state: &State, command: &Command) -> Result<(), Refusal> {
    let after = state.after(command);
    let config = after.config();
    for resource in config.resources.values().filter(|resource| config.is_in_template(resource.id)) {
        let (name, stored) = (&resource.name, state.checkpoint_paths(resource.id));
        let is_new = |path: &String| !state.config().is_in_template(resource.id) || !stored.contains(path);
        let Some(path) = after.checkpoint_paths(resource.id).into_iter().find(is_new) else { continue };
        let message = format!("{path} cannot follow \"{name}\" if that has copies, which all run at the same time");
        let next = match stored.contains(&path) {
            true => format!("quorate resource checkpoint {} --remove {}", shell_word(name), shell_word(&path)),
            false => "quorate group list".to_owned(),
        };
        return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next(next));
    }
    Ok(())
}

//! Size limits that are checked before a command enters the log. The state machine has the final say on values, but a
//! command reaches it only through every node's disk, and a hundred clients sending 10 MB values must not keep the
//! nodes so busy that leases expire.

use cluster_state::command::{
    BATCH_STEPS_MAX, BatchStep, ClusterCommand, Command, GroupCommand, NodeCommand, PropertyChange, RegistryCommand,
    ResourceCommand, ResourceTypeCommand, TRANSACTION_STEPS_MAX,
};
use model::{Refusal, Value, Win32Code, hive};

/// Rejects oversized values, and batches or transactions that would block the nodes for too long.
pub fn check(command: &Command) -> Result<(), Refusal> {
    match command {
        Command::Registry(RegistryCommand::SetValue { name, value, .. }) => Ok(hive::check_value(name, value)?),
        Command::Registry(RegistryCommand::SetSecurity { descriptor: Some(descriptor), .. }) => {
            model::security::Descriptor::parse(descriptor).map(|_| ())
        }
        Command::Registry(RegistryCommand::Batch { steps, .. }) if steps.len() > BATCH_STEPS_MAX => {
            let message = format!(
                "The batch has {} commands, but at most {BATCH_STEPS_MAX} are allowed; nothing was changed",
                steps.len()
            );
            Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message))
        }
        Command::Registry(RegistryCommand::Batch { steps, .. }) => {
            Ok(steps.iter().filter_map(value_of_step).try_for_each(|(name, value)| hive::check_value(name, value))?)
        }
        Command::Cluster(ClusterCommand::SetProperties { changes, .. })
        | Command::Node(NodeCommand::SetProperties { changes, .. })
        | Command::Group(GroupCommand::SetProperties { changes, .. })
        | Command::Resource(ResourceCommand::SetProperties { changes, .. })
        | Command::ResourceType(ResourceTypeCommand::SetProperties { changes, .. }) => check_changes(changes),
        Command::Transaction(transaction) if transaction.steps.len() > TRANSACTION_STEPS_MAX => {
            let message = format!(
                "This needs {} steps, but a transaction can have at most {TRANSACTION_STEPS_MAX}; nothing was changed",
                transaction.steps.len()
            );
            Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message))
        }
        Command::Transaction(transaction) => {
            let steps = transaction.steps.iter().enumerate();
            // The state machine rejects commands that are not valid steps.
            let mut steps = steps.filter(|(_, step)| step.is_step());
            steps.try_for_each(|(index, step)| check(step).map_err(|refusal| refusal.of_step(index)))
        }
        _ => Ok(()),
    }
}

fn check_changes(changes: &[PropertyChange]) -> Result<(), Refusal> {
    let values = changes.iter().filter_map(|change| Some((&change.name, change.value.as_ref()?)));
    Ok(values.into_iter().try_for_each(|(name, value)| hive::check_value(name, value))?)
}

fn value_of_step(step: &BatchStep) -> Option<(&str, &Value)> {
    match step {
        BatchStep::SetValue { name, value }
        | BatchStep::ValueEquals { name, value }
        | BatchStep::ValueNotEquals { name, value }
        | BatchStep::ValueGreater { name, value }
        | BatchStep::ValueLess { name, value } => Some((name, value)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster_state::command::{PropertyScope, Transaction};

    #[test]
    fn oversized_values_are_rejected_in_any_command() {
        let value = |bytes: usize| Value::Binary(vec![0; bytes].into());
        let commands = |bytes: usize| {
            let step = BatchStep::ValueEquals { name: "v".into(), value: value(bytes) };
            let change = PropertyChange { name: "Description".into(), value: Some(value(bytes)) };
            [
                Command::Registry(RegistryCommand::SetValue {
                    path: "p".into(),
                    name: "v".into(),
                    value: value(bytes),
                }),
                Command::Registry(RegistryCommand::Batch { root: String::new(), steps: vec![step] }),
                Command::Group(GroupCommand::SetProperties {
                    group: "g".into(),
                    scope: PropertyScope::Private,
                    changes: vec![change],
                }),
            ]
        };
        assert!(commands(hive::VALUE_BYTES).iter().all(|command| check(command).is_ok()));
        for command in commands(hive::VALUE_BYTES + 1) {
            assert_eq!(check(&command).unwrap_err().code.0, 87);
        }
    }

    #[test]
    fn transaction_limits_step_count_and_values() {
        let create = |number: usize| {
            let command = GroupCommand::Rename { group: number.to_string(), name: "x".into() };
            Command::Group(command)
        };
        let transaction = |steps| check(&Command::Transaction(Transaction { steps, seen: None }));
        assert_eq!(transaction((0..TRANSACTION_STEPS_MAX).map(create).collect()), Ok(()));
        let refusal = transaction((0..=TRANSACTION_STEPS_MAX).map(create).collect()).unwrap_err();
        assert!(refusal.code.0 == 87 && refusal.message.contains("at most 20000"), "{refusal}");
        let value = Value::Binary(vec![0; hive::VALUE_BYTES + 1].into());
        let changes = vec![PropertyChange { name: "Description".into(), value: Some(value) }];
        let large = GroupCommand::SetProperties { group: "g".into(), scope: PropertyScope::Private, changes };
        assert_eq!(transaction(vec![create(1), Command::Group(large)]).unwrap_err().step(), Some(1));
    }

    #[test]
    fn oversized_batch_is_rejected() {
        let batch = |length| {
            let steps = vec![BatchStep::DeleteValue { name: "v".into() }; length];
            check(&Command::Registry(RegistryCommand::Batch { root: String::new(), steps }))
        };
        assert_eq!(batch(BATCH_STEPS_MAX), Ok(()));
        let refusal = batch(BATCH_STEPS_MAX + 1).unwrap_err();
        assert!(refusal.code.0 == 87 && refusal.message.contains("at most 50000"), "{refusal}");
    }
}

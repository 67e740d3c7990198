//! Implements `quorate group-set` and `quorate group depend`.

use super::super::Session;
use crate::args::workloads::group_set::{GroupDependencyChange, GroupSetCommand as Arguments, SetDependencyChange};
use crate::commands::properties;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::GroupView;
use client::{GroupDependency, Object, Reply, Transaction};

use schemars::JsonSchema;
use serde::Serialize;

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::List => Ok(Outcome::list(client.group_sets().await?, render::group_set_list)),
        Arguments::Show { set } => show(session, &set).await,
        Arguments::Create { name, groups } => create(session, &name, groups).await,
        Arguments::Delete { set } => {
            let sentence = format!("Deleted group set {set}");
            session.apply_change(client.delete_group_set(&set), sentence).await
        }
        Arguments::Rename { set, name } => {
            let sentence = format!("Renamed group set {set} to {name}");
            session.apply_change(client.rename_group_set(&set, &name), sentence).await
        }
        Arguments::Add { set, groups } => {
            let add = |transaction: &mut Transaction, group: &str| transaction.add_to_group_set(&set, group);
            change_members(session, &groups, add, |group| format!("Added group {group} to group set {set}")).await
        }
        Arguments::Remove { set, groups } => {
            let remove = |transaction: &mut Transaction, group: &str| transaction.remove_from_group_set(&set, group);
            change_members(session, &groups, remove, |group| format!("Removed group {group} from group set {set}"))
                .await
        }
        Arguments::Set { set, properties: assignments } => {
            properties::set(session, Object::GroupSet(&set), &assignments, &format!("group set {set}")).await
        }
        Arguments::Properties { set, which } => properties::list(session, Object::GroupSet(&set), which).await,
        Arguments::Depend { set, change } => depend(session, &set, change).await,
    }
}

/// Makes one change, but prints one result for each group, which scripts expect.
async fn change_members(
    session: &Session<'_>,
    groups: &[String],
    step: impl Fn(&mut Transaction, &str),
    sentence: impl Fn(&str) -> String,
) -> Result<Outcome, Failure> {
    let mut transaction = Transaction::new();
    groups.iter().for_each(|group| step(&mut transaction, group));
    session.client.commit(transaction).await?;
    let mut outcomes = Vec::from_iter(groups.iter().map(|group| Outcome::done(Reply::Done, sentence(group))));
    let last = outcomes.pop().unwrap_or_default();
    outcomes.into_iter().try_for_each(|outcome| session.output.print_outcome(outcome))?;
    Ok(last)
}

async fn show(session: &Session<'_>, set: &str) -> Result<Outcome, Failure> {
    Ok(Outcome::page(session.client.group_set(set).await?, render::group_set_page))
}

async fn create(session: &Session<'_>, name: &str, groups: Vec<String>) -> Result<Outcome, Failure> {
    let mut transaction = Transaction::new();
    let id = transaction.create_group_set(name).to_string();
    groups.iter().for_each(|group| transaction.add_to_group_set(&id, group));
    session.client.commit(transaction).await?;
    show(session, &id).await
}

/// Output of `group-set depend -o json`.
#[derive(Serialize)]
struct SetDependenciesView {
    group_set: String,
    /// Names of sets.
    depends_on: Vec<String>,
}

async fn depend(session: &Session<'_>, set: &str, change: SetDependencyChange) -> Result<Outcome, Failure> {
    let client = &session.client;
    match change {
        SetDependencyChange { on: Some(expression), .. } => client.set_group_set_dependencies(set, &expression).await?,
        SetDependencyChange { add: Some(provider), .. } | SetDependencyChange { other: Some(provider), .. } => {
            client.add_group_set_dependency(set, &provider).await?
        }
        SetDependencyChange { remove: Some(provider), .. } => {
            client.remove_group_set_dependency(set, &provider).await?;
        }
        _ => {}
    }
    let set = client.group_set(set).await?;
    let view = SetDependenciesView { group_set: set.name, depends_on: set.depends_on };
    Ok(Outcome::new(view, |view, _| match view.depends_on.as_slice() {
        [] => format!("{} does not depend on any other set.", view.group_set),
        sets => format!("{} starts after {}", view.group_set, sets.join(", ")),
    }))
}

/// Output of `group depend -o json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct GroupDependenciesView {
    group: String,
    /// Names of groups.
    depends_on: Vec<String>,
    /// Name of a group set.
    depends_on_set: Option<String>,
}

pub(crate) async fn depend_group(
    session: &Session<'_>,
    group: String,
    change: GroupDependencyChange,
) -> Result<Outcome, Failure> {
    let change = match change {
        GroupDependencyChange { on: Some(expression), .. } => Some(GroupDependency::Set { expression }),
        GroupDependencyChange { add: Some(provider), .. } | GroupDependencyChange { other: Some(provider), .. } => {
            Some(GroupDependency::Add { provider })
        }
        GroupDependencyChange { remove: Some(provider), .. } => Some(GroupDependency::Remove { provider }),
        GroupDependencyChange { add_set: Some(set), .. } => Some(GroupDependency::AddSet { set }),
        GroupDependencyChange { remove_set, .. } => remove_set.map(|set| GroupDependency::RemoveSet { set }),
    };
    if let Some(change) = change {
        session.client.change_group_dependency(&group, change).await?;
    }
    let GroupView { name, depends_on, depends_on_set, .. } = session.client.group(&group).await?.into();
    let view = GroupDependenciesView { group: name, depends_on, depends_on_set };
    Ok(Outcome::new(view, move |view, _| {
        let set = view.depends_on_set.iter().map(|set| format!("group set {set}"));
        let all: Vec<String> = view.depends_on.iter().cloned().chain(set).collect();
        match all.is_empty() {
            true => format!("{} does not depend on any other group.", view.group),
            false => format!("{} starts after {}", view.group, all.join(", ")),
        }
    }))
}

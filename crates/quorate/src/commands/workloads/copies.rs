//! Finds the copies of a template, for the commands that show them or act on each.

use super::super::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render::printable;
use crate::view::{DecodedProperty, GroupView, ResourceView};
use crate::wait;
use api::copies::{COPIES, copy_name};
use client::{Object, PropertyScope};
use model::Value;

/// Returns a common property of a group.
pub(super) async fn group_property(session: &Session<'_>, group: &str, name: &str) -> Result<Option<Value>, Failure> {
    let mut properties = session.client.properties(Object::Group(group), PropertyScope::Common).await?.into_iter();
    Ok(properties.find(|it| it.name == name).and_then(|it| DecodedProperty::new(it).value))
}

pub(super) async fn is_template(session: &Session<'_>, group: &str) -> Result<bool, Failure> {
    Ok(matches!(group_property(session, group, COPIES).await?, Some(Value::Dword(1..))))
}

/// Returns `None` unless the group is a template.
pub(super) async fn of_group(session: &Session<'_>, group: &GroupView) -> Result<Option<Vec<GroupView>>, Failure> {
    if !is_template(session, &group.id).await? {
        return Ok(None);
    }
    let all = session.client.groups().await?.into_iter();
    Ok(Some(all.filter(|it| it.name == copy_name(&group.name, &it.owner)).map(GroupView::from).collect()))
}

/// Returns `None` unless the resource is in a template.
pub(super) async fn of_resource(
    session: &Session<'_>,
    resource: &client::ResourceView,
) -> Result<Option<Vec<client::ResourceView>>, Failure> {
    if !is_template(session, &resource.group_id).await? {
        return Ok(None);
    }
    let all = session.client.resources().await?.into_iter();
    Ok(Some(all.filter(|it| it.name == copy_name(&resource.name, &it.owner)).collect()))
}

/// Reports the state of a group after an operation. The owner of a template means nothing, so it is left out.
pub(super) async fn group_state(session: &Session<'_>, view: GroupView) -> Outcome {
    let summary = summary(session, &view.id, &view.name, view.reason.as_deref()).await;
    Outcome::new(view, |view, _| summary.unwrap_or_else(|| wait::group_sentence(view)))
}

/// Returns `started` once the group has stayed online, or its new state if it has moved meanwhile.
pub(super) async fn after_probation(session: &Session<'_>, group: &str, started: Outcome) -> Result<Outcome, Failure> {
    match crate::probation::stays_online(session, group).await? {
        true => Ok(group_state(session, session.client.group(group).await?.into()).await),
        false => Ok(started),
    }
}

/// Like [`group_state`], for a resource.
pub(super) async fn resource_state(session: &Session<'_>, view: ResourceView) -> Outcome {
    let summary = summary(session, &view.group, &view.name, view.status_text.as_deref()).await;
    Outcome::new(view, |view, _| summary.unwrap_or_else(|| wait::resource_sentence(view)))
}

/// The operation has succeeded by now, so an error here only affects the wording.
async fn summary(session: &Session<'_>, group: &str, name: &str, status: Option<&str>) -> Option<String> {
    let status = status.filter(|_| !session.output.is_json())?;
    is_template(session, group).await.ok()?.then(|| printable(&format!("{name}: {status}")).into_owned())
}

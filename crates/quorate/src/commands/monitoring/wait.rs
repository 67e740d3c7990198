//! Implements `quorate wait`. It also waits for a cluster that does not answer yet, as after a boot.

use super::events::find_subject;
use crate::commands::Session;
use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use crate::view::Problem;
use crate::{render, wait};
use client::{Freshness, ObjectKind, Reply};
use model::Win32Code;
use std::cell::Cell;

const NODE_STATES: &[&str] = &["up", "down", "paused"];
const GROUP_STATES: &[&str] = &["online", "offline", "failed", "partialonline"];

pub(crate) async fn run(
    session: &Session<'_>,
    objects: &[String],
    state: Option<String>,
    on: Option<String>,
) -> Result<Outcome, Failure> {
    let last = Cell::new(String::new());
    let is_reached = async || {
        last.set(match obstacle(session, objects, state.as_deref(), on.as_deref()).await {
            Ok(None) => return Ok(Some(())),
            Ok(Some(why)) => why,
            Err(Failure { exit, refusal })
                if exit == Exit::Unreachable || refusal.code == Win32Code::ERROR_CLUSTER_NO_QUORUM =>
            {
                refusal.message
            }
            Err(failure) => return Err(failure),
        });
        Ok(None)
    };
    if wait::poll(session, is_reached).await?.is_none() {
        return Err(Failure::refused(Win32Code::ERROR_TIMEOUT, format!("The wait timed out: {}", last.take())));
    }
    Ok(Outcome::done(
        Reply::Done,
        if objects.is_empty() {
            "Everything is running as expected".into()
        } else {
            format!("{}: as awaited", objects.join(", "))
        },
    ))
}

/// Returns the first thing that is not as awaited.
async fn obstacle(
    session: &Session<'_>,
    objects: &[String],
    state: Option<&str>,
    on: Option<&str>,
) -> Result<Option<String>, Failure> {
    let client = &session.client;
    let assessment =
        if objects.is_empty() { client.assessment().await? } else { client.brief_assessment(Vec::new()).await? };
    let freshness = assessment.freshness();
    let mut first = (freshness != Freshness::Current).then(|| freshness.reason("this node"));
    if objects.is_empty() || freshness == Freshness::NoQuorum {
        return Ok(first.or(assessment.problems.first().map(|it| render::problem_sentence(&Problem::from(it)))));
    }
    let on = if let Some(node) = on { Some(client.node(node).await?.name) } else { None };
    let usage = |message: String| Failure::usage(message).next("quorate wait --help");
    for object in objects {
        let subject = find_subject(session, object).await?;
        let (states, now, owner) = match subject.kind {
            ObjectKind::Group => client.group(&subject.id).await.map(|it| (GROUP_STATES, it.state, Some(it.owner)))?,
            ObjectKind::Resource => {
                client.resource(&subject.id).await.map(|it| (&GROUP_STATES[..3], it.state, Some(it.owner)))?
            }
            ObjectKind::Node => (NODE_STATES, client.node(&subject.id).await?.state, None),
            _ => return Err(usage(format!("{object} is no group, resource or node"))),
        };
        let awaited = state.unwrap_or(states[0]).to_ascii_lowercase();
        if !states.contains(&awaited.as_str()) {
            return Err(usage(format!("{object} can be awaited as one of {}", states.join(", "))));
        }
        if !now.eq_ignore_ascii_case(&awaited) || on.is_some() && owner.is_some() && on != owner {
            first.get_or_insert(format!(
                "{object} is {now}{}",
                owner.map(|owner| format!(" on {owner}")).unwrap_or_default()
            ));
        }
    }
    Ok(first)
}

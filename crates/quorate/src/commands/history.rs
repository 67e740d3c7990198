//! Implements `quorate history`.

use super::Session;
use crate::args::configuration::History;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::ChangeView;
use api::history::ChangedObject;
use client::{Change, Refusal};
use config_file::{DiffFormatter, ObjectDiff, are_all_ids_known, ids_in_changes};
use model::{Guid, Hive, fold};

pub(super) async fn run(session: &Session<'_>, args: History) -> Result<Outcome, Failure> {
    let (changes, current) = read(session, &args).await?;
    let names = session.client.account_names().await?;
    let mut describer = DiffFormatter::new(&current);
    changes.iter().for_each(|change| describer.add_names(&change.objects));
    let name = args.name.as_deref().map(|name| describer.name(name));
    let is_selected = |described: &ObjectDiff| {
        name.is_none_or(|name| fold::equals(&described.name, name) || fold::equals(&described.group, name))
    };
    let mut views: Vec<ChangeView> = Vec::new();
    for change in &changes {
        let mut described = describer.describe(&change.objects);
        described.retain(is_selected);
        // Setting a property to its present value changes nothing.
        if !described.is_empty() {
            views.push(ChangeView::new(change, &described, &names));
        }
    }
    let excess = if args.limit == 0 { 0 } else { views.len().saturating_sub(args.limit as usize) };
    views.drain(..excess);
    Ok(Outcome::list(views, render::history_page))
}

/// Returns the number of the last change that `history` shows.
pub(super) async fn latest_change(session: &Session<'_>) -> Result<Option<u64>, Failure> {
    let changes = session.client.history(0).await?;
    let current = configuration_for(session, &changes).await?;
    let mut describer = DiffFormatter::new(&current);
    changes.iter().for_each(|change| describer.add_names(&change.objects));
    let is_visible = |change: &&Change| !describer.describe(&change.objects).is_empty();
    Ok(changes.iter().rev().find(is_visible).map(|change| change.number))
}

/// Returns at least the changes that were asked for, and enough of the configuration to describe them.
async fn read(session: &Session<'_>, args: &History) -> Result<(Vec<Change>, Hive), Refusal> {
    let Some(name) = &args.name else {
        let changes = session.client.history(args.limit).await?;
        return configuration_for(session, &changes).await.map(|current| (changes, current));
    };
    let is_id = name.parse::<Guid>().is_ok() || name.parse::<u32>().is_ok();
    if !is_id {
        let changes = session.client.history_around(name).await?;
        let current = configuration_for(session, &changes).await?;
        // The name of a deleted object is only in its own changes.
        if are_all_ids_known(&current, objects(&changes)) {
            return Ok((changes, current));
        }
    }
    Ok((session.client.history(0).await?, session.client.configuration().await?))
}

async fn configuration_for(session: &Session<'_>, changes: &[Change]) -> Result<Hive, Refusal> {
    session.client.configuration_around(ids_in_changes(objects(changes))).await
}

fn objects(changes: &[Change]) -> impl Iterator<Item = &ChangedObject> + Clone {
    changes.iter().flat_map(|change| &change.objects)
}

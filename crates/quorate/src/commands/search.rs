//! Implements `quorate search`.

use super::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render::{Cell, Column, table};
use crate::view::MatchView;
use client::SearchMatch;

pub(super) async fn run(session: &Session<'_>, text: &str, limit: u32) -> Result<Outcome, Failure> {
    let found = session.client.search(text, limit).await?;
    if found.truncated {
        session.output.warn(&format!("only the first {limit} matches are shown"));
    }
    let view = |SearchMatch { kind, id, name, property, value, .. }| MatchView { kind, id, name, property, value };
    let views = Vec::from_iter(found.matches.into_iter().map(view));
    Ok(Outcome::new(views, move |views, page| {
        let columns = [Column::fixed("KIND"), Column::name("NAME"), Column::fixed("PROPERTY"), Column::text("VALUE")];
        let rows = views.iter().map(|it| [&it.kind, &it.name, &it.property, &it.value].map(Cell::new).into());
        if views.is_empty() { "No matches.".into() } else { table(page, &columns, &Vec::from_iter(rows)) }
    }))
}

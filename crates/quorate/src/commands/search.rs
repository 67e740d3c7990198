//! Implements `quorate search`.

use super::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render::{Cell, Table};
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
        let table = Table::of(views)
            .fixed("KIND", |found| Cell::new(&found.kind))
            .name("NAME", |found| Cell::new(&found.name))
            .fixed("PROPERTY", |found| Cell::new(&found.property))
            .text("VALUE", |found| Cell::new(&found.value));
        if views.is_empty() { "No matches.".into() } else { table.render(page) }
    }))
}

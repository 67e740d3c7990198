//! Implements `quorate trends` and `quorate timeline`.

use crate::commands::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render::monitoring::trends::{timeline_page, trends_page};
use crate::view::monitoring::trends::{PeriodView, SeriesView, TrendsView};
use jiff::tz::TimeZone;

pub(crate) async fn trends(session: &Session<'_>) -> Result<Outcome, Failure> {
    let trends = session.client.trends().await?;
    for node in &trends.missing {
        session.output.warn(&format!("the lease margins of {} are not shown: {}", node.node, node.reason));
    }
    let [lease_margin_ms, replication_lag_bytes] =
        [trends.lease_margins, trends.replication_lag].map(|all| all.into_iter().map(SeriesView::from).collect());
    let view = TrendsView { lease_margin_ms, replication_lag_bytes };
    Ok(Outcome::page(view, trends_page))
}

pub(crate) async fn timeline(session: &Session<'_>, group: Option<&str>, limit: u32) -> Result<Outcome, Failure> {
    let periods = session.client.timeline(group, limit).await?;
    if !session.output.is_json() && periods.iter().any(|period| period.start.is_empty()) {
        session
            .output
            .note("The timeline covers the last 2,000 events; `quorate events --limit 0` has older failovers.");
    }
    let views = Vec::from_iter(periods.into_iter().map(PeriodView::from));
    Ok(Outcome::new(views, |views, page| timeline_page(page, views, &TimeZone::system())))
}

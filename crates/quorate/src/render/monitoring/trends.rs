//! Renders `trends` and `timeline`.

use crate::render::text::format_duration;
use crate::render::{Cell, Page, Table, or_dash};
use crate::view::monitoring::trends::{PeriodView, SeriesView, TrendsView};
use jiff::Timestamp;
use jiff::tz::TimeZone;

pub(crate) fn trends_page(page: &Page, view: &TrendsView) -> String {
    let margins = view.lease_margin_ms.iter().map(|series| (series, "ms"));
    let all = Vec::from_iter(margins.chain(view.replication_lag_bytes.iter().map(|series| (series, "B"))));
    let measure = |series: &SeriesView| {
        series.resource.as_ref().map_or("lease margin".into(), |resource| format!("lag of {resource}"))
    };
    let amount =
        |value: Option<u64>, unit: &str| Cell::number(value.map_or("-".into(), |value| format!("{value} {unit}")));
    Table::of(&all)
        .name("MEASURE", |(series, _)| Cell::new(measure(series)))
        .name("NODE", |(series, _)| Cell::new(&series.node))
        .fixed("LOWEST", |(series, unit)| amount(values(series).min(), unit))
        .fixed("HIGHEST", |(series, unit)| amount(values(series).max(), unit))
        .fixed("LATEST", |(series, unit)| amount(values(series).next_back(), unit))
        .render(page)
}

fn values(series: &SeriesView) -> impl DoubleEndedIterator<Item = u64> {
    series.samples.iter().map(|[_, value]| *value)
}

pub(crate) fn timeline_page(page: &Page, periods: &[PeriodView], zone: &TimeZone) -> String {
    let time =
        |time: &Option<String>, otherwise: &str| match time.as_ref().and_then(|time| time.parse::<Timestamp>().ok()) {
            Some(time) => Cell::new(time.to_zoned_datetime(zone.clone()).strftime("%F %T").to_string()),
            None => Cell::new(otherwise),
        };
    let took = |period: &PeriodView| period.phases.last().map(|(_, ms)| format_duration((*ms).into()));
    Table::of(periods)
        .name("GROUP", |period| Cell::new(&period.group))
        .name("NODE", |period| Cell::new(&period.node))
        .fixed("FROM", |period| time(&period.start, "earlier"))
        .fixed("UNTIL", |period| time(&period.end, "now"))
        .fixed("START TOOK", |period| Cell::new(or_dash(took(period).as_deref())))
        .cause("CAUSE", |period| Cell::new(or_dash(period.cause.as_deref())))
        .render(page)
}

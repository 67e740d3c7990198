//! Renders `trends` and `timeline`.

use crate::render::text::format_duration;
use crate::render::{Cell, Column, Page, or_dash, table};
use crate::view::monitoring::trends::{PeriodView, SeriesView, TrendsView};
use jiff::Timestamp;
use jiff::tz::TimeZone;

pub(crate) fn trends_page(page: &Page, view: &TrendsView) -> String {
    let row = |series: &SeriesView, unit: &str| {
        let values = series.samples.iter().map(|[_, value]| *value);
        let measure = series.resource.as_ref().map_or("lease margin".into(), |resource| format!("lag of {resource}"));
        let summary = [values.clone().min(), values.clone().max(), values.clone().next_back()];
        let summary = summary.map(|value| Cell::number(value.map_or("-".into(), |value| format!("{value} {unit}"))));
        [Cell::new(measure), Cell::new(&series.node)].into_iter().chain(summary).collect()
    };
    let margins = view.lease_margin_ms.iter().map(|series| row(series, "ms"));
    let rows = Vec::from_iter(margins.chain(view.replication_lag_bytes.iter().map(|series| row(series, "B"))));
    let columns = [
        Column::name("MEASURE"),
        Column::name("NODE"),
        Column::fixed("LOWEST"),
        Column::fixed("HIGHEST"),
        Column::fixed("LATEST"),
    ];
    table(page, &columns, &rows)
}

pub(crate) fn timeline_page(page: &Page, periods: &[PeriodView], zone: &TimeZone) -> String {
    let time =
        |time: &Option<String>, otherwise: &str| match time.as_ref().and_then(|time| time.parse::<Timestamp>().ok()) {
            Some(time) => Cell::new(time.to_zoned_datetime(zone.clone()).strftime("%F %T").to_string()),
            None => Cell::new(otherwise),
        };
    let row = |period: &PeriodView| {
        let took = period.phases.last().map(|(_, ms)| format_duration((*ms).into()));
        let [took, cause] = [&took, &period.cause].map(|text| Cell::new(or_dash(text.as_deref())));
        vec![
            Cell::new(&period.group),
            Cell::new(&period.node),
            time(&period.start, "earlier"),
            time(&period.end, "now"),
            took,
            cause,
        ]
    };
    let columns = [
        Column::name("GROUP"),
        Column::name("NODE"),
        Column::fixed("FROM"),
        Column::fixed("UNTIL"),
        Column::fixed("START TOOK"),
        Column::cause("CAUSE"),
    ];
    table(page, &columns, &Vec::from_iter(periods.iter().map(row)))
}

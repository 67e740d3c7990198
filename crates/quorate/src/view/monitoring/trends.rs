//! JSON output of `trends` and `timeline`.

use super::event::as_object;
use crate::view::text_or_none;
use client::{OnlinePeriod, TimeSeries};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize, JsonSchema)]
pub(crate) struct TrendsView {
    /// For each node, the least time that was left on its lease at a renewal.
    pub(crate) lease_margin_ms: Vec<SeriesView>,
    pub(crate) replication_lag_bytes: Vec<SeriesView>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct SeriesView {
    pub(crate) node: String,
    pub(crate) resource: Option<String>,
    /// Pairs of a time, in milliseconds since 1970, and a value; oldest first.
    pub(crate) samples: Vec<[u64; 2]>,
}

impl From<TimeSeries> for SeriesView {
    fn from(series: TimeSeries) -> SeriesView {
        SeriesView {
            node: series.node,
            resource: text_or_none(series.resource),
            samples: series.samples.into_iter().map(Into::into).collect(),
        }
    }
}

/// A time during which a group ran on one node.
#[derive(Serialize, JsonSchema)]
pub(crate) struct PeriodView {
    pub(crate) group: String,
    pub(crate) group_id: String,
    pub(crate) node: String,
    /// RFC 3339, UTC; null if the event is no longer retained.
    pub(crate) start: Option<String>,
    /// Null while the group runs.
    pub(crate) end: Option<String>,
    /// The move that brought the group here, or the failure after which it started again.
    pub(crate) cause: Option<String>,
    pub(crate) rule: Option<String>,
    /// The phases that ended at `start`, in milliseconds since the first one.
    #[serde(serialize_with = "as_object")]
    #[schemars(with = "BTreeMap<String, u32>")]
    pub(crate) phases: Vec<(String, u32)>,
}

impl From<OnlinePeriod> for PeriodView {
    fn from(period: OnlinePeriod) -> PeriodView {
        let [start, end, cause, rule] = [period.start, period.end, period.cause, period.rule].map(text_or_none);
        let phases = period.phases.into_iter().map(|it| (it.phase, it.ms)).collect();
        PeriodView {
            group: period.group,
            group_id: period.group_id,
            node: period.node,
            start,
            end,
            cause,
            rule,
            phases,
        }
    }
}

//! Arguments of `quorate events`.

use crate::args::json;
use crate::input::timestamp;
use clap::Args;
use jiff::Timestamp;
use serde::Deserialize;

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Events {
    /// Show only events of this object: name, ID or KIND:NAME (resource:Web); a group includes its resources
    pub(crate) object: Option<String>,
    /// Keep printing new events as they occur
    #[arg(short, long)]
    pub(crate) follow: bool,
    /// Same as the OBJECT argument
    #[arg(long = "for", value_name = "OBJECT", conflicts_with = "object")]
    pub(crate) subject: Option<String>,
    /// Show only events since this time: 2h, yesterday, 14:00, "2026-01-31 14:00+01:00" (UTC without an offset)
    #[arg(long, value_name = "TIME", value_parser = timestamp::parse, allow_hyphen_values = true)]
    #[serde(deserialize_with = "json::timestamp")]
    pub(crate) since: Option<Timestamp>,
    /// Show only events after the one with this sequence number, to resume after an interruption
    #[arg(long, value_name = "SEQUENCE")]
    pub(crate) after: Option<u64>,
    /// Show only events up to this time
    #[arg(long, value_name = "TIME", value_parser = timestamp::parse, allow_hyphen_values = true, conflicts_with = "follow")]
    #[serde(deserialize_with = "json::timestamp")]
    pub(crate) until: Option<Timestamp>,
    /// Show only events of this level or a higher one
    #[arg(long, value_enum, ignore_case = true, value_name = "LEVEL")]
    pub(crate) level: Option<Level>,
    /// Show times in UTC instead of the local time zone
    #[arg(long)]
    pub(crate) utc: bool,
    /// Explain what events with this number mean and what to do; `-o json` shows the number of each event
    #[arg(long, value_name = "NUMBER")]
    pub(crate) explain: Option<u32>,
    /// Number of recent events to show; 0 for all [default: 50; all with --after, --since or --until]
    #[arg(long, value_name = "N")]
    pub(crate) limit: Option<u32>,
}

#[derive(clap::ValueEnum, Deserialize, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Level {
    #[value(alias = "info")]
    #[serde(alias = "info")]
    Information,
    #[value(alias = "warn")]
    #[serde(alias = "warn")]
    Warning,
    Error,
}

impl Events {
    pub(crate) fn includes_level(&self, level: &str) -> bool {
        <Level as clap::ValueEnum>::from_str(level, true).ok() >= self.level
    }

    pub(crate) fn limit(&self) -> usize {
        let default_limit = if self.since.is_some() || self.until.is_some() || self.after.is_some() { 0 } else { 50 };
        match self.limit.unwrap_or(default_limit) {
            0 => usize::MAX,
            limit => limit as usize,
        }
    }

    pub(crate) fn begins_before(&self, time: &str) -> bool {
        self.since.zip(time.parse::<Timestamp>().ok()).is_none_or(|(since, time)| since < time)
    }

    pub(crate) fn includes_time(&self, time: &str) -> bool {
        let Ok(time) = time.parse::<Timestamp>() else { return true };
        self.since.is_none_or(|since| time >= since) && self.until.is_none_or(|until| time <= until)
    }
}

//! Arguments of `quorate alert`.

use crate::args::ValueError;
use crate::args::json;
use clap::{Args, Subcommand};
use client::Choice;
use serde::Deserialize;
use std::convert::Infallible;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum AlertCommand {
    /// List the alerts
    List,
    /// Show an alert
    Show { alert: String },
    /// Create an alert that runs a command, calls a webhook or sends mail when events occur
    ///
    /// Only future events are reported. The leader delivers alerts for the whole cluster and retries failed deliveries.
    #[command(after_long_help = event_keywords())]
    Create {
        alert: String,
        #[command(flatten)]
        #[serde(flatten)]
        events: AlertFilter,
        #[command(flatten)]
        #[serde(flatten)]
        way: DeliveryOptions,
    },
    /// Change, enable or disable an alert
    #[command(after_long_help = event_keywords())]
    Set {
        alert: String,
        #[command(flatten)]
        #[serde(flatten)]
        events: AlertFilter,
        #[command(flatten)]
        #[serde(flatten)]
        way: DeliveryOptions,
        /// Enable the alert
        #[arg(long, conflicts_with = "disable")]
        #[arg(value_name = "true|false", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
        enable: Option<bool>,
        /// Disable the alert
        #[arg(long, value_name = "true|false", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
        disable: Option<bool>,
    },
    /// Send no messages for a time, as during planned work; what happens meanwhile is not sent later
    Silence {
        /// Names of alerts [default: all]
        #[arg(value_name = "ALERT")]
        alerts: Vec<String>,
        /// How long: 30m, 2h; 0 ends a silence
        #[arg(long = "for", value_name = "TIME", value_parser = crate::args::parse_duration)]
        #[serde(deserialize_with = "json::duration")]
        time: std::time::Duration,
    },
    /// Delete an alert
    Delete { alert: String },
    /// Send a test event through an alert and show the result
    Test { alert: String },
    /// Show alert deliveries, including failed ones
    Log {
        /// Show only the deliveries of this alert
        alert: Option<String>,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(skip)]
pub(crate) struct AlertFilter {
    /// Events to report: keywords from the list below, or event numbers [default: warning]
    #[arg(long, value_name = "EVENTS", value_delimiter = ',', value_parser = parse_choice)]
    #[serde(deserialize_with = "json::alert_choice")]
    pub(crate) on: Vec<Choice>,
    /// Report only events of this object (name, ID or KIND:NAME); a group includes its resources; '' means all objects
    #[arg(long = "for", value_name = "OBJECT")]
    pub(crate) about: Vec<String>,
    /// Maximum number of deliveries in 10 minutes; beyond that, only the latest event is reported [default: 10]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=50))]
    #[serde(deserialize_with = "json::in_range::<1, 50, _, _>")]
    pub(crate) at_most: Option<u32>,
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(skip)]
pub(crate) struct DeliveryOptions {
    /// Run this command with /bin/sh on the leader; it gets the event in environment variables and as JSON on standard
    /// input
    #[arg(long, value_name = "COMMAND", allow_hyphen_values = true, conflicts_with_all = ["webhook", "mail"])]
    pub(crate) command: Option<String>,
    /// Run the command as this user [default: the service's user]
    #[arg(long, value_name = "USER")]
    pub(crate) user: Option<String>,
    /// Send the event as JSON to http://... or https://...; the cluster stores the URL encrypted
    #[arg(long, value_name = "URL", conflicts_with = "mail", env = "QUORATE_ALERT_WEBHOOK", hide_env_values = true)]
    pub(crate) webhook: Option<String>,
    /// Sign webhook requests with this secret; can also be set in the environment as QUORATE_ALERT_SECRET
    #[arg(long, value_name = "TEXT")]
    pub(crate) secret: Option<String>,
    /// Send only {"text": "..."} to the webhook, as chat services expect
    #[arg(long, value_name = "true|false", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) text: Option<bool>,
    /// Send mail to this address, using sendmail on the leader
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', value_parser = trimmed)]
    #[serde(deserialize_with = "json::trimmed")]
    pub(crate) mail: Vec<String>,
}

/// Rejects unknown event numbers, for which an alert would never fire.
pub(crate) fn parse_choice(text: &str) -> Result<Choice, ValueError> {
    match text.parse::<Choice>().map_err(ValueError::EventKeyword)? {
        Choice::Sentence(number) if model::message::event_kind(number).is_none() => {
            Err(ValueError::EventNumber(number))
        }
        choice => Ok(choice),
    }
}

/// Trims a list item, since users often type a space after the comma.
pub(crate) fn trimmed(text: &str) -> Result<String, Infallible> {
    Ok(text.trim().to_owned())
}

fn event_keywords() -> String {
    let event_keywords = Choice::words().map(|(word, description)| format!("  {word:<16} {description}\n"));
    let numbers = "  NUMBER           events of one kind; see the field number in quorate events -o json";
    format!("Events:\n{}{numbers}", event_keywords.collect::<String>())
}

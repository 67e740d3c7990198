//! JSON output of `alert list`, `alert show` and `alert log`.

use super::super::text_or_none;
use client::{Alert, Delivery, Way};
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug, Default)]
pub(crate) struct AlertView {
    pub(crate) name: String,
    pub(crate) enabled: bool,
    /// RFC 3339, UTC.
    pub(crate) silenced_until: Option<String>,
    /// Event keywords, as in `alert create`, and event numbers.
    pub(crate) events: Vec<String>,
    /// Objects as KIND:NAME; empty for all objects.
    pub(crate) objects: Vec<String>,
    /// Maximum number of deliveries per ten minutes.
    pub(crate) at_most: u32,
    /// Delivery method: `command`, `webhook` or `mail`.
    pub(crate) way: &'static str,
    pub(crate) command: Option<String>,
    /// User who runs the command; null for the service's user.
    pub(crate) user: Option<String>,
    /// The webhook's URL without the part that may be secret.
    pub(crate) webhook: Option<String>,
    /// True if webhook requests are signed.
    pub(crate) signed: bool,
    /// True if the webhook receives only the text.
    pub(crate) text_only: bool,
    pub(crate) mail: Vec<String>,
}

impl AlertView {
    pub(crate) fn new(alert: Alert, objects: Vec<String>) -> AlertView {
        let view = AlertView {
            name: alert.name,
            enabled: alert.enabled,
            events: alert.on.iter().map(ToString::to_string).collect(),
            objects,
            at_most: alert.at_most,
            ..AlertView::default()
        };
        match alert.way {
            Way::Command { line, user } => {
                AlertView { way: "command", command: Some(line), user: text_or_none(user), ..view }
            }
            Way::Webhook { host, secret, text_only, .. } => {
                AlertView { way: "webhook", webhook: Some(host), signed: !secret.is_empty(), text_only, ..view }
            }
            Way::Mail { to } => AlertView { way: "mail", mail: to, ..view },
        }
    }
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct DeliveryView {
    pub(crate) alert: String,
    /// RFC 3339, UTC.
    pub(crate) time: String,
    /// `told` (delivered) or `given_up`.
    pub(crate) outcome: &'static str,
    /// Sequence number of the event; null for a test.
    pub(crate) event: Option<u64>,
    pub(crate) text: String,
    pub(crate) tries: u32,
    /// Number of earlier events that the rate limit skipped.
    pub(crate) left_out: u64,
    /// Error of a failed delivery.
    pub(crate) failure: Option<String>,
}

impl DeliveryView {
    pub(crate) fn new(alert: &str, delivery: Delivery) -> DeliveryView {
        let time = Timestamp::from_millisecond(delivery.wall.0.cast_signed());
        DeliveryView {
            alert: alert.to_owned(),
            time: time.map_or_else(|_| String::new(), |time| format!("{time:.3}")),
            outcome: if delivery.failure.is_empty() { "told" } else { "given_up" },
            event: (delivery.event > 0).then_some(delivery.event),
            text: delivery.text,
            tries: delivery.tries,
            left_out: delivery.left_out,
            failure: text_or_none(delivery.failure),
        }
    }
}

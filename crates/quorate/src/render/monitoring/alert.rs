//! Renders alerts and their deliveries.

use super::super::{Cell, Page, Table, key_values, or_dash};
use super::event::short_time;
use crate::view::{AlertView, DeliveryView};

pub(crate) fn alert_list(page: &Page, alerts: &[AlertView]) -> String {
    if alerts.is_empty() {
        return "No alerts.".to_owned();
    }
    Table::of(alerts)
        .name("ALERT", |alert| Cell::new(&alert.name))
        .fixed("ENABLED", enabled)
        .name("EVENTS", |alert| Cell::new(alert.events.join(", ")))
        .name("OBJECTS", |alert| Cell::new(objects(alert)))
        .name("DELIVERY", |alert| Cell::new(delivery_method(alert)))
        .render(page)
}

pub(crate) fn alert_page(page: &Page, alert: &AlertView) -> String {
    let signed = if alert.signed { ", signed" } else { "" };
    let only = if alert.text_only { ", text only" } else { "" };
    let user = alert.user.as_ref().map_or(String::new(), |user| format!(", as {user}"));
    let list = [
        ("Alert", Cell::new(&alert.name)),
        ("Enabled", enabled(alert)),
        ("Events", Cell::new(alert.events.join(", "))),
        ("Objects", Cell::new(objects(alert))),
        ("Delivery", Cell::new(format!("{}{user}{signed}{only}", delivery_method(alert)))),
        ("Rate limit", Cell::new(format!("{} times in 10 minutes", alert.at_most))),
    ];
    key_values(page, &list)
}

pub(crate) fn delivery_list(page: &Page, deliveries: &[DeliveryView]) -> String {
    if deliveries.is_empty() {
        return "No deliveries yet.".to_owned();
    }
    Table::of(deliveries)
        .fixed("TIME (UTC)", |delivery| Cell::new(short_time(&delivery.time)))
        .name("ALERT", |delivery| Cell::new(&delivery.alert))
        .fixed("EVENT", |delivery| Cell::new(delivery.event.map_or("test".to_owned(), |event| event.to_string())))
        .fixed("OUTCOME", outcome)
        .cause("WHAT", delivery_text)
        .render(page)
}

fn outcome(delivery: &DeliveryView) -> Cell {
    let (outcome, colour) = if delivery.failure.is_some() { ("given up", "Error") } else { ("delivered", "Online") };
    Cell::coloured_as(colour, outcome)
}

fn delivery_text(delivery: &DeliveryView) -> Cell {
    let mut text = delivery.text.trim_end_matches('.').to_owned();
    if delivery.left_out > 0 {
        text.push_str(&format!("; {} earlier events skipped", delivery.left_out));
    }
    if let Some(failure) = &delivery.failure {
        text.push_str(&format!("; tries: {}, {failure}", delivery.tries));
    }
    Cell::new(text)
}

fn objects(alert: &AlertView) -> String {
    if alert.objects.is_empty() { "all".to_owned() } else { alert.objects.join(", ") }
}

fn delivery_method(alert: &AlertView) -> String {
    let recipient = match alert.way {
        "command" => or_dash(alert.command.as_deref()).to_owned(),
        "webhook" => or_dash(alert.webhook.as_deref()).to_owned(),
        _ => alert.mail.join(", "),
    };
    format!("{}: {recipient}", alert.way)
}

fn enabled(alert: &AlertView) -> Cell {
    match &alert.silenced_until {
        Some(until) if alert.enabled => Cell::new(format!("silenced until {until}")),
        _ => Cell::yes_or_no(alert.enabled),
    }
}

//! Renders alerts and their deliveries.

use super::super::{Cell, Column, Page, key_values, or_dash};
use super::event::short_time;
use crate::render::table;
use crate::view::{AlertView, DeliveryView};

pub(crate) fn alert_list(page: &Page, alerts: &[AlertView]) -> String {
    if alerts.is_empty() {
        return "No alerts.".to_owned();
    }
    let columns = [
        Column::name("ALERT"),
        Column::fixed("ENABLED"),
        Column::name("EVENTS"),
        Column::name("OBJECTS"),
        Column::name("DELIVERY"),
    ];
    let row = |alert: &AlertView| {
        vec![
            Cell::new(&alert.name),
            Cell::new(enabled(alert)),
            Cell::new(alert.events.join(", ")),
            Cell::new(objects(alert)),
            Cell::new(delivery_method(alert)),
        ]
    };
    table(page, &columns, &alerts.iter().map(row).collect::<Vec<_>>())
}

pub(crate) fn alert_page(page: &Page, alert: &AlertView) -> String {
    let signed = if alert.signed { ", signed" } else { "" };
    let only = if alert.text_only { ", text only" } else { "" };
    let user = alert.user.as_ref().map_or(String::new(), |user| format!(", as {user}"));
    let list = [
        ("Alert", Cell::new(&alert.name)),
        ("Enabled", Cell::new(enabled(alert))),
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
    let columns = [
        Column::fixed("TIME (UTC)"),
        Column::name("ALERT"),
        Column::fixed("EVENT"),
        Column::fixed("OUTCOME"),
        Column::cause("WHAT"),
    ];
    let row = |delivery: &DeliveryView| {
        let (outcome, colour) =
            if delivery.failure.is_some() { ("given up", "Error") } else { ("delivered", "Online") };
        let mut text = delivery.text.trim_end_matches('.').to_owned();
        if delivery.left_out > 0 {
            text.push_str(&format!("; {} earlier events skipped", delivery.left_out));
        }
        if let Some(failure) = &delivery.failure {
            text.push_str(&format!("; tries: {}, {failure}", delivery.tries));
        }
        vec![
            Cell::new(short_time(&delivery.time)),
            Cell::new(&delivery.alert),
            Cell::new(delivery.event.map_or("test".to_owned(), |event| event.to_string())),
            Cell::coloured_as(colour, outcome),
            Cell::new(text),
        ]
    };
    table(page, &columns, &deliveries.iter().map(row).collect::<Vec<_>>())
}

fn yes_or_no(yes: bool) -> &'static str {
    if yes { "yes" } else { "no" }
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

fn enabled(alert: &AlertView) -> String {
    match &alert.silenced_until {
        Some(until) if alert.enabled => format!("silenced until {until}"),
        _ => yes_or_no(alert.enabled).into(),
    }
}

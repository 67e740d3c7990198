//! Renders the access list.

use super::{Cell, Page, Table};
use crate::view::AccessEntryView;

pub(crate) fn access_list(page: &Page, entries: &[AccessEntryView]) -> String {
    let until = |entry: &AccessEntryView| entry.expires.as_ref().map(|at| format!(" until {at}")).unwrap_or_default();
    Table::of(entries)
        .name("ACCOUNT", |entry| Cell::new(&entry.account))
        .fixed("KIND", |entry| Cell::new(entry.kind))
        .fixed("RIGHTS", |entry| Cell::new(format!("{}{}", entry.rights, until(entry))))
        .text("SID", |entry| Cell::new(&entry.sid))
        .render(page)
}

pub(crate) fn secret_list(page: &Page, secrets: &[client::SecretInfo]) -> String {
    if secrets.is_empty() {
        return "No secrets.".into();
    }
    Table::of(secrets)
        .name("SECRET", |secret| Cell::new(&secret.name))
        .fixed("CHANGED (UTC)", |secret| Cell::new(super::monitoring::event::short_time(&secret.changed)))
        .render(page)
}

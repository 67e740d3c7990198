//! Renders the access list.

use super::{Cell, Column, Page, table};
use crate::view::AccessEntryView;

pub(crate) fn access_list(page: &Page, entries: &[AccessEntryView]) -> String {
    let columns = [Column::name("ACCOUNT"), Column::fixed("KIND"), Column::fixed("RIGHTS"), Column::text("SID")];
    let row = |entry: &AccessEntryView| {
        let until = entry.expires.as_ref().map(|at| format!(" until {at}")).unwrap_or_default();
        vec![
            Cell::new(&entry.account),
            Cell::new(entry.kind),
            Cell::new(format!("{}{until}", entry.rights)),
            Cell::new(&entry.sid),
        ]
    };
    table(page, &columns, &entries.iter().map(row).collect::<Vec<_>>())
}

pub(crate) fn secret_list(page: &Page, secrets: &[client::SecretInfo]) -> String {
    let row = |secret: &client::SecretInfo| {
        vec![Cell::new(&secret.name), Cell::new(super::monitoring::event::short_time(&secret.changed))]
    };
    let rows: Vec<_> = secrets.iter().map(row).collect();
    if rows.is_empty() {
        "No secrets.".into()
    } else {
        table(page, &[Column::name("SECRET"), Column::fixed("CHANGED (UTC)")], &rows)
    }
}

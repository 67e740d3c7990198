//! Renders `network dns show`.

use super::super::{Cell, Page, Table, key_values};
use crate::view::{NameServerView, RegisteredNameView};

pub(crate) fn name_server_page(page: &Page, server: &NameServerView) -> String {
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    let registered = match server.registered_in {
        "dns" => format!("in {}, on {}", text(&server.zone), text(&server.server)),
        "hosts-file" => "in /etc/hosts of each node".to_owned(),
        _ => "nowhere".to_owned(),
    };
    let mut list = vec![("Names are registered", Cell::new(registered))];
    if server.registered_in == "dns" {
        let key = server.key.clone().unwrap_or_else(|| "none: updates are not signed".to_owned());
        list.push(("Key", Cell::new(key)));
    }
    let mut shown = key_values(page, &list);
    if !server.names.is_empty() {
        shown.push('\n');
        shown.push_str(&names(page, &server.names));
    }
    shown
}

fn names(page: &Page, names: &[RegisteredNameView]) -> String {
    Table::of(names)
        .name("RESOURCE", |name| Cell::new(&name.resource))
        .fixed("STATE", |name| Cell::state(&name.state))
        .cause("STATUS", |name| Cell::new(name.status_text.as_deref().unwrap_or_default()))
        .render(page)
}

//! Renders node checks.

use crate::render::{Cell, Page, Table, key_values, names, or_dash};
use crate::view::topology::node_check::NodeCheckView;
use model::MessageArg;

pub(crate) fn node_check_list(page: &Page, checks: &[NodeCheckView]) -> String {
    if checks.is_empty() {
        return "No node checks.".into();
    }
    let nodes = |check: &NodeCheckView, state: &str| {
        Vec::from_iter(check.results.iter().filter(|it| it.state == state).map(|it| it.node.clone()))
    };
    Table::of(checks)
        .name("CHECK", |check| Cell::new(&check.name))
        .cause("PROBE", |check| Cell::new(probe(check)))
        .fixed("PASSES ON", |check| Cell::new(format!("{} of {}", nodes(check, "Passing").len(), check.results.len())))
        .name("FAILS ON", |check| Cell::new(names(&nodes(check, "Failing"))))
        .name("GROUPS", |check| Cell::new(names(&check.groups)))
        .render(page)
}

pub(crate) fn node_check_page(page: &Page, check: &NodeCheckView) -> String {
    let duration = |ms: u32| Cell::new(MessageArg::Milliseconds(ms.into()).to_string());
    let settings = [
        ("Check", Cell::new(&check.name)),
        ("Probe", Cell::new(probe(check))),
        ("Interval", duration(check.interval_ms)),
        ("Timeout", duration(check.timeout_ms)),
        ("Rise", Cell::number(check.rise)),
        ("Fall", Cell::number(check.fall)),
        ("Groups", Cell::new(names(&check.groups))),
    ];
    let results = Table::of(&check.results)
        .name("NODE", |result| Cell::new(&result.node))
        .fixed("STATE", |result| Cell::new(&result.state))
        .fixed("SINCE", |result| Cell::new(or_dash(result.since.as_deref())))
        .cause("REASON", |result| Cell::new(or_dash(result.reason.as_deref())))
        .render(page);
    format!("{}\n{results}", key_values(page, &settings))
}

fn probe(check: &NodeCheckView) -> String {
    let user = check.user.as_ref().map(|user| format!(" (as {user})")).unwrap_or_default();
    format!("{}{} {}{user}", if check.invert { "not " } else { "" }, check.probe, check.target)
}

//! Renders node checks.

use crate::render::{Cell, Column, Page, key_values, names, or_dash, table};
use crate::view::topology::node_check::NodeCheckView;
use model::MessageArg;

pub(crate) fn node_check_list(page: &Page, checks: &[NodeCheckView]) -> String {
    if checks.is_empty() {
        return "No node checks.".into();
    }
    let columns = [
        Column::name("CHECK"),
        Column::cause("PROBE"),
        Column::fixed("PASSES ON"),
        Column::name("FAILS ON"),
        Column::name("GROUPS"),
    ];
    let row = |check: &NodeCheckView| {
        let nodes =
            |state: &str| Vec::from_iter(check.results.iter().filter(|it| it.state == state).map(|it| it.node.clone()));
        let passing = format!("{} of {}", nodes("Passing").len(), check.results.len());
        [&check.name, &probe(check), &passing, &names(&nodes("Failing")), &names(&check.groups)].map(Cell::new).into()
    };
    table(page, &columns, &Vec::from_iter(checks.iter().map(row)))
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
    let columns = [Column::name("NODE"), Column::fixed("STATE"), Column::fixed("SINCE"), Column::cause("REASON")];
    let rows = check.results.iter().map(|it| {
        [&it.node, &it.state, or_dash(it.since.as_deref()), or_dash(it.reason.as_deref())].map(Cell::new).into()
    });
    format!("{}\n{}", key_values(page, &settings), table(page, &columns, &Vec::from_iter(rows)))
}

fn probe(check: &NodeCheckView) -> String {
    let user = check.user.as_ref().map(|user| format!(" (as {user})")).unwrap_or_default();
    format!("{}{} {}{user}", if check.invert { "not " } else { "" }, check.probe, check.target)
}

//! Renders health faults and the findings of `validate`.

use super::super::{Cell, Column, Page, or_dash};
use crate::render::table;
use crate::view::{FindingView, HealthFaultView};

pub(crate) fn health_list(page: &Page, faults: &[HealthFaultView]) -> String {
    let columns = [
        Column::name("FAULT"),
        Column::fixed("TYPE"),
        Column::fixed("CODE"),
        Column::name("PROVIDER"),
        Column::cause("DESCRIPTION"),
    ];
    let row = |fault: &HealthFaultView| {
        vec![
            Cell::new(&fault.id),
            Cell::new(fault.error_type.to_string()),
            Cell::new(fault.error_code.to_string()),
            Cell::new(or_dash(fault.provider.as_deref())),
            Cell::new(fault.description.as_deref().unwrap_or_default()),
        ]
    };
    table(page, &columns, &faults.iter().map(row).collect::<Vec<_>>())
}

/// Renders the findings, most severe first. Passed checks are only counted.
pub(crate) fn findings_page(page: &Page, findings: &[FindingView]) -> String {
    let passed = findings.iter().filter(|finding| finding.severity == "Passed").count();
    let mut found: Vec<&FindingView> = findings.iter().filter(|finding| finding.severity != "Passed").collect();
    found.sort_by_key(|finding| finding.severity);
    let row = |finding: &&FindingView| {
        vec![
            Cell::coloured_as(finding.severity, finding.severity),
            Cell::new(or_dash(finding.node.as_deref())),
            Cell::new(&finding.check),
            Cell::new(&finding.text),
            Cell::new(finding.next.as_deref().unwrap_or_default()),
        ]
    };
    let columns = [
        Column::fixed("SEVERITY"),
        Column::name("NODE"),
        Column::name("CHECK"),
        Column::cause("WHAT"),
        Column::name("NEXT"),
    ];
    let rows: Vec<Vec<Cell>> = found.iter().map(row).collect();
    let table = if rows.is_empty() { String::new() } else { table(page, &columns, &rows) + "\n" };
    format!("{table}{passed} checks passed, {} found a problem.\n", found.len())
}

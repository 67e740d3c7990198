//! Renders health faults and the findings of `validate`.

use super::super::{Cell, Page, Table, or_dash};
use crate::view::{FindingView, HealthFaultView};

pub(crate) fn health_list(page: &Page, faults: &[HealthFaultView]) -> String {
    Table::of(faults)
        .name("FAULT", |fault| Cell::new(&fault.id))
        .fixed("TYPE", |fault| Cell::new(fault.error_type.to_string()))
        .fixed("CODE", |fault| Cell::new(fault.error_code.to_string()))
        .name("PROVIDER", |fault| Cell::new(or_dash(fault.provider.as_deref())))
        .cause("DESCRIPTION", |fault| Cell::new(fault.description.as_deref().unwrap_or_default()))
        .render(page)
}

/// Renders the findings, most severe first. Passed checks are only counted.
pub(crate) fn findings_page(page: &Page, findings: &[FindingView]) -> String {
    let passed = findings.iter().filter(|finding| finding.severity == "Passed").count();
    let mut found: Vec<&FindingView> = findings.iter().filter(|finding| finding.severity != "Passed").collect();
    found.sort_by_key(|finding| finding.severity);
    let table = Table::of(&found)
        .fixed("SEVERITY", |finding| Cell::coloured_as(finding.severity, finding.severity))
        .name("NODE", |finding| Cell::new(or_dash(finding.node.as_deref())))
        .name("CHECK", |finding| Cell::new(&finding.check))
        .cause("WHAT", |finding| Cell::new(&finding.text))
        .name("NEXT", |finding| Cell::new(finding.next.as_deref().unwrap_or_default()));
    let table = if found.is_empty() { String::new() } else { table.render(page) + "\n" };
    format!("{table}{passed} checks passed, {} found a problem.\n", found.len())
}

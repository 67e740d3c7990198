//! Constructor for the findings that `quorate validate` reports.

use proto::client::{Finding, Severity};

/// Creates a finding. `next`, the suggested command, may be empty.
pub fn finding(severity: Severity, node: &str, check: &str, text: impl Into<String>, next: &str) -> Finding {
    let (node, check, text, next) = (node.into(), check.into(), text.into(), next.into());
    Finding { node, check, severity: severity.into(), text, next }
}

//! JSON output of `health list` and `validate`.

use super::super::text_or_none;
use client::Severity;
use model::health::HealthFault;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct HealthFaultView {
    pub(crate) id: String,
    pub(crate) error_type: u32,
    pub(crate) error_code: u32,
    pub(crate) description: Option<String>,
    pub(crate) provider: Option<String>,
    pub(crate) flags: u32,
}

impl From<HealthFault> for HealthFaultView {
    fn from(fault: HealthFault) -> HealthFaultView {
        HealthFaultView {
            id: fault.id,
            error_type: fault.error_type,
            error_code: fault.error_code,
            description: text_or_none(fault.description),
            provider: text_or_none(fault.provider),
            flags: fault.flags,
        }
    }
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct FindingView {
    /// Name of the node; null for a cluster-wide finding.
    pub(crate) node: Option<String>,
    /// Stable name of the check.
    pub(crate) check: String,
    /// Passed, Warning, Error.
    pub(crate) severity: &'static str,
    pub(crate) text: String,
    pub(crate) next: Option<String>,
}

impl From<client::Finding> for FindingView {
    fn from(finding: client::Finding) -> FindingView {
        let severity = match finding.severity() {
            Severity::Passed => "Passed",
            Severity::Warning => "Warning",
            Severity::Error | Severity::Unspecified => "Error",
        };
        let (node, next) = (text_or_none(finding.node), text_or_none(finding.next));
        FindingView { node, check: finding.check, severity, text: finding.text, next }
    }
}

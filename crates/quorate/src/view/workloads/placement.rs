//! JSON output of `affinity list` and `show`, and of `fault-domain list` and `show`.

use super::super::text_or_none;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct AffinityRuleView {
    pub(crate) name: String,
    pub(crate) id: String,
    /// CLUS_AFFINITY_RULE_TYPE.
    pub(crate) rule_type: u32,
    /// SameNode, DifferentNode, SameFaultDomain, DifferentFaultDomain.
    #[serde(rename = "type")]
    pub(crate) kind: Option<String>,
    pub(crate) enabled: bool,
    /// Names of its groups.
    pub(crate) groups: Vec<String>,
    /// Describes how the current placement violates the rule.
    pub(crate) violation: Option<String>,
}

impl From<wire::AffinityRuleView> for AffinityRuleView {
    fn from(view: wire::AffinityRuleView) -> AffinityRuleView {
        AffinityRuleView {
            name: view.name,
            id: view.id,
            rule_type: view.rule_type,
            kind: text_or_none(view.kind),
            enabled: view.enabled,
            groups: view.groups,
            violation: text_or_none(view.violation),
        }
    }
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct FaultDomainView {
    pub(crate) name: String,
    /// For a node, its number.
    pub(crate) id: String,
    /// CLUSTER_FAULT_DOMAIN.
    pub(crate) fault_domain_type: u32,
    /// Site, Rack, Chassis, Node.
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// Name of the parent.
    pub(crate) parent: Option<String>,
    /// Names of its direct children.
    pub(crate) children: Vec<String>,
    pub(crate) location: Option<String>,
    pub(crate) description: Option<String>,
}

impl From<wire::FaultDomainView> for FaultDomainView {
    fn from(view: wire::FaultDomainView) -> FaultDomainView {
        FaultDomainView {
            name: view.name,
            id: view.id,
            fault_domain_type: view.fault_domain_type,
            kind: view.kind,
            parent: text_or_none(view.parent),
            children: view.children,
            location: text_or_none(view.location),
            description: text_or_none(view.description),
        }
    }
}

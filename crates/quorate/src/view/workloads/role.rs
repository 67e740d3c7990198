//! JSON output of `role create --dry-run`.

use crate::role::RolePlan;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize, Debug)]
pub(crate) struct RolePlanView {
    pub(crate) group: String,
    /// Name of the group type, as in `group show`.
    pub(crate) group_type: &'static str,
    /// Resources in creation order.
    pub(crate) resources: Vec<PlannedResourceView>,
}

#[derive(Serialize, Debug)]
pub(crate) struct PlannedResourceView {
    pub(crate) name: String,
    #[serde(rename = "type")]
    pub(crate) type_name: &'static str,
    /// Properties in the syntax of `resource set`.
    pub(crate) properties: BTreeMap<String, String>,
    /// Dependency expression with resource names; empty if there are no dependencies.
    pub(crate) dependencies: String,
}

impl From<&RolePlan> for RolePlanView {
    fn from(plan: &RolePlan) -> RolePlanView {
        let resources = plan.resources.iter().map(|resource| PlannedResourceView {
            name: resource.name.clone(),
            type_name: resource.type_name,
            properties: resource
                .properties
                .iter()
                .map(|set| (set.name.clone(), set.text.clone().unwrap_or_default()))
                .collect(),
            dependencies: plan.expression(resource, |index| plan.resources[index].name.clone()),
        });
        RolePlanView {
            group: plan.group.clone(),
            group_type: model::group_type::name(plan.group_type),
            resources: resources.collect(),
        }
    }
}

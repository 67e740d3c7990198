//! JSON output of `role create --dry-run`.

use crate::input::property_value::display;
use client::role::RolePlan;
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize, Debug)]
pub(crate) struct RolePlanView {
    pub(crate) group: String,
    /// Name of the group type, as in `group show`.
    pub(crate) group_type: &'static str,
    /// Resources in creation order.
    pub(crate) resources: Vec<PlannedResourceView>,
    /// Properties of the group.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) properties: BTreeMap<String, String>,
    /// The settings of each new node check.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) node_checks: BTreeMap<String, BTreeMap<String, String>>,
    /// The group that runs as copies, and on which this one depends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) template: Option<Box<RolePlanView>>,
    /// The group with the address for readers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) readers: Option<Box<RolePlanView>>,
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
                .map(|set| (set.name.clone(), set.input.to_text().unwrap_or_default()))
                .collect(),
            dependencies: plan.expression(resource, |index| plan.resources[index].name.clone()),
        });
        let setting =
            |it: &client::PropertyChange| (it.name.clone(), it.value.as_ref().map(display).unwrap_or_default());
        RolePlanView {
            group: plan.group.clone(),
            group_type: model::group_type::name(plan.group_type),
            resources: resources.collect(),
            properties: plan.properties.iter().map(|(name, value)| ((*name).into(), display(value))).collect(),
            node_checks: plan
                .checks
                .iter()
                .map(|(name, settings)| (name.clone(), settings.iter().map(setting).collect()))
                .collect(),
            readers: plan.readers.as_deref().map(|readers| Box::new(readers.into())),
            template: plan.template.as_deref().map(|template| Box::new(template.into())),
        }
    }
}

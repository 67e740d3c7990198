//! Ensures that nothing is dropped silently: refuses the elements and XML attributes that no stage has read.

use super::cib::Element;
use super::context::Context;
use crate::Verdict::{Exact, Refused};

/// Elements that mean nothing apart from their content.
const CONTAINERS: &str = "\
    acls alerts cluster_property_set configuration constraints crm_config fencing-topology instance_attributes \
    meta_attributes nodes op_defaults operations resource_ref resource_set resources rsc_defaults tags utilization";

pub(super) fn check(element: &Element, context: &mut Context) {
    if context.covered.contains(&element.construct) {
        return;
    }
    if !context.report.has_finding(&element.construct) && !CONTAINERS.split(' ').any(|it| it == element.tag) {
        let is_unused = context.considered.contains(&element.construct);
        let unused = (Exact, "it is overridden, or applies to nothing that is imported");
        return context.judge(element, if is_unused { unused } else { (Refused, "unknown in this place") });
    }
    if let Some(known) = known_attributes(&element.tag) {
        for name in element.attributes.keys() {
            if !known.split(' ').chain(["id", "description"]).any(|it| it == name) {
                context.judge(element, (Refused, format!("its attribute {name} is not supported")));
            }
        }
    }
    if element.attributes.iter().any(|(name, value)| name != "description" && value.contains('\u{fffd}')) {
        context.judge(element, (Refused, "it has characters in an unknown encoding; save the file as UTF-8"));
    }
    element.children.iter().for_each(|child| check(child, context));
}

fn known_attributes(tag: &str) -> Option<&'static str> {
    Some(match tag {
        "node" => "uname type",
        "primitive" | "template" => "class provider type template",
        "group" | "clone" | "master" | "resource_ref" => "",
        "rsc_location" => "rsc rsc-pattern node score role resource-discovery",
        "rsc_colocation" => "rsc with-rsc rsc-role with-rsc-role score node-attribute influence",
        "rsc_order" => "first then first-action then-action kind score symmetrical require-all",
        "resource_set" => "sequential require-all ordering action role score kind",
        _ => return None,
    })
}

//! Renders affinity rules and fault domains.

use super::super::{Cell, Page, Table, key_values, names, or_dash};
use crate::view::{AffinityRuleView, FaultDomainView};

pub(crate) fn affinity_rule_list(page: &Page, rules: &[AffinityRuleView]) -> String {
    Table::of(rules)
        .name("RULE", |rule| Cell::new(&rule.name))
        .fixed("TYPE", |rule| Cell::new(or_dash(rule.kind.as_deref())))
        .fixed("ENABLED", |rule| Cell::yes_or_no(rule.enabled))
        .text("GROUPS", |rule| Cell::new(names(&rule.groups)))
        .cause("VIOLATED", |rule| Cell::coloured_as("Error", rule.violation.as_deref().unwrap_or_default()))
        .render(page)
}

pub(crate) fn affinity_rule_page(page: &Page, rule: &AffinityRuleView) -> String {
    let mut list = vec![
        ("Affinity rule", Cell::new(&rule.name)),
        ("Type", Cell::new(or_dash(rule.kind.as_deref()))),
        ("Enabled", Cell::yes_or_no(rule.enabled)),
        ("Groups", Cell::new(names(&rule.groups))),
        ("Id", Cell::new(&rule.id)),
    ];
    if let Some(violation) = &rule.violation {
        list.insert(3, ("Violated", Cell::coloured_as("Error", violation)));
    }
    key_values(page, &list)
}

pub(crate) fn fault_domain_list(page: &Page, domains: &[FaultDomainView]) -> String {
    Table::of(domains)
        .name("FAULT DOMAIN", |domain| Cell::new(&domain.name))
        .fixed("TYPE", |domain| Cell::new(&domain.kind))
        .name("PARENT", |domain| Cell::new(or_dash(domain.parent.as_deref())))
        .text("LOCATION", |domain| Cell::new(domain.location.as_deref().unwrap_or_default()))
        .render(page)
}

pub(crate) fn fault_domain_page(page: &Page, domain: &FaultDomainView) -> String {
    let list = [
        ("Fault domain", Cell::new(&domain.name)),
        ("Type", Cell::new(&domain.kind)),
        ("Parent", Cell::new(or_dash(domain.parent.as_deref()))),
        ("Contains", Cell::new(names(&domain.children))),
        ("Location", Cell::new(or_dash(domain.location.as_deref()))),
        ("Description", Cell::new(or_dash(domain.description.as_deref()))),
        ("Id", Cell::new(&domain.id)),
    ];
    key_values(page, &list)
}

//! Plans an address that follows node checks, and optionally a service that runs on every node.

use super::{
    FloatingAddress, PlannedResource, RolePlan, RoleSpec, assignment, client_access, invalid, plain_name,
    with_overrides,
};
use api::command::PropertyChange;
use api::{hooks, node_check};
use model::{Refusal, Value};

pub(super) fn add(plan: &mut RolePlan, spec: &RoleSpec, arguments: &FloatingAddress) -> Result<(), Refusal> {
    if spec.addresses.is_empty() {
        return Err(invalid("The role needs an address"));
    }
    let addresses = client_access::add(plan, &spec.addresses, spec.network_name.as_deref()).addresses;
    add_checks(plan, &arguments.checks);
    for (name, command) in [(hooks::ON_ACTIVE, &arguments.on_active), (hooks::ON_STANDBY, &arguments.on_standby)] {
        plan.properties.extend(command.clone().map(|line| (name, Value::Sz(line))));
    }
    let overrides = &spec.properties;
    let service = arguments.service.as_ref().map(|unit| ("Generic Service", assignment("ServiceName", unit)));
    match service.or(arguments.command.as_ref().map(|line| ("Generic Application", assignment("CommandLine", line)))) {
        Some((type_name, property)) => {
            let resource = PlannedResource::new(
                format!("{}-service", plan.group),
                type_name,
                with_overrides(vec![property], overrides),
            );
            plan.template = Some(Box::new(RolePlan::template_for(resource)));
        }
        None => {
            for index in addresses {
                let properties = &mut plan.resources[index].properties;
                *properties = with_overrides(properties.clone(), overrides);
            }
        }
    }
    Ok(())
}

/// Returns how the names of a role's own node checks begin.
pub fn check_prefix(role: &str) -> String {
    format!("{}-check", plain_name(role))
}

fn add_checks(plan: &mut RolePlan, checks: &[Vec<PropertyChange>]) {
    let prefix = check_prefix(&plan.group);
    for (index, settings) in checks.iter().enumerate() {
        let number = if checks.len() > 1 { format!("-{}", index + 1) } else { String::new() };
        plan.checks.push((format!("{prefix}{number}"), settings.clone()));
    }
    let names = Vec::from_iter(plan.checks.iter().map(|(name, _)| name.clone()));
    plan.properties.extend((!names.is_empty()).then_some((node_check::GROUP_CHECKS, Value::MultiSz(names))));
}

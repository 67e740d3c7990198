//! Plans an address that follows node checks, and optionally a service that runs on every node.

use super::{PlannedResource, RolePlan, assignment, client_access, plain_name, with_overrides};
use crate::args::topology::node_check::Timing;
use crate::args::workloads::role::FloatingAddress;
use crate::exit_status::Failure;
use crate::input::node_check::settings_of_short_form;
use api::{hooks, node_check};
use model::Value;

pub(super) fn add(plan: &mut RolePlan, arguments: &FloatingAddress) -> Result<(), Failure> {
    let addresses = client_access::add(plan, &arguments.clients).addresses;
    add_checks(plan, &arguments.check, &arguments.timing)?;
    for (name, command) in [(hooks::ON_ACTIVE, &arguments.on_active), (hooks::ON_STANDBY, &arguments.on_standby)] {
        plan.properties.extend(command.clone().map(|line| (name, Value::Sz(line))));
    }
    let overrides = &arguments.role.properties;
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

fn add_checks(plan: &mut RolePlan, probes: &[String], timing: &Timing) -> Result<(), Failure> {
    if probes.is_empty() {
        let has_timing =
            [&timing.interval, &timing.probe_timeout, &timing.rise, &timing.fall].iter().any(|it| it.is_some());
        return if has_timing {
            Err(Failure::usage("--interval, --probe-timeout, --rise and --fall need --check"))
        } else {
            Ok(())
        };
    }
    let prefix = plain_name(&plan.group);
    for (index, probe) in probes.iter().enumerate() {
        let number = if probes.len() > 1 { format!("-{}", index + 1) } else { String::new() };
        plan.checks.push((format!("{prefix}-check{number}"), settings_of_short_form(probe, timing)?));
    }
    let names = plan.checks.iter().map(|(name, _)| name.clone()).collect();
    plan.properties.push((node_check::GROUP_CHECKS, Value::MultiSz(names)));
    Ok(())
}

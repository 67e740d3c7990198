//! Folds resources into the one that does their job in the cluster: file systems into DRBD, probe ports into addresses.

use super::cib::pairs;
use super::context::Context;
use super::plan::Plan;
use crate::Verdict::{Approximated, Refused};
use crate::configuration::text;
use config_file::writer::Tree;
use resource_schema::{ADDRESS_TYPES, DRBD, DRBD_RESOURCE};

pub(super) const FILE_SYSTEM: &str = "ocf:heartbeat:Filesystem";

pub(super) fn fold(plan: &mut Plan, context: &mut Context) {
    for group in 0..plan.groups.len() {
        let [disks, mut mounts, addresses, probes] = [DRBD, FILE_SYSTEM, ADDRESS_TYPES[0], "ocf:heartbeat:azure-lb"]
            .map(|name| {
                let members = plan.groups[group].resources.iter().copied();
                members.filter(|it| plan.resources[*it].has_type(name)).collect::<Vec<usize>>()
            });
        mounts.retain(|mount| device(*mount, plan).starts_with("/dev/drbd"));
        if !context.spend(mounts.len() * disks.len()) {
            return;
        }
        for &mount in &mounts {
            let result = match mounts.len() > disks.len() {
                true => Err("it needs a DRBD resource of its own, with one volume, in its group"),
                false => fold_mount(mount, &disks, plan, context),
            };
            if let Err(reason) = result {
                context.judge(plan.resources[mount].element, (Refused, reason));
            }
        }
        if let ([address], [probe]) = (&addresses[..], &probes[..])
            && let Some(Ok(port)) = pairs::get(&plan.resources[*probe].parameters, "port").map(str::parse::<u16>)
        {
            plan.resources[*address].properties.insert("ProbePort", Tree::Number(port.into()));
            remove(*probe, &["port"], "ProbePort of the address, which answers while that is online", plan, context);
        }
    }
}

pub(super) fn device<'a>(mount: usize, plan: &Plan<'a>) -> &'a str {
    pairs::get(&plan.resources[mount].parameters, "device").unwrap_or_default()
}

/// A mount that cannot be folded stays an agent on top of DRBD.
fn fold_mount(mount: usize, disks: &[usize], plan: &mut Plan, context: &mut Context) -> Result<(), &'static str> {
    let disk = match (device(mount, plan).strip_prefix("/dev/drbd/by-res/"), disks) {
        (Some(path), _) => {
            let name = text(path.strip_suffix("/0").unwrap_or(path));
            let disk = disks.iter().find(|it| plan.resources[**it].properties[DRBD_RESOURCE] == name);
            *disk.ok_or("its device is not the first volume of a DRBD resource in its group")?
        }
        (None, [only]) => *only,
        // Only DRBD's own files say which resource has this minor number.
        (None, _) => return Ok(()),
    };
    if !plan.dependencies.connect(&[mount], &[disk], context) {
        return Err("it is ordered before its own device");
    }
    let [directory, options] = ["directory", "options"].map(|name| pairs::get(&plan.resources[mount].parameters, name));
    let directory = directory.filter(|it| it.starts_with('/')).ok_or("it has no absolute directory")?;
    // The mount may need another one for its parent directory.
    let others: Vec<usize> = plan.dependencies.providers(mount).filter(|it| *it != disk).collect();
    let properties = &mut plan.resources[disk].properties;
    if !properties.contains_key("MountPoints") && plan.dependencies.connect(&[disk], &others, context) {
        properties.insert("MountPoints", Tree::texts([directory]));
        properties.extend(options.map(|options| ("MountOptions", text(options))));
        remove(mount, &["device", "directory", "options"], "MountPoints of the DRBD resource", plan, context);
    }
    Ok(())
}

pub(super) fn remove(resource: usize, used: &[&str], replacement: &str, plan: &mut Plan, context: &mut Context) {
    let resource = &mut plan.resources[resource];
    resource.type_name = None;
    context.report.retract_approximation(&resource.element.construct);
    context.judge(resource.element, (Approximated, format!("{replacement}; its own options are left out")));
    let unused = resource.parameters.iter().filter(|(name, _)| !used.contains(&name.as_str())).map(|(_, pair)| *pair);
    for element in unused.chain(resource.element.section("operations")) {
        context.report.retract_approximation(&element.construct);
        context.judge(element, (Approximated, "left out, because a built-in type replaces the agent"));
    }
}

//! Makes one Physical Disk of a volume group, the agents that activate it and the file systems on it.

use super::VolumeGroup;
use super::cib::pairs;
use super::context::Context;
use super::folding::{FILE_SYSTEM, device, remove};
use super::plan::Plan;
use crate::Verdict::{Approximated, Refused};
use crate::configuration::text;
use config_file::writer::Tree;
use resource_schema::types::physical_disk::LOGICAL_VOLUMES;
use resource_schema::{DISK_ID, DRBD, MOUNT_POINTS};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn fold(plan: &mut Plan, find: &dyn Fn(&str) -> Option<VolumeGroup>, context: &mut Context) {
    let mut agents: BTreeMap<&str, Vec<(usize, usize)>> = BTreeMap::new();
    for (index, group) in plan.groups.iter().enumerate() {
        for &resource in &group.resources {
            if let Some((name, _)) = plan.resources[resource].lvm {
                agents.entry(name).or_default().push((index, resource));
            }
        }
    }
    for (name, agents) in agents {
        let (groups, agents): (BTreeSet<usize>, Vec<usize>) = agents.into_iter().unzip();
        let members: Vec<usize> = groups.iter().flat_map(|it| &plan.groups[*it].resources).copied().collect();
        if !context.spend(members.len()) {
            return;
        }
        let obstacle = if groups.len() > 1 {
            "its volume group is also used by another group, but a disk has one owner; colocate them"
        } else if members.iter().any(|it| plan.resources[*it].has_type(DRBD)) {
            "a DRBD resource holds one file system, and no volume group"
        } else {
            fold_volume_group(name, find(name), &agents, &members, plan, context);
            continue;
        };
        for agent in agents {
            plan.resources[agent].type_name = None;
            context.judge(plan.resources[agent].element, (Refused, obstacle));
        }
    }
}

fn fold_volume_group(
    name: &str,
    found: Option<VolumeGroup>,
    agents: &[usize],
    members: &[usize],
    plan: &mut Plan,
    context: &mut Context,
) {
    let depth = |agent: &&usize| plan.dependencies.walk(**agent, |_| true, context).len();
    let Some(&disk) = agents.iter().min_by_key(depth) else { return };
    let mut volumes = BTreeSet::new();
    for &agent in agents {
        match plan.resources[agent].lvm {
            Some((_, Some(volume))) => volumes.extend([format!("{name}/{volume}")]),
            _ => volumes.extend(found.iter().flat_map(|it| it.volumes.clone())),
        }
        if agent != disk && plan.dependencies.connect(&[agent], &[disk], context) {
            remove(agent, &[], "part of the Physical Disk of its volume group", plan, context);
        }
    }
    let mount_points = fold_mounts(name, disk, members, &mut volumes, plan, context);
    let resource = &mut plan.resources[disk];
    resource.properties.extend([(MOUNT_POINTS, Tree::texts(mount_points)), (LOGICAL_VOLUMES, Tree::texts(volumes))]);
    let reason = "a Physical Disk, which needs SCSI or NVMe reservations, and a volume group without a system ID";
    context.judge(resource.element, (Approximated, reason));
    let Some(found) = found else {
        let reason = format!(
            "this machine does not see the volume group on exactly one set of disks, so it cannot start until you set \
             {DISK_ID} from quorate disk list, and add any further volumes to {LOGICAL_VOLUMES}"
        );
        return context.judge(resource.element, (Approximated, reason));
    };
    resource.properties.insert(DISK_ID, text(found.disk));
}

/// Returns the MountPoints of the disk. A mount that cannot be folded stays an agent, and its volume stays in `volumes`.
fn fold_mounts(
    name: &str,
    disk: usize,
    members: &[usize],
    volumes: &mut BTreeSet<String>,
    plan: &mut Plan,
    context: &mut Context,
) -> Vec<String> {
    let (mut mount_points, mut shared_options) = (Vec::new(), None);
    for &mount in members {
        let volume = volume_at(device(mount, plan), name).filter(|_| plan.resources[mount].has_type(FILE_SYSTEM));
        let Some(volume) = volume else { continue };
        let [directory, options] = ["directory", "options"].map(|it| pairs::get(&plan.resources[mount].parameters, it));
        let options = options.filter(|it| *it != "defaults");
        // Another agent may have to mount its parent directory first.
        let providers = plan.dependencies.walk(mount, |it| it != disk, context);
        let is_next = !providers.iter().any(|it| plan.resources[*it].has_type(FILE_SYSTEM));
        if let Some(directory) = directory.filter(|it| it.starts_with('/') && is_next)
            && plan.dependencies.connect(&[mount], &[disk], context)
            && *shared_options.get_or_insert(options) == options
        {
            mount_points.push(format!("{volume}={directory}"));
            volumes.remove(&volume);
            remove(mount, &["device", "directory", "options"], "MountPoints of the Physical Disk", plan, context);
        } else {
            volumes.insert(volume);
        }
    }
    plan.resources[disk].properties.extend(shared_options.flatten().map(|options| ("MountOptions", text(options))));
    mount_points
}

/// Returns `GROUP/VOLUME` if the device is in this volume group. The device mapper doubles the hyphens of both names.
fn volume_at(device: &str, group: &str) -> Option<String> {
    let mapped = device.strip_prefix(&format!("/dev/mapper/{}-", group.replace('-', "--")));
    let volume = match mapped.filter(|it| !it.starts_with('-')) {
        Some(volume) => volume.replace("--", "-"),
        None => device.strip_prefix(&format!("/dev/{group}/"))?.to_owned(),
    };
    Some(format!("{group}/{volume}"))
}

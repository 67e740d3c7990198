//! Reads, activates and extends logical volumes with `lvm`. [`crate::device_mapper`] deactivates them.
//!
//! Every command sees only the given devices. So it neither hangs on another disk, nor mistakes a single path or a
//! snapshot for the physical volume, and the node's own filters and devices file do not matter.

use crate::program::{self, ProgramFailure};
use crate::{Disk, DiskError, Stack};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;

/// The exit status of `lvm` for an option that it does not know.
const INVALID_COMMAND: i32 = 3;
/// If this file exists, as on RHEL 9, the commands of an administrator see only the disks in it.
const DEVICES_FILE: &str = "/etc/lvm/devices/system.devices";

/// LVM, restricted to some physical volumes.
pub(crate) struct Lvm {
    config: String,
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Deserialize)]
pub(crate) struct PhysicalVolume {
    pub(crate) pv_uuid: String,
    pub(crate) pv_name: String,
    pub(crate) vg_name: String,
    vg_systemid: String,
    vg_lock_type: String,
    vg_free_count: String,
}

#[derive(Clone, PartialEq, Eq, Default, Debug, Deserialize)]
pub(crate) struct LogicalVolume {
    lv_name: String,
    pub(crate) vg_name: String,
    lv_uuid: String,
    lv_role: String,
    lv_skip_activation: String,
}

impl PhysicalVolume {
    /// Returns true if the volume group has it, but it is on none of the given devices.
    pub(crate) fn is_missing(&self) -> bool {
        !self.pv_name.starts_with('/')
    }

    pub(crate) fn has_free_space_in_group(&self) -> bool {
        self.vg_free_count != "0"
    }

    /// Fails if LVM would let only some nodes activate the volume group.
    pub(crate) fn check_ownership(&self) -> Result<(), DiskError> {
        let group = &self.vg_name;
        if !matches!(self.vg_lock_type.as_str(), "" | "none") {
            return Err(DiskError::configuration(format!(
                "the volume group {group} is managed by lvmlockd: vgchange --locktype none --lockopt force {group}"
            )));
        }
        match self.vg_systemid.as_str() {
            "" => Ok(()),
            owner => Err(DiskError::configuration(format!(
                "the volume group {group} belongs to {owner} by its system ID; run there: vgchange --systemid '' {group}"
            ))),
        }
    }
}

impl LogicalVolume {
    pub(crate) fn full_name(&self) -> String {
        format!("{}/{}", self.vg_name, self.lv_name)
    }

    /// Returns the UUID as the device mapper has it.
    pub(crate) fn uuid(&self) -> String {
        self.lv_uuid.replace('-', "")
    }

    /// Returns false for pools and snapshots.
    pub(crate) fn is_ordinary(&self) -> bool {
        let has_role = |role| self.lv_role.split(',').any(|own| own == role);
        has_role("public") && !has_role("snapshot")
    }

    /// Returns the device of the volume, if it is active on these disks.
    pub(crate) fn device(&self, stack: &Stack) -> Option<String> {
        let uuid = self.uuid();
        let found = stack.layers().find(|layer| layer.mapper_uuid.as_ref().is_some_and(|own| own.ends_with(&uuid)));
        found.map(|layer| layer.name.clone())
    }
}

/// Returns the volume with this name, or else the only one.
pub(crate) fn select<'a>(volumes: &'a [LogicalVolume], name: Option<&str>) -> Result<&'a LogicalVolume, DiskError> {
    let is_match = |volume: &&LogicalVolume| match name {
        Some(name) => volume.lv_name == name || volume.full_name() == name,
        None => volume.is_ordinary(),
    };
    let all: Vec<String> = volumes.iter().filter(|volume| volume.is_ordinary()).map(LogicalVolume::full_name).collect();
    let message = match (&volumes.iter().filter(is_match).collect::<Vec<_>>()[..], name) {
        ([only], _) => return Ok(only),
        _ if all.is_empty() => "the disk is a physical volume of LVM, but has no logical volume".to_owned(),
        ([], Some(name)) => format!("the disk has no logical volume {name}, only {}", all.join(", ")),
        _ => format!(
            "the disk has the logical volumes {}, so name one in MountPoints: {}=/srv/data",
            all.join(", "),
            all[0]
        ),
    };
    Err(DiskError::configuration(message))
}

impl Lvm {
    pub(crate) fn on(devices: &[String]) -> Lvm {
        let accepted: String = devices.iter().map(|device| format!(r#""a|^/dev/{device}$|","#)).collect();
        let filter = format!(r#"[{accepted}"r|.*|"]"#);
        let discovery =
            r#"use_devicesfile=0 hints="none" obtain_device_list_from_udev=0 multipath_component_detection=0"#;
        Lvm { config: format!("devices{{filter={filter} global_filter={filter} {discovery}}}") }
    }

    fn run(&self, command: &str, config: &str, arguments: &[&str]) -> Result<String, ProgramFailure> {
        program::run("lvm", &[&[command, "--config", &format!("{} {config}", self.config)], arguments].concat())
    }

    fn report<T: DeserializeOwned>(&self, command: &str, fields: &str) -> Result<Vec<T>, DiskError> {
        let arguments = ["--reportformat", "json", "--binary", "--foreign", "--shared", "--options", fields];
        parse_report(&self.run(command, "log{report_command_log=0}", &arguments)?)
    }

    /// Returns the physical volumes on the devices, and the missing ones of their volume groups.
    pub(crate) fn physical_volumes(&self) -> Result<Vec<PhysicalVolume>, DiskError> {
        self.report("pvs", "pv_uuid,pv_name,vg_name,vg_systemid,vg_lock_type,vg_free_count")
    }

    pub(crate) fn logical_volumes(&self) -> Result<Vec<LogicalVolume>, DiskError> {
        self.report("lvs", "lv_name,vg_name,lv_uuid,lv_role,lv_skip_activation")
    }

    /// Takes no lock and writes nothing, because another node may own the disk.
    pub(crate) fn has_mirror(&self) -> Result<bool, DiskError> {
        let kinds = self.run(
            "lvs",
            "",
            &["--readonly", "--nolocking", "--all", "--noheadings", "--options", "segtype,lv_name"],
        )?;
        let is_redundant =
            |line: &str| line.starts_with("mirror") || line.starts_with("raid") && !line.starts_with("raid0");
        Ok(kinds.lines().any(|line| is_redundant(line.trim()) && !line.contains("[pvmove")))
    }

    /// Activates a volume, after marking it on the disk so that no machine does so at boot or by `vgchange -ay`.
    pub(crate) fn activate(&self, volume: &LogicalVolume) -> Result<(), DiskError> {
        let (group, name) = (&volume.vg_name, volume.full_name());
        if volume.lv_skip_activation != "1" {
            // This covers the other volumes of the group. It needs LVM 2.03.12.
            match self.run("vgchange", "", &["--setautoactivation", "n", group]) {
                Err(failure)
                    if failure.error.code() != Some(INVALID_COMMAND) && !failure.stderr().contains("already") =>
                {
                    return Err(failure.into());
                }
                _ => self.run("lvchange", "", &["--setactivationskip", "y", &name])?,
            };
        }
        let arguments = ["--activate", "y", "--ignoreactivationskip", "--activationmode", "complete", &name];
        Ok(self.run("lvchange", &allow_activation(group), &arguments).map(drop)?)
    }

    pub(crate) fn resize_physical_volume(&self, device: &str) -> Result<(), DiskError> {
        Ok(self.run("pvresize", "", &[&format!("/dev/{device}")]).map(drop)?)
    }

    /// Extends a volume to `size`, or if that is empty by all free space of its group.
    pub(crate) fn extend(&self, volume: &LogicalVolume, size: &str) -> Result<(), DiskError> {
        let (option, amount) = if size.is_empty() { ("--extents", "+100%FREE") } else { ("--size", size) };
        let config = allow_activation(&volume.vg_name);
        Ok(self.run("lvextend", &config, &[option, amount, &volume.full_name()]).map(drop)?)
    }
}

/// Returns the problems of the active volumes on a disk that do not stop them yet.
pub(crate) fn warnings(disk: &Disk, stack: &Stack) -> Vec<String> {
    let volumes = || stack.layers().filter(|layer| layer.mapper_uuid.as_ref().is_some_and(|it| it.contains("LVM-")));
    let pools = volumes().filter_map(|layer| layer.mapper_name.as_ref()).filter(|name| name.contains("-tpool"));
    let pool_warning = |name: &String| match program::run("dmsetup", &["status", "--noflush", "--", name]) {
        Ok(status) => Some(format!("the thin pool {} {}", name_of_map(name), pool_problem(&status)?)),
        Err(failure) => Some(format!("the thin pool {name} cannot be checked: {}", failure.stderr())),
    };
    let mut found = Vec::from_iter(pools.filter_map(pool_warning));
    let number = disk.id.split_once('.').map_or("", |(_, number)| number);
    let lacks_disk = |devices: String| !devices.contains(number) && !devices.contains("IDTYPE=crypt_uuid");
    if volumes().next().is_some() && std::fs::read_to_string(DEVICES_FILE).is_ok_and(lacks_disk) {
        found.push(format!("the LVM commands of this node do not see {}: vgimportdevices --all", disk.display_name()));
    }
    found
}

/// Converts a name in `/dev/mapper` to `GROUP/VOLUME`. LVM doubles the hyphens within each part, and may add a layer.
pub(crate) fn name_of_map(name: &str) -> String {
    Vec::from_iter(name.replace("--", " ").split('-').take(2)).join("/").replace(' ', "-")
}

/// Reads a line of `dmsetup status` (the kernel's Documentation/admin-guide/device-mapper/thin-provisioning.rst).
fn pool_problem(status: &str) -> Option<&'static str> {
    let is_nearly_full = |usage: &str| {
        let (used, total) = usage.split_once('/')?;
        Some(used.parse::<f64>().ok()? >= 0.9 * total.parse::<f64>().ok()?)
    };
    status.split_whitespace().rev().find_map(|word| match word {
        "Fail" | "Error" | "ro" | "needs_check" => Some("needs a repair: lvconvert --repair"),
        "out_of_data_space" => Some("is full: lvextend"),
        usage => is_nearly_full(usage)?.then_some("is more than 90 % full: lvextend"),
    })
}

/// Overrides the `volume_list` with which administrators keep their nodes from activating shared volumes.
fn allow_activation(group: &str) -> String {
    format!(r#"activation{{volume_list=["{group}"]}}"#)
}

fn parse_report<T: DeserializeOwned>(json: &str) -> Result<Vec<T>, DiskError> {
    #[derive(Deserialize)]
    struct Output<T> {
        report: Vec<BTreeMap<String, Vec<T>>>,
    }
    let output: Output<T> = serde_json::from_str(json)
        .map_err(|error| DiskError::failed(format!("the report of lvm cannot be read: {error}")))?;
    Ok(output.report.into_iter().flat_map(BTreeMap::into_values).flatten().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn volumes(rows: &[(&str, &str)]) -> Vec<LogicalVolume> {
        let row = |(name, role): &(&str, &str)| {
            format!(
                r#"{{"lv_name":"{name}","vg_name":"san","lv_uuid":"a-b","lv_role":"{role}","lv_skip_activation":"0"}}"#
            )
        };
        parse_report(&format!(r#"{{"report":[{{"lv":[{}]}}]}}"#, rows.iter().map(row).collect::<Vec<_>>().join(",")))
            .unwrap()
    }

    #[test]
    fn only_ordinary_volume_needs_no_name() {
        let all = volumes(&[("pool", "private"), ("old", "public,snapshot,thinsnapshot"), ("data", "public,origin")]);
        let name = |name| select(&all, name).map(LogicalVolume::full_name).map_err(|error| error.message);
        assert_eq!(name(None), Ok("san/data".into()));
        assert_eq!(name(Some("san/old")), Ok("san/old".into()));
        assert_eq!(name(Some("log")), Err("the disk has no logical volume log, only san/data".into()));
        let two = volumes(&[("data", "public"), ("log", "public")]);
        assert!(select(&two, None).unwrap_err().message.ends_with("san/data=/srv/data"));
        assert!(select(&[], None).is_err() && parse_report::<LogicalVolume>("").is_err());
    }

    #[test]
    fn thin_pool_is_reported_before_it_is_full() {
        let problem =
            |usage| pool_problem(&format!("0 81920 thin-pool 1 {usage} discard_passdown queue_if_no_space - 256"));
        assert_eq!(problem("11/1024 100/640 - rw"), None);
        assert!(problem("1000/1024 100/640 - rw").unwrap().contains("90 %"));
        assert!(problem("11/1024 640/640 - out_of_data_space").unwrap().starts_with("is full"));
    }

    #[test]
    fn group_of_one_machine_or_of_lvmlockd_is_refused() {
        let free = PhysicalVolume { vg_name: "san".into(), ..PhysicalVolume::default() };
        assert!(free.check_ownership().is_ok());
        assert!(PhysicalVolume { vg_systemid: "n1".into(), ..free.clone() }.check_ownership().is_err());
        assert!(PhysicalVolume { vg_lock_type: "dlm".into(), ..free }.check_ownership().is_err());
    }
}

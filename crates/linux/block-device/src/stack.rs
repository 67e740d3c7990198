//! The devices that store their data on a set of disks: the disks, their partitions, and what is built on those.

use crate::{Disk, Machine, Mount};

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StackedDevice {
    pub(crate) name: String,
    major_minor: Option<String>,
    /// The name in `/dev/mapper`.
    pub(crate) mapper_name: Option<String>,
    pub(crate) mapper_uuid: Option<String>,
    pub(crate) holder_count: usize,
    /// False for a disk or partition, and true for what is built on one.
    pub(crate) is_layer: bool,
}

/// Lists each device before those that it is built on.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Stack(Vec<StackedDevice>);

impl Stack {
    pub fn on_disks(machine: &Machine, disks: &[Disk]) -> Stack {
        Stack::on(machine, &disks.iter().flat_map(Disk::devices).collect::<Vec<_>>())
    }

    pub(crate) fn on_device(machine: &Machine, device: &str) -> Stack {
        Stack::on(machine, &[device])
    }

    fn on(machine: &Machine, bases: &[&str]) -> Stack {
        let mut stack = Stack::default();
        bases.iter().for_each(|base| stack.add(machine, base, bases));
        stack
    }

    fn add(&mut self, machine: &Machine, name: &str, bases: &[&str]) {
        if self.contains(name) {
            return;
        }
        let holders = machine.holders(name);
        holders.iter().for_each(|holder| self.add(machine, holder, bases));
        self.0.push(StackedDevice {
            name: name.to_owned(),
            major_minor: machine.attribute(name, "dev"),
            mapper_name: machine.attribute(name, "dm/name"),
            mapper_uuid: machine.mapper_uuid(name),
            holder_count: holders.len(),
            is_layer: !bases.contains(&name),
        });
    }

    /// Returns true for the name of one of the devices below `/dev`: `sdb1`, `dm-3`, `mapper/san-data`.
    pub fn contains(&self, device: &str) -> bool {
        let mapper_name = device.strip_prefix("mapper/");
        self.0
            .iter()
            .any(|own| own.name == device || mapper_name.is_some() && own.mapper_name.as_deref() == mapper_name)
    }

    pub fn has_mount(&self, mount: &Mount) -> bool {
        // A volume can be renamed while it is mounted, so prefer the number. Btrfs reports that of no real device.
        let has_number = !mount.major_minor.starts_with("0:") && self.0.iter().any(|own| own.major_minor.is_some());
        match has_number {
            true => self.0.iter().any(|own| own.major_minor.as_ref() == Some(&mount.major_minor)),
            false => mount.device().is_some_and(|device| self.contains(device)),
        }
    }

    pub fn has_layers(&self) -> bool {
        self.layers().next().is_some()
    }

    /// Returns the devices that are built on the disks, in the order in which they can be removed.
    pub(crate) fn layers(&self) -> impl Iterator<Item = &StackedDevice> {
        self.0.iter().filter(|device| device.is_layer)
    }

    /// Returns the devices that nothing is built on.
    pub(crate) fn tops(&self) -> impl Iterator<Item = &StackedDevice> {
        self.0.iter().filter(|device| device.holder_count == 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sysfs::tests::{MULTIPATH, machine};

    #[test]
    fn layers_are_listed_from_the_top_and_matched_to_mounts() {
        let layers = [
            ("sys/block/dm-1/holders/dm-2", ""),
            ("sys/block/dm-2/dev", "254:2"),
            ("sys/block/dm-2/dm/name", "san-data"),
            ("sys/block/dm-2/holders/dm-3", ""),
            ("sys/block/dm-3/dev", "254:3"),
            ("sys/block/dm-3/dm/name", "open"),
        ];
        let (_root, machine) = machine(&[MULTIPATH, &layers].concat());
        let stack = Stack::on_disks(&machine, &machine.disks());
        assert_eq!(stack.layers().map(|layer| layer.name.as_str()).collect::<Vec<_>>(), ["dm-3", "dm-2"]);
        let has = |number: &str, source: &str| {
            stack.has_mount(&Mount { major_minor: number.into(), source: source.into(), ..Mount::default() })
        };
        assert!(has("254:3", "/dev/mapper/renamed") && has("0:40", "/dev/mapper/open"));
        assert!(!has("254:9", "/dev/mapper/open") && !has("0:40", "tmpfs"));
    }
}

//! What a process is asked about the disk of a witness. See [`crate::blocks`].

use super::{Done, Stop, find, open_alone};
use crate::block_device::BlockDevice;
use crate::blocks::{MARK, mark};
use crate::reservation::Refused;
use crate::{Disk, Ended, Machine, content};
use std::io::{Write, stdout};

/// By the first path that works.
fn ask<T>(machine: &Machine, id: &str, question: impl Fn(&BlockDevice) -> Result<T, Refused>) -> Result<T, Stop> {
    let mut paths = machine.paths_to(id);
    paths.sort_by_key(|path| machine.loss_of(&path.name).is_some());
    let mut last = Stop::failed(format!("this node does not see the disk {id}"));
    for disk in paths {
        match BlockDevice::open(machine, &disk).and_then(|device| question(&device)) {
            Ok(answer) => return Ok(answer),
            Err(refused) => last = why(&disk, refused),
        }
    }
    Err(last)
}

fn why(disk: &Disk, refused: Refused) -> Stop {
    let name = &disk.name;
    match refused {
        Refused::Unsupported => {
            Stop(Ended::Unsupported, format!("{name} cannot compare and write in one step, as the witness has to"))
        }
        refused => Stop::failed(format!("{name}: {refused}")),
    }
}

pub(super) fn read(machine: &Machine, id: &str, block: u64) -> Done {
    let text = ask(machine, id, |device| device.read(block))?;
    let mut output = stdout().lock();
    output.write_all(&text).and_then(|()| output.flush()).map_err(|error| Stop::failed(error.to_string()))
}

pub(super) fn replace(machine: &Machine, id: &str, block: u64, before: &str, after: &str) -> Done {
    match ask(machine, id, |device| device.replace(block, before, after))? {
        true => Ok(()),
        false => Err(Stop(Ended::Changed, format!("block {block} of the disk {id} has changed"))),
    }
}

pub(super) fn claim(machine: &Machine, disk: &Disk, owner: &str) -> Done {
    let device = open_alone(machine, disk)?;
    device.reread_partitions();
    let disk = find(machine, &disk.name)?;
    let not_empty = |what: &str| {
        Err(Stop(Ended::InUse, format!("{} has {what} on it, and the witness needs an empty disk", disk.name)))
    };
    if let Some(found) = content::look(&disk).first() {
        return not_empty(&format!("a file system ({})", found.kind));
    }
    if !disk.partitions.is_empty() {
        return not_empty("partitions");
    }
    let device = BlockDevice::of(device, machine, &disk);
    let (mark, failed) = (mark(owner), |refused| why(&disk, refused));
    let first = device.read(0).map_err(failed)?;
    if first.starts_with(MARK.as_bytes()) && first != mark.as_bytes() {
        return not_empty("the witness of another cluster");
    }
    if first != mark.as_bytes() && (!first.is_empty() || !device.replace(0, "", &mark).map_err(failed)?) {
        return not_empty("data");
    }
    // A disk that writes without comparing would elect two leaders.
    match device.compare_and_write(0, "", &mark).map_err(failed)? {
        true => Err(why(&disk, Refused::Unsupported)),
        false => Ok(()),
    }
}

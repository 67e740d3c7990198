//! `quorate resource-disk`: the subprocess that does all disk I/O and may therefore block. See [`crate::operation`] for
//! its interface.

mod acquire;
mod activate;
mod grow;
mod members;
mod release;
mod witness;

use crate::operation::PathReport;
use crate::paths::{Paths, probe};
use crate::program;
use crate::reservation::{self, DeviceError};
use crate::{
    Disk, DiskError, DiskErrorKind, DiskOperation, Key, Machine, Stack, device_mapper, file_system, lvm, scan,
};
use os::PinnedPath;
use serde::Serialize;
use std::ffi::OsString;
use std::io::Write;
use std::path::Path;
use std::process::ExitCode;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Time for which a disk may ask to be tried again later. The kernel allows as much for a transition between
/// controllers.
const BUSY_TIMEOUT: Duration = Duration::from_secs(60);
const BUSY_PAUSE: Duration = Duration::from_millis(500);
/// Time for multipathd to reinstate a path that answers again. By default it checks a failed path every 5 s.
const REINSTATE_TIMEOUT: Duration = Duration::from_secs(6);

/// Entry point of the subcommand. `arguments` are those after its name.
pub fn run(mut arguments: impl Iterator<Item = OsString>) -> ExitCode {
    let argument = arguments.next().unwrap_or_default();
    let operation = match serde_json::from_str(&argument.to_string_lossy()) {
        Ok(operation) => operation,
        Err(error) => return reply::<()>(Err(DiskError::failed(format!("the argument is no operation: {error}")))),
    };
    let machine = &Machine::default();
    match operation {
        DiskOperation::List => reply(Ok(scan::scan_all(machine))),
        DiskOperation::Probe { disk } => reply(working_paths(machine, &disk)),
        DiskOperation::Acquire(request) => reply(retry_while_busy(|| acquire::acquire(machine, &request))),
        DiskOperation::Activate(request) => reply(activate::activate(machine, &request)),
        DiskOperation::Mount { device, directory, options } => reply(mount(machine, &device, &directory, &options)),
        DiskOperation::Check { disks, key, directories } => reply(check(machine, &disks, key, &directories)),
        DiskOperation::FailQueuedIo { disks } => {
            let maps = existing(machine, &disks).into_iter().filter(|disk| disk.map_name.is_some());
            reply(maps.map(|map| device_mapper::fail_queued_io(&map)).fold(Ok(()), Result::and))
        }
        DiskOperation::Release(request) => reply(release::release(machine, &request)),
        DiskOperation::Deactivate { disk } => reply(release::deactivate(machine, &existing(machine, &[disk]))),
        DiskOperation::Grow(request) => reply(grow::grow(machine, &request)),
        DiskOperation::Rescan { disk } => reply(find(machine, &disk).and_then(|disk| grow::rescan(machine, &disk))),
        DiskOperation::FormerMembers { used, idle } => reply(members::former(machine, &used, &idle)),
        DiskOperation::KeepAccess { files } => reply(files.iter().try_for_each(|file| file_system::keep_access(file))),
        DiskOperation::GiveAway { files, owner } => {
            reply(files.iter().try_for_each(|file| file_system::give_away(file, &owner)))
        }
        DiskOperation::TryWrite { directory } => reply(Ok(os::write_probe::probe(directory.as_ref(), true))),
        DiskOperation::CheckPaths { paths } => reply(paths.iter().try_for_each(|(path, check)| {
            check.run(path.as_ref()).map_err(|error| DiskError::failed(format!("{path} cannot be used: {error}")))
        })),
        DiskOperation::Claim { disk, owner } => reply(retry_while_busy(|| witness::claim(machine, &disk, &owner))),
        DiskOperation::ReadBlock { id, block } => reply(witness::read(machine, &id, block)),
        DiskOperation::ReplaceBlock { id, block, before, after } => {
            reply(witness::replace(machine, &id, block, before, after))
        }
    }
}

fn reply<T: Serialize>(result: Result<T, DiskError>) -> ExitCode {
    let printed = serde_json::to_string(&result).is_ok_and(|line| writeln!(std::io::stdout(), "{line}").is_ok());
    if printed && result.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Tells the parent what is going on. It may already be gone.
pub(crate) fn notify(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

/// Repeats an operation from its beginning, so that it checks the lease again before it changes anything.
fn retry_while_busy<T>(mut operation: impl FnMut() -> Result<T, DiskError>) -> Result<T, DiskError> {
    let started_at = Instant::now();
    loop {
        match operation() {
            Err(error) if error.kind == DiskErrorKind::Busy && started_at.elapsed() < BUSY_TIMEOUT => {
                notify(&error.message);
                sleep(BUSY_PAUSE);
            }
            result => return result,
        }
    }
}

fn find(machine: &Machine, name: &str) -> Result<Disk, DiskError> {
    machine.find_by_name(name).ok_or_else(|| DiskError::new(DiskErrorKind::Unreachable, format!("{name} is gone")))
}

fn find_all(machine: &Machine, names: &[String]) -> Result<Vec<Disk>, DiskError> {
    names.iter().map(|name| find(machine, name)).collect()
}

fn existing(machine: &Machine, names: &[String]) -> Vec<Disk> {
    names.iter().filter_map(|name| machine.find_by_name(name)).collect()
}

/// Names the disk in an error of one of its commands.
fn error_of(disk: &Disk) -> impl Fn(DeviceError) -> DiskError {
    |error| {
        let DiskError { kind, message } = error.into();
        DiskError::new(kind, format!("{}: {message}", disk.display_name()))
    }
}

fn working_paths(machine: &Machine, disk: &str) -> Result<Vec<String>, DiskError> {
    let disk = find(machine, disk)?;
    let probed = retry_while_busy(|| probe(machine, &disk).map_err(error_of(&disk)))?;
    // A mount would wait forever on a map that uses none of them.
    let started_at = Instant::now();
    while let Err(error) = probed.usable(machine, &disk) {
        if started_at.elapsed() > REINSTATE_TIMEOUT {
            return Err(error_of(&disk)(error));
        }
        sleep(BUSY_PAUSE);
    }
    Ok(probed.working.into_iter().map(|path| path.name).collect())
}

fn mount(machine: &Machine, device: &str, directory: &str, options: &str) -> Result<(), DiskError> {
    let path = Path::new(directory);
    let unusable = |error| DiskError::failed(format!("cannot use the directory {directory}: {error}"));
    let point = PinnedPath::create_parents(path).and_then(|pinned| pinned.create_directory(0o755)).map_err(unusable)?;
    let real = std::fs::read_link(point.path()).map_err(unusable)?;
    if real != path {
        let real = real.display();
        return Err(DiskError::failed(format!("{directory} resolves to {real}: use that path in MountPoints")));
    }
    if let Some(other) = os::mounts::at(&machine.mounts()?, path).last() {
        return Err(DiskError::failed(format!("{} is already mounted at {directory}", other.source)));
    }
    if let Some(inner) = machine.mounts()?.iter().find(|it| it.point.starts_with(path) && it.device().is_some()) {
        let inner = inner.point.display();
        return Err(DiskError::failed(format!(
            "mounting {directory} would hide the disk at {inner}, which has to come second"
        )));
    }
    let options: &[&str] = if options.is_empty() { &[] } else { &["-o", options] };
    // By its name, whoever owns a parent of the directory could have the disk mounted anywhere.
    let target = point.path_for_child().map_err(unusable)?;
    // Without a name of its own in /dev/mapper, the table of mounts would show a volume as dm-N.
    let name = machine.attribute(device, "dm/name");
    let source = name.map(|name| format!("/dev/mapper/{name}")).filter(|path| Path::new(path).exists());
    let source = source.unwrap_or_else(|| format!("/dev/{device}"));
    program::run("mount", &[options, &["--no-canonicalize", &source, &target]].concat())?;
    Ok(())
}

fn check(
    machine: &Machine,
    disks: &[String],
    key: Option<Key>,
    directories: &[String],
) -> Result<Vec<PathReport>, DiskError> {
    let check = |name: &String| retry_while_busy(|| check_disk(machine, &find(machine, name)?, key));
    let reports = disks.iter().map(check).collect::<Result<_, _>>()?;
    directories.iter().try_for_each(|directory| file_system::check(machine, directory))?;
    Ok(reports)
}

fn check_disk(machine: &Machine, disk: &Disk, key: Option<Key>) -> Result<PathReport, DiskError> {
    let probed = probe(machine, disk).map_err(error_of(disk))?;
    notify(&format!("{} answers", disk.display_name()));
    if let Some(key) = key {
        let checked = Paths::open(&probed.working).and_then(|mut paths| reservation::check(&mut paths, key));
        checked.map_err(|error| match error {
            DeviceError::Conflict => {
                DiskError::failed(format!("{} is no longer reserved for this node", disk.display_name()))
            }
            error => error_of(disk)(error),
        })?;
    }
    let report = probed.usable(machine, disk).map_err(error_of(disk))?;
    Ok(PathReport { warnings: lvm::warnings(disk, &Stack::on_disks(machine, std::slice::from_ref(disk))), ..report })
}

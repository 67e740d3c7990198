//! Cluster disks: finds them by id, reserves them under the lease and mounts them.
//!
//! Disk access can hang, so it always runs in a process of the attempt (`quorate resource-disk`, `fsck`, `mount`). The
//! host stays responsive, and the attempt does not count as stopped until that process has exited.

use crate::lease::Lease;
use crate::process::attempt::no_lease;
use crate::storage::volumes;
use crate::subcommands;
use block_device::reservation::Claimant;
use block_device::{Disk, DiskExit, DiskOperation, Key, Machine, Mount, ReleaseMode};
use model::Win32Code;
use resource_types::context::process::LineReceiver;
use resource_types::{
    Call, Context, DiskSpec, Disks, Exit, Failure, FileSystemCheck, Identity, MountSpec, Process, ProcessCommand,
    Stream,
};
use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

/// Interval at which a slow operation reports progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// Timeout after which an unresponsive disk counts as lost. Longer than the controller failover of a storage array.
const CHECK_TIMEOUT: Duration = Duration::from_secs(30);
/// Bit in the exit status of `fsck` for errors left uncorrected (fsck(8)).
const FSCK_ERRORS_UNCORRECTED: i32 = 4;

/// Disk access for one attempt.
pub(crate) struct AttemptDisks {
    lease: Rc<Lease>,
    machine: Machine,
    /// The path through which the attempt holds its disk. Unknown for a disk that an earlier incarnation held.
    held: RefCell<Option<Disk>>,
    /// Taken from the command that stops the attempt. Stays `false` without such a command, because membership is
    /// unknown then.
    all_nodes_are_members: Rc<Cell<bool>>,
}

impl AttemptDisks {
    pub(crate) fn new(lease: Rc<Lease>, all_nodes_are_members: Rc<Cell<bool>>) -> AttemptDisks {
        AttemptDisks { lease, machine: Machine::default(), held: RefCell::default(), all_nodes_are_members }
    }

    /// Returns the path to the disk: the one that is held, else the one whose file systems are mounted, else the
    /// preferred one.
    fn path(&self, request: &DiskSpec) -> Option<Disk> {
        if let Some(held) = self.held.borrow().as_ref() {
            return self.machine.is_same_disk(held).then(|| held.clone());
        }
        let mut paths = self.machine.paths_to(&request.id);
        let mounts = self.machine.mounts();
        let is_used = |path: &Disk| {
            let own =
                mounts.iter().filter(|mount| request.mounts.iter().any(|own| is_mounted_at(mount, &own.directory)));
            own.filter_map(|mount| mount.device()).any(|device| path.devices().any(|own| own == device))
        };
        let used = paths.iter().position(is_used).unwrap_or(0);
        (used < paths.len()).then(|| paths.swap_remove(used))
    }

    fn require_path(&self, request: &DiskSpec) -> Result<Disk, Failure> {
        self.path(request).ok_or_else(|| {
            let message = match request.id.strip_prefix("drbd.") {
                Some(resource) => format!("udev has no device /dev/drbd/by-res/{resource}: udevadm trigger"),
                None => format!("this node does not see the disk {}: quorate disk list", request.id),
            };
            Failure::new(Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, message)
        })
    }

    async fn hold(&self, context: &Context, request: &DiskSpec) -> Result<String, Failure> {
        let name = self.require_path(request)?.name;
        if let Some(owner) = &request.witness_owner {
            self.claim(context, &name, owner).await?;
            return Ok(format!("{name}, for the witness"));
        }
        self.acquire(context, request, &name).await?;
        // Reread the disk, because another node may have changed its partitions.
        let disk = self.require_path(request)?;
        *self.held.borrow_mut() = Some(disk.clone());
        let mut locations = vec![name];
        for mount in &request.mounts {
            let device = device_of(&disk, mount).map_err(|reason| {
                Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, format!("MountPoints: {reason}"))
            })?;
            self.check_file_system(context, request.check, device).await?;
            let (device, directory, options) = (device.to_owned(), mount.directory.clone(), request.options.clone());
            let outcome = run_disk_command(context, &DiskOperation::Mount { device, directory, options }).await?;
            outcome.to_result().map_err(failed)?;
            locations.push(mount.directory.clone());
        }
        Ok(locations.join(", "))
    }

    async fn acquire(&self, context: &Context, request: &DiskSpec, disk: &str) -> Result<(), Failure> {
        let from_others = request.reservation.map(|reservation| reservation.from_others);
        let claimant = from_others.map(|from_others| Claimant { key: key(context), from_others });
        loop {
            // Leases 7, C6: the child process checks the lease again, as late as possible.
            let until = self.lease.until().filter(|_| self.lease.is_held()).ok_or_else(no_lease)?;
            let outcome =
                run_disk_command(context, &DiskOperation::Acquire { disk: disk.to_owned(), claimant, until }).await?;
            // Retry if the lease was renewed in the meantime, which the child process cannot know.
            if outcome.ended != DiskExit::NoLease || !self.lease.is_held() {
                return outcome.to_result().map_err(|error| acquire_failure(context, outcome.ended, error.to_string()));
            }
        }
    }

    /// Claims the disk for the witness, which can then find it on every node.
    async fn claim(&self, context: &Context, disk: &str, owner: &str) -> Result<(), Failure> {
        let outcome =
            run_disk_command(context, &DiskOperation::Claim { disk: disk.to_owned(), owner: owner.to_owned() }).await?;
        outcome.to_result().map_err(failed)
    }

    async fn check_file_system(&self, context: &Context, check: FileSystemCheck, device: &str) -> Result<(), Failure> {
        let flags: &[&str] = match check {
            FileSystemCheck::Never => return Ok(()),
            FileSystemCheck::IfNeeded => &["-T", "-a"],
            FileSystemCheck::Always => &["-T", "-a", "-f"],
        };
        let device = format!("/dev/{device}");
        let arguments = flags.iter().copied().chain([device.as_str()]).map(str::to_owned).collect();
        let mut process = match context.start_process(command("fsck".into(), arguments, context.log_lines())).await {
            // A journaling file system can be mounted without a check.
            Err(failure) if failure.code == Win32Code::ERROR_FILE_NOT_FOUND && check != FileSystemCheck::Always => {
                context.log(Stream::Host, "fsck is not installed, so the file system is not checked");
                return Ok(());
            }
            started => started?,
        };
        match wait_for_exit(context, process.as_mut()).await {
            Exit::Status(status) if status & FSCK_ERRORS_UNCORRECTED == 0 => Ok(()),
            exit => {
                let message = format!(
                    "the file system on {device} has errors that fsck cannot repair automatically: fsck {exit}"
                );
                Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message))
            }
        }
    }

    fn check_mounts(&self, request: &DiskSpec) -> Result<(), DiskError> {
        let disk = self.path(request).ok_or(DiskError::Gone)?;
        if let Some(loss) = self.machine.path_failure(&disk.name) {
            return Err(DiskError::PathLost(loss));
        }
        let mounts = self.machine.mounts();
        let may_be_read_only = request.options.split(',').any(|option| option == "ro");
        request.mounts.iter().try_for_each(|desired| {
            let directory = &desired.directory;
            let seen = mounts.iter().rfind(|mount| is_mounted_at(mount, directory));
            match seen.filter(|mount| mount.device().is_some_and(|device| disk.devices().any(|own| own == device))) {
                None => Err(DiskError::NotMounted(directory.clone())),
                Some(mount) if mount.is_read_only && !may_be_read_only => Err(DiskError::ReadOnly(directory.clone())),
                Some(_) => Ok(()),
            }
        })
    }

    async fn check(&self, context: &Context, request: &DiskSpec) -> Result<(), Failure> {
        self.check_mounts(request).map_err(failed)?;
        let disk = self.require_path(request)?.name;
        let disk_command = match &request.witness_owner {
            Some(owner) => DiskOperation::Claim { disk, owner: owner.clone() },
            None => DiskOperation::Check { disk, key: key_of(context, request), directories: mount_points(request) },
        };
        match tokio::time::timeout(CHECK_TIMEOUT, run_disk_command(context, &disk_command)).await {
            Ok(outcome) => outcome?.to_result().map_err(failed),
            Err(_) => Err(failed(format!("the disk has not answered within {} s", CHECK_TIMEOUT.as_secs()))),
        }
    }

    async fn release(&self, context: &Context, request: &DiskSpec) -> Result<(), Failure> {
        // Use the held path even if it is lost, because its mounts may still exist.
        let held = self.held.borrow().clone();
        let paths = held.or_else(|| self.path(request)).into_iter().map(|disk| disk.name).collect();
        let reserved = match request.reservation {
            None => ReleaseMode::Unreserved,
            Some(reservation) if reservation.node_was_missing && !self.all_nodes_are_members.get() => ReleaseMode::Keep,
            Some(_) => ReleaseMode::Clear(key(context)),
        };
        let outcome =
            run_disk_command(context, &DiskOperation::Release { paths, reserved, directories: mount_points(request) })
                .await?;
        outcome.to_result().map_err(failed)
    }
}

impl Disks for AttemptDisks {
    fn id_of(&self, device: &str) -> Option<String> {
        let id = self.machine.disks().into_iter().find(|disk| disk.name == device && !disk.id.is_empty())?.id;
        (self.machine.paths_to(&id).first()?.name == device).then_some(id)
    }

    fn has_device(&self, id: &str, device: &str) -> bool {
        self.machine.paths_to(id).iter().any(|disk| disk.devices().any(|own| own == device))
    }

    fn acquire<'a>(&'a self, context: &'a Context, request: &'a DiskSpec) -> Call<'a, Result<String, Failure>> {
        Box::pin(self.hold(context, request))
    }

    fn check_mounted(&self, request: &DiskSpec) -> Result<(), Failure> {
        self.check_mounts(request).map_err(failed)
    }

    fn check<'a>(&'a self, context: &'a Context, request: &'a DiskSpec) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context, request))
    }

    fn serve<'a>(&'a self, context: &'a Context, members: &'a [String]) -> Call<'a, Result<Box<dyn Process>, Failure>> {
        Box::pin(volumes::serve(context, members))
    }

    fn stop_serving<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(volumes::stop_serving(context))
    }

    fn freeze<'a>(&'a self, context: &'a Context, seconds: u32) -> Call<'a, Result<Box<dyn Process>, Failure>> {
        Box::pin(volumes::freeze(context, seconds))
    }

    fn thaw<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(volumes::thaw(context))
    }

    fn release<'a>(&'a self, context: &'a Context, request: &'a DiskSpec) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.release(context, request))
    }
}

fn is_mounted_at(mount: &Mount, directory: &str) -> bool {
    mount.point == Path::new(directory)
}

fn key(context: &Context) -> Key {
    Key::new(context.node.id, context.start.epoch, context.start.resource)
}

fn key_of(context: &Context, request: &DiskSpec) -> Option<Key> {
    request.reservation.map(|_| key(context))
}

fn mount_points(request: &DiskSpec) -> Vec<String> {
    request.mounts.iter().map(|mount| mount.directory.clone()).collect()
}

/// Error from selecting, checking or operating on a disk.
#[derive(Debug, thiserror::Error)]
enum DiskError {
    #[error("the disk is gone")]
    Gone,
    /// Holds the description of the path's state.
    #[error("{0}")]
    PathLost(String),
    #[error("it is not mounted at {0} any more")]
    NotMounted(String),
    #[error("the file system at {0} has become read-only after an error")]
    ReadOnly(String),
    #[error("the disk has {count} partitions, so name one: {first}={directory}")]
    SeveralPartitions { count: usize, first: u32, directory: String },
    #[error("the disk has no partition {0}")]
    NoPartition(u32),
    /// Holds the message of the `resource-disk` process that failed.
    #[error("{0}")]
    Operation(String),
}

/// Returns the device to mount.
fn device_of<'a>(disk: &'a Disk, mount: &MountSpec) -> Result<&'a str, DiskError> {
    match (mount.partition, disk.partitions.as_slice()) {
        (None, []) => Ok(&disk.name),
        (None, [only]) => Ok(&only.name),
        (None, several) => {
            let first = several[0].number;
            Err(DiskError::SeveralPartitions { count: several.len(), first, directory: mount.directory.clone() })
        }
        (Some(number), all) => {
            let found = all.iter().find(|partition| partition.number == number);
            found.map(|partition| partition.name.as_str()).ok_or(DiskError::NoPartition(number))
        }
    }
}

/// Result of a `resource-disk` process.
struct DiskOutcome {
    ended: DiskExit,
    message: String,
}

impl DiskOutcome {
    fn to_result(&self) -> Result<(), DiskError> {
        if self.ended == DiskExit::Done { Ok(()) } else { Err(DiskError::Operation(self.message.clone())) }
    }
}

async fn run_disk_command(context: &Context, request: &DiskOperation) -> Result<DiskOutcome, Failure> {
    let not_found = |error: std::io::Error| {
        Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("the quorate executable cannot be found: {error}"))
    };
    let program = subcommands::own_program().map_err(not_found)?.display().to_string();
    let arguments = std::iter::once(subcommands::DISK.to_owned()).chain(request.to_args()).collect();
    let first_line = Rc::new(RefCell::new(String::new()));
    let captured = Rc::clone(&first_line);
    let receive_line: LineReceiver = Rc::new(move |stream, line| {
        // Keep only the first line. The rest of what `mount` prints only says where to find details.
        if stream == Stream::Stderr && captured.borrow().is_empty() {
            line.trim().clone_into(&mut captured.borrow_mut());
        }
    });
    let mut process = context.start_process(command(program, arguments, receive_line)).await?;
    // On a responsive disk only the release takes long, because it flushes the cache.
    if !matches!(request, DiskOperation::Release { .. }) {
        context.waiting("the disk does not answer".to_owned(), process.exited()).await;
    }
    let exit = wait_for_exit(context, process.as_mut()).await;
    let ended = match exit {
        Exit::Status(status) => DiskExit::from_status(status),
        Exit::Signal(_) => DiskExit::Failed,
    };
    let stderr = first_line.borrow().clone();
    Ok(DiskOutcome {
        ended,
        message: if stderr.is_empty() { format!("the process that accessed the disk {exit}") } else { stderr },
    })
}

pub(crate) fn command(program: String, arguments: Vec<String>, receive_line: LineReceiver) -> ProcessCommand {
    let (directory, environment, identity) = ("/".into(), Vec::new(), Identity::default());
    ProcessCommand { program, arguments, directory, environment, receive_line, identity }
}

pub(crate) async fn wait_for_exit(context: &Context, process: &mut dyn Process) -> Exit {
    loop {
        let ending = process.exited_within(PROGRESS_INTERVAL);
        if let Some(exit) = context.waiting("the disk is slow, or does not answer".to_owned(), ending).await {
            process.output_received().await;
            return exit;
        }
        context.progress();
    }
}

fn failed(reason: impl ToString) -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, reason.to_string())
}

fn acquire_failure(context: &Context, ended: DiskExit, reason: String) -> Failure {
    let set = |property| format!("quorate resource set {} {property}", model::shell_word(&context.start.resource_name));
    match ended {
        DiskExit::ReservedByOthers => {
            let next = set("TakeFromOthers=1");
            failed(format!("{reason}; if it is no longer used there: `{next}`"))
        }
        DiskExit::Unsupported => {
            let next = set("UseReservations=0");
            let message = format!(
                "the disk does not support reservations, so an unresponsive node could keep writing to it. To use \
                 it anyway, and have the group wait for such a node: `{next}`"
            );
            Failure::new(Win32Code::ERROR_NOT_SUPPORTED, message)
        }
        DiskExit::NoLease => no_lease(),
        DiskExit::Done | DiskExit::Failed | DiskExit::InUse | DiskExit::Changed => failed(reason),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use block_device::Partition;

    #[test]
    fn mount_must_name_one_of_several_partitions() {
        let disk = |count: u32| {
            let partitions = (1..=count).map(|number| Partition { number, name: format!("sdb{number}") }).collect();
            Disk { name: "sdb".into(), partitions, ..Disk::default() }
        };
        let find = |partition, count| {
            device_of(&disk(count), &MountSpec { partition, directory: "/srv".into() })
                .map(str::to_owned)
                .map_err(|error| error.to_string())
        };
        assert_eq!(find(None, 0).as_deref(), Ok("sdb"));
        assert_eq!(find(None, 1).as_deref(), Ok("sdb1"));
        assert_eq!(find(Some(2), 2).as_deref(), Ok("sdb2"));
        assert_eq!(find(None, 2), Err("the disk has 2 partitions, so name one: 1=/srv".into()));
        assert_eq!(find(Some(3), 2), Err("the disk has no partition 3".into()));
    }
}

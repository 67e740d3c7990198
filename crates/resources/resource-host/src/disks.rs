//! The disks of attempts: found by their ids, reserved under the lease, mounted.
//!
//! Whatever asks a disk is a process of its attempt (`quorate resource-disk`, `fsck`, `mount`), because it may hang. The host goes on then, and
//! nothing of the attempt counts as ended before that process has.

use crate::lease::Lease;
use crate::process::no_lease;
use crate::{program, volumes};
use block_device::reservation::Taker;
use block_device::{Disk, Ended, Key, Machine, Mount, Order, Reserved};
use model::Win32Code;
use resource_types::process::LineReceiver;
use resource_types::{
    Call, Context, DiskOrder, Disks, Exit, Failure, FileSystemCheck, Identity, MountOrder, Process, ProcessCommand,
    Stream,
};
use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

/// What takes its time is told so often that it goes on.
const PROGRESS: Duration = Duration::from_secs(10);
/// A disk that has not answered by then is lost: longer than an array takes to change its controller.
const CHECK_LIMIT: Duration = Duration::from_secs(30);
/// Exit status of `fsck`: errors are left (fsck(8)).
const ERRORS_LEFT: i32 = 4;

/// Of one attempt.
pub(crate) struct HostDisks {
    lease: Rc<Lease>,
    machine: Machine,
    /// The path by which it has its disk. Nothing is known of that of an earlier life.
    held: RefCell<Option<Disk>>,
    /// As the order to end the attempt has said. Without such an order it is not known.
    all_nodes_are_members: Rc<Cell<bool>>,
}

impl HostDisks {
    pub(crate) fn new(lease: Rc<Lease>, all_nodes_are_members: Rc<Cell<bool>>) -> HostDisks {
        HostDisks { lease, machine: Machine::default(), held: RefCell::default(), all_nodes_are_members }
    }

    /// The path by which the disk is held, or on which its file systems are mounted, or else the one to use.
    fn path(&self, order: &DiskOrder) -> Option<Disk> {
        if let Some(held) = self.held.borrow().as_ref() {
            return self.machine.has(held).then(|| held.clone());
        }
        let mut paths = self.machine.paths_to(&order.id);
        let mounts = self.machine.mounts();
        let is_used = |path: &Disk| {
            let own = mounts.iter().filter(|mount| order.mounts.iter().any(|own| is_at(mount, &own.folder)));
            own.filter_map(|mount| mount.device()).any(|device| path.devices().any(|own| own == device))
        };
        let used = paths.iter().position(is_used).unwrap_or(0);
        (used < paths.len()).then(|| paths.swap_remove(used))
    }

    fn visible(&self, order: &DiskOrder) -> Result<Disk, Failure> {
        self.path(order).ok_or_else(|| {
            let message = match order.id.strip_prefix("drbd.") {
                Some(resource) => format!("udev has no device /dev/drbd/by-res/{resource}: udevadm trigger"),
                None => format!("this node does not see the disk {}: quorate disk list", order.id),
            };
            Failure::new(Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, message)
        })
    }

    async fn hold(&self, context: &Context, order: &DiskOrder) -> Result<String, Failure> {
        let name = self.visible(order)?.name;
        if let Some(owner) = &order.witness_of {
            self.claim(context, &name, owner).await?;
            return Ok(format!("{name}, for the witness"));
        }
        self.take(context, order, &name).await?;
        // Another node may have changed its partitions.
        let disk = self.visible(order)?;
        *self.held.borrow_mut() = Some(disk.clone());
        let mut places = vec![name];
        for mount in &order.mounts {
            let device = device_of(&disk, mount).map_err(|why| {
                Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, format!("MountPoints: {why}"))
            })?;
            self.check_file_system(context, order.check, device).await?;
            let (device, folder, options) = (device.to_owned(), mount.folder.clone(), order.options.clone());
            let answer = ask(context, &Order::Mount { device, folder, options }).await?;
            answer.good().map_err(failed)?;
            places.push(mount.folder.clone());
        }
        Ok(places.join(", "))
    }

    async fn take(&self, context: &Context, order: &DiskOrder, disk: &str) -> Result<(), Failure> {
        let from_others = order.reservation.map(|reservation| reservation.from_others);
        let taker = from_others.map(|from_others| Taker { key: key(context), from_others });
        loop {
            // Leases 7, C6: the process looks at it again, as late as can be.
            let until = self.lease.until().filter(|_| self.lease.held()).ok_or_else(no_lease)?;
            let answer = ask(context, &Order::Take { disk: disk.to_owned(), taker, until }).await?;
            // A renewal that came meanwhile is not known to it.
            if answer.ended != Ended::NoLease || !self.lease.held() {
                return answer.good().map_err(|said| not_taken(context, answer.ended, said));
            }
        }
    }

    /// For the witness, which finds it so on every node.
    async fn claim(&self, context: &Context, disk: &str, owner: &str) -> Result<(), Failure> {
        let answer = ask(context, &Order::Claim { disk: disk.to_owned(), owner: owner.to_owned() }).await?;
        answer.good().map_err(failed)
    }

    async fn check_file_system(&self, context: &Context, check: FileSystemCheck, device: &str) -> Result<(), Failure> {
        let how: &[&str] = match check {
            FileSystemCheck::Never => return Ok(()),
            FileSystemCheck::WhereNeeded => &["-T", "-a"],
            FileSystemCheck::Always => &["-T", "-a", "-f"],
        };
        let device = format!("/dev/{device}");
        let arguments = how.iter().copied().chain([device.as_str()]).map(str::to_owned).collect();
        let mut process = match context.start_process(command("fsck".into(), arguments, context.log_lines())).await {
            // A file system with a journal can do without.
            Err(failure) if failure.code == Win32Code::ERROR_FILE_NOT_FOUND && check != FileSystemCheck::Always => {
                context.log(Stream::Host, "fsck is not installed, so the file system is not checked");
                return Ok(());
            }
            started => started?,
        };
        match end_of(context, process.as_mut()).await {
            Exit::Status(status) if status & ERRORS_LEFT == 0 => Ok(()),
            exit => {
                let message =
                    format!("the file system on {device} has errors that fsck does not repair by itself: fsck {exit}");
                Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message))
            }
        }
    }

    fn look(&self, order: &DiskOrder) -> Result<(), String> {
        let disk = self.path(order).ok_or("the disk is gone")?;
        if let Some(loss) = self.machine.loss_of(&disk.name) {
            return Err(loss);
        }
        let mounts = self.machine.mounts();
        let may_be_read_only = order.options.split(',').any(|option| option == "ro");
        order.mounts.iter().try_for_each(|wanted| {
            let folder = &wanted.folder;
            let seen = mounts.iter().rfind(|mount| is_at(mount, folder));
            match seen.filter(|mount| mount.device().is_some_and(|device| disk.devices().any(|own| own == device))) {
                None => Err(format!("it is not mounted at {folder} any more")),
                Some(mount) if mount.is_read_only && !may_be_read_only => {
                    Err(format!("the file system at {folder} has become read-only after an error"))
                }
                Some(_) => Ok(()),
            }
        })
    }

    async fn check(&self, context: &Context, order: &DiskOrder) -> Result<(), Failure> {
        self.look(order).map_err(failed)?;
        let disk = self.visible(order)?.name;
        let asked = match &order.witness_of {
            Some(owner) => Order::Claim { disk, owner: owner.clone() },
            None => Order::Check { disk, key: key_of(context, order), folders: folders(order) },
        };
        match tokio::time::timeout(CHECK_LIMIT, ask(context, &asked)).await {
            Ok(answer) => answer?.good().map_err(failed),
            Err(_) => Err(failed(format!("the disk has not answered within {} s", CHECK_LIMIT.as_secs()))),
        }
    }

    async fn let_go(&self, context: &Context, order: &DiskOrder) -> Result<(), Failure> {
        // Also when that path is lost: what was mounted by it may still be there.
        let held = self.held.borrow().clone();
        let paths = held.or_else(|| self.path(order)).into_iter().map(|disk| disk.name).collect();
        let reserved = match order.reservation {
            None => Reserved::Never,
            Some(reservation) if reservation.node_was_missing && !self.all_nodes_are_members.get() => Reserved::Still,
            Some(_) => Reserved::Until(key(context)),
        };
        let answer = ask(context, &Order::LetGo { paths, reserved, folders: folders(order) }).await?;
        answer.good().map_err(failed)
    }
}

impl Disks for HostDisks {
    fn id_of(&self, device: &str) -> Option<String> {
        let id = self.machine.disks().into_iter().find(|disk| disk.name == device && !disk.id.is_empty())?.id;
        (self.machine.paths_to(&id).first()?.name == device).then_some(id)
    }

    fn has_device(&self, id: &str, device: &str) -> bool {
        self.machine.paths_to(id).iter().any(|disk| disk.devices().any(|own| own == device))
    }

    fn hold<'a>(&'a self, context: &'a Context, order: &'a DiskOrder) -> Call<'a, Result<String, Failure>> {
        Box::pin(self.hold(context, order))
    }

    fn look(&self, order: &DiskOrder) -> Result<(), Failure> {
        self.look(order).map_err(failed)
    }

    fn check<'a>(&'a self, context: &'a Context, order: &'a DiskOrder) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context, order))
    }

    fn serve<'a>(&'a self, context: &'a Context, members: &'a [String]) -> Call<'a, Result<Box<dyn Process>, Failure>> {
        Box::pin(volumes::serve(context, members))
    }

    fn end_serving<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(volumes::end_serving(context))
    }

    fn freeze<'a>(&'a self, context: &'a Context, seconds: u32) -> Call<'a, Result<Box<dyn Process>, Failure>> {
        Box::pin(volumes::freeze(context, seconds))
    }

    fn thaw<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(volumes::thaw(context))
    }

    fn let_go<'a>(&'a self, context: &'a Context, order: &'a DiskOrder) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.let_go(context, order))
    }
}

fn is_at(mount: &Mount, folder: &str) -> bool {
    mount.point == Path::new(folder)
}

fn key(context: &Context) -> Key {
    Key::new(context.node.id, context.start.epoch, context.start.resource)
}

fn key_of(context: &Context, order: &DiskOrder) -> Option<Key> {
    order.reservation.map(|_| key(context))
}

fn folders(order: &DiskOrder) -> Vec<String> {
    order.mounts.iter().map(|mount| mount.folder.clone()).collect()
}

/// What is to be mounted.
fn device_of<'a>(disk: &'a Disk, mount: &MountOrder) -> Result<&'a str, String> {
    match (mount.partition, disk.partitions.as_slice()) {
        (None, []) => Ok(&disk.name),
        (None, [only]) => Ok(&only.name),
        (None, several) => {
            let first = several[0].number;
            Err(format!("the disk has {} partitions, so name one: {first}={}", several.len(), mount.folder))
        }
        (Some(number), all) => {
            let found = all.iter().find(|partition| partition.number == number);
            found.map(|partition| partition.name.as_str()).ok_or_else(|| format!("the disk has no partition {number}"))
        }
    }
}

/// What a process that was asked has answered.
struct Answer {
    ended: Ended,
    said: String,
}

impl Answer {
    fn good(&self) -> Result<(), String> {
        if self.ended == Ended::Done { Ok(()) } else { Err(self.said.clone()) }
    }
}

async fn ask(context: &Context, order: &Order) -> Result<Answer, Failure> {
    let cannot = |error: std::io::Error| {
        Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("this program is not found: {error}"))
    };
    let program = program::own_program().map_err(cannot)?.display().to_string();
    let arguments = std::iter::once(program::DISK.to_owned()).chain(order.to_words()).collect();
    let said = Rc::new(RefCell::new(String::new()));
    let heard = Rc::clone(&said);
    let receive_line: LineReceiver = Rc::new(move |stream, line| {
        // What `mount` says behind that only says where there is more.
        if stream == Stream::Stderr && heard.borrow().is_empty() {
            line.trim().clone_into(&mut heard.borrow_mut());
        }
    });
    let mut process = context.start_process(command(program, arguments, receive_line)).await?;
    // Only writing all that is cached takes long on a disk that answers.
    if !matches!(order, Order::LetGo { .. }) {
        context.waiting("the disk does not answer".to_owned(), process.exited()).await;
    }
    let exit = end_of(context, process.as_mut()).await;
    let ended = match exit {
        Exit::Status(status) => Ended::of_status(status),
        Exit::Signal(_) => Ended::Failed,
    };
    let words = said.borrow().clone();
    Ok(Answer { ended, said: if words.is_empty() { format!("the process that asked the disk {exit}") } else { words } })
}

pub(crate) fn command(program: String, arguments: Vec<String>, receive_line: LineReceiver) -> ProcessCommand {
    let (directory, environment, identity) = ("/".into(), Vec::new(), Identity::default());
    ProcessCommand { program, arguments, directory, environment, receive_line, identity }
}

pub(crate) async fn end_of(context: &Context, process: &mut dyn Process) -> Exit {
    loop {
        let ending = process.exited_within(PROGRESS);
        if let Some(exit) = context.waiting("the disk is slow, or does not answer".to_owned(), ending).await {
            process.output_received().await;
            return exit;
        }
        context.progress();
    }
}

fn failed(why: String) -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, why)
}

fn not_taken(context: &Context, ended: Ended, why: String) -> Failure {
    let set = |property| format!("quorate resource set {} {property}", model::shell_word(&context.start.resource_name));
    match ended {
        Ended::OfOthers => {
            let next = set("TakeFromOthers=1");
            failed(format!("{why}; if it is no longer used there: `{next}`"))
        }
        Ended::Unsupported => {
            let next = set("UseReservations=0");
            let message = format!(
                "the disk takes no reservations, so a silent node could go on writing to it. To use it all the same, and have \
                 the group wait for such a node: `{next}`"
            );
            Failure::new(Win32Code::ERROR_NOT_SUPPORTED, message)
        }
        Ended::NoLease => no_lease(),
        Ended::Done | Ended::Failed | Ended::InUse | Ended::Changed => failed(why),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use block_device::Partition;

    #[test]
    fn a_mount_names_its_partition_where_there_are_several() {
        let disk = |count: u32| {
            let partitions = (1..=count).map(|number| Partition { number, name: format!("sdb{number}") }).collect();
            Disk { name: "sdb".into(), partitions, ..Disk::default() }
        };
        let find = |partition, count| {
            device_of(&disk(count), &MountOrder { partition, folder: "/srv".into() }).map(str::to_owned)
        };
        assert_eq!(find(None, 0).as_deref(), Ok("sdb"));
        assert_eq!(find(None, 1).as_deref(), Ok("sdb1"));
        assert_eq!(find(Some(2), 2).as_deref(), Ok("sdb2"));
        assert_eq!(find(None, 2), Err("the disk has 2 partitions, so name one: 1=/srv".into()));
        assert_eq!(find(Some(3), 2), Err("the disk has no partition 3".into()));
    }
}

//! The strict form: an eBPF filter on both directions of every interface compares the boot clock with the deadline for
//! each packet.
//!
//! The deadline is absolute, so neither a late renewal nor a suspend opens anything. The interface owns the filter and
//! the filter owns the maps, so both outlive this process. All addresses share one deadline, which makes a renewal a
//! single system call for any number of them.
//!
//! Requires Linux 5.8 (`bpf_ktime_get_boot_ns`), CAP_BPF and CAP_NET_ADMIN, `cls_bpf` and `clsact`, and the kernel's
//! own boot clock. The clsact filters stay when this process exits. While it runs, the same programs are also attached
//! ahead of all filters through tcx links (Linux 6.6), which end with the process. [`filter_order`] detects when
//! another program gets ahead of them.

mod assembler;
mod elf;
mod errors;
mod filter;
mod filter_order;
#[cfg(test)]
mod tests;

use crate::clock::{boot_now, has_time_namespace_offset};
use crate::guarded::GuardedAddresses;
use crate::interfaces::{self, AttachedInterfaces, Interface, is_gone};
use crate::{Form, Gate, GateName};
use aya::Ebpf;
use aya::maps::{Array, HashMap, MapData};
use aya::programs::tc::{self, NlOptions, SchedClassifierLink, TcAttach, TcHandle};
use aya::programs::{LinkOrder, ProgramError, SchedClassifier, TcAttachType};
use elf::program_name;
use errors::to_io;
use filter::{ADDRESSES_MAP, DEADLINE_MAP, Direction, FOLLOWS_DEADLINE, SHUT};
use filter_order::{ChangeMonitor, FilterPosition};
use model::BootTime;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::IpAddr;

/// The highest `tc(8)` priority. The gate must run first, because a filter that accepts a packet ends the chain.
const PRIORITY: u16 = 1;
/// Interval for checking whether another tcx program got ahead of ours. The kernel sends no notification for that.
const ORDER_CHECK_INTERVAL_NS: u64 = 1_000_000_000;

const DIRECTIONS: [(Direction, TcAttachType); 2] =
    [(Direction::In, TcAttachType::Ingress), (Direction::Out, TcAttachType::Egress)];

pub struct Strict {
    name: GateName,
    /// The loaded programs. After a drop they stay in the kernel as long as a filter refers to them.
    ebpf: Ebpf,
    addresses: HashMap<MapData, [u8; 16], u64>,
    deadline: Array<MapData, u64>,
    /// Addresses that are set to follow the deadline in the kernel's map.
    following: BTreeSet<IpAddr>,
    guarded: GuardedAddresses,
    attached: AttachedInterfaces,
    /// Both tcx links of each interface, by index. The list is empty on a kernel without tcx.
    tcx_links: BTreeMap<u32, Vec<SchedClassifierLink>>,
    /// Interfaces that still need tcx links. Each link takes the kernel 10 ms, so this is deferred and no client waits
    /// for it: new clsact filters are first anyway.
    tcx_pending: BTreeSet<u32>,
    /// The gate has been opened before, so the request that added the first address has completed.
    has_opened: bool,
    monitor: ChangeMonitor,
    /// Something changed, and not all filters have been confirmed to be first since.
    needs_recheck: bool,
    checked_at: BootTime,
    before_sending: fn(),
}

/// The eBPF programs, loaded into the kernel but not attached to any interface. They go away with this process.
pub struct LoadedPrograms(Ebpf);

impl LoadedPrograms {
    pub fn load(name: &GateName) -> io::Result<LoadedPrograms> {
        if has_time_namespace_offset() {
            let message = "this process is in a time namespace whose boot clock differs from the kernel's";
            return Err(io::Error::new(io::ErrorKind::Unsupported, message));
        }
        load(name).map(LoadedPrograms)
    }
}

impl Strict {
    pub fn create(name: &GateName, loaded: LoadedPrograms, before_sending: fn()) -> io::Result<Strict> {
        let LoadedPrograms(mut ebpf) = loaded;
        let take_map =
            |ebpf: &mut Ebpf, map: &str| ebpf.take_map(map).ok_or_else(|| io::Error::other("a map is missing"));
        let addresses = HashMap::try_from(take_map(&mut ebpf, ADDRESSES_MAP)?).map_err(to_io)?;
        let deadline = Array::try_from(take_map(&mut ebpf, DEADLINE_MAP)?).map_err(to_io)?;
        let mut strict = Strict {
            name: name.clone(),
            ebpf,
            addresses,
            deadline,
            following: BTreeSet::new(),
            guarded: GuardedAddresses::default(),
            attached: AttachedInterfaces::default(),
            tcx_links: BTreeMap::new(),
            tcx_pending: BTreeSet::new(),
            has_opened: false,
            monitor: ChangeMonitor::open()?,
            needs_recheck: false,
            checked_at: boot_now(),
            before_sending,
        };
        strict.attach_all()?;
        Ok(strict)
    }

    /// Attaches the filter to every interface that has none yet (all or nothing), and detaches it from those that have
    /// become ports of another interface. Returns the interfaces that already had it.
    fn attach_all(&mut self) -> io::Result<Vec<Interface>> {
        let changes = self.attached.changes()?;
        let (mut links, mut attached) = (Vec::new(), Vec::new());
        for interface in changes.attach {
            match self.attach(&interface) {
                Ok(both) => {
                    links.extend(both);
                    attached.push(interface);
                }
                Err(error) if is_gone(&error) => {}
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Err(error),
                Err(error) => {
                    let message = format!("cannot attach a filter to {}: {error}", interface.name);
                    return Err(io::Error::new(error.kind(), message));
                }
            }
        }
        // Dropping a link detaches its filter, which is right after an error. These filters must outlive this process.
        links.into_iter().for_each(std::mem::forget);
        for interface in attached {
            self.attached.add(interface.index);
            self.tcx_pending.insert(interface.index);
        }
        for interface in changes.detach {
            detach(&self.name, &interface)?;
            self.attached.remove(interface.index);
            self.tcx_links.remove(&interface.index);
            self.tcx_pending.remove(&interface.index);
        }
        Ok(changes.keep)
    }

    /// Attaches the programs ahead of all filters with tcx links. Attaches nothing before Linux 6.6.
    fn attach_tcx(&mut self, index: u32) {
        // Drop the existing links first: a program cannot be attached twice.
        self.tcx_links.remove(&index);
        let links = DIRECTIONS.into_iter().map_while(|(direction, attach_type)| {
            let program = program(&mut self.ebpf, &program_name(&self.name, direction)).ok()?;
            let link = program.attach(index, TcAttach::Tcx { attach_type, order: LinkOrder::first() }).ok()?;
            program.take_link(link).ok()
        });
        let links = links.collect();
        self.tcx_links.insert(index, links);
    }

    /// Puts the filters first again if other programs have changed anything since the last renewal. After a failure,
    /// retries at the next periodic check.
    fn restore_filter_order(&mut self) {
        let changed = self.monitor.has_changed();
        let now = boot_now();
        let due = now.since_ns(self.checked_at) >= ORDER_CHECK_INTERVAL_NS;
        if changed || self.needs_recheck && due {
            let kept = self.attach_all();
            let result = kept.and_then(|kept| kept.iter().try_for_each(|interface| self.move_filters_first(interface)));
            self.needs_recheck = result.is_err();
        }
        // One interface per renewal.
        if std::mem::replace(&mut self.has_opened, true)
            && let Some(index) = self.tcx_pending.pop_first()
        {
            self.attach_tcx(index);
        }
        if due {
            self.checked_at = now;
            let is_overtaken = |index: &u32| {
                let behind = |(direction, attach_type)| {
                    filter_order::tcx_position(*index, attach_type, &program_name(&self.name, direction))
                        == FilterPosition::Behind
                };
                !self.tcx_links[index].is_empty() && DIRECTIONS.into_iter().any(behind)
            };
            let overtaken: Vec<u32> = self.tcx_links.keys().copied().filter(is_overtaken).collect();
            overtaken.into_iter().for_each(|index| self.attach_tcx(index));
        }
    }

    /// Moves the interface's filters to the front. A temporary filter with the same program covers the gap, so the
    /// interface is never unfiltered.
    fn move_filters_first(&mut self, interface: &Interface) -> io::Result<()> {
        for (direction, attach_type) in DIRECTIONS {
            let handle = TcHandle::from(self.name.filter_handle());
            match filter_order::tc_position(interface, attach_type, &program_name(&self.name, direction))? {
                FilterPosition::First => {}
                FilterPosition::Missing => {
                    add_clsact(interface)?;
                    std::mem::forget(self.attach_filter(interface, direction, attach_type, handle)?);
                }
                FilterPosition::Behind => {
                    let temporary = self.attach_filter(interface, direction, attach_type, TcHandle::AUTO_ASSIGN)?;
                    // Dropping the link detaches the filter.
                    drop(SchedClassifierLink::attached(interface.index, attach_type.into(), PRIORITY, handle, None)?);
                    std::mem::forget(self.attach_filter(interface, direction, attach_type, handle)?);
                    drop(temporary);
                }
            }
        }
        Ok(())
    }

    fn attach_filter(
        &mut self,
        interface: &Interface,
        direction: Direction,
        attach_type: TcAttachType,
        handle: TcHandle,
    ) -> io::Result<SchedClassifierLink> {
        let program = program(&mut self.ebpf, &program_name(&self.name, direction))?;
        let options = NlOptions { priority: PRIORITY, handle, classid: None };
        let link = program
            .attach(interface.index, TcAttach::Netlink { parent: attach_type.into(), options })
            .map_err(to_io)?;
        program.take_link(link).map_err(to_io)
    }

    fn attach(&mut self, interface: &Interface) -> io::Result<Vec<SchedClassifierLink>> {
        add_clsact(interface)?;
        // The handle is unique to the node, so the kernel refuses the filter if an earlier incarnation left one.
        let handle = TcHandle::from(self.name.filter_handle());
        let attach_one = |(direction, attach_type)| {
            self.attach_filter(interface, direction, attach_type, handle).map_err(|error| {
                match (error.kind(), direction) {
                    // Leftovers always include the ingress filter: it is attached first and detached last.
                    (io::ErrorKind::AlreadyExists, Direction::In) => io::Error::new(
                        error.kind(),
                        "an earlier run left gates with this name; they must be removed first",
                    ),
                    // The old ingress qdisc accepts an egress filter and runs it at ingress.
                    (io::ErrorKind::AlreadyExists, Direction::Out) => io::Error::new(
                        io::ErrorKind::Unsupported,
                        "the interface has an ingress qdisc instead of clsact",
                    ),
                    _ => error,
                }
            })
        };
        DIRECTIONS.into_iter().map(attach_one).collect()
    }

    /// Marks shut addresses as such in the kernel's map. If that fails, the next renewal retries it before renewing
    /// anything.
    fn shut_in_kernel(&mut self) -> io::Result<()> {
        let renewable: BTreeSet<IpAddr> = self.guarded.renewable().collect();
        let shut: Vec<IpAddr> = self.following.difference(&renewable).copied().collect();
        for address in shut {
            self.set_state(address, SHUT)?;
            self.following.remove(&address);
        }
        Ok(())
    }

    fn set_state(&mut self, address: IpAddr, value: u64) -> io::Result<()> {
        self.addresses.insert(&key(address), &value, 0).map_err(to_io)
    }
}

impl Gate for Strict {
    fn form(&self) -> Form {
        Form::Strict
    }

    fn guard(&mut self, address: IpAddr) -> io::Result<()> {
        let address = self.guarded.check_new(address)?;
        self.attach_all()?;
        self.set_state(address, SHUT)?;
        self.guarded.add(address);
        Ok(())
    }

    fn open_until(&mut self, deadline: BootTime) -> io::Result<()> {
        self.shut_in_kernel()?;
        (self.before_sending)();
        // Set the shared deadline first, so that a newly opened address never follows an old one.
        self.deadline.set(0, &deadline.0, 0).map_err(to_io)?;
        if deadline <= boot_now() {
            return Ok(());
        }
        let new: Vec<IpAddr> = self.guarded.renewable().filter(|address| !self.following.contains(address)).collect();
        for address in new {
            self.set_state(address, FOLLOWS_DEADLINE)?;
            self.following.insert(address);
        }
        self.restore_filter_order();
        Ok(())
    }

    fn shut(&mut self, address: IpAddr) -> io::Result<()> {
        let address = self.guarded.check_guarded(address)?;
        self.guarded.shut(address);
        self.shut_in_kernel()
    }

    fn forget(&mut self, address: IpAddr) -> io::Result<()> {
        let address = self.guarded.check_guarded(address)?;
        self.addresses.remove(&key(address)).map_err(to_io)?;
        self.following.remove(&address);
        self.guarded.remove(address);
        Ok(())
    }

    fn shut_all(&mut self) -> io::Result<()> {
        self.guarded.shut_all();
        self.deadline.set(0, &0, 0).map_err(to_io)?;
        self.shut_in_kernel()
    }
}

/// Adds the clsact qdisc. One that already exists is fine; it may belong to another program.
fn add_clsact(interface: &Interface) -> io::Result<()> {
    match tc::qdisc_add_clsact(interface.index).map_err(to_io) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
        _ => Ok(()),
    }
}

/// Detaches the filters with this name from every interface, which also frees their programs and maps. Leaves the empty
/// clsact qdisc, which may belong to another program.
pub fn remove_leftovers(name: &GateName) -> io::Result<()> {
    interfaces::list()?.iter().try_for_each(|(interface, _)| detach(name, interface))
}

/// Detaches both filters from one interface. A missing filter is not an error.
fn detach(name: &GateName, interface: &Interface) -> io::Result<()> {
    for (direction, attach_type) in DIRECTIONS.into_iter().rev() {
        let removed = tc::qdisc_detach_program(interface.index, attach_type.into(), &program_name(name, direction))
            .map_err(to_io);
        match removed {
            Err(error) if !is_gone(&error) && error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

fn load(name: &GateName) -> io::Result<Ebpf> {
    let mut ebpf = Ebpf::load(&elf::write(name)?).map_err(to_io)?;
    for (direction, _) in DIRECTIONS {
        program(&mut ebpf, &program_name(name, direction))?.load().map_err(to_io)?;
    }
    Ok(ebpf)
}

fn program<'a>(ebpf: &'a mut Ebpf, name: &str) -> io::Result<&'a mut SchedClassifier> {
    let program = ebpf.program_mut(name).ok_or_else(|| io::Error::other("a program is missing"))?;
    program.try_into().map_err(|error: ProgramError| to_io(error))
}

fn key(address: IpAddr) -> [u8; 16] {
    match address {
        IpAddr::V4(v4) => v4.to_ipv6_mapped().octets(),
        IpAddr::V6(v6) => v6.octets(),
    }
}

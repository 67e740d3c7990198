//! The nftables form. A guarded address is in a "known" set, and while it may be used also in an "open" set, whose
//! elements time out. Packets for an address that is known but not open are dropped. The tables outlive this process;
//! while it runs, they survive another program's flush of the ruleset (Linux 6.9).
//!
//! An element's timeout is relative and counted in jiffies, which has two consequences:
//! - A renewal that is delayed between computing the timeout and reaching the kernel would stay open too long. So the
//!   boot clock is checked again after the acknowledgement, and elements that could outlive the deadline are withdrawn.
//!   If the process was frozen in between, that happens as soon as it resumes; for that moment (well under a
//!   millisecond of its own run time) the gate is open.
//! - Jiffies stop while the machine is suspended, but the boot clock does not. After a resume, an element can stay open
//!   for the time that it had left at suspend, at most one lease. Only the strict form has no such gap.

mod netlink;
pub(crate) mod redirect;
mod ruleset;

use crate::clock::boot_now;
use crate::guarded::GuardedAddresses;
use crate::interfaces::{AttachedInterfaces, Interface, exists, is_gone};
use crate::{Form, Gate, GateName};
use model::BootTime;
use netlink::{Batch, Family, Nfnetlink, is_absent, is_unsupported};
use netlink_packet_netfilter::nftables::TableFlags;
use ruleset::{Direction, Set};
use std::io;
use std::net::IpAddr;

/// Maximum time by which an element may outlive the deadline because its renewal was slow.
const OVERRUN_MAX_NS: u64 = 3_000_000;
/// Minimum remaining time for which a gate is opened. A timeout below one jiffy would be rounded up, and 0 would mean
/// forever. 10 ms is one jiffy of the slowest kernel (100 Hz).
const TIMEOUT_MIN_MS: u64 = 10;

const FAMILIES: [Family; 3] = [Family::Netdev, Family::Inet, Family::Arp];

const BOTH_DIRECTIONS: [Direction; 2] = [Direction::In, Direction::Out];

pub struct Nftables {
    netlink: Nfnetlink,
    table: String,
    guarded: GuardedAddresses,
    /// Directions that the kernel can filter per interface: both since Linux 5.16.
    directions: &'static [Direction],
    /// Interfaces that have netdev chains.
    attached: AttachedInterfaces,
    before_sending: fn(),
}

impl Nftables {
    pub fn create(name: &GateName, before_sending: fn()) -> io::Result<Nftables> {
        let mut netlink = Nfnetlink::open().map_err(|error| explain_error(&error))?;
        let table = name.table();
        let mut create = |flags| netlink.apply(ruleset::plan_create(&table, flags)).map(|()| flags);
        let flags = match create(ruleset::owner_flags()) {
            Err(error) if is_unsupported(&error) => create(TableFlags::empty()),
            other => other,
        };
        let flags = flags.map_err(|error| explain_error(&error))?;
        let guarded = GuardedAddresses::default();
        let mut gate = Nftables {
            netlink,
            table,
            guarded,
            directions: &BOTH_DIRECTIONS,
            attached: AttachedInterfaces::default(),
            before_sending,
        };
        // The tables exist now, so this function must remove them if it fails.
        if let Err(error) = gate.create_netdev(flags) {
            for family in FAMILIES {
                remove_table(&mut gate.netlink, &gate.table, family)?;
            }
            return Err(explain_error(&error));
        }
        Ok(gate)
    }

    fn create_netdev(&mut self, flags: TableFlags) -> io::Result<()> {
        match self.netlink.apply(ruleset::plan_create_netdev(&self.table, flags)) {
            Err(error) if is_unsupported(&error) => {
                self.directions = &[];
                Ok(())
            }
            Err(error) => Err(error),
            Ok(()) => self.attach_all(),
        }
    }

    /// Adds chains to interfaces that have none yet, and removes them from those that have become ports of another
    /// interface.
    fn attach_all(&mut self) -> io::Result<()> {
        if self.directions.is_empty() {
            return Ok(());
        }
        let changes = self.attached.changes()?;
        for interface in changes.attach {
            let mut attached = self.attach(&interface);
            if attached.as_ref().is_err_and(is_unsupported) {
                self.directions = &BOTH_DIRECTIONS[..1];
                attached = self.attach(&interface);
            }
            match attached {
                Ok(()) => self.attached.add(interface.index),
                Err(error) if (is_absent(&error) || is_gone(&error)) && !exists(&interface)? => {}
                Err(error) => return Err(error),
            }
        }
        for interface in changes.detach {
            match self.netlink.apply(ruleset::plan_detach(&self.table, &interface, self.directions)) {
                Err(error) if !is_absent(&error) => return Err(error),
                _ => self.attached.remove(interface.index),
            }
        }
        Ok(())
    }

    fn attach(&mut self, interface: &Interface) -> io::Result<()> {
        self.netlink.apply(ruleset::plan_attach(&self.table, interface, self.directions))
    }

    /// Returns the "open" or the "known" sets for the address, in the families that the kernel supports.
    fn sets_for(&self, address: IpAddr, open: bool) -> Vec<Set> {
        ruleset::sets_for(address, open).filter(|set| self.supports(set.family)).collect()
    }

    fn supports(&self, family: Family) -> bool {
        family != Family::Netdev || !self.directions.is_empty()
    }

    /// Builds a batch that atomically replaces the contents of the open sets with the renewable addresses. It flushes
    /// the sets, because deleting an element by key fails if it has just timed out, and adding an existing element does
    /// not renew it.
    fn plan_open(&self, timeout_ms: Option<u64>) -> Batch {
        let mut batch = Batch::default();
        for set in ruleset::open_sets().filter(|set| self.supports(set.family)) {
            batch.flush_set(&self.table, set);
        }
        if let Some(timeout_ms) = timeout_ms {
            let (v4, v6): (Vec<IpAddr>, Vec<IpAddr>) = self.guarded.renewable().partition(IpAddr::is_ipv4);
            for addresses in [v4, v6] {
                for set in addresses.first().into_iter().flat_map(|first| self.sets_for(*first, true)) {
                    batch.add_elements(&self.table, set, &addresses, Some(timeout_ms));
                }
            }
        }
        batch
    }
}

impl Gate for Nftables {
    fn form(&self) -> Form {
        Form::Nftables
    }

    fn guard(&mut self, address: IpAddr) -> io::Result<()> {
        let address = self.guarded.check_new(address)?;
        self.attach_all()?;
        let mut batch = Batch::default();
        for set in self.sets_for(address, false) {
            batch.add_elements(&self.table, set, &[address], None);
        }
        self.netlink.apply(batch)?;
        self.guarded.add(address);
        Ok(())
    }

    fn open_until(&mut self, deadline: BootTime) -> io::Result<()> {
        // Subtracted from the timeout after a slow attempt, so that an equally slow retry still meets the deadline.
        let mut margin_ns = 0;
        loop {
            let started_at = boot_now();
            let remaining_ns = deadline.since_ns(started_at);
            let timeout_ms =
                Some(remaining_ns.saturating_sub(margin_ns) / 1_000_000).filter(|ms| *ms >= TIMEOUT_MIN_MS);
            let batch = self.plan_open(timeout_ms);
            let encoded = self.netlink.encode(batch);
            (self.before_sending)();
            self.netlink.send(&encoded).map_err(|error| match is_absent(&error) {
                true => io::Error::new(
                    error.kind(),
                    "the gate's nftables tables were removed, so no address is guarded any more",
                ),
                false => error,
            })?;
            let elapsed_ns = boot_now().since_ns(started_at);
            if timeout_ms.is_some() && elapsed_ns > margin_ns + OVERRUN_MAX_NS {
                margin_ns = elapsed_ns.saturating_mul(2);
                continue;
            }
            if timeout_ms.is_none() && margin_ns > 0 && boot_now() < deadline {
                let message = "renewing the gate takes too long on this machine, so all addresses are shut";
                return Err(io::Error::new(io::ErrorKind::TimedOut, message));
            }
            return Ok(());
        }
    }

    fn shut(&mut self, address: IpAddr) -> io::Result<()> {
        let address = self.guarded.check_guarded(address)?;
        // Record it first, so that no later renewal opens the address even if the kernel call fails.
        self.guarded.shut(address);
        self.close(address)
    }

    fn forget(&mut self, address: IpAddr) -> io::Result<()> {
        let address = self.guarded.check_guarded(address)?;
        self.close(address)?;
        let mut batch = Batch::default();
        for set in self.sets_for(address, false) {
            batch.delete_elements(&self.table, set, &[address]);
        }
        self.netlink.apply(batch)?;
        self.guarded.remove(address);
        Ok(())
    }

    fn shut_all(&mut self) -> io::Result<()> {
        self.guarded.shut_all();
        let batch = self.plan_open(None);
        self.netlink.apply(batch)
    }
}

impl Nftables {
    /// Removes one address from the open sets. It may have timed out already, which is not an error.
    fn close(&mut self, address: IpAddr) -> io::Result<()> {
        for set in self.sets_for(address, true) {
            let mut batch = Batch::default();
            batch.delete_elements(&self.table, set, &[address]);
            match self.netlink.apply(batch) {
                Err(error) if !is_absent(&error) => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }
}

/// Removes the tables with this name. Succeeds without the privilege to change tables: such a user cannot have created
/// any.
pub fn remove_leftovers(name: &GateName) -> io::Result<()> {
    let mut netlink = match Nfnetlink::open() {
        Ok(netlink) => netlink,
        // A kernel without nf_tables has no tables.
        Err(_) => return Ok(()),
    };
    if netlink.check_privileges().is_err() {
        return Ok(());
    }
    for family in FAMILIES {
        remove_table(&mut netlink, &name.table(), family).map_err(|error| match error.kind() {
            io::ErrorKind::PermissionDenied => {
                io::Error::new(error.kind(), "gates with this name belong to a process that is still running")
            }
            _ => error,
        })?;
    }
    Ok(())
}

/// Removes one table. A missing table or an unsupported family is not an error.
fn remove_table(netlink: &mut Nfnetlink, table: &str, family: Family) -> io::Result<()> {
    match netlink.apply(ruleset::plan_remove(table, family)) {
        Err(error) if !is_absent(&error) && !is_unsupported(&error) => Err(error),
        _ => Ok(()),
    }
}

/// Adds a readable explanation to an error from the kernel.
fn explain_error(error: &io::Error) -> io::Error {
    let message = match error.kind() {
        io::ErrorKind::PermissionDenied => "CAP_NET_ADMIN is missing".to_string(),
        io::ErrorKind::AlreadyExists => {
            "an earlier run left gates with this name; they must be removed first".to_string()
        }
        _ if is_absent(error) || is_unsupported(error) => {
            format!("the kernel has no nf_tables for inet and arp ({error})")
        }
        _ => format!("nf_tables: {error}"),
    };
    io::Error::new(error.kind(), message)
}

//! Gates: kernel packet filters that make a client address reachable only until a deadline of the boot clock.
//!
//! A gate is the last line of defence against two machines serving one address. The caller guards an address, adds it
//! to the machine, and then keeps extending the deadline. After the deadline the kernel drops every packet to or from
//! the address (IPv4, IPv6, ARP, neighbour discovery), even if user space is stopped, killed or misbehaving. Gates
//! outlive the process; a later incarnation removes them with [`remove_leftovers`].
//!
//! A gate never stays open beyond the caller's deadline, and a newly guarded address is always shut. Out of scope:
//! leases, the cluster, and deciding who may have an address.
//!
//! Two forms implement one contract (`tests/contract`): `strict`, where an eBPF program checks the boot clock for each
//! packet, and `nftables`, where set elements time out. `docs/decisions/0005-gates.md` lists what each does and does
//! not cover.
//!
//! A [`Redirect`] is no gate, but shares the code for nftables.
//!
//! Start reading at [`Gate`], then `nftables/mod.rs` (the smaller one) and `strict/mod.rs`.

mod clock;
mod guarded;
mod interfaces;
mod name;
mod nftables;
mod strict;

pub use name::GateName;
pub use nftables::redirect::Redirect;

use model::BootTime;
use std::fmt;
use std::io;
use std::net::IpAddr;

/// The kernel mechanism that enforces the deadline.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Form {
    /// An eBPF program compares the boot clock with the deadline for each packet.
    Strict,
    /// Elements of nftables sets with a timeout.
    Nftables,
}

impl fmt::Display for Form {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Form::Strict => "strict (eBPF, compared with the boot clock at each packet)",
            Form::Nftables => "nftables (set elements with a timeout)",
        })
    }
}

/// The gates of one node in this network namespace. An IPv4-mapped address is treated as the IPv4 address.
///
/// A failed call never opens anything, and whatever was open stays open until the previous deadline.
pub trait Gate: Send {
    fn form(&self) -> Form;

    /// Starts guarding the address, which is shut at first. Add it to the machine only after this returns. Also
    /// attaches filters to interfaces that have appeared since the last call.
    ///
    /// Fails with `AlreadyExists` if the address is already guarded, and with `InvalidInput` if it is a loopback
    /// address or not unicast.
    fn guard(&mut self, address: IpAddr) -> io::Result<()>;

    /// Makes all guarded addresses that were not shut reachable until `deadline` and no longer. An earlier deadline
    /// replaces a later one, and a deadline in the past opens nothing. Designed to be called every 50 ms with 100
    /// addresses.
    ///
    /// Errors of the nftables form:
    /// - `TimedOut`: the machine was too slow to meet the deadline, and all addresses are shut.
    /// - `NotFound`: another program removed the tables. Nothing is guarded any more, so the caller must remove its
    ///   addresses.
    fn open_until(&mut self, deadline: BootTime) -> io::Result<()>;

    /// Shuts the address immediately. `open_until` does not reopen it until `forget` and `guard` are called. Fails with
    /// `NotFound` if the address is not guarded.
    fn shut(&mut self, address: IpAddr) -> io::Result<()>;

    /// Stops guarding the address, which makes it reachable: remove it from the machine first. Fails with `NotFound` if
    /// it is not guarded.
    fn forget(&mut self, address: IpAddr) -> io::Result<()>;

    /// Like `shut`, for all guarded addresses.
    fn shut_all(&mut self) -> io::Result<()>;
}

/// Creates a gate: the strict form if the kernel allows it, otherwise the nftables form. `forced` selects one of them.
/// When a node starts, first remove the addresses that an earlier incarnation left and call [`remove_leftovers`].
///
/// Fails with `AlreadyExists` if that was not done, or if another process uses the name. Any other error describes what
/// each form lacks.
pub fn create(name: &GateName, forced: Option<Form>) -> io::Result<Box<dyn Gate>> {
    prepare(name).create(forced)
}

/// The slow part of creating a gate (loading the eBPF programs), done in advance.
pub struct Prepared {
    name: GateName,
    loaded: io::Result<strict::LoadedPrograms>,
}

/// Prepares a gate. Has no effect that other processes can see, and never fails: [`Prepared::create`] reports missing
/// privileges.
pub fn prepare(name: &GateName) -> Prepared {
    Prepared { name: name.clone(), loaded: strict::LoadedPrograms::load(name) }
}

impl Prepared {
    /// Like [`create`], but without the delay of loading the programs.
    pub fn create(self, forced: Option<Form>) -> io::Result<Box<dyn Gate>> {
        self.create_with_hook(forced, || {})
    }

    /// Like [`Prepared::create`], with a hook that each renewal calls after computing its time and before sending
    /// anything. Tests freeze the process there.
    #[doc(hidden)]
    pub fn create_with_hook(self, forced: Option<Form>, before_sending: fn()) -> io::Result<Box<dyn Gate>> {
        let Prepared { name, loaded } = self;
        let strict = || {
            let gate = strict::Strict::create(&name, loaded?, before_sending)?;
            Ok::<_, io::Error>(Box::new(gate) as Box<dyn Gate>)
        };
        let nftables = || nftables::Nftables::create(&name, before_sending).map(|gate| Box::new(gate) as Box<dyn Gate>);
        match forced {
            Some(Form::Strict) => strict(),
            Some(Form::Nftables) => nftables(),
            None => strict().or_else(|strict_error| {
                if strict_error.kind() == io::ErrorKind::AlreadyExists {
                    return Err(strict_error);
                }
                nftables().map_err(|nftables_error| {
                    let message =
                        format!("cannot create a gate. Strict form: {strict_error}. nftables form: {nftables_error}");
                    io::Error::new(nftables_error.kind(), message)
                })
            }),
        }
    }
}

/// Removes every table, filter and program with this name. The addresses that they guarded become reachable, so remove
/// those from the machine first. Succeeds if there is nothing to remove, even without the privileges to check. Fails
/// with `PermissionDenied` if the gates belong to a running process.
pub fn remove_leftovers(name: &GateName) -> io::Result<()> {
    let strict = strict::remove_leftovers(name);
    nftables::remove_leftovers(name)?;
    strict
}

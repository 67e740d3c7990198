//! The built-in resource types, one file in `types/` each, and the contract between a type and the resource host.
//!
//! The cluster and its clients read what a type is ([`BuiltInType`]); a resource host calls what it does ([`ResourceType`]).
//!
//! Never here: policy (when to start, restart or move is the cluster's decision), the protocol to the service, and the means by which
//! processes are started and addresses put on, which the host lends a type by its [`Context`].
//!
//! Start reading at [`ResourceType`], then [`context`], then `types/generic_application.rs`.

mod built_in;
pub mod context;
mod exec;
mod leftover;
mod mount_properties;
pub mod ocf;
pub mod placeholder;
mod race;
pub mod types;

pub use built_in::{BuiltInType, CAN_BE_QUORUM, ResourceClass, find, implementation, private_properties};
pub use context::address::{
    AddressLease, AddressSpec, Addresses, DhcpLeaseInfo, DhcpLeaseSpec, NetworkChoice, ServedAddress,
};
pub use context::disk::{
    CHECK_DISK, GROUP_DISKS, NODE_IS_SILENT, SHARED_VOLUME, VOLUME_MEMBERS, WITNESS_DISK, member_name,
    volume_directory, volumes_directory,
};
pub use context::disk::{DiskSpec, Disks, FileSystemCheck, MountSpec, Reservation};
pub use context::dns_names::{DnsRecordSpec, NameBackend, Names, Registration};
pub use context::network_names::{NetworkNames, aliases};
pub use context::probe::{ProbeResponder, ProbeTarget, Probes};
pub use context::process::{Exit, Identity, Process, ProcessCommand, Processes, Stream};
pub use context::shared_program::{SharedProgram, SharedProgramSpec};
pub use context::start::Start;
pub use context::status_update::StatusUpdate;
pub use context::system_service::{HeldCgroup, RunningService, ServiceSpec, SystemServices};
pub use context::{Capabilities, Context, NodeIdentity, Reporter, resource_directory};
pub use exec::command_line::{CommandLineError, split_command_line};
pub use leftover::{LEFTOVER, Leftover, LeftoverRule, ResourceSettings};
pub use types::file_share::smb::check_share_name;
pub use types::{ADDRESS_TYPES, CLOUD_WITNESS, FILE_SHARE_WITNESS, POWER_AGENT, SHARE_PATH};
pub use types::{
    BUILT_IN_TYPES, DNS_RECORDS, GENERIC_SERVICE, NETWORK_NAME, REGISTER_DNS_RECORDS, RENEW_LEASE, SERVICE_NAME,
    check_power_agent, check_service_name,
};
pub use types::{DISK_ID, DRBD, DRBD_RESOURCE, DrbdReplicas, MOUNT_POINTS, PHYSICAL_DISK};
pub use types::{FILE_SHARE, FILE_SHARE_ADDRESSES, FILE_SHARE_PROTOCOL, FILE_SHARE_SERVER};
pub use types::{MACHINE_MEMORY, MACHINE_MIGRATION, VIRTUAL_MACHINE};

use model::{Value, Win32Code};
use std::pin::Pin;

/// An entry point under way. Everything of a host runs on one thread.
pub type Call<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// What a resource type does for one attempt of one resource.
///
/// Order: `open`, `online`, polling, then `offline` or `terminate`, then `close`. The host never has two entry points of
/// an attempt under way at once. `terminate` may cut off any of them: the host drops the call under way first, and a
/// process that the call had started and not kept is killed with it. After `offline` and after `terminate` the host
/// ends every process that is left of the attempt, so a type needs to do only what is better done gently.
///
/// The host gives each call at most DeadlockTimeout, and `online` and `offline` at most PendingTimeout of silence between two
/// calls of [`Context::progress`].
pub trait ResourceType {
    /// Reads the properties and checks them. Changes nothing that others can see.
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Makes the resource usable.
    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Prepares to go on with what runs on another node, and runs none of it. After `open`; if it comes, `online` goes on with it.
    fn receive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        let failure = Failure::new(Win32Code::ERROR_INVALID_FUNCTION, "the type cannot move while it runs");
        Box::pin(async { Err(failure) })
    }

    /// Stops it in order.
    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// `online` was cut off, and what it has begun is no longer wanted. `terminate` follows.
    fn cancel<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {})
    }

    /// Stops it at once. After a failure something of it may be left where the host cannot end it.
    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// The cheap check, each LooksAlivePollInterval; a failure leads to `is_alive` at once.
    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// The thorough check, each IsAlivePollInterval; a failure fails the resource.
    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>>;

    /// Frees what `open` took.
    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()>;

    /// Whether an online resource can change to these private properties without a restart.
    fn can_reconfigure(&self, _context: &Context, _properties: &[(String, Value)]) -> bool {
        false
    }

    /// Takes over private properties that [`ResourceType::can_reconfigure`] has allowed. A failure does not fail the resource: they count at the next start.
    fn reconfigure<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    /// Ends when the online resource is seen to have failed, without being asked. A type that has this is not polled by
    /// `looks_alive`, unless that tells more. May be dropped and called again at any time.
    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        None
    }

    /// Carries out a control code that is among those of its type ([`BuiltInType::controls`]).
    fn control<'a>(&'a mut self, _context: &'a Context, _code: u32, _input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        let failure = Failure::new(Win32Code::ERROR_INVALID_FUNCTION, "the type does not know this control code");
        Box::pin(async { Err(failure) })
    }

    /// Whether `looks_alive` tells more than `failure`.
    fn needs_looks_alive(&self) -> bool {
        false
    }
}

/// Why a call failed, in words for people, with the code that WSFC would give.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    pub code: Win32Code,
    pub message: String,
}

impl Failure {
    pub fn new(code: Win32Code, message: impl Into<String>) -> Failure {
        Failure { code, message: message.into() }
    }
}

//! The resource host: a process of its own that runs the resources of one node for one life of its service, and lets go
//! of them by itself when the service dies or the lease ends (docs/decisions/0002-leases.md, points 7 to 9).
//!
//! Six internal subcommands of the one program: `resource-host`; `resource-guard`, which ends everything if the host is killed;
//! `resource-subreaper`, which runs applications and ends all that they leave; `resource-library`, in which a resource library runs
//! (`library-host`); `resource-disk`, which asks disks (`disk`); and `resource-volume`, which serves a shared volume (`volume`). None but the last
//! two needs root.
//!
//! Never here: policy (the cluster decides what runs where), and more threads than the main one and the `keeper`.
//!
//! For the service: [`launch`] starts a host, [`wire`] is its protocol, [`released`] its last word, [`remains`] cleans up
//! after an earlier life. To read the host itself start at `host`, then `monitor`, `process`, `children` and `subreaper`, `addresses` and
//! `keeper`, `services`, `disks`, then `releasing` and `guard`.

mod async_fd;
mod host;
pub mod launch;
pub mod lease;
pub mod leftovers;
mod libraries;
mod monitor;
mod network;
mod outbox;
mod process;
pub mod qmp;
pub mod realtime;
pub mod released;
mod services;
mod storage;
mod subcommands;
pub mod versions;
pub mod wire;

pub use host::run;
pub use lease::clock::boot_now;
pub use lease::watchdog::VARIABLE as WATCHDOG;
pub use process::cgroup::check as check_cgroups;
pub use process::procfs::{own_children, own_descendants};
pub use subcommands::{disk_command, installed_program};

use std::process::ExitCode;

/// The version of the protocol between a service and its host. A host stays as old as it is while its service becomes newer programs:
/// a service speaks every version of [`PROTOCOLS`].
pub const PROTOCOL: u32 = 1;
pub const PROTOCOLS: &[u32] = &[1];

/// Asks a program what it understands, without starting anything: see [`versions`].
pub const VERSIONS_FLAG: &str = "--versions";

/// Runs the internal subcommand that this process was started for; `None` when it was started for something else. To be
/// called first thing in `main`: before threads, signal handlers and open files.
pub fn dispatch() -> Option<ExitCode> {
    let mut arguments = std::env::args_os().skip(1);
    match arguments.next()?.to_str()? {
        subcommands::HOST if arguments.next().is_some_and(|argument| argument == VERSIONS_FLAG) => {
            Some(versions::print())
        }
        subcommands::HOST => Some(host::run()),
        subcommands::GUARD => Some(lease::guard::run()),
        subcommands::SUBREAPER => Some(process::subreaper::fork_server::run()),
        subcommands::LIBRARY => Some(library_host::run(arguments)),
        subcommands::DISK => Some(block_device::subcommand::run(arguments)),
        subcommands::VOLUME => Some(shared_volume::subcommand::run(arguments)),
        _ => None,
    }
}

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
//! `keeper`, `services`, `disks`, then `letting_go` and `guard`.

mod addresses;
mod cgroup;
mod changed;
mod checkpoints;
mod children;
mod clock;
mod controls;
mod descriptors;
mod disks;
mod equipment;
mod exec;
pub mod guard;
mod guard_link;
mod held_group;
mod held_service;
mod host;
mod identity;
mod inherited;
mod job;
mod keeper;
pub mod launch;
mod lease;
mod leased_address;
mod letting_go;
mod libraries;
mod maintenance;
mod monitor;
mod names;
mod outbox;
mod output;
mod polling;
mod probe_port;
mod probes;
mod process;
mod procfs;
mod program;
pub mod qmp;
mod readable;
mod receivers;
pub mod released;
pub mod remains;
mod reporter;
mod served_address;
mod services;
mod shared_programs;
mod slow;
mod start_message;
mod subreaper;
mod subreaper_link;
mod sweep;
mod template;
mod terminations;
mod unused_output;
pub mod urgent;
pub mod versions;
mod volumes;
mod watchdog;
pub mod wire;
mod write_out;

pub use cgroup::check as check_cgroups;
pub use clock::boot_now;
pub use host::run;
pub use procfs::{own_children, own_descendants};
pub use program::{disk_command, installed_program};
pub use watchdog::VARIABLE as WATCHDOG;

use std::process::ExitCode;

/// The version of the protocol between a service and its host. A host stays as old as it is while its service becomes newer programs:
/// a service speaks every version of [`PROTOCOLS`].
pub const PROTOCOL: u32 = 1;
pub const PROTOCOLS: &[u32] = &[1];

/// Asks a program what it understands, without starting anything: see [`versions`].
pub const VERSIONS: &str = "--versions";

/// Runs the internal subcommand that this process was started for; `None` when it was started for something else. To be
/// called first thing in `main`: before threads, signal handlers and open files.
pub fn dispatch() -> Option<ExitCode> {
    let mut arguments = std::env::args_os().skip(1);
    match arguments.next()?.to_str()? {
        program::HOST if arguments.next().is_some_and(|argument| argument == VERSIONS) => Some(versions::print()),
        program::HOST => Some(host::run()),
        program::GUARD => Some(guard::run()),
        program::SUBREAPER => Some(template::run()),
        program::LIBRARY => Some(library_host::run(arguments)),
        program::DISK => Some(block_device::program::run(arguments)),
        program::VOLUME => Some(shared_volume::program::run(arguments)),
        _ => None,
    }
}

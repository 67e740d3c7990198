//! Unconfigured machines, and a setup callback that records progress.

use crate::services::{Services, program, unconfigured, wait_until};
use core::ffi::c_void;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use windows::Win32::Foundation::{GetLastError, WIN32_ERROR};
use windows::Win32::Networking::Clustering::*;
use windows::core::{BOOL, HSTRING, PCWSTR};

/// Runs the tests one at a time, because together they overload a small machine.
static SERIAL: Mutex<()> = Mutex::new(());

/// The paths of the join code file and of the local service's socket. The library finds both through environment
/// variables.
static PATHS: LazyLock<(PathBuf, PathBuf)> = LazyLock::new(|| {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let (codes, local) = (folder.join("lifecycle-join-codes"), folder.join("lifecycle-local.sock"));
    // SAFETY: this program reads the environment only through the standard library, which takes a lock.
    unsafe {
        std::env::set_var("QUORATE_JOIN_CODES", &codes);
        std::env::set_var("QUORATE_CLUSTER", &local);
    }
    (codes, local)
});

pub fn lock_serial() -> MutexGuard<'static, ()> {
    SERIAL.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A set of machines. The first is reached through its local socket, and the others with their join codes.
pub struct Machines {
    pub services: Services,
    name: &'static str,
    count: u32,
    _guard: MutexGuard<'static, ()>,
}

impl Machines {
    pub fn new(name: &'static str, count: u32) -> Machines {
        let guard = lock_serial();
        let machines = Machines { services: unconfigured(name, count), name, count, _guard: guard };
        machines.write_codes();
        machines
    }

    /// Returns the name of a machine. Ids start at 1.
    pub fn name(&self, id: u32) -> String {
        format!("{}{id}", self.name)
    }

    pub fn names(&self) -> Vec<String> {
        (1..=self.count).map(|id| self.name(id)).collect()
    }

    /// Writes the current join codes, which change with each incarnation of a service.
    pub fn write_codes(&self) {
        let mut lines = format!("{} {}\n", self.name(1), self.services.socket(1).display());
        for id in 2..=self.count {
            let join = wait_until("the machine shows its code", || self.join_code(id));
            lines.push_str(&format!("{} {} {}\n", self.name(id), join.0, join.1));
        }
        self.write(&lines, 0o600);
    }

    /// Atomically replaces the join code file.
    pub fn write(&self, lines: &str, mode: u32) {
        let codes = &PATHS.0;
        let temporary = codes.with_extension("new");
        let _ = std::fs::remove_file(&temporary);
        let mut file = std::fs::OpenOptions::new();
        let mut file =
            file.create_new(true).write(true).mode(mode).open(&temporary).expect("the folder can be written");
        std::io::Write::write_all(&mut file, lines.as_bytes()).expect("written");
        std::fs::rename(temporary, codes).expect("the folder can be written");
    }

    /// Returns the join code and address of an unconfigured machine.
    pub fn join_code(&self, id: u32) -> Option<(String, String)> {
        let output = Command::new(program())
            .arg("--cluster")
            .arg(self.services.socket(id))
            .args(["-o", "json", "node", "join-code"])
            .output();
        let text = String::from_utf8(output.expect("the program runs").stdout).ok()?;
        let value = |name: &str| {
            let (_, rest) = text.split_once(&format!("\"{name}\": \""))?;
            Some(rest.split_once('"')?.0.to_owned())
        };
        Some((value("code")?, value("listen_address")?))
    }

    /// Makes machine `id` the local service, or with `None` leaves no local service.
    pub fn set_local(&self, id: Option<u32>) {
        let _ = std::fs::remove_file(&PATHS.1);
        if let Some(id) = id {
            std::os::unix::fs::symlink(self.services.socket(id), &PATHS.1).expect("the folder can be written");
        }
    }

    /// Replaces the local service with a socket that only root can connect to.
    pub fn forbid_local(&self) -> std::os::unix::net::UnixListener {
        crate::services::forbidden_socket(&PATHS.1)
    }

    /// Asserts that no machine is a node or has any cluster state left.
    pub fn assert_unconfigured(&self) {
        for id in 1..=self.count {
            wait_until("the machine waits to be configured", || self.join_code(id));
            assert!(!self.services.files(id).join("node.toml").exists());
            assert!(!self.services.files(id).join("state/log").exists());
        }
    }

    /// Creates a cluster of the first `count` machines.
    pub fn create(&self, count: u32, progress: &mut Progress) -> HCLUSTER {
        let names: Vec<String> = (1..=count).map(|id| self.name(id)).collect();
        create(self.name, &names, &[], progress)
    }
}

/// The reports that the setup callback received, and the point at which it cancels.
#[derive(Default)]
pub struct Progress {
    /// The phase, type, severity, percentage, object and status of each report.
    pub steps: Vec<(i32, i32, i32, u32, String, u32)>,
    /// The phase and object at which the callback cancels.
    pub cancel: Option<(CLUSTER_SETUP_PHASE, String)>,
}

impl Progress {
    pub fn cancel_at(phase: CLUSTER_SETUP_PHASE, object: &str) -> Progress {
        Progress { cancel: Some((phase, object.to_owned())), ..Progress::default() }
    }

    /// Returns true if `phase` started and completed successfully for `object`.
    pub fn completed(&self, phase: CLUSTER_SETUP_PHASE, object: &str) -> bool {
        let has = |kind: CLUSTER_SETUP_PHASE_TYPE| {
            let mut steps = self.steps.iter();
            steps.any(|step| (step.0, step.1, step.2, &*step.4, step.5) == (phase.0, kind.0, 1, object, 0))
        };
        has(ClusterSetupPhaseStart) && has(ClusterSetupPhaseEnd)
    }

    pub fn argument(&mut self) -> *const c_void {
        std::ptr::from_mut(self).cast()
    }

    pub fn assert_monotonic(&self) {
        let percents: Vec<u32> = self.steps.iter().map(|step| step.3).collect();
        assert!(percents.is_sorted() && percents.iter().all(|percent| *percent <= 100), "{percents:?}");
    }
}

/// The setup callback. Its argument must point to a [`Progress`].
pub unsafe extern "system" fn on_progress(
    argument: *mut c_void,
    phase: CLUSTER_SETUP_PHASE,
    kind: CLUSTER_SETUP_PHASE_TYPE,
    severity: CLUSTER_SETUP_PHASE_SEVERITY,
    percent: u32,
    object: PCWSTR,
    status: u32,
) -> BOOL {
    // SAFETY: the argument is a `Progress` that nothing else uses during the call, and `object` is NUL-terminated.
    let (progress, object) = unsafe { (&mut *argument.cast::<Progress>(), object.to_string().expect("text")) };
    let cancel = progress.cancel.as_ref().is_some_and(|(at, of)| *at == phase && *of == object);
    progress.steps.push((phase.0, kind.0, severity.0, percent, object, status));
    BOOL::from(!cancel)
}

/// Calls CreateCluster.
pub fn create(name: &str, machines: &[String], addresses: &[(&str, u32)], progress: &mut Progress) -> HCLUSTER {
    let texts: Vec<HSTRING> = machines.iter().map(HSTRING::from).collect();
    let names: Vec<PCWSTR> = texts.iter().map(|text| PCWSTR(text.as_ptr())).collect();
    let ips: Vec<HSTRING> = addresses.iter().map(|(ip, _)| HSTRING::from(*ip)).collect();
    let entry = |(ip, (_, prefix)): (&HSTRING, &(&str, u32))| CLUSTER_IP_ENTRY {
        lpszIpAddress: PCWSTR(ip.as_ptr()),
        dwPrefixLength: *prefix,
    };
    let mut entries: Vec<CLUSTER_IP_ENTRY> = ips.iter().zip(addresses).map(entry).collect();
    let name = HSTRING::from(name);
    let config = CREATE_CLUSTER_CONFIG {
        dwVersion: CLUSAPI_VERSION,
        lpszClusterName: PCWSTR(name.as_ptr()),
        cNodes: names.len() as u32,
        ppszNodeNames: names.as_ptr(),
        cIpEntries: entries.len() as u32,
        pIpEntries: entries.as_mut_ptr(),
        fEmptyCluster: false,
        managementPointType: CLUSTER_MGMT_POINT_TYPE_CNO,
        managementPointResType: CLUSTER_MGMT_POINT_RESTYPE_AUTO,
    };
    // SAFETY: everything that `config` points to outlives the call, and the callback's argument is a `Progress`.
    unsafe { CreateCluster(&config, Some(on_progress), Some(progress.argument())) }
}

pub fn last_error() -> WIN32_ERROR {
    // SAFETY: GetLastError has no preconditions.
    unsafe { GetLastError() }
}

pub fn cluster_state(machine: &str) -> Result<u32, u32> {
    let mut state = 77;
    // SAFETY: the name is NUL-terminated.
    let code = unsafe { GetNodeClusterState(&HSTRING::from(machine), &mut state) };
    if code == 0 { Ok(state) } else { Err(code) }
}

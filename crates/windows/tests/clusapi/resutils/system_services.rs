//! Tests the resutils functions for system services against a fake systemd that runs real processes.

use crate::fixture::*;
use crate::services::wait_until;
use std::path::Path;
use std::ptr::null_mut;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use systemd::fake::{CANNOT_STOP, FakeSystemd};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Services::{CloseServiceHandle, SC_HANDLE};
use windows::core::{HSTRING, PCWSTR, w};

static SYSTEMD: LazyLock<FakeSystemd> = LazyLock::new(|| {
    let systemd = FakeSystemd::start();
    // SAFETY: nothing in these tests reads the environment through libc.
    unsafe { std::env::set_var("DBUS_SYSTEM_BUS_ADDRESS", &systemd.address) };
    systemd.mask("masked.service");
    systemd.define("unfit.service", "sleep 1000\nAssertPathExists=/nowhere");
    systemd.define("forbidden.service", "sleep 1000");
    systemd.forbid("forbidden.service");
    systemd.define("stubborn.service", &format!("sleep 1000\n{CANNOT_STOP}=yes"));
    systemd
});

/// Defines a service that writes `$COMPUTERNAME` to a file and keeps running. Returns the path of the file.
fn define(name: &str) -> std::path::PathBuf {
    let file = SYSTEMD.root().join(format!("{name}.written"));
    let command = format!("sh -c 'echo \"$COMPUTERNAME\" >{}; exec sleep 1000'", file.display());
    SYSTEMD.define(&format!("{name}.service"), &command);
    file
}

fn wait_for_line(file: &Path) -> String {
    wait_until("the service runs", || std::fs::read_to_string(file).ok().filter(|text| text.ends_with('\n')))
}

fn start(name: &str) -> (u32, SC_HANDLE) {
    let mut service = SC_HANDLE::default();
    // SAFETY: the name is NUL-terminated, and the output pointer is valid.
    let code = unsafe { ResUtilStartResourceService(&HSTRING::from(name), &mut service) };
    (code, service)
}

fn is_active(name: &str) -> u32 {
    // SAFETY: the name is NUL-terminated.
    unsafe { ResUtilVerifyResourceService(&HSTRING::from(name)) }
}

/// Counts the errors that the functions have logged.
static LOGGED: AtomicU32 = AtomicU32::new(0);

unsafe extern "system" fn log_event(handle: isize, level: LOG_LEVEL, text: PCWSTR) {
    // SAFETY: the library passes a NUL-terminated string.
    let text = unsafe { text.to_string() }.expect("a text");
    assert!(handle == 7 && level == LOG_ERROR && text.contains("1060"), "{text}");
    LOGGED.fetch_add(1, Ordering::SeqCst);
}

#[test]
fn service_is_started_verified_and_stopped() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    LazyLock::force(&SYSTEMD);
    define("plain");
    assert_eq!(is_active("plain"), ERROR_SERVICE_NOT_ACTIVE.0);
    let (code, service) = start("plain");
    assert_eq!((code, service.is_invalid(), is_active("plain.service")), (0, false, 0));
    // SAFETY: names are NUL-terminated, and the library rejects closed handles.
    unsafe {
        assert_eq!(ResUtilStartResourceService(w!("plain"), null_mut()), 0, "it runs already");
        assert_eq!(ResUtilVerifyService(service), 0);
        assert_eq!(ResUtilStopResourceService(w!("plain")), 0);
        assert_eq!(ResUtilStopResourceService(w!("plain")), 0, "it has stopped already");
        assert_eq!(ResUtilVerifyService(service), ERROR_SERVICE_NOT_ACTIVE.0);
        assert_eq!(ResUtilStopService(service), 0);
        for closed in [ResUtilStopService(service), ResUtilVerifyService(service)] {
            assert_eq!(closed, ERROR_INVALID_HANDLE.0);
        }
        let (_, service) = start("plain");
        assert!(CloseServiceHandle(service).is_ok() && CloseServiceHandle(service).is_err());
        assert_eq!(is_active("plain"), 0, "its handle is closed, and it goes on");
    }
}

#[test]
fn service_failures_map_to_error_codes() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    LazyLock::force(&SYSTEMD);
    // SAFETY: names are null or NUL-terminated, handles are open.
    unsafe {
        let (unknown, denied) = (ERROR_SERVICE_DOES_NOT_EXIST.0, ERROR_ACCESS_DENIED.0);
        assert_eq!(start("unknown"), (unknown, SC_HANDLE::default()));
        assert_eq!(start("masked").0, ERROR_SERVICE_DISABLED.0);
        assert_eq!(start("unfit").0, ERROR_SERVICE_NEVER_STARTED.0);
        assert_eq!(start("forbidden").0, denied);
        assert_eq!([is_active("unknown"), ResUtilStopResourceService(w!("unknown"))], [unknown; 2]);
        assert_eq!(ResUtilStopResourceService(w!("forbidden")), denied);
        for code in
            [ResUtilStartResourceService(PCWSTR::null(), null_mut()), ResUtilStopResourceService(PCWSTR::null())]
        {
            assert_eq!(code, ERROR_INVALID_PARAMETER.0);
        }
        let (code, service) = start("stubborn");
        assert_eq!((code, ResUtilStopService(service)), (0, ERROR_SERVICE_REQUEST_TIMEOUT.0));
        assert_eq!(ResUtilVerifyService(service), ERROR_INVALID_HANDLE.0, "it is closed all the same");
        let (_, service) = start("stubborn");
        SYSTEMD.forbid("stubborn.service");
        assert_eq!(ResUtilStopService(service), denied);
    }
}

#[test]
fn start_parameters_disable_autostart_and_restart() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    LazyLock::force(&SYSTEMD);
    define("manual");
    SYSTEMD.enable("manual.service");
    let set = |name, manager, service: &mut SC_HANDLE| {
        // SAFETY: the name is NUL-terminated, and the output pointer is valid.
        unsafe { ResUtilSetResourceServiceStartParameters(name, manager, service, Some(log_event), 7) }
    };
    let (mut service, none) = (SC_HANDLE::default(), SC_HANDLE::default());
    let before = LOGGED.load(Ordering::SeqCst);
    assert_eq!(set(w!("unknown"), none, &mut service), ERROR_SERVICE_DOES_NOT_EXIST.0);
    assert_eq!(LOGGED.load(Ordering::SeqCst), before + 1);
    assert!(SYSTEMD.is_enabled("manual.service"));
    assert_eq!(set(w!("manual"), none, &mut service), 0);
    assert!(!SYSTEMD.is_enabled("manual.service"));
    let drop_ins = SYSTEMD.root().join("run/systemd/system/manual.service.d");
    assert_eq!(std::fs::read_to_string(drop_ins.join("quorate-start.conf")).unwrap(), "[Service]\nRestart=no\n");
    assert_eq!(set(w!("manual"), none, &mut service), ERROR_INVALID_PARAMETER.0, "the place is not empty");
    // SAFETY: names are NUL-terminated, handles are open, output pointers are valid or null.
    unsafe {
        assert_eq!(ResUtilVerifyService(service), ERROR_SERVICE_NOT_ACTIVE.0);
        assert!(CloseServiceHandle(service).is_ok());
        let set =
            |name, access, service| ResUtilSetResourceServiceStartParametersEx(name, none, service, access, None, 0);
        let mut service = SC_HANDLE::default();
        assert_eq!(set(w!("manual"), 0, &mut service), ERROR_INVALID_PARAMETER.0);
        assert_eq!(set(w!("manual"), 1, null_mut()), ERROR_INVALID_PARAMETER.0);
        assert_eq!(set(w!("unknown"), 1, &mut service), ERROR_SERVICE_DOES_NOT_EXIST.0);
        assert_eq!(set(w!("masked"), 1, &mut service), ERROR_SERVICE_DISABLED.0);
        assert_eq!(set(w!("forbidden"), 1, &mut service), ERROR_ACCESS_DENIED.0);
        assert_eq!(set(w!("manual"), 1, &mut service), 0);
        assert!(CloseServiceHandle(service).is_ok());
        let simple = |name| {
            let mut service = SC_HANDLE::default();
            ResUtilSetResourceServiceStartParameters(name, none, &mut service, None, 0)
        };
        assert_eq!(simple(w!("masked")), ERROR_SERVICE_DISABLED.0);
        assert_eq!(simple(w!("forbidden")), ERROR_ACCESS_DENIED.0);
    }
}

#[test]
fn service_environment_has_the_network_name() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    LazyLock::force(&SYSTEMD);
    let file = define("named");
    let group = group("Named Service");
    let dependent = resource(group, "Named Application");
    let set = |name, resource| {
        // SAFETY: the name is NUL-terminated, the handle is open.
        unsafe { ResUtilSetResourceServiceEnvironment(name, resource, None, 0) }
    };
    assert_eq!(set(w!("named"), dependent), ERROR_DEPENDENCY_NOT_FOUND.0);
    // SAFETY: names are NUL-terminated, handles are open.
    unsafe {
        let name = CreateClusterResource(group, w!("Name of the Service"), w!("Network Name"), 0);
        assert!(!name.is_invalid(), "{:?}", last_error());
        set_private(name, "Name", "web.example.org");
        assert_eq!(AddClusterResourceDependency(dependent, name), 0);
        let reader = OpenClusterResourceEx(cluster(), w!("Named Application"), GENERIC_READ.0, None);
        assert_eq!(set(w!("named"), reader), ERROR_ACCESS_DENIED.0);
    }
    assert_eq!(set(w!("unknown"), dependent), ERROR_SERVICE_DOES_NOT_EXIST.0);
    assert_eq!((set(w!("named"), dependent), start("named").0), (0, 0));
    assert_eq!(wait_for_line(&file), "web\n");
    // SAFETY: the name is NUL-terminated.
    let remove = |name| unsafe { ResUtilRemoveResourceServiceEnvironment(name, None, 0) };
    assert_eq!(crate::services::as_unprivileged_user(|| remove(w!("named"))), ERROR_ACCESS_DENIED.0);
    assert_eq!([remove(w!("named")), remove(w!("named"))], [0; 2]);
    assert_eq!(remove(w!("unknown")), ERROR_SERVICE_DOES_NOT_EXIST.0);
    // SAFETY: the name is NUL-terminated.
    assert_eq!(unsafe { ResUtilStopResourceService(w!("named")) }, 0);
    std::fs::remove_file(&file).unwrap();
    assert_eq!(start("named").0, 0);
    assert_eq!(wait_for_line(&file), "\n");
}

#[test]
fn only_service_processes_are_terminated() {
    let Some(_) = lab::program_or_skip("dbus-daemon") else { return };
    LazyLock::force(&SYSTEMD);
    let file = SYSTEMD.root().join("process");
    SYSTEMD.define("ended.service", &format!("sh -c 'echo $$ >{}; exec sleep 1000'", file.display()));
    let terminate = |pid, offline: bool| {
        let mut state = 0;
        // SAFETY: the pointer to `state` is valid.
        let code = unsafe { ResUtilTerminateServiceProcessFromResDll(pid, offline, &mut state, None, 0) };
        (code, CLUSTER_RESOURCE_STATE(state.cast_signed()))
    };
    for (offline, state) in [(true, ClusterResourceOffline), (false, ClusterResourceFailed)] {
        let _ = std::fs::remove_file(&file);
        assert_eq!(start("ended").0, 0);
        let pid = wait_for_line(&file).trim().parse().expect("a number");
        assert_eq!(terminate(pid, offline), (0, state));
        wait_until("it is over", || (is_active("ended") == ERROR_SERVICE_NOT_ACTIVE.0).then_some(()));
    }
    for other in [0, std::process::id(), u32::MAX] {
        assert_eq!(terminate(other, true), (ERROR_INVALID_PARAMETER.0, ClusterResourceFailed), "{other}");
    }
}

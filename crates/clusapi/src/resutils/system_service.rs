//! Resutils functions for system services, backed by the local systemd. `name` means `name.service`.
//!
//! Service handles live in this library's handle table. The optional log callback receives the cause of a failure.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::{handle, marshal, runtime};
use crate::resutils::environment::network_names;
use crate::session::Resource;
use crate::sys::*;
use crate::win32::service_control::{self, ScmHandle};
use model::Win32Code;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use std::io::{Read, Write};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixStream};
use systemd::{DropIn, HOLDER_VARIABLE, Lifetime, Service, Systemd, UnitError};

/// Names of the drop-ins that these functions write. They last until the next boot, like anything that runs under a
/// cluster's name.
const ENVIRONMENT_DROP_IN: &str = "quorate-network-name";
const START_DROP_IN: &str = "quorate-start";
/// Seconds between SIGTERM and SIGKILL.
const TERM_TIMEOUT_S: i64 = 5;

/// The object behind a service handle.
pub struct ServiceHandle(pub Service);

exported! {
    /// Starts the service and waits until it runs. Succeeds if it is already running.
    fn ResUtilStartResourceService(pszservicename: PCWSTR, phservicehandle: *mut SC_HANDLE) -> code u32 {
        marshal::put(phservicehandle, std::ptr::null_mut());
        let service = with_service(&marshal::read_str(pszservicename)?, async |_| Ok(()))?;
        bring_under_lease(&service)?;
        wait(service.start())?;
        if !phservicehandle.is_null() {
            marshal::put(phservicehandle, handle::to_pointer(handle::insert(ServiceHandle(service))));
        }
        Ok(())
    }

    /// Stops the service and waits until all its processes have exited. Succeeds if it is not running.
    fn ResUtilStopResourceService(pszservicename: PCWSTR) -> code u32 {
        with_service(&marshal::read_str(pszservicename)?, async |service| service.stop().await).map(drop)
    }

    /// Stops the service. Closes the handle even on failure.
    fn ResUtilStopService(hservicehandle: SC_HANDLE) -> code u32 {
        let service = handle::remove::<ServiceHandle>(handle::from_pointer(hservicehandle))?;
        wait(service.0.stop())
    }

    /// Succeeds if the service is running or starting; otherwise ERROR_SERVICE_NOT_ACTIVE.
    fn ResUtilVerifyResourceService(pszservicename: PCWSTR) -> code u32 {
        verify(&with_service(&marshal::read_str(pszservicename)?, async |_| Ok(()))?)
    }

    fn ResUtilVerifyService(hservicehandle: SC_HANDLE) -> code u32 {
        verify(&handle::get_by_pointer::<ServiceHandle>(hservicehandle)?.0)
    }

    /// Disables starting at boot and automatic restarts, and returns the service's handle.
    fn ResUtilSetResourceServiceStartParameters(
        pszservicename: PCWSTR,
        schscmhandle: SC_HANDLE,
        phservice: *mut SC_HANDLE,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        set_start_parameters(pszservicename, schscmhandle, phservice, Log(pfnlogevent, hresourcehandle))
    }

    /// Like [`ResUtilSetResourceServiceStartParameters`]. The desired access has no effect: the handle has the user's
    /// rights.
    fn ResUtilSetResourceServiceStartParametersEx(
        pszservicename: PCWSTR,
        schscmhandle: SC_HANDLE,
        phservice: *mut SC_HANDLE,
        dwdesiredaccess: u32,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        check_parameter(dwdesiredaccess != 0)?;
        set_start_parameters(pszservicename, schscmhandle, phservice, Log(pfnlogevent, hresourcehandle))
    }

    /// Makes the service see the resource's network name as its host name, from its next start.
    fn ResUtilSetResourceServiceEnvironment(
        pszservicename: PCWSTR,
        hresource: HRESOURCE,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        resource.access.require_full()?;
        let name = marshal::read_str(pszservicename)?;
        let log = Log(pfnlogevent, hresourcehandle);
        log.on_failure(network_names(&resource).and_then(|names| {
            let variables = names.variables().map(|(name, value)| (name.to_owned(), value));
            with_service(&name, async |service| set_variables(service, &variables).await)
        }))
        .map(drop)
    }

    fn ResUtilRemoveResourceServiceEnvironment(
        pszservicename: PCWSTR,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        let name = marshal::read_str(pszservicename)?;
        let removed = with_service(&name, async |service| set_variables(service, &[]).await);
        Log(pfnlogevent, hresourcehandle).on_failure(removed).map(drop)
    }

    /// Sends SIGTERM to a service's process, then SIGKILL if it does not exit soon. Reports the resource as Offline if
    /// `boffline` is set and the process is gone, otherwise as Failed.
    fn ResUtilTerminateServiceProcessFromResDll(
        dwservicepid: u32,
        boffline: BOOL,
        pdwresourcestate: *mut u32,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        let exited = Log(pfnlogevent, hresourcehandle).on_failure(kill_service_process(dwservicepid));
        let state = if exited.is_ok() && boffline != 0 { ClusterResourceOffline } else { ClusterResourceFailed };
        marshal::put(pdwresourcestate, state.cast_unsigned());
        exited
    }
}

/// In a resource library, has the resource host stop the service when its lease ends. Other programs have no lease.
pub fn bring_under_lease(service: &Service) -> Win32Result<()> {
    let Ok(holder) = std::env::var(HOLDER_VARIABLE) else { return Ok(()) };
    let ask = || -> std::io::Result<u32> {
        let mut host = UnixStream::connect_addr(&SocketAddr::from_abstract_name(holder)?)?;
        host.write_all(format!("{}\n", service.name()).as_bytes())?;
        let mut code = [0; 4];
        host.read_exact(&mut code)?;
        Ok(u32::from_le_bytes(code))
    };
    match ask() {
        Ok(0) => Ok(()),
        Ok(code) => Err(Fail(Win32Code(code))),
        Err(_) => Err(Fail(Win32Code::ERROR_NOT_READY)),
    }
}

/// Closes a service or service manager handle. The service keeps running.
pub fn close(service: SC_HANDLE) -> Win32Result<bool> {
    let number = handle::from_pointer(service);
    handle::remove::<ServiceHandle>(number)
        .map(drop)
        .or_else(|_| handle::remove::<ScmHandle>(number).map(drop))
        .map(|()| true)
}

/// # Safety
/// The pointers are valid as for the exported callers.
unsafe fn set_start_parameters(name: PCWSTR, manager: SC_HANDLE, out: *mut SC_HANDLE, log: Log) -> Win32Result<()> {
    // SAFETY: as above.
    let name = unsafe {
        check_parameter(!out.is_null() && out.read().is_null())?;
        marshal::read_str(name)?
    };
    service_control::check(manager)?;
    let drop_in = DropIn { name: START_DROP_IN.into(), text: "[Service]\nRestart=no\n".into() };
    let set = with_service(&name, async |service| {
        service.disable().await?;
        write_drop_in(service, &drop_in).await
    });
    let service = log.on_failure(set)?;
    // SAFETY: the pointer is not null.
    unsafe { out.write(handle::to_pointer(handle::insert(ServiceHandle(service)))) };
    Ok(())
}

async fn set_variables(service: &Service, variables: &[(String, String)]) -> Result<(), UnitError> {
    if service.set_variables(ENVIRONMENT_DROP_IN, variables)? { service.systemd().reload().await } else { Ok(()) }
}

async fn write_drop_in(service: &Service, drop_in: &DropIn) -> Result<(), UnitError> {
    match service.write_drop_in(Lifetime::Boot, drop_in)? {
        true => service.systemd().reload().await,
        false => Ok(()),
    }
}

/// Looks up a service, runs `call` on it and returns it.
fn with_service(name: &str, call: impl AsyncFnOnce(&Service) -> Result<(), UnitError>) -> Win32Result<Service> {
    wait(async {
        let service = Systemd::connect().await?.service(name).await?;
        call(&service).await?;
        Ok(service)
    })
}

pub fn wait<T>(call: impl Future<Output = Result<T, UnitError>>) -> Win32Result<T> {
    runtime::block_on(call).map_err(|error| Fail(error.code()))
}

fn verify(service: &Service) -> Win32Result<()> {
    match wait(service.active_state())?.is_running() {
        true => Ok(()),
        false => Err(Fail(Win32Code::ERROR_SERVICE_NOT_ACTIVE)),
    }
}

/// Kills a process, but only if it belongs to a service, so that a wrong pid kills nothing else.
fn kill_service_process(process: u32) -> Win32Result<()> {
    let pid = i32::try_from(process).ok().and_then(Pid::from_raw).ok_or(INVALID)?;
    // Open the pidfd before checking the owner, so that the pid cannot be reused in between.
    let handle = pidfd_open(pid, PidfdFlags::empty()).map_err(|_| INVALID)?;
    wait(async { Systemd::connect().await?.service_of(process).await })?.ok_or(INVALID)?;
    for (signal, timeout_s) in [(Signal::TERM, Some(TERM_TIMEOUT_S)), (Signal::KILL, None)] {
        match pidfd_send_signal(&handle, signal) {
            Err(Errno::SRCH) => return Ok(()),
            Err(Errno::PERM) => return Err(Fail(Win32Code::ERROR_ACCESS_DENIED)),
            _ => {}
        }
        let timeout = timeout_s.map(|tv_sec| Timespec { tv_sec, tv_nsec: 0 });
        // The pidfd becomes readable when the process exits.
        let mut exited = [PollFd::new(&handle, PollFlags::IN)];
        if rustix::io::retry_on_intr(|| poll(&mut exited, timeout.as_ref())) != Ok(0) {
            return Ok(());
        }
    }
    Ok(())
}

/// The caller's log callback and its first argument.
struct Log(PLOG_EVENT_ROUTINE, isize);

impl Log {
    fn on_failure<T>(&self, result: Win32Result<T>) -> Win32Result<T> {
        if let (Some(routine), Err(Fail(code))) = (self.0, &result) {
            // The line is a format string, so escape `%`.
            let line = marshal::to_wide(&format!("Service operation failed: {code}").replace('%', "%%"));
            // SAFETY: the callback takes the caller's handle, a level and a string that outlives the call.
            unsafe { routine(self.1, LOG_ERROR, line.as_ptr()) };
        }
        result
    }
}

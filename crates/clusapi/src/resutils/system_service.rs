//! Services of the system: those of systemd on this machine. `name` means `name.service`.
//!
//! A handle of a service is one of ours. The log callback is told why something failed, and may be null.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal, runtime};
use crate::resutils::environment::network_names;
use crate::session::Resource;
use crate::sys::*;
use crate::win32::service_control::{self, ScmHandle};
use model::Win32Code;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use systemd::{DropIn, Lifetime, Service, Systemd, UnitError, environment};

/// The drop-ins of these functions. They go with the boot, because what runs under the name of a cluster does too.
const ENVIRONMENT_DROP_IN: &str = "quorate-network-name";
const START_DROP_IN: &str = "quorate-start";
/// How long a process has after SIGTERM, before SIGKILL.
const TERM_TIMEOUT_S: i64 = 5;

/// What a service handle leads to.
pub struct ServiceHandle(pub Service);

exported! {
    /// Ends when the service runs; one that does already is no failure.
    fn ResUtilStartResourceService(pszservicename: PCWSTR, phservicehandle: *mut SC_HANDLE) -> code u32 {
        marshal::put(phservicehandle, null_handle());
        let service = with_service(&marshal::read_str(pszservicename)?, async |service| service.start().await)?;
        if !phservicehandle.is_null() {
            marshal::put(phservicehandle, new_handle(service));
        }
        Ok(())
    }

    /// Ends when nothing of it runs; one that does not run is no failure.
    fn ResUtilStopResourceService(pszservicename: PCWSTR) -> code u32 {
        with_service(&marshal::read_str(pszservicename)?, async |service| service.stop().await).map(drop)
    }

    /// Closes the handle, whatever comes of it.
    fn ResUtilStopService(hservicehandle: SC_HANDLE) -> code u32 {
        let service = handle::remove::<ServiceHandle>(raw_handle(hservicehandle))?;
        wait(service.0.stop())
    }

    /// Success while it runs or starts, else ERROR_SERVICE_NOT_ACTIVE.
    fn ResUtilVerifyResourceService(pszservicename: PCWSTR) -> code u32 {
        verify(&with_service(&marshal::read_str(pszservicename)?, async |_| Ok(()))?)
    }

    fn ResUtilVerifyService(hservicehandle: SC_HANDLE) -> code u32 {
        verify(&handle::get::<ServiceHandle>(raw_handle(hservicehandle))?.0)
    }

    /// Keeps the service from starting at boot, and from restarting when it ends. Returns its handle.
    fn ResUtilSetResourceServiceStartParameters(
        pszservicename: PCWSTR,
        schscmhandle: SC_HANDLE,
        phservice: *mut SC_HANDLE,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        set_start_parameters(pszservicename, schscmhandle, phservice, Log(pfnlogevent, hresourcehandle))
    }

    /// Access rights that are asked for have no effect: a handle may do what this user may.
    fn ResUtilSetResourceServiceStartParametersEx(
        pszservicename: PCWSTR,
        schscmhandle: SC_HANDLE,
        phservice: *mut SC_HANDLE,
        dwdesiredaccess: u32,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        if dwdesiredaccess == 0 {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        set_start_parameters(pszservicename, schscmhandle, phservice, Log(pfnlogevent, hresourcehandle))
    }

    /// The service sees the network name that the resource depends on as the name of its machine, from its next start on.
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
            let text = format!("[Service]\n{}", environment(names.variables().each_ref().map(|(name, value)| (*name, value.as_str()))));
            with_service(&name, async |service| {
                write_drop_in(service, &DropIn { name: ENVIRONMENT_DROP_IN.into(), text }).await
            })
        }))
        .map(drop)
    }

    fn ResUtilRemoveResourceServiceEnvironment(
        pszservicename: PCWSTR,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        let name = marshal::read_str(pszservicename)?;
        let removed = with_service(&name, async |service| match service.remove_drop_in(Lifetime::Boot, ENVIRONMENT_DROP_IN)? {
            true => service.systemd().reload().await,
            false => Ok(()),
        });
        Log(pfnlogevent, hresourcehandle).on_failure(removed).map(drop)
    }

    /// SIGTERM and, if that does not end it soon, SIGKILL, for a process of a service. Tells that the resource is Offline if it was to be that and
    /// the process is gone, else that it has failed.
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

/// Closes a handle of a service, or of the service manager; the service goes on.
pub fn close(service: SC_HANDLE) -> Win32Result<bool> {
    let number = raw_handle(service);
    handle::remove::<ServiceHandle>(number)
        .map(drop)
        .or_else(|_| handle::remove::<ScmHandle>(number).map(drop))
        .map(|()| true)
}

/// # Safety
/// As for the functions that call it.
unsafe fn set_start_parameters(name: PCWSTR, manager: SC_HANDLE, out: *mut SC_HANDLE, log: Log) -> Win32Result<()> {
    // SAFETY: as above.
    let name = unsafe {
        if out.is_null() || raw_handle(out.read()) != 0 {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        marshal::read_str(name)?
    };
    service_control::check(manager)?;
    let drop_in = DropIn { name: START_DROP_IN.into(), text: "[Service]\nRestart=no\n".into() };
    let set = with_service(&name, async |service| {
        service.disable().await?;
        write_drop_in(service, &drop_in).await
    });
    let service = log.on_failure(set)?;
    // SAFETY: it is not null.
    unsafe { out.write(new_handle(service)) };
    Ok(())
}

async fn write_drop_in(service: &Service, drop_in: &DropIn) -> Result<(), UnitError> {
    match service.write_drop_in(Lifetime::Boot, drop_in)? {
        true => service.systemd().reload().await,
        false => Ok(()),
    }
}

/// Has something done with a service, and gives it back.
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

/// Ends processes of services only, so that a wrong number kills nothing else.
fn kill_service_process(process: u32) -> Win32Result<()> {
    const NO_PROCESS: Fail = Fail(Win32Code::ERROR_INVALID_PARAMETER);
    let pid = i32::try_from(process).ok().and_then(Pid::from_raw).ok_or(NO_PROCESS)?;
    // Before it is asked whose it is, so that its number cannot pass on meanwhile.
    let handle = pidfd_open(pid, PidfdFlags::empty()).map_err(|_| NO_PROCESS)?;
    wait(async { Systemd::connect().await?.service_of(process).await })?.ok_or(NO_PROCESS)?;
    for (signal, timeout_s) in [(Signal::TERM, Some(TERM_TIMEOUT_S)), (Signal::KILL, None)] {
        match pidfd_send_signal(&handle, signal) {
            Err(Errno::SRCH) => return Ok(()),
            Err(Errno::PERM) => return Err(Fail(Win32Code::ERROR_ACCESS_DENIED)),
            _ => {}
        }
        let timeout = timeout_s.map(|tv_sec| Timespec { tv_sec, tv_nsec: 0 });
        // Readable when it has ended.
        let mut exited = [PollFd::new(&handle, PollFlags::IN)];
        if rustix::io::retry_on_intr(|| poll(&mut exited, timeout.as_ref())) != Ok(0) {
            return Ok(());
        }
    }
    Ok(())
}

/// The callback for diagnostics, and what it is to be told first.
struct Log(PLOG_EVENT_ROUTINE, isize);

impl Log {
    fn on_failure<T>(&self, result: Win32Result<T>) -> Win32Result<T> {
        if let (Some(routine), Err(Fail(code))) = (self.0, &result) {
            // It is a format: none of its letters may ask for an argument.
            let line = marshal::to_wide(&format!("The service: {code}").replace('%', "%%"));
            // SAFETY: the caller's function takes a handle of its own, a level and a text, which lives as long as the call.
            unsafe { routine(self.1, LOG_ERROR, line.as_ptr()) };
        }
        result
    }
}

pub fn new_handle(service: Service) -> SC_HANDLE {
    std::ptr::without_provenance_mut(handle::insert(ServiceHandle(service)).cast_unsigned())
}

fn null_handle() -> SC_HANDLE {
    std::ptr::null_mut()
}

pub fn raw_handle(service: SC_HANDLE) -> isize {
    service.addr().cast_signed()
}

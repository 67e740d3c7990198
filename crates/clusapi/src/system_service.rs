//! Services of the system: those of systemd on this machine. `name` means `name.service`.
//!
//! A handle of a service is one of ours. The log callback is told why something failed, and may be null.

use crate::boundary::{Answer, Fail};
use crate::environment::names_of;
use crate::service_manager::{self, Manager};
use crate::session::Resource;
use crate::sys::*;
use crate::{handle, runtime, text};
use model::Win32Code;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use systemd::{DropIn, Lifetime, Service, Systemd, UnitError, environment};

/// The drop-ins of these functions. They go with the boot, because what runs under the name of a cluster does too.
const ENVIRONMENT: &str = "quorate-network-name";
const START_PARAMETERS: &str = "quorate-start";
/// How long a process has after SIGTERM, before SIGKILL.
const PATIENCE_S: i64 = 5;

/// What a service handle leads to.
pub struct ServiceHandle(pub Service);

exported! {
    /// Ends when the service runs; one that does already is no failure.
    fn ResUtilStartResourceService(pszservicename: PCWSTR, phservicehandle: *mut SC_HANDLE) -> code u32 {
        text::put(phservicehandle, null_handle());
        let service = on_service(&text::read(pszservicename)?, async |service| service.start().await)?;
        if !phservicehandle.is_null() {
            text::put(phservicehandle, open(service));
        }
        Ok(())
    }

    /// Ends when nothing of it runs; one that does not run is no failure.
    fn ResUtilStopResourceService(pszservicename: PCWSTR) -> code u32 {
        on_service(&text::read(pszservicename)?, async |service| service.stop().await).map(drop)
    }

    /// Closes the handle, whatever comes of it.
    fn ResUtilStopService(hservicehandle: SC_HANDLE) -> code u32 {
        let service = handle::take::<ServiceHandle>(number(hservicehandle))?;
        wait(service.0.stop())
    }

    /// Success while it runs or starts, else ERROR_SERVICE_NOT_ACTIVE.
    fn ResUtilVerifyResourceService(pszservicename: PCWSTR) -> code u32 {
        verify(&on_service(&text::read(pszservicename)?, async |_| Ok(()))?)
    }

    fn ResUtilVerifyService(hservicehandle: SC_HANDLE) -> code u32 {
        verify(&handle::get::<ServiceHandle>(number(hservicehandle))?.0)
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
        resource.access.need_all()?;
        let name = text::read(pszservicename)?;
        let log = Log(pfnlogevent, hresourcehandle);
        log.failure(names_of(&resource).and_then(|names| {
            let text = format!("[Service]\n{}", environment(names.variables().each_ref().map(|(name, value)| (*name, value.as_str()))));
            on_service(&name, async |service| {
                write(service, &DropIn { name: ENVIRONMENT.into(), text }).await
            })
        }))
        .map(drop)
    }

    fn ResUtilRemoveResourceServiceEnvironment(
        pszservicename: PCWSTR,
        pfnlogevent: PLOG_EVENT_ROUTINE,
        hresourcehandle: isize,
    ) -> code u32 {
        let name = text::read(pszservicename)?;
        let removed = on_service(&name, async |service| match service.remove(Lifetime::Boot, ENVIRONMENT)? {
            true => service.systemd().reload().await,
            false => Ok(()),
        });
        Log(pfnlogevent, hresourcehandle).failure(removed).map(drop)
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
        let ended = Log(pfnlogevent, hresourcehandle).failure(end_process(dwservicepid));
        let state = if ended.is_ok() && boffline != 0 { ClusterResourceOffline } else { ClusterResourceFailed };
        text::put(pdwresourcestate, state.cast_unsigned());
        ended
    }
}

/// Closes a handle of a service, or of the service manager; the service goes on.
pub fn close(service: SC_HANDLE) -> Answer<bool> {
    let number = number(service);
    handle::take::<ServiceHandle>(number)
        .map(drop)
        .or_else(|_| handle::take::<Manager>(number).map(drop))
        .map(|()| true)
}

/// # Safety
/// As for the functions that call it.
unsafe fn set_start_parameters(name: PCWSTR, manager: SC_HANDLE, place: *mut SC_HANDLE, log: Log) -> Answer<()> {
    // SAFETY: as above.
    let name = unsafe {
        if place.is_null() || number(place.read()) != 0 {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        text::read(name)?
    };
    service_manager::check(manager)?;
    let drop_in = DropIn { name: START_PARAMETERS.into(), text: "[Service]\nRestart=no\n".into() };
    let set = on_service(&name, async |service| {
        service.disable().await?;
        write(service, &drop_in).await
    });
    let service = log.failure(set)?;
    // SAFETY: it is not null.
    unsafe { place.write(open(service)) };
    Ok(())
}

async fn write(service: &Service, drop_in: &DropIn) -> Result<(), UnitError> {
    match service.write(Lifetime::Boot, drop_in)? {
        true => service.systemd().reload().await,
        false => Ok(()),
    }
}

/// Has something done with a service, and gives it back.
fn on_service(name: &str, call: impl AsyncFnOnce(&Service) -> Result<(), UnitError>) -> Answer<Service> {
    wait(async {
        let service = Systemd::connect().await?.service(name).await?;
        call(&service).await?;
        Ok(service)
    })
}

pub fn wait<T>(call: impl Future<Output = Result<T, UnitError>>) -> Answer<T> {
    runtime::wait(call).map_err(|error| Fail(error.code()))
}

fn verify(service: &Service) -> Answer<()> {
    match wait(service.activity())?.runs() {
        true => Ok(()),
        false => Err(Fail(Win32Code::ERROR_SERVICE_NOT_ACTIVE)),
    }
}

/// Ends processes of services only, so that a wrong number kills nothing else.
fn end_process(process: u32) -> Answer<()> {
    const NO_PROCESS: Fail = Fail(Win32Code::ERROR_INVALID_PARAMETER);
    let pid = i32::try_from(process).ok().and_then(Pid::from_raw).ok_or(NO_PROCESS)?;
    // Before it is asked whose it is, so that its number cannot pass on meanwhile.
    let handle = pidfd_open(pid, PidfdFlags::empty()).map_err(|_| NO_PROCESS)?;
    wait(async { Systemd::connect().await?.service_of(process).await })?.ok_or(NO_PROCESS)?;
    for (signal, patience) in [(Signal::TERM, Some(PATIENCE_S)), (Signal::KILL, None)] {
        match pidfd_send_signal(&handle, signal) {
            Err(Errno::SRCH) => return Ok(()),
            Err(Errno::PERM) => return Err(Fail(Win32Code::ERROR_ACCESS_DENIED)),
            _ => {}
        }
        let timeout = patience.map(|tv_sec| Timespec { tv_sec, tv_nsec: 0 });
        // Readable when it has ended.
        let mut ended = [PollFd::new(&handle, PollFlags::IN)];
        if rustix::io::retry_on_intr(|| poll(&mut ended, timeout.as_ref())) != Ok(0) {
            return Ok(());
        }
    }
    Ok(())
}

/// The callback for diagnostics, and what it is to be told first.
struct Log(PLOG_EVENT_ROUTINE, isize);

impl Log {
    fn failure<T>(&self, answer: Answer<T>) -> Answer<T> {
        if let (Some(routine), Err(Fail(code))) = (self.0, &answer) {
            // It is a format: none of its letters may ask for an argument.
            let line = text::units(&format!("The service: {code}").replace('%', "%%"));
            // SAFETY: the caller's function takes a handle of its own, a level and a text, which lives as long as the call.
            unsafe { routine(self.1, LOG_ERROR, line.as_ptr()) };
        }
        answer
    }
}

pub fn open(service: Service) -> SC_HANDLE {
    std::ptr::without_provenance_mut(handle::give(ServiceHandle(service)).cast_unsigned())
}

fn null_handle() -> SC_HANDLE {
    std::ptr::null_mut()
}

pub fn number(service: SC_HANDLE) -> isize {
    service.addr().cast_signed()
}

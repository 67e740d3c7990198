//! Loads a resource library and reads its exports and its function table, of any supported version.

use crate::callbacks::{CALLBACKS, quorate_log_event, set_resource_status};
use crate::clusapi_imports::ClusterApi;
use crate::{control, format_message};
use host_proto::library::Load;
use libloading::os::unix::{Library as File, RTLD_LOCAL, RTLD_NOW};
use model::Win32Code;
use resource_abi::control::{RESOURCE_TYPE_STARTING_PHASE1, RESOURCE_TYPE_STARTING_PHASE2};
use resource_abi::tables::{
    Alive, BeginResourceControl, BeginTypeControl, Cancel, Close, FunctionsV1, FunctionsV2, FunctionsV3, FunctionsV4,
    Head, Offline, OfflineV2, Online, OnlineV2, Open, OpenV2, ResourceControl, Table, Terminate, TypeControl,
};
use resource_abi::{
    Handle, SET_ENVIRONMENT, STARTUP, STARTUP_EX, SetEnvironment, Startup, StartupEx, VERSION_1, VERSION_2, VERSION_3,
    VERSION_4,
};
use std::ffi::CStr;
use std::ptr::{null, null_mut};

/// Error from loading a library.
pub(crate) struct LoadError {
    pub(crate) code: Win32Code,
    pub(crate) message: String,
}

pub(crate) struct Library {
    pub(crate) type_name: Vec<u16>,
    pub(crate) functions: Functions,
    pub(crate) set_environment: Option<SetEnvironment>,
    /// `None` if the library is not linked against libclusapi.
    pub(crate) cluster: Option<ClusterApi>,
}

/// The library's entry points. Those whose signature depends on the table version are an [`Either`].
#[derive(Clone, Copy)]
pub(crate) struct Functions {
    pub(crate) open: Either<Open, OpenV2>,
    pub(crate) close: Close,
    pub(crate) online: Either<Online, OnlineV2>,
    pub(crate) offline: Either<Offline, OfflineV2>,
    pub(crate) terminate: Terminate,
    pub(crate) looks_alive: Alive,
    pub(crate) is_alive: Alive,
    pub(crate) cancel: Option<Cancel>,
    /// `None` if the library leaves all control codes to the default handling.
    pub(crate) resource_control: Option<Either<ResourceControl, BeginResourceControl>>,
    pub(crate) type_control: Option<Either<TypeControl, BeginTypeControl>>,
}

#[derive(Clone, Copy)]
pub(crate) enum Either<First, Later> {
    First(First),
    Later(Later),
}

impl Library {
    /// Loads the file, fetches its function table and notifies the resource type that it is starting.
    pub(crate) fn load(load: &Load) -> Result<Library, LoadError> {
        os::trusted_program::check(&os::trusted_program::files(&[&load.path]))
            .map_err(|error| LoadError { code: Win32Code::ERROR_ACCESS_DENIED, message: error.to_string() })?;
        // SAFETY: loading runs the library's initializers, which is intended.
        let file = unsafe { File::open(Some(load.path.as_str()), RTLD_NOW | RTLD_LOCAL) }.map_err(|error| {
            let message = format!("the library {} cannot be loaded: {}", load.path, reason(&error));
            LoadError { code: Win32Code::ERROR_FILE_NOT_FOUND, message }
        })?;
        let type_name = format_message::to_wide(&load.type_name);
        let functions = functions(&file, &type_name).map_err(|failure| {
            let message = format!("the library {} cannot be used: {}", load.path, failure.message);
            LoadError { message, ..failure }
        })?;
        let set_environment = export::<SetEnvironment>(&file, SET_ENVIRONMENT);
        let cluster = ClusterApi::resolve(&file, &load.socket);
        // Never unload the library: its code is in use until the process exits.
        std::mem::forget(file);
        let library = Library { type_name, functions, set_environment, cluster };
        // The cluster is already running, so the library's replies are ignored.
        for code in [RESOURCE_TYPE_STARTING_PHASE1, RESOURCE_TYPE_STARTING_PHASE2] {
            control::notify_type(&library, code);
        }
        Ok(library)
    }
}

/// Returns the dynamic loader's own message, without the text that wraps it.
fn reason(error: &libloading::Error) -> String {
    std::error::Error::source(error).map_or_else(|| error.to_string(), ToString::to_string)
}

/// Looks up a function exported by the library or by one of its dependencies.
pub(crate) fn export<Function: Copy>(file: &File, name: &CStr) -> Option<Function> {
    // SAFETY: a library that exports this name must give it the type that the ABI specifies.
    unsafe { file.get::<Option<Function>>(name) }.ok().and_then(|function| *function)
}

/// Fetches the function table from `StartupEx`, or from `Startup` if the library has no `StartupEx`.
fn functions(file: &File, type_name: &[u16]) -> Result<Functions, LoadError> {
    let mut table: *const Head = null();
    let code = if let Some(startup) = export::<StartupEx>(file, STARTUP_EX) {
        // SAFETY: the arguments follow the ABI, and the callbacks are static.
        unsafe { startup(type_name.as_ptr(), VERSION_1, VERSION_4, &raw const CALLBACKS, &raw mut table) }
    } else if let Some(startup) = export::<Startup>(file, STARTUP) {
        // SAFETY: as above.
        unsafe {
            startup(type_name.as_ptr(), VERSION_1, VERSION_1, set_resource_status, quorate_log_event, &raw mut table)
        }
    } else {
        let message = "it exports neither StartupEx nor Startup, so it is not a resource library".into();
        return Err(LoadError { code: Win32Code::ERROR_INVALID_DATA, message });
    };
    if code != 0 {
        let code = Win32Code(code);
        return Err(LoadError { code, message: format!("its startup function answered {code}") });
    }
    // SAFETY: `table` is null or the table that the library just returned, which stays valid.
    unsafe { read_table(table) }
        .map_err(|error| LoadError { code: Win32Code::ERROR_REVISION_MISMATCH, message: error.to_string() })
}

/// Error from reading the function table of a library.
#[derive(Debug, thiserror::Error)]
enum TableError {
    #[error("it returned no function table")]
    Null,
    #[error("its function table has the unsupported version {0:#x}")]
    UnsupportedVersion(u32),
    #[error("its function table has {size} bytes, but its version requires {expected}")]
    WrongSize { size: usize, expected: usize },
    #[error("its function table has no {0}")]
    MissingFunction(&'static str),
}

/// # Safety
///
/// `table` must be null or point to a table of the version and size that its header declares.
unsafe fn read_table(table: *const Head) -> Result<Functions, TableError> {
    if table.is_null() {
        return Err(TableError::Null);
    }
    // SAFETY: guaranteed by the caller. `checked` verifies the size before any function pointer is read.
    unsafe {
        match (*table).version {
            VERSION_1 => functions_v1(checked(table)?),
            VERSION_2 => functions_v2(checked(table)?),
            VERSION_3 => functions_v3(checked(table)?),
            VERSION_4 => functions_v4(checked(table)?),
            other => Err(TableError::UnsupportedVersion(other)),
        }
    }
}

/// # Safety
///
/// Same as [`read_table`], and `table` must not be null.
unsafe fn checked<'a, Functions>(table: *const Head) -> Result<&'a Functions, TableError> {
    // SAFETY: guaranteed by the caller.
    let size = unsafe { (*table).size } as usize;
    if size != size_of::<Functions>() {
        let expected = size_of::<Functions>();
        return Err(TableError::WrongSize { size, expected });
    }
    // SAFETY: guaranteed by the caller, and the size matches.
    Ok(unsafe { &(*table.cast::<Table<Functions>>()).functions })
}

fn needed<Function>(function: Option<Function>, name: &'static str) -> Result<Function, TableError> {
    function.ok_or(TableError::MissingFunction(name))
}

/// Defines one reader for each table version. The parameters name the entries that differ between versions.
macro_rules! versions {
    ($($read:ident: $of:ident, $entries:ident, $cancel:ident $resource_control:ident $type_control:ident;)*) => {$(
        fn $read(of: &$of) -> Result<Functions, TableError> {
            Ok(Functions {
                open: Either::$entries(needed(of.open, "Open")?),
                close: needed(of.close, "Close")?,
                online: Either::$entries(needed(of.online, "Online")?),
                offline: Either::$entries(needed(of.offline, "Offline")?),
                terminate: needed(of.terminate, "Terminate")?,
                looks_alive: needed(of.looks_alive, "LooksAlive")?,
                is_alive: needed(of.is_alive, "IsAlive")?,
                cancel: versions!(@$cancel of),
                resource_control: versions!(@$resource_control of),
                type_control: versions!(@$type_control of),
            })
        }
    )*};
    (@never_cancelled $of:ident) => { None };
    (@cancel $of:ident) => { $of.cancel };
    (@resource_control $of:ident) => { $of.resource_control.map(Either::First) };
    (@type_control $of:ident) => { $of.type_control.map(Either::First) };
    (@begin_resource_control $of:ident) => { $of.begin_resource_control.map(Either::Later) };
    (@begin_type_control $of:ident) => { $of.begin_type_control.map(Either::Later) };
}

versions! {
    functions_v1: FunctionsV1, First, never_cancelled resource_control type_control;
    functions_v2: FunctionsV2, Later, cancel resource_control type_control;
    functions_v3: FunctionsV3, Later, cancel begin_resource_control begin_type_control;
    functions_v4: FunctionsV4, Later, cancel begin_resource_control begin_type_control;
}

impl Functions {
    /// # Safety
    ///
    /// `name` and `key` must stay valid until `close`.
    pub(crate) unsafe fn open(&self, name: *const u16, key: Handle, handle: Handle) -> Handle {
        // SAFETY: guaranteed by the caller.
        unsafe {
            match self.open {
                Either::First(open) => open(name, key, handle),
                Either::Later(open) => open(name, key, handle, 0),
            }
        }
    }

    /// Calls `Online`. Returns its result and the event that signals a failure, which may be null.
    ///
    /// # Safety
    ///
    /// The resource must be open.
    pub(crate) unsafe fn online(&self, resource: Handle) -> (u32, Handle) {
        let mut event = null_mut();
        // SAFETY: guaranteed by the caller.
        let code = unsafe {
            match self.online {
                Either::First(online) => online(resource, &raw mut event),
                Either::Later(online) => online(resource, &raw mut event, 0, null(), 0, 0),
            }
        };
        (code, event)
    }

    /// # Safety
    ///
    /// The resource must be open.
    pub(crate) unsafe fn offline(&self, resource: Handle) -> u32 {
        // SAFETY: guaranteed by the caller.
        unsafe {
            match self.offline {
                Either::First(offline) => offline(resource),
                Either::Later(offline) => offline(resource, null(), 0, null(), 0, 0),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(size: u32, version: u32) -> Result<Functions, TableError> {
        let of = FunctionsV1 {
            open: None,
            close: None,
            online: None,
            offline: None,
            terminate: None,
            looks_alive: None,
            is_alive: None,
            arbitrate: None,
            release: None,
            resource_control: None,
            type_control: None,
        };
        let table = Table { head: Head { size, version }, functions: of };
        // SAFETY: the table is complete.
        unsafe { read_table((&raw const table).cast()) }
    }

    #[test]
    fn invalid_table_is_rejected_with_a_reason() {
        let error_of = |read: Result<Functions, TableError>| read.err().expect("refused").to_string();
        // SAFETY: null is allowed.
        assert_eq!(error_of(unsafe { read_table(null()) }), "it returned no function table");
        assert!(error_of(read(88, 0x500)).contains("version 0x500"));
        assert!(error_of(read(80, VERSION_1)).contains("has 80 bytes"));
        assert_eq!(error_of(read(88, VERSION_1)), "its function table has no Open");
    }
}

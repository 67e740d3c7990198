//! The clusapi functions that the library is linked against. A handle is valid only in the copy of libclusapi that
//! created it, so the key passed to `Open` must be opened through the library's copy.

use crate::library::export;
use crate::{format_message, lock};
use libloading::os::unix::Library as File;
use model::Win32Code;
use resource_abi::{Handle, Text};
use std::ptr::{null_mut, without_provenance_mut};
use std::sync::Mutex;
use std::time::Duration;

/// Access mask for full access to a key.
const KEY_ALL_ACCESS: u32 = 0xF003F;
/// Subkey of a resource's key that holds its private properties.
const PARAMETERS: &str = "Parameters";

type OpenCluster = unsafe extern "C" fn(Text) -> Handle;
type GetClusterKey = unsafe extern "C" fn(Handle, u32) -> Handle;
type OpenKey = unsafe extern "C" fn(Handle, Text, u32, *mut Handle) -> i32;
type CreateKey = unsafe extern "C" fn(Handle, Text, u32, u32, Handle, *mut Handle, *mut u32) -> i32;
type CloseKey = unsafe extern "C" fn(Handle) -> i32;
type GetLastError = unsafe extern "C" fn() -> u32;
type WaitForSingleObject = unsafe extern "C" fn(Handle, u32) -> u32;

pub(crate) struct ClusterApi {
    open_cluster: OpenCluster,
    cluster_key: GetClusterKey,
    open_key: OpenKey,
    create_key: CreateKey,
    close_key: CloseKey,
    last_error: GetLastError,
    wait: WaitForSingleObject,
    reveal_secrets: unsafe extern "C" fn(Handle),
    hide_secrets: unsafe extern "C" fn(i32),
    /// Socket path of this node's service.
    socket: Vec<u16>,
    /// Handle of the cluster database's root key, or 0 until it is opened.
    root: Mutex<usize>,
}

impl ClusterApi {
    pub(crate) fn resolve(file: &File, socket: &str) -> Option<ClusterApi> {
        Some(ClusterApi {
            open_cluster: export(file, c"OpenCluster")?,
            cluster_key: export(file, c"GetClusterKey")?,
            open_key: export(file, c"ClusterRegOpenKey")?,
            create_key: export(file, c"ClusterRegCreateKey")?,
            close_key: export(file, c"ClusterRegCloseKey")?,
            last_error: export(file, c"quorate_GetLastError")?,
            wait: export(file, c"quorate_WaitForSingleObject")?,
            reveal_secrets: export(file, c"quorate_RevealSecrets")?,
            hide_secrets: export(file, c"quorate_HideSecrets")?,
            socket: format_message::to_wide(socket),
            root: Mutex::new(0),
        })
    }

    /// Opens a resource's key by path. Also creates its `Parameters` subkey, which libraries expect even if no property
    /// is set.
    pub(crate) fn open_resource(&self, path: &str) -> Result<Handle, Win32Code> {
        let (path, mut key) = (format_message::to_wide(path), null_mut());
        // SAFETY: the path is NUL-terminated and `key` is a valid out pointer.
        match unsafe { (self.open_key)(self.root()?, path.as_ptr(), KEY_ALL_ACCESS, &raw mut key) } {
            0 => {}
            code => return Err(Win32Code(code.cast_unsigned())),
        }
        let (parameters, mut subkey) = (format_message::to_wide(PARAMETERS), null_mut());
        // SAFETY: as above. The null pointers are optional arguments.
        unsafe {
            (self.create_key)(key, parameters.as_ptr(), 0, KEY_ALL_ACCESS, null_mut(), &raw mut subkey, null_mut())
        };
        self.close_key(subkey);
        // SAFETY: the handle is only a number and is not dereferenced.
        unsafe { (self.reveal_secrets)(key) };
        Ok(key)
    }

    /// While this is on, the calling thread reads the references to secrets instead of their values.
    pub(crate) fn hide_secrets(&self, is_hiding: bool) {
        // SAFETY: the argument is a plain number.
        unsafe { (self.hide_secrets)(is_hiding.into()) };
    }

    fn root(&self) -> Result<Handle, Win32Code> {
        let mut root = lock(&self.root);
        if *root == 0 {
            // SAFETY: `socket` is NUL-terminated. A null cluster handle yields a null key.
            let key = unsafe { (self.cluster_key)((self.open_cluster)(self.socket.as_ptr()), KEY_ALL_ACCESS) };
            if key.is_null() {
                return Err(self.last_error());
            }
            *root = key.addr();
        }
        Ok(without_provenance_mut(*root))
    }

    pub(crate) fn close_key(&self, key: Handle) {
        // SAFETY: the handle is only a number and is not dereferenced.
        unsafe { (self.close_key)(key) };
    }

    /// Returns the calling thread's last error code.
    pub(crate) fn last_error(&self) -> Win32Code {
        // SAFETY: the function takes no arguments.
        Win32Code(unsafe { (self.last_error)() })
    }

    /// Waits for an event and returns whether it was signalled, or `None` if the event no longer exists.
    pub(crate) fn wait(&self, event: usize, timeout: Duration) -> Option<bool> {
        const SIGNALLED: u32 = 0;
        const TIMED_OUT: u32 = Win32Code::WAIT_TIMEOUT.0;
        let milliseconds = u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX);
        // SAFETY: both arguments are plain numbers.
        match unsafe { (self.wait)(without_provenance_mut(event), milliseconds) } {
            SIGNALLED => Some(true),
            TIMED_OUT => Some(false),
            _ => None,
        }
    }
}

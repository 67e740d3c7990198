//! The crypto provider (functions, "crypto-health-worker"): data of a resource, encrypted so that any node opens it after a failover. The
//! keys stay in the service.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, marshal};
use crate::registry::value::read_data;
use crate::session::access::Access;
use crate::session::{Cluster, close, map_deleted};
use crate::sys::*;
use client::CryptContainer;
use core::ffi::{CStr, c_char};
use model::Win32Code;

/// The types of providers that WSFC's system knows; one cipher serves them all.
const PROVIDER_TYPES: std::ops::RangeInclusive<u32> = 1..=24;
const UNKNOWN_TYPES: &[u32] = &[7, 8, 9, 10, 11, 19];
/// Makes a container that is not there.
const CREATE: u32 = 1;
/// The container for callers that name none.
const DEFAULT_CONTAINER: &str = "Default";

/// HCLUSCRYPTPROVIDER
struct Provider {
    cluster: Cluster,
    container: CryptContainer,
}

exported! {
    /// The container of a resource of the local cluster.
    fn OpenClusterCryptProvider(
        lpszresource: PCWSTR,
        lpszprovider: *const i8,
        dwtype: u32,
        dwflags: u32,
    ) -> handle HCLUSCRYPTPROVIDER {
        open(lpszresource, std::ptr::null(), lpszprovider, dwtype, dwflags)
    }

    /// [`OpenClusterCryptProvider`] for the container of a name; null is the container for callers that name none.
    fn OpenClusterCryptProviderEx(
        lpszresource: PCWSTR,
        lpszkeyname: PCWSTR,
        lpszprovider: *const i8,
        dwtype: u32,
        dwflags: u32,
    ) -> handle HCLUSCRYPTPROVIDER {
        open(lpszresource, lpszkeyname, lpszprovider, dwtype, dwflags)
    }

    fn CloseClusterCryptProvider(hcluscryptprovider: HCLUSCRYPTPROVIDER) -> code u32 {
        close::<Provider>(hcluscryptprovider).map(|_| ())
    }

    /// No data is data too. FreeClusterCrypt frees the answer.
    fn ClusterEncrypt(
        hcluscryptprovider: HCLUSCRYPTPROVIDER,
        pdata: *const u8,
        cbdata: u32,
        ppdata: *mut *mut u8,
        pcbdata: *mut u32,
    ) -> code u32 {
        let provider = handle::get::<Provider>(hcluscryptprovider)?;
        let input = read_data(pdata, cbdata)?;
        clear_outputs(ppdata, pcbdata)?;
        let result = provider.cluster.query(async |client| client.encrypt(&provider.container, input).await);
        put_output(&result.map_err(map_deleted)?, ppdata, pcbdata)
    }

    /// What was changed, cut, or encrypted for another container is ERROR_INVALID_DATA. FreeClusterCrypt frees the answer.
    fn ClusterDecrypt(
        hcluscryptprovider: HCLUSCRYPTPROVIDER,
        pcryptinput: *const u8,
        cbcryptinput: u32,
        ppcryptoutput: *mut *mut u8,
        pcbcryptoutput: *mut u32,
    ) -> code u32 {
        let provider = handle::get::<Provider>(hcluscryptprovider)?;
        let input = read_data(pcryptinput, cbcryptinput)?;
        clear_outputs(ppcryptoutput, pcbcryptoutput)?;
        if input.is_empty() {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        let result = provider.cluster.query(async |client| client.decrypt(&provider.container, input).await);
        put_output(&result.map_err(map_deleted)?, ppcryptoutput, pcbcryptoutput)
    }

    /// Overwrites the memory before it is given back. Null is fine.
    fn FreeClusterCrypt(pcryptinfo: *const core::ffi::c_void) -> code u32 {
        let memory = pcryptinfo.cast_mut();
        if !memory.is_null() {
            // Volatile, so that it is not left out as being of no use.
            let bytes = memory.cast::<u8>();
            for at in 0..libc::malloc_usable_size(memory) {
                bytes.add(at).write_volatile(0);
            }
            libc::free(memory);
        }
        Ok(())
    }
}

unsafe fn open(resource: PCWSTR, name: PCWSTR, provider: *const i8, kind: u32, flags: u32) -> Win32Result<isize> {
    let invalid = Fail(Win32Code::ERROR_INVALID_PARAMETER);
    // SAFETY: the caller's promise.
    let (resource, name) = unsafe { (marshal::read_str(resource)?, marshal::read_opt_str(name)?) };
    let name = name.filter(|name| !name.is_empty()).unwrap_or_else(|| DEFAULT_CONTAINER.into());
    let provider = if provider.is_null() {
        String::new()
    } else {
        // SAFETY: the caller's promise.
        unsafe { CStr::from_ptr(provider.cast::<c_char>()) }.to_string_lossy().into_owned()
    };
    if !PROVIDER_TYPES.contains(&kind) || UNKNOWN_TYPES.contains(&kind) || flags & !CREATE != 0 {
        return Err(invalid);
    }
    let cluster = Cluster::connect(None, Access::All)?;
    let open = async |client: client::Client| {
        client.crypt_container(&resource, &name, &provider, kind, flags & CREATE != 0).await
    };
    let container = cluster.change(open)?;
    Ok(handle::insert(Provider { cluster, container }))
}

unsafe fn clear_outputs(out: *mut *mut u8, size: *mut u32) -> Win32Result<()> {
    // SAFETY: the caller's promise.
    unsafe {
        marshal::put_required(out, std::ptr::null_mut())?;
        marshal::put_required(size, 0)
    }
}

/// A copy that the caller frees.
unsafe fn put_output(bytes: &[u8], out: *mut *mut u8, size: *mut u32) -> Win32Result<()> {
    let (count, copy) = (marshal::len_u32(bytes.len())?, marshal::LocalMem::copy(bytes)?);
    // SAFETY: the caller's promise.
    unsafe {
        marshal::put_required(out, copy.into_raw())?;
        marshal::put_required(size, count)
    }
}

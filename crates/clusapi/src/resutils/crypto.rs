//! The cluster crypto provider: encrypts a resource's data so that any node can decrypt it after a failover. The keys
//! never leave the service.

use crate::boundary::{Win32Result, check_parameter};
use crate::ffi::{handle, marshal};
use crate::session::access::Access;
use crate::session::{Cluster, close, map_deleted};
use crate::sys::*;
use client::CryptContainer;
use core::ffi::{CStr, c_char};

/// The provider types that Windows knows. All of them use the same cipher here.
const PROVIDER_TYPES: std::ops::RangeInclusive<u32> = 1..=24;
const UNKNOWN_TYPES: &[u32] = &[7, 8, 9, 10, 11, 19];
/// Flag that creates the container if it does not exist.
const CREATE: u32 = 1;
/// Name of the default container.
const DEFAULT_CONTAINER: &str = "Default";

/// The object behind an HCLUSCRYPTPROVIDER.
struct Provider {
    cluster: Cluster,
    container: CryptContainer,
}

exported! {
    /// Opens the default key container of a resource in the local cluster.
    fn OpenClusterCryptProvider(
        lpszresource: PCWSTR,
        lpszprovider: *const i8,
        dwtype: u32,
        dwflags: u32,
    ) -> handle HCLUSCRYPTPROVIDER {
        open(lpszresource, std::ptr::null(), lpszprovider, dwtype, dwflags)
    }

    /// Like [`OpenClusterCryptProvider`] for a named container; null means the default.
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

    /// Encrypts data, which may be empty. Free the output with FreeClusterCrypt.
    fn ClusterEncrypt(
        hcluscryptprovider: HCLUSCRYPTPROVIDER,
        pdata: *const u8,
        cbdata: u32,
        ppdata: *mut *mut u8,
        pcbdata: *mut u32,
    ) -> code u32 {
        let provider = handle::get::<Provider>(hcluscryptprovider)?;
        let input = marshal::read_array(pdata, cbdata)?;
        clear_outputs(ppdata, pcbdata)?;
        let result = provider.cluster.query(async |client| client.encrypt(&provider.container, input).await);
        put_output(&result.map_err(map_deleted)?, ppdata, pcbdata)
    }

    /// Decrypts data. Input that was modified, truncated or encrypted for another container yields ERROR_INVALID_DATA.
    /// Free the output with FreeClusterCrypt.
    fn ClusterDecrypt(
        hcluscryptprovider: HCLUSCRYPTPROVIDER,
        pcryptinput: *const u8,
        cbcryptinput: u32,
        ppcryptoutput: *mut *mut u8,
        pcbcryptoutput: *mut u32,
    ) -> code u32 {
        let provider = handle::get::<Provider>(hcluscryptprovider)?;
        let input = marshal::read_array(pcryptinput, cbcryptinput)?;
        clear_outputs(ppcryptoutput, pcbcryptoutput)?;
        check_parameter(!input.is_empty())?;
        let result = provider.cluster.query(async |client| client.decrypt(&provider.container, input).await);
        put_output(&result.map_err(map_deleted)?, ppcryptoutput, pcbcryptoutput)
    }

    /// Zeroes and frees the memory. Accepts null.
    fn FreeClusterCrypt(pcryptinfo: *const core::ffi::c_void) -> code u32 {
        let memory = pcryptinfo.cast_mut();
        if !memory.is_null() {
            // Volatile, so that the compiler does not remove the writes as dead stores.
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
    // SAFETY: the caller guarantees that its pointers are valid.
    let (resource, name) = unsafe { (marshal::read_str(resource)?, marshal::read_opt_str(name)?) };
    let name = name.filter(|name| !name.is_empty()).unwrap_or_else(|| DEFAULT_CONTAINER.into());
    let provider = if provider.is_null() {
        String::new()
    } else {
        // SAFETY: the caller guarantees that its pointers are valid.
        unsafe { CStr::from_ptr(provider.cast::<c_char>()) }.to_string_lossy().into_owned()
    };
    check_parameter(PROVIDER_TYPES.contains(&kind) && !UNKNOWN_TYPES.contains(&kind) && flags & !CREATE == 0)?;
    let cluster = Cluster::connect(None, Access::All)?;
    let open = async |client: client::Client| {
        client.crypt_container(&resource, &name, &provider, kind, flags & CREATE != 0).await
    };
    let container = cluster.change(open)?;
    Ok(handle::insert(Provider { cluster, container }))
}

unsafe fn clear_outputs(out: *mut *mut u8, size: *mut u32) -> Win32Result<()> {
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe {
        marshal::put_required(out, std::ptr::null_mut())?;
        marshal::put_required(size, 0)
    }
}

/// Writes out a copy that the caller must free.
unsafe fn put_output(bytes: &[u8], out: *mut *mut u8, size: *mut u32) -> Win32Result<()> {
    let (count, copy) = (marshal::len_u32(bytes.len())?, marshal::LocalMem::copy(bytes)?);
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe {
        marshal::put_required(out, copy.into_raw())?;
        marshal::put_required(size, count)
    }
}

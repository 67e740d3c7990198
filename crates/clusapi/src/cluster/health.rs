//! Cluster health faults: records that monitors write and clients read.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::marshal::LocalMem;
use crate::ffi::{handle, marshal};
use crate::session::Cluster;
use crate::sys::*;
use model::Win32Code;
use model::health::HealthFault;

exported! {
    /// Zeroes a fault, so that it has nothing to free.
    fn InitializeClusterHealthFault(clusterhealthfault: *mut CLUSTER_HEALTH_FAULT) -> code u32 {
        marshal::put_required(clusterhealthfault, CLUSTER_HEALTH_FAULT::default())
    }

    /// Zeroes an array, which makes it empty.
    fn InitializeClusterHealthFaultArray(clusterhealthfaultarray: *mut CLUSTER_HEALTH_FAULT_ARRAY) -> code u32 {
        marshal::put_required(clusterhealthfaultarray, CLUSTER_HEALTH_FAULT_ARRAY::default())
    }

    /// Frees a fault's strings, which must come from this library or LocalAlloc, and zeroes the fault.
    fn FreeClusterHealthFault(clusterhealthfault: *mut CLUSTER_HEALTH_FAULT) -> code u32 {
        let fault = clusterhealthfault.as_mut().ok_or(INVALID)?;
        free(std::mem::take(fault));
        Ok(())
    }

    /// Frees an array with all its faults, and zeroes it.
    fn FreeClusterHealthFaultArray(clusterhealthfaultarray: *mut CLUSTER_HEALTH_FAULT_ARRAY) -> code u32 {
        let array = clusterhealthfaultarray.as_mut().ok_or(INVALID)?;
        let array = std::mem::take(array);
        if !array.faults.is_null() {
            for index in 0..array.numFaults as usize {
                free(array.faults.add(index).read());
            }
            libc::free(array.faults.cast());
        }
        Ok(())
    }

    /// Adds a fault, or replaces the one with the same id. The last argument is undocumented and ignored.
    fn ClusAddClusterHealthFault(hcluster: HCLUSTER, failure: *const CLUSTER_HEALTH_FAULT, _param2: u32) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let fault = failure.as_ref().ok_or(INVALID)?;
        let fault = HealthFault {
            id: marshal::read_str(fault.Id)?,
            error_type: fault.ErrorType,
            error_code: fault.ErrorCode,
            description: marshal::read_opt_str(fault.Description)?.unwrap_or_default(),
            provider: marshal::read_opt_str(fault.Provider)?.unwrap_or_default(),
            flags: fault.Flags,
            reserved: fault.Reserved,
        };
        cluster.change(async |client| client.add_health_fault(fault).await)
    }

    /// Returns copies of all faults; free them with FreeClusterHealthFaultArray. The flags are ignored.
    fn ClusGetClusterHealthFaults(
        hcluster: HCLUSTER,
        objects: *mut CLUSTER_HEALTH_FAULT_ARRAY,
        _flags: u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        marshal::put_required(objects, CLUSTER_HEALTH_FAULT_ARRAY::default())?;
        let faults = cluster.query(async |client| client.health_faults().await)?;
        if faults.is_empty() {
            return Ok(());
        }
        let numFaults = marshal::len_u32(faults.len())?;
        let block: *mut CLUSTER_HEALTH_FAULT = allocate_zeroed(faults.len())?;
        let mut array = CLUSTER_HEALTH_FAULT_ARRAY { numFaults, faults: block };
        for (index, fault) in faults.iter().enumerate() {
            let (out, filled) = (block.add(index), fill(block.add(index), fault));
            if let Err(fail) = filled {
                free(out.read());
                array.numFaults = index as u32;
                FreeClusterHealthFaultArray(&raw mut array);
                return Err(fail);
            }
        }
        objects.write(array);
        Ok(())
    }

    /// Removes the fault with this id. The flags are ignored.
    fn ClusRemoveClusterHealthFault(hcluster: HCLUSTER, id: PCWSTR, _flags: u32) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let id = marshal::read_str(id)?;
        check_parameter(!id.is_empty())?;
        cluster.change(async |client| client.remove_health_fault(&id).await)
    }
}

/// # Safety
/// The fault's strings are null or were allocated with `malloc`.
unsafe fn free(fault: CLUSTER_HEALTH_FAULT) {
    for text in [fault.Id, fault.Description, fault.Provider] {
        // SAFETY: as above; `free` accepts null.
        unsafe { libc::free(text.cast()) };
    }
}

/// # Safety
/// `out` points to a fault whose strings are null.
unsafe fn fill(out: *mut CLUSTER_HEALTH_FAULT, fault: &HealthFault) -> Win32Result<()> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let out = unsafe { &mut *out };
    (out.ErrorType, out.ErrorCode) = (fault.error_type, fault.error_code);
    (out.Flags, out.Reserved) = (fault.flags, fault.reserved);
    out.Id = LocalMem::text(&fault.id)?.into_raw();
    out.Description = LocalMem::text(&fault.description)?.into_raw();
    out.Provider = LocalMem::text(&fault.provider)?.into_raw();
    Ok(())
}

/// Allocates a zeroed array of `count` elements with `calloc`.
fn allocate_zeroed<T>(count: usize) -> Win32Result<*mut T> {
    // SAFETY: `calloc` accepts any size.
    let memory: *mut T = unsafe { libc::calloc(count, size_of::<T>()) }.cast();
    if memory.is_null() { Err(Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY)) } else { Ok(memory) }
}

//! Storage enclosures, which are only records in the cluster database. No enclosure is managed, and the public
//! documentation specifies nothing more (not confirmed against WSFC).

use crate::boundary::{INVALID, Win32Result, check_parameter};
use crate::cluster::lifecycle::progress_listener;
use crate::ffi::{handle, marshal};
use crate::session::Cluster;
use crate::sys::*;
use client::BatchStep;
use client::lifecycle::{Course, Phase};
use core::ffi::c_void;
use model::{Value, Win32Code};

/// Registry key with one subkey per enclosure.
const STORAGE_NODES: &str = "StorageNodes";

exported! {
    /// Records an enclosure. Fails with ERROR_OBJECT_ALREADY_EXISTS if the name is taken.
    fn AddClusterStorageNode(
        hcluster: HCLUSTER,
        lpsznodename: PCWSTR,
        pfnprogresscallback: PCLUSTER_SETUP_PROGRESS_CALLBACK,
        pvcallbackarg: *const c_void,
        lpszclusterstoragenodedescription: PCWSTR,
        lpszclusterstoragenodelocation: PCWSTR,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = read_name(lpsznodename)?;
        let description = marshal::read_opt_str(lpszclusterstoragenodedescription)?.unwrap_or_default();
        let location = marshal::read_opt_str(lpszclusterstoragenodelocation)?.unwrap_or_default();
        let mut listener = progress_listener(pfnprogresscallback, pvcallbackarg);
        let path = format!("{STORAGE_NODES}\\{name}");
        cluster.access.require_full()?;
        let mut course = Course::new(&mut listener);
        course.start(Phase::Initialize, &name)?;
        let text = |text: &str| Value::Sz(text.into());
        let steps = vec![
            BatchStep::ValueNotExists { name: "Name".into() },
            BatchStep::SetValue { name: "Name".into(), value: text(&name) },
            BatchStep::SetValue { name: "Description".into(), value: text(&description) },
            BatchStep::SetValue { name: "Location".into(), value: text(&location) },
        ];
        let recorded = cluster.change(async |client| {
            client.create_key(&path).await?;
            Ok(client.batch(&path, steps).await)
        })?;
        let recorded = recorded.map_err(|refusal| match refusal.code {
            Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {
                let code = Win32Code::ERROR_OBJECT_ALREADY_EXISTS;
                model::Refusal { code, message: format!("Storage node {name} already exists"), ..refusal }
            }
            _ => refusal,
        });
        Ok(course.ended(Phase::Initialize, &name, recorded)?)
    }

    /// Deletes the record, or fails with ERROR_FILE_NOT_FOUND. The timeout is ignored.
    fn RemoveClusterStorageNode(
        hcluster: HCLUSTER,
        lpszclusterstorageenclosurename: PCWSTR,
        _dwtimeout: u32,
        dwflags: u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = read_name(lpszclusterstorageenclosurename)?;
        check_parameter(dwflags == 0)?;
        let path = format!("{STORAGE_NODES}\\{name}");
        cluster.change(async |client| client.delete_key(&path, true).await)
    }
}

unsafe fn read_name(name: PCWSTR) -> Win32Result<String> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_str(name) }?;
    if name.is_empty() || name.contains('\\') { Err(INVALID) } else { Ok(name) }
}

//! Application instances (ntlanman): a GUID that a process registers, and its newest version known to the cluster.
//! Versions are stored in the cluster database. The registration stays in the process, because its consumer, a file
//! service on shared volumes, does not exist yet.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::mutex::lock;
use crate::ffi::{handle, marshal};
use crate::session::Cluster;
use crate::session::access::Access;
use crate::sys::*;
use crate::win32::child_process::CURRENT_PROCESS;
use client::BatchStep;
use model::{Guid, Refusal, Value, Win32Code};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// Registry key with one value per instance, named by its GUID. Each is 16 bytes, big-endian: the high half, then the
/// low half.
const VERSIONS_KEY: &str = "AppInstanceVersions";
/// The only CSV flag: opens are valid on the coordinator node only.
const COORDINATOR_ONLY: u32 = 1;
const STATUS_SUCCESS: NTSTATUS = 0;
/// This process registered an older version (not confirmed against WSFC).
const STATUS_REVISION_MISMATCH: NTSTATUS = 0xC000_0059_u32.cast_signed();

/// The registrations of this process.
struct Registrations {
    instance: Option<(Guid, bool)>,
    csv_flags: u32,
    versions: BTreeMap<Guid, u128>,
}

static REGISTRATIONS: Mutex<Registrations> =
    Mutex::new(Registrations { instance: None, csv_flags: 0, versions: BTreeMap::new() });

exported! {
    /// Registers the instance for this process. Fails with ERROR_OBJECT_ALREADY_EXISTS if a different one is
    /// registered, and with ERROR_INVALID_HANDLE unless the handle is that of GetCurrentProcess.
    fn RegisterAppInstance(
        processhandle: HANDLE,
        appinstanceid: *const GUID,
        childreninheritappinstance: BOOL,
    ) -> code u32 {
        check_process(processhandle)?;
        let instance = read_guid(appinstanceid)?;
        let mut own = lock(&REGISTRATIONS);
        match own.instance {
            Some((other, _)) if other != instance => Err(Fail(Win32Code::ERROR_OBJECT_ALREADY_EXISTS)),
            _ => {
                own.instance = Some((instance, childreninheritappinstance != 0));
                Ok(())
            }
        }
    }

    /// Registers a version, which invalidates all lower ones. Fails with ERROR_REVISION_MISMATCH if a higher one is
    /// known.
    fn RegisterAppInstanceVersion(
        appinstanceid: *const GUID,
        instanceversionhigh: u64,
        instanceversionlow: u64,
    ) -> code u32 {
        let instance = read_guid(appinstanceid)?;
        let version = u128::from(instanceversionhigh) << 64 | u128::from(instanceversionlow);
        let cluster = Cluster::connect(None, Access::All)?;
        let raised = cluster.query(async |client| raise_version(&client, &instance.to_string(), version).await)?;
        if raised {
            lock(&REGISTRATIONS).versions.insert(instance, version);
            Ok(())
        } else {
            Err(Fail(Win32Code::ERROR_REVISION_MISMATCH))
        }
    }

    /// Returns the newest version, and whether it is the one that this process last registered. Fails with
    /// ERROR_FILE_NOT_FOUND if there is none.
    fn QueryAppInstanceVersion(
        appinstanceid: *const GUID,
        instanceversionhigh: *mut u64,
        instanceversionlow: *mut u64,
        versionstatus: *mut NTSTATUS,
    ) -> code u32 {
        let instance = read_guid(appinstanceid)?;
        check_parameter(!instanceversionhigh.is_null() && !instanceversionlow.is_null() && !versionstatus.is_null())?;
        let cluster = Cluster::connect(None, Access::Read)?;
        let known = cluster.query(async |client| stored_version(&client, &instance.to_string()).await)?;
        let known = known.ok_or(Fail(Win32Code::ERROR_FILE_NOT_FOUND))?;
        let current = lock(&REGISTRATIONS).versions.get(&instance).is_none_or(|mine| *mine == known);
        marshal::put_required(instanceversionhigh, (known >> 64) as u64)?;
        marshal::put_required(instanceversionlow, known as u64)?;
        marshal::put_required(versionstatus, if current { STATUS_SUCCESS } else { STATUS_REVISION_MISMATCH })
    }

    /// Deletes all versions from the cluster database.
    fn ResetAllAppInstanceVersions() -> code u32 {
        let cluster = Cluster::connect(None, Access::All)?;
        cluster.query(async |client| match client.delete_key(VERSIONS_KEY, true).await {
            Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => Ok(()),
            deleted => deleted,
        })
    }

    /// Sets the process's flags that `mask` selects. An unknown bit yields ERROR_INVALID_PARAMETER.
    fn SetAppInstanceCsvFlags(processhandle: HANDLE, mask: u32, flags: u32) -> code u32 {
        check_process(processhandle)?;
        check_parameter((mask | flags) & !COORDINATOR_ONLY == 0)?;
        let mut own = lock(&REGISTRATIONS);
        own.csv_flags = own.csv_flags & !mask | flags & mask;
        Ok(())
    }
}

fn check_process(process: HANDLE) -> Win32Result<()> {
    if handle::from_pointer(process) == CURRENT_PROCESS { Ok(()) } else { Err(Fail(Win32Code::ERROR_INVALID_HANDLE)) }
}

unsafe fn read_guid(guid: *const GUID) -> Win32Result<Guid> {
    // SAFETY: the caller guarantees that its pointers are valid.
    let guid = unsafe { guid.as_ref() }.ok_or(INVALID)?;
    let mut bytes = [0; 16];
    bytes[..4].copy_from_slice(&guid.data1.to_be_bytes());
    bytes[4..6].copy_from_slice(&guid.data2.to_be_bytes());
    bytes[6..8].copy_from_slice(&guid.data3.to_be_bytes());
    bytes[8..].copy_from_slice(&guid.data4);
    Ok(Guid(bytes))
}

async fn stored_version(client: &client::Client, instance: &str) -> Result<Option<u128>, Refusal> {
    match client.value(VERSIONS_KEY, instance).await {
        Ok(Value::Binary(bytes)) => Ok(bytes.as_ref().try_into().ok().map(u128::from_be_bytes)),
        Ok(_) => Ok(None),
        Err(refusal) if refusal.code == Win32Code::ERROR_FILE_NOT_FOUND => Ok(None),
        Err(refusal) => Err(refusal),
    }
}

/// Raises the stored version to `version`; returns false if a higher one is stored. A concurrent update fails the batch
/// condition and causes a retry.
async fn raise_version(client: &client::Client, instance: &str, version: u128) -> Result<bool, Refusal> {
    let value = |version: u128| Value::Binary(version.to_be_bytes().to_vec().into());
    loop {
        let name = instance.to_owned();
        let condition = match stored_version(client, instance).await? {
            Some(known) if known > version => return Ok(false),
            Some(known) if known == version => return Ok(true),
            Some(known) => BatchStep::ValueEquals { name: name.clone(), value: value(known) },
            None => BatchStep::ValueNotExists { name: name.clone() },
        };
        client.create_key(VERSIONS_KEY).await?;
        let steps = vec![condition, BatchStep::SetValue { name, value: value(version) }];
        match client.batch(VERSIONS_KEY, steps).await {
            Ok(()) => return Ok(true),
            Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {}
            Err(refusal) => return Err(refusal),
        }
    }
}

//! Registry batches: atomic conditional writes, and reads from one consistent snapshot.

use super::secrets;
use crate::boundary::{Fail, INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::mutex::lock;
use crate::ffi::{handle, marshal};
use crate::registry::key::{self, OpenKey};
use crate::registry::value::{decode, encode};
use crate::session::close;
use crate::sys::*;
use client::{BatchStep, ReadResult};
use model::Win32Code;
use std::sync::{Arc, Mutex};

/// The only write flag, which asks to wait for all nodes. It has no effect: a change is always on the disks of a quorum
/// when the call returns.
const WRITE_FLAGS: u32 = CLUSREG_DATABASE_SYNC_WRITE_TO_ALL_NODES;
/// The only read flag, which asks for a consistent snapshot. It has no effect: reads are always consistent.
const READ_FLAGS: u32 = CLUSREG_DATABASE_ISOLATE_READ;

/// The object behind an HREGBATCH.
struct Batch {
    key: Arc<OpenKey>,
    steps: Mutex<Vec<BatchStep>>,
}

/// The object behind an HREGREADBATCH.
struct ReadBatch {
    key: Arc<OpenKey>,
    steps: Mutex<Vec<(String, String)>>,
}

/// The object behind an HREGREADBATCHREPLY. Pointers into it stay valid until it is closed.
struct ReadReply {
    records: Vec<Record>,
    next: Mutex<usize>,
}

struct Record {
    subkey: Vec<u16>,
    name: Vec<u16>,
    command: CLUSTER_REG_COMMAND,
    options: u32,
    data: Vec<u8>,
}

exported! {
    /// Creates a batch whose paths are relative to `hkey`.
    fn ClusterRegCreateBatch(hkey: HKEY, phregbatch: *mut HREGBATCH) -> long i32 {
        // For this function alone, the WSFC reference treats a null handle as an invalid parameter.
        check_not_null(hkey)?;
        let key = key::get(hkey)?;
        marshal::put_required(phregbatch, 0)?;
        marshal::put_required(phregbatch, handle::insert(Batch { key, steps: Mutex::default() }))
    }

    /// Appends a command to the batch. Nothing is sent until the batch is committed.
    fn ClusterRegBatchAddCommand(
        hregbatch: HREGBATCH,
        dwcommand: CLUSTER_REG_COMMAND,
        wzname: PCWSTR,
        dwoptions: u32,
        lpdata: *const core::ffi::c_void,
        cbdata: u32,
    ) -> long i32 {
        let batch = handle::get::<Batch>(hregbatch)?;
        let (name, data) = (marshal::read_opt_str(wzname)?, marshal::read_array(lpdata.cast(), cbdata)?);
        let step = parse_step(dwcommand, name, dwoptions, data)?;
        lock(&batch.steps).push(step);
        Ok(())
    }

    /// Commits or discards the batch. Always closes the handle.
    fn ClusterRegCloseBatch(hregbatch: HREGBATCH, bcommit: BOOL, failedcommandnumber: *mut i32) -> long i32 {
        commit(hregbatch, bcommit != 0, failedcommandnumber)
    }

    /// Like [`ClusterRegCloseBatch`], but takes flags and always commits.
    fn ClusterRegCloseBatchEx(hregbatch: HREGBATCH, flags: u32, failedcommandnumber: *mut i32) -> long i32 {
        if flags & !WRITE_FLAGS != 0 {
            handle::remove::<Batch>(hregbatch)?;
            marshal::put(failedcommandnumber, -1);
            return Err(INVALID);
        }
        commit(hregbatch, true, failedcommandnumber)
    }

    fn ClusterRegCreateReadBatch(hkey: HKEY, phregreadbatch: *mut HREGREADBATCH) -> long i32 {
        let key = key::get_with(hkey, KEY_QUERY_VALUE)?;
        marshal::put_required(phregreadbatch, 0)?;
        marshal::put_required(phregreadbatch, handle::insert(ReadBatch { key, steps: Mutex::default() }))
    }

    /// Appends a read. A null subkey means the batch's root, and a null name the default value.
    fn ClusterRegReadBatchAddCommand(hregreadbatch: HREGREADBATCH, wzsubkeyname: PCWSTR, wzvaluename: PCWSTR) -> long i32 {
        let batch = handle::get::<ReadBatch>(hregreadbatch)?;
        let subkey = marshal::read_opt_str(wzsubkeyname)?.unwrap_or_default();
        check_parameter(!subkey.starts_with('\\'))?;
        let name = marshal::read_opt_str(wzvaluename)?.unwrap_or_default();
        lock(&batch.steps).push((subkey, name));
        Ok(())
    }

    /// Executes the reads. Always closes the batch.
    fn ClusterRegCloseReadBatch(hregreadbatch: HREGREADBATCH, phregreadbatchreply: *mut HREGREADBATCHREPLY) -> long i32 {
        read_all(hregreadbatch, 0, phregreadbatchreply)
    }

    /// Like [`ClusterRegCloseReadBatch`], with flags.
    fn ClusterRegCloseReadBatchEx(
        hregreadbatch: HREGREADBATCH,
        flags: u32,
        phregreadbatchreply: *mut HREGREADBATCHREPLY,
    ) -> long i32 {
        read_all(hregreadbatch, flags, phregreadbatchreply)
    }

    /// Returns the result of the next read, in order. Its pointers stay valid until the reply is closed.
    fn ClusterRegReadBatchReplyNextCommand(
        hregreadbatchreply: HREGREADBATCHREPLY,
        pbatchcommand: *mut CLUSTER_READ_BATCH_COMMAND,
    ) -> long i32 {
        let reply = handle::get::<ReadReply>(hregreadbatchreply)?;
        check_not_null(pbatchcommand)?;
        let mut next = lock(&reply.next);
        let record = reply.records.get(*next).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
        *next += 1;
        pbatchcommand.write(CLUSTER_READ_BATCH_COMMAND {
            Command: record.command,
            dwOptions: record.options,
            wzSubkeyName: record.subkey.as_ptr(),
            wzValueName: record.name.as_ptr(),
            lpData: if record.data.is_empty() { std::ptr::null() } else { record.data.as_ptr() },
            cbData: marshal::len_u32(record.data.len())?,
        });
        Ok(())
    }

    fn ClusterRegCloseReadBatchReply(hregreadbatchreply: HREGREADBATCHREPLY) -> long i32 {
        close::<ReadReply>(hregreadbatchreply).map(|_| ())
    }
}

/// Converts a batch command to a step. Rejects unknown commands and those that occur only in notifications and replies.
fn parse_step(command: CLUSTER_REG_COMMAND, name: Option<String>, options: u32, data: &[u8]) -> Win32Result<BatchStep> {
    let has_data = matches!(
        command,
        CLUSREG_SET_VALUE
            | CLUSREG_CONDITION_IS_EQUAL
            | CLUSREG_CONDITION_IS_NOT_EQUAL
            | CLUSREG_CONDITION_IS_GREATER_THAN
            | CLUSREG_CONDITION_IS_LESS_THAN
    );
    check_parameter(has_data || data.is_empty())?;
    let value = || decode(options, data);
    // The default value has an empty name, but a key must have a path.
    let path = || name.clone().filter(|path| !path.is_empty() && !path.starts_with('\\')).ok_or(INVALID);
    let named = || name.clone().unwrap_or_default();
    Ok(match command {
        CLUSREG_SET_VALUE => BatchStep::SetValue { name: named(), value: value()? },
        CLUSREG_CREATE_KEY => BatchStep::CreateKey { path: path()? },
        CLUSREG_DELETE_KEY => BatchStep::DeleteKey { path: path()? },
        CLUSREG_DELETE_VALUE => BatchStep::DeleteValue { name: named() },
        CLUSREG_CONDITION_EXISTS => BatchStep::ValueExists { name: named() },
        CLUSREG_CONDITION_NOT_EXISTS => BatchStep::ValueNotExists { name: named() },
        CLUSREG_CONDITION_IS_EQUAL => BatchStep::ValueEquals { name: named(), value: value()? },
        CLUSREG_CONDITION_IS_NOT_EQUAL => BatchStep::ValueNotEquals { name: named(), value: value()? },
        CLUSREG_CONDITION_IS_GREATER_THAN => BatchStep::ValueGreater { name: named(), value: value()? },
        CLUSREG_CONDITION_IS_LESS_THAN => BatchStep::ValueLess { name: named(), value: value()? },
        CLUSREG_CONDITION_KEY_EXISTS => BatchStep::KeyExists { path: path()? },
        CLUSREG_CONDITION_KEY_NOT_EXISTS => BatchStep::KeyNotExists { path: path()? },
        _ => return Err(INVALID),
    })
}

unsafe fn commit(batch: HREGBATCH, should_commit: bool, failed: *mut i32) -> Win32Result<()> {
    let batch = handle::remove::<Batch>(batch)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe { marshal::put(failed, -1) };
    let mut steps = std::mem::take(&mut *lock(&batch.steps));
    if !should_commit || steps.is_empty() {
        return Ok(());
    }
    batch.key.require(KEY_SET_VALUE)?;
    secrets::conceal_in_batch(&batch.key, &mut steps);
    let (key, mut step) = (&batch.key, None);
    let result = key.check_deleted(key.cluster.change(async |client| {
        let result = client.batch(&key.path, steps).await;
        step = result.as_ref().err().and_then(model::Refusal::step);
        result
    }));
    if let Some(step) = step.and_then(|step| i32::try_from(step).ok()) {
        // SAFETY: the caller guarantees that its pointers are valid.
        unsafe { marshal::put(failed, step) };
    }
    result
}

unsafe fn read_all(batch: HREGREADBATCH, flags: u32, reply: *mut HREGREADBATCHREPLY) -> Win32Result<()> {
    let batch = handle::remove::<ReadBatch>(batch)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe { marshal::put_required(reply, 0) }?;
    check_parameter(flags & !READ_FLAGS == 0)?;
    let steps = std::mem::take(&mut *lock(&batch.steps));
    let key = &batch.key;
    let mut results = key.cluster.query(async |client| client.read_batch(&key.path, &steps).await)?;
    for ((_, name), result) in steps.iter().zip(&mut results) {
        if let ReadResult::Value(value) = result {
            secrets::reveal(key, name, value)?;
        }
    }
    let records = steps.iter().zip(results).map(|((subkey, name), result)| record(subkey, name, result)).collect();
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe { marshal::put_required(reply, handle::insert(ReadReply { records, next: Mutex::new(0) })) }
}

fn record(subkey: &str, name: &str, result: ReadResult) -> Record {
    let (subkey, name) = (marshal::to_wide(subkey), marshal::to_wide(name));
    match result {
        ReadResult::Value(value) => {
            let (options, data) = (value.type_number(), encode(&value));
            Record { subkey, name, command: CLUSREG_READ_VALUE, options, data }
        }
        ReadResult::Error(code) => {
            Record { subkey, name, command: CLUSREG_READ_ERROR, options: code.number(), data: Vec::new() }
        }
    }
}

//! Batch notification ports: queues of the batches committed at or below a key.

use crate::boundary::{Fail, Win32Result, check_not_null};
use crate::ffi::mutex::lock;
use crate::ffi::{handle, marshal, runtime};
use crate::registry::key;
use crate::registry::value::encode;
use crate::session::close;
use crate::sys::*;
use client::{BatchRecord, BatchWatch, Client};
use model::{Value, Win32Code};
use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};
use std::time::Duration;

/// Delay between attempts to reconnect.
const RECONNECT_DELAY: Duration = Duration::from_millis(250);
/// Interval at which the forwarding task checks whether its port was closed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The object behind an HREGBATCHPORT.
#[derive(Default)]
struct Port {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// Committed batches. An error entry marks the point where the connection was lost.
    queue: VecDeque<Win32Result<Vec<BatchRecord>>>,
    closed: bool,
}

/// The object behind an HREGBATCHNOTIFICATION. Pointers into it stay valid until it is closed.
struct BatchNotification {
    commands: Vec<CommandRecord>,
    next: Mutex<usize>,
}

struct CommandRecord {
    command: CLUSTER_REG_COMMAND,
    options: u32,
    name: Vec<u16>,
    data: Vec<u8>,
}

exported! {
    /// Creates a port for the batches committed at or below the key from now on. Single writes are not reported.
    fn ClusterRegCreateBatchNotifyPort(hkey: HKEY, phbatchnotifyport: *mut HREGBATCHPORT) -> long i32 {
        let key = key::get(hkey)?;
        marshal::put_required(phbatchnotifyport, 0)?;
        key.require(KEY_NOTIFY)?;
        key.read()?;
        let path = key.path.clone();
        let (client, watch) = key.cluster.query(async |client| {
            let watch = client.watch_batches(&path).await?;
            Ok((client, watch))
        })?;
        let port = Arc::new(Port::default());
        runtime::spawn(forward_batches(Arc::downgrade(&port), client, watch, path));
        marshal::put_required(phbatchnotifyport, handle::insert_shared(port))
    }

    /// Waits for the next batch. Returns ERROR_NO_MORE_ITEMS if the port is closed meanwhile. After a lost connection
    /// it returns RPC_S_SERVER_UNAVAILABLE once: batches committed during the gap are missed, later ones are delivered.
    fn ClusterRegGetBatchNotification(
        hbatchnotify: HREGBATCHPORT,
        phbatchnotification: *mut HREGBATCHNOTIFICATION,
    ) -> long i32 {
        let port = handle::get::<Port>(hbatchnotify)?;
        marshal::put_required(phbatchnotification, 0)?;
        let commands = port.next()?.iter().map(record).collect();
        marshal::put_required(phbatchnotification, handle::insert(BatchNotification { commands, next: Mutex::new(0) }))
    }

    /// Returns the next command of a batch. Its pointers stay valid until the notification is closed.
    fn ClusterRegBatchReadCommand(
        hbatchnotification: HREGBATCHNOTIFICATION,
        pbatchcommand: *mut CLUSTER_BATCH_COMMAND,
    ) -> long i32 {
        let batch = handle::get::<BatchNotification>(hbatchnotification)?;
        check_not_null(pbatchcommand)?;
        let mut next = lock(&batch.next);
        let record = batch.commands.get(*next).ok_or(Fail(Win32Code::ERROR_NO_MORE_ITEMS))?;
        *next += 1;
        pbatchcommand.write(CLUSTER_BATCH_COMMAND {
            Command: record.command,
            dwOptions: record.options,
            wzName: record.name.as_ptr(),
            lpData: if record.data.is_empty() { std::ptr::null() } else { record.data.as_ptr() },
            cbData: marshal::len_u32(record.data.len())?,
        });
        Ok(())
    }

    fn ClusterRegBatchCloseNotification(hbatchnotification: HREGBATCHNOTIFICATION) -> long i32 {
        close::<BatchNotification>(hbatchnotification).map(|_| ())
    }

    /// Closes the port and wakes its waiters. Notifications already retrieved stay valid.
    fn ClusterRegCloseBatchNotifyPort(hbatchnotifyport: HREGBATCHPORT) -> long i32 {
        handle::remove::<Port>(hbatchnotifyport)?.close();
        Ok(())
    }
}

impl Port {
    fn push(&self, item: Win32Result<Vec<BatchRecord>>) {
        lock(&self.state).queue.push_back(item);
        self.changed.notify_one();
    }

    fn close(&self) {
        let mut state = lock(&self.state);
        state.closed = true;
        state.queue.clear();
        self.changed.notify_all();
    }

    fn next(&self) -> Win32Result<Vec<BatchRecord>> {
        let ready = self.changed.wait_while(lock(&self.state), |state| !state.closed && state.queue.is_empty());
        let mut state = ready.unwrap_or_else(PoisonError::into_inner);
        let item = if state.closed { None } else { state.queue.pop_front() };
        item.unwrap_or(Err(Fail(Win32Code::ERROR_NO_MORE_ITEMS)))
    }
}

/// Forwards committed batches to the port until it is closed, reconnecting as needed.
async fn forward_batches(port: Weak<Port>, client: Client, mut watch: BatchWatch, path: String) {
    let open = || port.upgrade().filter(|port| !lock(&port.state).closed);
    loop {
        let received = tokio::time::timeout(POLL_INTERVAL, watch.next()).await;
        let Some(port) = open() else { return };
        match received {
            // No notification arrived within the poll interval.
            Err(_) => {}
            Ok(Ok(records)) => port.push(Ok(records)),
            Ok(Err(_)) => {
                drop(port);
                watch = loop {
                    match client.watch_batches(&path).await {
                        Ok(watch) => break watch,
                        Err(_) if open().is_none() => return,
                        Err(_) => tokio::time::sleep(RECONNECT_DELAY).await,
                    }
                };
                let Some(port) = open() else { return };
                port.push(Err(Fail(Win32Code::RPC_S_SERVER_UNAVAILABLE)));
            }
        }
    }
}

fn record(record: &BatchRecord) -> CommandRecord {
    let key_record =
        |command, path: &str| CommandRecord { command, options: 0, name: marshal::to_wide(path), data: Vec::new() };
    let value_record = |command, name: &str, value: &Value| CommandRecord {
        command,
        options: value.type_number(),
        name: marshal::to_wide(name),
        data: encode(value),
    };
    match record {
        BatchRecord::CreateKey { path } => key_record(CLUSREG_CREATE_KEY, path),
        BatchRecord::DeleteKey { path } => key_record(CLUSREG_DELETE_KEY, path),
        BatchRecord::DeleteValue { name } => key_record(CLUSREG_DELETE_VALUE, name),
        BatchRecord::ValueDeleted { name, value } => value_record(CLUSREG_VALUE_DELETED, name, value),
        BatchRecord::SetValue { name, value } => value_record(CLUSREG_SET_VALUE, name, value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_keeps_batches_and_lost_connection_in_order() {
        let port = Port::default();
        let batch = |path: &str| vec![BatchRecord::CreateKey { path: path.into() }];
        port.push(Ok(batch("a")));
        port.push(Err(Fail(Win32Code::RPC_S_SERVER_UNAVAILABLE)));
        port.push(Ok(batch("b")));
        assert_eq!(port.next(), Ok(batch("a")));
        assert_eq!(port.next(), Err(Fail(Win32Code::RPC_S_SERVER_UNAVAILABLE)));
        assert_eq!(port.next(), Ok(batch("b")));
    }

    #[test]
    fn closing_port_wakes_waiter() {
        let port = Arc::new(Port::default());
        let waiting = {
            let port = Arc::clone(&port);
            std::thread::spawn(move || port.next())
        };
        port.close();
        assert_eq!(waiting.join().expect("no panic"), Err(Fail(Win32Code::ERROR_NO_MORE_ITEMS)));
    }
}

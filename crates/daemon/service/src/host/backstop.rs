//! Enforces the lease if the resource host and its guard both hang (leases 27).

use crate::heartbeat::Contacts;
use crate::runtime::log_writer::spawn_thread;
use crate::system::clock::boot_time;
use model::BootTime;
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

/// Half of the default release time. It counts from when this thread runs, because the whole machine may have paused.
const GRACE: Duration = Duration::from_millis(100);

pub fn start(contacts: Arc<Contacts>, state_dir: PathBuf) {
    spawn_thread("lease backstop", move || {
        resource_host::realtime::set_thread_priority();
        let (mut enforced, mut failed) = (BootTime(0), BootTime(0));
        loop {
            let until = contacts.lease_until();
            if until > boot_time() {
                sleep(Duration::from_nanos(until.since_ns(boot_time())));
                continue;
            }
            sleep(GRACE);
            if until == enforced {
                continue;
            }
            match resource_host::leftovers::kill_unfrozen(&state_dir, || contacts.lease_until() == until) {
                Ok(killed) => {
                    enforced = until;
                    if killed > 0 {
                        tracing::warn!("killed applications that were still running after the end of the lease");
                    }
                }
                Err(error) if std::mem::replace(&mut failed, until) != until => {
                    tracing::error!(%error, "applications may still be running after the end of the lease");
                }
                Err(_) => {}
            }
        }
    });
}

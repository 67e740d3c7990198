//! Flushes writes to shared volumes when a resource stops, because it may start on another node next and read its files
//! there.

use crate::monitor::slow_wait::log_if_slow;
use resource_schema::{NETWORK_NAME, ResourceClass};
use resource_types::{Context, Stream, volumes_directory};
use std::io;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// Time after which an unresponsive volume may have no coordinator, so `sync` is tried as well.
const SYNC_FALLBACK_DELAY: Duration = Duration::from_secs(1);
/// Time after which a slow flush is logged.
const SLOW_FLUSH_THRESHOLD: Duration = Duration::from_secs(10);

/// Limits on the threads that may block on flushing volumes, and on flushing all file systems. The host needs its other
/// threads in the meantime.
static VOLUME_FLUSH_THREADS: Semaphore = Semaphore::const_new(8);
static SYNC_THREADS: Semaphore = Semaphore::const_new(8);

/// Waits until everything that this node has written to shared volumes has been flushed.
pub(crate) async fn flush_shared_volumes(context: &Context) {
    if !may_have_written(&context.start.type_name) || !volumes_directory(&context.node.state_dir).exists() {
        return;
    }
    let message = "writes to a shared volume have not been flushed yet: quorate volume list";
    if let Err(error) = log_if_slow(context, SLOW_FLUSH_THRESHOLD, message, flush()).await {
        context.log(Stream::Host, &format!("writes to a shared volume may be lost: {error}"));
    }
}

/// Returns whether a resource of this type may write files. Addresses and names do not, and a disk may be the very one
/// that the flush would wait for.
fn may_have_written(type_name: &str) -> bool {
    resource_schema::find(type_name)
        .is_none_or(|known| known.class == ResourceClass::Unknown && known.name != NETWORK_NAME)
}

/// Flushes in two ways, and returns when either is done. Flushing one volume requires opening it, which waits for its
/// coordinator. `sync` flushes all file systems, which is more work, but contacts a coordinator only if there is
/// something to write.
async fn flush() -> io::Result<()> {
    let sync_all = async {
        sleep(SYNC_FALLBACK_DELAY).await;
        run_blocking(&SYNC_THREADS, rustix::fs::sync).await
    };
    tokio::select! {
        written = run_blocking(&VOLUME_FLUSH_THREADS, shared_volume::flush_all) => written?,
        written = sync_all => written,
    }
}

/// Runs `work` on a blocking thread. The thread holds its permit until it finishes, even if the caller stops waiting.
async fn run_blocking<T: Send + 'static>(threads: &'static Semaphore, work: fn() -> T) -> io::Result<T> {
    let permit = threads.acquire().await.map_err(io::Error::other)?;
    let done = spawn_blocking(move || {
        let _permit = permit;
        work()
    });
    done.await.map_err(io::Error::other)
}

//! What has ended on this node may start on another one, and read its files on a shared volume. So they have to be there first.

use crate::monitor::slow_wait::log_if_slow;
use resource_types::{Context, NETWORK_NAME, ResourceClass, Stream, volumes_directory};
use std::io;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// A volume that has not answered by then may have no coordinator.
const SYNC_FALLBACK_DELAY: Duration = Duration::from_secs(1);
/// What takes longer is said.
const SLOW_FLUSH_THRESHOLD: Duration = Duration::from_secs(10);

/// Threads that may wait for volumes, and for all file systems. The host needs its other threads meanwhile.
static VOLUME_FLUSH_THREADS: Semaphore = Semaphore::const_new(8);
static SYNC_THREADS: Semaphore = Semaphore::const_new(8);

/// Ends when everything that this node has written to shared volumes is there.
pub(crate) async fn flush_shared_volumes(context: &Context) {
    if !may_have_written(&context.start.type_name) || !volumes_directory(&context.node.state_dir).exists() {
        return;
    }
    let message = "what was written to a shared volume is not there yet: quorate volume list";
    if let Err(error) = log_if_slow(context, SLOW_FLUSH_THRESHOLD, message, flush()).await {
        context.log(Stream::Host, &format!("what was written to a shared volume may be lost: {error}"));
    }
}

/// Addresses and names write no files, and a disk may be the one that is waited for.
fn may_have_written(type_name: &str) -> bool {
    resource_types::find(type_name)
        .is_none_or(|known| known.class == ResourceClass::Unknown && known.name != NETWORK_NAME)
}

/// To write out one volume it has to be opened, and that waits for its coordinator. `sync` writes out all file systems, which is more work, but asks a
/// coordinator only if there is something to write. Whichever ends first is enough.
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

/// The thread counts until it has ended, also when nobody waits for it any more.
async fn run_blocking<T: Send + 'static>(threads: &'static Semaphore, work: fn() -> T) -> io::Result<T> {
    let permit = threads.acquire().await.map_err(io::Error::other)?;
    let done = spawn_blocking(move || {
        let _permit = permit;
        work()
    });
    done.await.map_err(io::Error::other)
}

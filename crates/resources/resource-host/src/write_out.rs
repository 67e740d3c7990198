//! What has ended on this node may start on another one, and read its files on a shared volume. So they have to be there first.

use crate::slow::say_if_slow;
use resource_types::{Context, NETWORK_NAME, ResourceClass, Stream, volume_places};
use std::io;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// A volume that has not answered by then may have no coordinator.
const SILENT: Duration = Duration::from_secs(1);
/// What takes longer is said.
const SLOW: Duration = Duration::from_secs(10);

/// Threads that may wait for volumes, and for all file systems. The host needs its other threads meanwhile.
static FOR_VOLUMES: Semaphore = Semaphore::const_new(8);
static FOR_ALL: Semaphore = Semaphore::const_new(8);

/// Ends when everything that this node has written to shared volumes is there.
pub(crate) async fn write_out(context: &Context) {
    if !may_have_written(&context.start.type_name) || !volume_places(&context.node.state_dir).exists() {
        return;
    }
    let why = "what was written to a shared volume is not there yet: quorate volume list";
    if let Err(error) = say_if_slow(context, SLOW, why, write()).await {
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
async fn write() -> io::Result<()> {
    let everything = async {
        sleep(SILENT).await;
        in_thread(&FOR_ALL, rustix::fs::sync).await
    };
    tokio::select! {
        written = in_thread(&FOR_VOLUMES, shared_volume::write_out) => written?,
        written = everything => written,
    }
}

/// The thread counts until it has ended, also when nobody waits for it any more.
async fn in_thread<T: Send + 'static>(threads: &'static Semaphore, work: fn() -> T) -> io::Result<T> {
    let permit = threads.acquire().await.map_err(io::Error::other)?;
    let done = spawn_blocking(move || {
        let _permit = permit;
        work()
    });
    done.await.map_err(io::Error::other)
}

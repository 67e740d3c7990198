//! A volume as this node has it: mounted, and heard by this service, which is the only way from there to a server.

use super::Volumes;
use model::ResourceId;
use shared_volume::Place;
use std::io::{Error, Result};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::task::{JoinHandle, JoinSet, spawn_blocking};
use tokio::time::sleep;

/// After the kernel has refused something.
const TRY_AGAIN: Duration = Duration::from_secs(5);

pub(super) struct Attached {
    pub(super) folder: PathBuf,
    place: Place,
    attending: JoinHandle<()>,
    /// Held while it is being mounted; true when it is to be mounted no more.
    ended: Arc<Mutex<bool>>,
}

impl Attached {
    pub(super) fn begin(volumes: &Volumes, volume: ResourceId, folder: PathBuf) -> Attached {
        let (place, attended, ended) = (volumes.place(volume), volumes.clone(), Arc::default());
        let attending = tokio::spawn(attended.attend(volume, place.clone(), folder.clone(), Arc::clone(&ended)));
        Attached { folder, place, attending, ended }
    }

    /// What was written goes to its server first, as long as there is one.
    pub(super) async fn end(self) {
        *self.ended.lock().await = true;
        let (place, folder) = (self.place, self.folder.clone());
        if let Err(error) = blocking(move || shared_volume::detach(&place, &folder)).await {
            tracing::warn!(folder = %self.folder.display(), %error, "a shared volume cannot be unmounted");
        }
        self.attending.abort();
    }
}

impl Volumes {
    async fn attend(self, volume: ResourceId, place: Place, folder: PathBuf, ended: Arc<Mutex<bool>>) {
        let listener = loop {
            match self.listen(&place).await {
                Ok(listener) => break listener,
                Err(error) => self.tell_missing(volume, Some(error.to_string())),
            }
            sleep(TRY_AGAIN).await;
        };
        tokio::join!(self.hear(volume, &listener), self.mount(volume, place, folder, &ended));
    }

    async fn listen(&self, place: &Place) -> Result<TcpListener> {
        let (place, member) = (place.clone(), self.member());
        let listener = blocking(move || shared_volume::attach(&place, &member)).await?;
        listener.set_nonblocking(true)?;
        TcpListener::from_std(listener)
    }

    /// The kernel has one connection, and makes a new one when that is closed.
    async fn hear(&self, volume: ResourceId, listener: &TcpListener) {
        let mut carried = JoinSet::new();
        loop {
            tokio::select! {
                accepted = listener.accept() => match accepted {
                    Ok((kernel, _)) => drop(carried.spawn(self.clone().carry(volume, kernel))),
                    Err(error) => {
                        tracing::warn!(%volume, %error, "the kernel is not heard");
                        sleep(TRY_AGAIN).await;
                    }
                },
                Some(_) = carried.join_next() => {}
            }
        }
    }

    async fn mount(&self, volume: ResourceId, place: Place, folder: PathBuf, ended: &Mutex<bool>) {
        loop {
            self.coordinator(volume).await;
            let ended = ended.lock().await;
            if *ended {
                return;
            }
            let (place, member, folder) = (place.clone(), self.member(), folder.clone());
            let mounted = blocking(move || match shared_volume::is_mounted(&folder) {
                true => Ok(()),
                false => shared_volume::mount(&place, &member, &folder),
            });
            match mounted.await {
                Ok(()) => return self.tell_missing(volume, None),
                Err(error) => self.tell_missing(volume, Some(error.to_string())),
            }
            drop(ended);
            sleep(TRY_AGAIN).await;
        }
    }
}

/// What waits for the kernel.
pub(super) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    spawn_blocking(work).await.map_err(Error::other)?
}

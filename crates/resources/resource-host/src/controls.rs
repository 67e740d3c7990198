//! Control codes for a resource of a built-in type. Its monitor carries them out, one after the other, while the resource is online.

use bytes::Bytes;
use model::Win32Code;
use tokio::sync::{mpsc, oneshot};

pub(crate) struct Asked {
    pub(crate) code: u32,
    pub(crate) input: Bytes,
    pub(crate) answer: oneshot::Sender<Win32Code>,
}

/// The way to the monitor of one attempt.
#[derive(Clone)]
pub(crate) struct Controls {
    known: &'static [u32],
    monitor: mpsc::UnboundedSender<Asked>,
}

impl Controls {
    /// With what the monitor listens to.
    pub(crate) fn of_type(type_name: &str) -> (Controls, mpsc::UnboundedReceiver<Asked>) {
        let known = resource_types::implementation(type_name).map_or(&[][..], |known| known.controls);
        let (monitor, asked) = mpsc::unbounded_channel();
        (Controls { known, monitor }, asked)
    }

    pub(crate) fn know(&self, code: u32) -> bool {
        self.known.contains(&code)
    }

    /// Ends when it was carried out, or never will be.
    pub(crate) async fn ask(&self, code: u32, input: Bytes) -> Win32Code {
        let (answer, answered) = oneshot::channel();
        // An attempt that is over drops it.
        drop(self.monitor.send(Asked { code, input, answer }));
        answered.await.unwrap_or(Win32Code::ERROR_RESOURCE_NOT_ONLINE)
    }
}

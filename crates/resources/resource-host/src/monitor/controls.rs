//! Queues control codes for a resource of a built-in type. Its monitor executes them one at a time while the resource
//! is online.

use bytes::Bytes;
use model::Win32Code;
use tokio::sync::{mpsc, oneshot};

pub(crate) struct ControlRequest {
    pub(crate) code: u32,
    pub(crate) input: Bytes,
    pub(crate) reply: oneshot::Sender<Win32Code>,
}

/// Sends control codes to the monitor of one attempt.
#[derive(Clone)]
pub(crate) struct ControlSender {
    supported: &'static [u32],
    monitor: mpsc::UnboundedSender<ControlRequest>,
}

impl ControlSender {
    /// Returns the sender and the monitor's receiver.
    pub(crate) fn for_type(type_name: &str) -> (ControlSender, mpsc::UnboundedReceiver<ControlRequest>) {
        let supported = resource_schema::implementation(type_name).map_or(&[][..], |supported| supported.controls);
        let (monitor, requests) = mpsc::unbounded_channel();
        (ControlSender { supported, monitor }, requests)
    }

    pub(crate) fn supports(&self, code: u32) -> bool {
        self.supported.contains(&code)
    }

    /// Sends a control code and waits until it has been executed or the attempt has ended.
    pub(crate) async fn call(&self, code: u32, input: Bytes) -> Win32Code {
        let (reply, response) = oneshot::channel();
        // If the attempt has ended, the request is dropped.
        drop(self.monitor.send(ControlRequest { code, input, reply }));
        response.await.unwrap_or(Win32Code::ERROR_RESOURCE_NOT_ONLINE)
    }
}

//! The channel for the resource host's descriptions of online resources (status text and facts).

use host_proto::host::Described;
use tokio::sync::mpsc;

/// Sending end, used by the reader of the host's messages.
#[derive(Clone)]
pub struct DescriptionSender(mpsc::UnboundedSender<Described>);

impl DescriptionSender {
    pub fn channel() -> (DescriptionSender, mpsc::UnboundedReceiver<Described>) {
        let (sender, receiver) = mpsc::unbounded_channel();
        (DescriptionSender(sender), receiver)
    }

    pub fn send(&self, update: Described) {
        // Fails only when the service is stopping.
        drop(self.0.send(update));
    }
}

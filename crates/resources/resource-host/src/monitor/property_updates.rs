//! Delivers updated private properties to a running attempt.

use model::Value;
use std::cell::RefCell;
use tokio::sync::Notify;

pub(crate) type Properties = Vec<(String, Value)>;

/// Holds the latest update that the monitor has not consumed yet.
#[derive(Default)]
pub(crate) struct PropertyUpdates {
    properties: RefCell<Option<Properties>>,
    updated: Notify,
}

impl PropertyUpdates {
    pub(crate) fn publish(&self, properties: Properties) {
        self.properties.replace(Some(properties));
        self.updated.notify_one();
    }

    pub(crate) async fn next(&self) -> Properties {
        loop {
            if let Some(properties) = self.properties.take() {
                return properties;
            }
            self.updated.notified().await;
        }
    }
}

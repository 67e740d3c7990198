//! Delivers updated private properties and timeouts to a running attempt, and applies them.

use super::{CallError, EntryPoint, Monitor, StopCommand};
use host_proto::host::Timeouts;
use model::{Value, Win32Code};
use resource_types::{Reporter, ResourceType, StatusUpdate, Stream};
use std::cell::{Cell, RefCell};
use tokio::sync::Notify;

pub(crate) type Properties = Vec<(String, Value)>;

/// Holds the latest update that the monitor has not consumed yet.
#[derive(Default)]
pub(crate) struct PropertyUpdates {
    properties: RefCell<Option<Properties>>,
    updated: Notify,
    /// The status of the resource says that the last update is not in effect.
    has_failed: Cell<bool>,
    timeouts: Cell<Option<Timeouts>>,
}

impl PropertyUpdates {
    pub(crate) fn publish(&self, properties: Properties) {
        self.properties.replace(Some(properties));
        self.updated.notify_one();
    }

    pub(crate) fn publish_timeouts(&self, timeouts: Timeouts) {
        self.timeouts.set(Some(timeouts));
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

impl Monitor {
    pub(super) fn apply_timeouts(&mut self) {
        if let Some(timeouts) = self.property_updates.timeouts.take() {
            self.context.start.update_timeouts(timeouts.pending_timeout_ms, timeouts.deadlock_timeout_ms);
        }
    }

    /// Applies new properties. Unless that succeeds, all later calls get the old ones, with which the resource runs.
    pub(super) async fn apply_properties(
        &mut self,
        resource_type: &mut dyn ResourceType,
        properties: Properties,
    ) -> Result<(), StopCommand> {
        if properties == self.context.start.properties {
            self.clear_update_failure();
            return Ok(());
        }
        if !resource_type.can_reconfigure(&self.context, &properties) {
            return Ok(());
        }
        let previous = std::mem::replace(&mut self.context.start.properties, properties);
        let Err(error) = self.call(resource_type, EntryPoint::Change).await else {
            self.context.start.secrets = self.reporter.secrets();
            self.record_properties().await;
            return Ok(());
        };
        self.context.start.properties = previous;
        let text = match error {
            CallError::Command(command) => return Err(command),
            CallError::Failed(failure) | CallError::TimedOut(failure) | CallError::Unhealthy(failure) => {
                format!("its new properties take effect when it has been restarted: {}", failure.message)
            }
        };
        self.reporter.log(Stream::Host, &text);
        self.property_updates.has_failed.set(true);
        self.reporter.update_status(&StatusUpdate::problem(Win32Code::ERROR_RESOURCE_PROPERTIES_STORED, text));
        Ok(())
    }

    /// Stores the properties in effect for a `terminate` by the next host.
    async fn record_properties(&self) {
        let start = &self.context.start;
        if self.terminations.is_recorded(start.resource)
            && let Err(error) = self.terminations.record(self.start_sequence, start).await
        {
            self.reporter.log(Stream::Host, &format!("its new properties cannot be recorded: {error}"));
        }
        self.reporter.log(Stream::Host, "its new properties are now in effect");
        self.clear_update_failure();
    }

    fn clear_update_failure(&self) {
        if self.property_updates.has_failed.take() {
            self.reporter.update_status(&StatusUpdate::healthy("its properties are in effect"));
        }
    }
}

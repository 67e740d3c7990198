//! Alerts: notifies recipients of cluster events. Only the leader sends them, in background tasks, so a delivery that
//! hangs delays only later deliveries of the same alert.
//!
//! Each alert's progress is stored in the cluster database ([`progress`]), so that a new leader can resume it.
//! [`filter`] selects the events, [`backlog`] schedules them and [`deliver`] sends them. Loss of quorum leaves no
//! leader to report it: see [`quorum_loss`].

mod backlog;
mod deliver;
mod filter;
mod message;
mod progress;
pub(crate) mod quorum_loss;

pub use filter::topics_of;
pub use quorum_loss::watch as watch_quorum;

use crate::api_handle::ClientApi;
use crate::runtime::instruments::{ALERTS_DELIVERED, ALERTS_GIVEN_UP};
use crate::runtime::published_state::PublishedState;
use crate::system::clock::{boot_time, wall_time};
use api::alert::{Alert, Delivery};
use backlog::{Backlog, DueDelivery};
use cluster_state::outcome::Level;
use message::Message;
use progress::Progress;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// Pause between passes, so that a burst of changes is handled in one pass.
const DEBOUNCE: Duration = Duration::from_millis(100);
/// Poll interval while a delivery is waiting to become due.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const IDLE_INTERVAL: Duration = Duration::from_secs(3_600);
const TEST_MESSAGE: &str = "This is a test: nothing has happened";

/// Dispatches alerts until the service stops.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut dispatcher =
        AlertDispatcher { api, queues: BTreeMap::new(), deliveries: JoinSet::new(), logged_errors: String::new() };
    loop {
        dispatcher.poll(&latest.get()).await;
        let idle_time = if dispatcher.queues.values().all(|queue| queue.backlog.is_empty()) {
            IDLE_INTERVAL
        } else {
            POLL_INTERVAL
        };
        tokio::select! {
            changed = latest.changed() => if !changed { return },
            Some(outcome) = dispatcher.deliveries.join_next() => dispatcher.handle_outcome(outcome.ok()),
            () = sleep(idle_time) => {}
        }
        sleep(DEBOUNCE).await;
    }
}

struct AlertDispatcher {
    api: ClientApi,
    /// Per-alert state, by alert name.
    queues: BTreeMap<String, AlertQueue>,
    deliveries: JoinSet<DeliveryOutcome>,
    /// The errors last logged for unreadable alerts.
    logged_errors: String,
}

struct AlertQueue {
    backlog: Backlog,
    in_flight: bool,
}

/// Result of a delivery attempt.
struct DeliveryOutcome {
    alert: String,
    /// Sequence number of the event; 0 for a test message.
    event: u64,
    /// True if the event will not be retried.
    is_final: bool,
}

impl AlertDispatcher {
    async fn poll(&mut self, published: &Arc<PublishedState>) {
        if !self.api.is_confirmed_leader(published) {
            self.queues.retain(|_, queue| queue.in_flight);
            if self.queues.is_empty() {
                progress::release_sender_lock(&self.api, &published.state).await;
            }
            return;
        }
        let alerts = progress::configured_alerts(&published.state, &mut self.logged_errors);
        self.queues.retain(|name, queue| queue.in_flight || alerts.iter().any(|alert| alert.name == *name));
        for alert in alerts {
            self.poll_alert(published, alert).await;
        }
    }

    async fn poll_alert(&mut self, published: &Arc<PublishedState>, alert: Alert) {
        let state = &published.state;
        let progress = Progress::load(state, &alert.name);
        let new = || AlertQueue { backlog: Backlog::new(progress.last_delivered, state), in_flight: false };
        let queue = self.queues.entry(alert.name.clone()).or_insert_with(new);
        queue.backlog.enqueue_new_events(state, |event| {
            alert.enabled
                && filter::matches_event(&alert, state, event)
                && !progress::is_silenced(state, &alert.name, event.wall)
        });
        if queue.in_flight {
            return;
        }
        let recent = progress.recent();
        let next = match progress.test {
            Some(_) => None,
            None => match queue.backlog.next(boot_time(), wall_time(), &recent, alert.at_most as usize) {
                Some(next) => Some(next),
                None => return,
            },
        };
        if progress::acquire_sender_lock(&self.api, state).await {
            queue.in_flight = true;
            self.deliveries.spawn(attempt_delivery(self.api.clone(), published.clone(), alert, next));
        }
    }

    /// Handles the result of an attempt. `None` means that an unknown attempt panicked; all alerts then resume from
    /// their stored progress.
    fn handle_outcome(&mut self, outcome: Option<DeliveryOutcome>) {
        let Some(DeliveryOutcome { alert, event, is_final }) = outcome else {
            self.deliveries = JoinSet::new();
            self.queues.clear();
            return;
        };
        let Some(queue) = self.queues.get_mut(&alert) else { return };
        queue.in_flight = false;
        match (event, is_final) {
            (0, _) => {}
            (event, true) => queue.backlog.complete(event),
            (_, false) => queue.backlog.schedule_retry(boot_time()),
        }
    }
}

/// Makes one delivery attempt and records the outcome once it is final. Sends a test message if `next` is `None`.
async fn attempt_delivery(
    api: ClientApi,
    published: Arc<PublishedState>,
    alert: Alert,
    next: Option<DueDelivery>,
) -> DeliveryOutcome {
    let (node, name) = (&api.settings.node_name, &alert.name);
    let message = match &next {
        Some(next) => Message::from_event(&published, node, name, &next.event, next.skipped),
        None => Message::new(&published, node, name, Level::Information, TEST_MESSAGE),
    };
    let result = deliver::deliver(&api, &published.state, &alert.way, &message).await;
    let (event, tries) = next.as_ref().map_or((0, 1), |next| (next.event.sequence, next.tries));
    let is_final = result.is_ok() || next.as_ref().is_none_or(|next| next.is_last_try);
    match &result {
        Ok(()) => tracing::info!(alert = name, event, "the alert was delivered"),
        Err(why) => tracing::warn!(alert = name, event, tries, "the alert could not be delivered: {why}"),
    }
    if is_final {
        let outcome = if result.is_ok() { &ALERTS_DELIVERED } else { &ALERTS_GIVEN_UP };
        outcome.fetch_add(1, Relaxed);
        let failure = result.err().map(|error| error.to_string()).unwrap_or_default();
        let (wall, left_out) = (wall_time(), message.left_out);
        let delivery = Delivery { wall, event, tries, left_out, failure, text: message.text };
        if let Err(refusal) = progress::record_delivery(&api.router, name, &delivery).await {
            tracing::warn!(alert = name, "could not record the delivery, so it may be repeated: {}", refusal.message);
        }
    }
    DeliveryOutcome { alert: alert.name, event, is_final }
}

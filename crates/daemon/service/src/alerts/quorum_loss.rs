//! Alerts for loss of quorum. The loss cannot be recorded, so there is no event for it. Instead, in each partition the
//! node with the lowest id reports it.

use super::deliver::deliver;
use super::message::Message;
use super::progress::configured_alerts;
use crate::api_handle::ClientApi;
use crate::runtime::display::node_name;
use crate::runtime::published_state::PublishedState;
use crate::system::clock::boot_time;
use api::alert::{Alert, Choice, Topic};
use cluster_state::outcome::Level;
use model::level::SUPPORTED_VERSIONS;
use model::{BootTime, NodeId};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{MissedTickBehavior, interval, sleep};

/// Exists in the state directory from the report of a loss until that of the recovery. The service usually restarts in
/// between.
pub(crate) const MARKER_FILE: &str = "quorum-loss-reported";

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Time without a leader before the loss is reported. Longer than an election or a restart of a few services.
const LOST_AFTER_MS: u64 = 15_000;
/// A node that has been silent this long counts as unreachable.
const UNREACHABLE_AFTER_MS: u64 = 2_000;
/// Delays between delivery attempts.
const RETRY_DELAYS: [Duration; 3] = [Duration::from_secs(10), Duration::from_secs(60), Duration::from_secs(300)];

/// Reports loss and recovery of quorum until the service stops.
pub async fn watch(api: ClientApi) {
    let mut ticks = interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let marker = api.settings.state_dir.join(MARKER_FILE);
    // The loss is reported again after a restart, which may have cut the retries of the first report short.
    let (mut since, mut reported, mut reported_before_restart) = (None, false, marker.exists());
    loop {
        ticks.tick().await;
        let (published, now) = (api.router.latest.get(), boot_time());
        // Such a state does not show the alerts yet.
        if !published.state.is_formed() || published.state.version() < SUPPORTED_VERSIONS.lowest {
            continue;
        }
        if published.status.leader.is_some() {
            if std::mem::take(&mut reported_before_restart) || reported {
                drop(tokio::fs::remove_file(&marker).await);
                let text = format!("{} has quorum again", api.settings.node_name);
                notify_all(&api, &published, Level::Information, &text);
            }
            (since, reported) = (None, false);
            continue;
        }
        let since: BootTime = *since.get_or_insert(now);
        let reachable = reachable_nodes(&api, &published);
        if !reported && now >= since.plus_ms(LOST_AFTER_MS) && reachable.iter().all(|node| *node > api.me()) {
            reported = true;
            notify_all(&api, &published, Level::Error, &describe_loss(&api, &published, &reachable));
            // Without the file, a restart merely omits the report of the recovery.
            drop(tokio::fs::write(&marker, "").await);
        }
    }
}

fn reachable_nodes(api: &ClientApi, published: &PublishedState) -> Vec<NodeId> {
    let others = published.state.config().nodes.keys().copied().filter(|node| *node != api.me());
    others.filter(|node| api.silence_ms(*node).is_some_and(|age| age < UNREACHABLE_AFTER_MS)).collect()
}

fn describe_loss(api: &ClientApi, published: &PublishedState, reachable: &[NodeId]) -> String {
    let names: Vec<String> = reachable.iter().map(|node| node_name(&published.state, *node)).collect();
    let peers = if names.is_empty() { "no other node".to_owned() } else { names.join(", ") };
    format!(
        "{} has lost quorum: it reaches {peers}. Nothing runs or changes on this side until the other nodes are back",
        api.settings.node_name
    )
}

fn notify_all(api: &ClientApi, published: &Arc<PublishedState>, level: Level, text: &str) {
    let is_audible =
        |alert: &Alert| !super::progress::is_silenced(&published.state, &alert.name, crate::system::clock::wall_time());
    for alert in
        configured_alerts(&published.state, &mut String::new()).into_iter().filter(covers_quorum).filter(is_audible)
    {
        let message = Message::new(published, &api.settings.node_name, &alert.name, level, text);
        tokio::spawn(deliver_with_retries(api.clone(), published.clone(), alert, message));
    }
}

/// Returns true if `alert` covers loss of quorum. An alert for errors also reports the recovery.
fn covers_quorum(alert: &Alert) -> bool {
    let choices = [Choice::All, Choice::Warnings, Choice::Errors, Choice::Topic(Topic::Quorum)];
    alert.enabled && alert.about.is_empty() && alert.on.iter().any(|choice| choices.contains(choice))
}

async fn deliver_with_retries(api: ClientApi, published: Arc<PublishedState>, alert: Alert, message: Message) {
    for delay in RETRY_DELAYS.into_iter().map(Some).chain([None]) {
        match (deliver(&api, &published.state, &alert.way, &message).await, delay) {
            (Ok(()), _) => return tracing::info!(alert = alert.name, "the alert was delivered: {}", message.text),
            (Err(why), Some(delay)) => {
                tracing::warn!(alert = alert.name, "the alert could not be delivered: {why}; retrying");
                sleep(delay).await;
            }
            (Err(why), None) => tracing::warn!(alert = alert.name, "the alert could not be delivered: {why}"),
        }
    }
}

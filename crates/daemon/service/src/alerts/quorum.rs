//! The loss of the majority is no event, because it cannot be recorded. The nodes that are left report it: of all that hear each other, the one
//! with the lowest number.

use super::deliver::deliver;
use super::message::Message;
use super::record::configured;
use crate::api::{ClientApi, node_name};
use crate::clock::boot_time;
use crate::published::Published;
use api::alert::{Alert, Choice, Topic};
use cluster_state::outcome::Level;
use model::{BootTime, NodeId, Version};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{MissedTickBehavior, interval, sleep};

const LOOK_AGAIN: Duration = Duration::from_secs(1);
/// An election takes less, and so does a restart of a few services.
const LOST_AFTER_MS: u64 = 15_000;
/// A node that says nothing for so long is not heard.
const SILENCE_MS: u64 = 2_000;
/// Between two tries.
const TRY_AGAIN: [Duration; 3] = [Duration::from_secs(10), Duration::from_secs(60), Duration::from_secs(300)];

/// As long as the service runs.
pub async fn watch(api: ClientApi) {
    let mut ticks = interval(LOOK_AGAIN);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let (mut since, mut told) = (None, false);
    loop {
        ticks.tick().await;
        let (published, now) = (api.router.latest.get(), boot_time());
        if published.state.version() < Version::SECOND || published.status.leader.is_some() {
            if told {
                let text = format!("{} reaches a majority of the votes again", api.settings.node_name);
                tell(&api, &published, Level::Information, &text);
            }
            (since, told) = (None, false);
            continue;
        }
        let since: BootTime = *since.get_or_insert(now);
        let heard = heard(&api, &published, now);
        if !told && now >= since.plus_ms(LOST_AFTER_MS) && heard.iter().all(|node| *node > api.me()) {
            told = true;
            tell(&api, &published, Level::Error, &in_words(&api, &published, &heard));
        }
    }
}

fn heard(api: &ClientApi, published: &Published, now: BootTime) -> Vec<NodeId> {
    let others = published.state.config().nodes.keys().copied().filter(|node| *node != api.me());
    let speaks = |node: &NodeId| api.contacts.last_heard(*node).is_some_and(|heard| heard.plus_ms(SILENCE_MS) > now);
    others.filter(speaks).collect()
}

fn in_words(api: &ClientApi, published: &Published, heard: &[NodeId]) -> String {
    let names: Vec<String> = heard.iter().map(|node| node_name(&published.state, *node)).collect();
    let hears = if names.is_empty() { "no other node".to_owned() } else { names.join(", ") };
    format!(
        "{} reaches no majority of the votes: it hears {hears}. Nothing runs or changes on this side until the others are back",
        api.settings.node_name
    )
}

fn tell(api: &ClientApi, published: &Arc<Published>, level: Level, text: &str) {
    for alert in configured(&published.state, &mut String::new()).into_iter().filter(is_wanted) {
        let message = Message::new(published, &api.settings.node_name, &alert.name, level, text);
        tokio::spawn(keep_telling(api.clone(), published.clone(), alert, message));
    }
}

/// An alert for errors also reports that the loss is over.
fn is_wanted(alert: &Alert) -> bool {
    let wanted = [Choice::All, Choice::Warnings, Choice::Errors, Choice::Topic(Topic::Quorum)];
    alert.enabled && alert.about.is_empty() && alert.on.iter().any(|choice| wanted.contains(choice))
}

async fn keep_telling(api: ClientApi, published: Arc<Published>, alert: Alert, message: Message) {
    for delay in TRY_AGAIN.into_iter().map(Some).chain([None]) {
        match (deliver(&api, &published.state, &alert.way, &message).await, delay) {
            (Ok(()), _) => return tracing::info!(alert = alert.name, "the alert was delivered: {}", message.text),
            (Err(why), Some(delay)) => {
                tracing::warn!(alert = alert.name, "the alert could not be delivered: {why}; it is tried again");
                sleep(delay).await;
            }
            (Err(why), None) => tracing::warn!(alert = alert.name, "the alert could not be delivered: {why}"),
        }
    }
}

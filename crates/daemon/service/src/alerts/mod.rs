//! Alerts: recipients are told of events. The service that leads does it, once for the cluster, beside everything else: a delivery that hangs
//! delays only the next one of its own alert.
//!
//! The progress of each alert is in the cluster database ([`record`]), so that another leader goes on there. What is told next is decided in
//! [`backlog`], of which events in [`topic`], how in [`deliver`]. No leader can tell that the majority is lost: see [`quorum`].

mod backlog;
mod deliver;
mod message;
mod quorum;
mod record;
mod topic;

pub use quorum::watch as watch_quorum;
pub use topic::topics_of;

use crate::api::ClientApi;
use crate::clock::{boot_time, wall_time};
use crate::metrics::{ALERTS_GIVEN_UP, ALERTS_TOLD};
use crate::published::Published;
use api::alert::{Alert, Delivery};
use backlog::{Backlog, Next};
use cluster_state::outcome::Level;
use message::Message;
use model::Version;
use record::Progress;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// What happens together is looked at once.
const SETTLED: Duration = Duration::from_millis(100);
/// While something waits for its time.
const LOOK_AGAIN: Duration = Duration::from_secs(1);
const NOTHING_WAITS: Duration = Duration::from_secs(3_600);
const TEST: &str = "This is a test: nothing has happened";

/// As long as the service runs.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut teller = Teller { api, works: BTreeMap::new(), telling: JoinSet::new(), said: String::new() };
    loop {
        teller.look(&latest.get()).await;
        let rest = if teller.works.values().all(|work| work.backlog.is_empty()) { NOTHING_WAITS } else { LOOK_AGAIN };
        tokio::select! {
            changed = latest.changed() => if !changed { return },
            Some(done) = teller.telling.join_next() => teller.take(done.ok()),
            () = sleep(rest) => {}
        }
        sleep(SETTLED).await;
    }
}

struct Teller {
    api: ClientApi,
    /// By the names of the alerts.
    works: BTreeMap<String, Work>,
    telling: JoinSet<Done>,
    /// What was wrong with alerts that cannot be read.
    said: String,
}

struct Work {
    backlog: Backlog,
    is_telling: bool,
}

/// A try has ended.
struct Done {
    alert: String,
    /// 0 for a test.
    event: u64,
    /// It is not told again.
    is_settled: bool,
}

impl Teller {
    async fn look(&mut self, published: &Arc<Published>) {
        // Before that level the leader may run a program without alerts.
        if published.state.version() < Version::SECOND || !self.api.leads_for_certain(published) {
            self.works.retain(|_, work| work.is_telling);
            if self.works.is_empty() {
                record::give_turn_back(&self.api, &published.state).await;
            }
            return;
        }
        let alerts = record::configured(&published.state, &mut self.said);
        self.works.retain(|name, work| work.is_telling || alerts.iter().any(|alert| alert.name == *name));
        for alert in alerts {
            self.look_at(published, alert).await;
        }
    }

    async fn look_at(&mut self, published: &Arc<Published>, alert: Alert) {
        let state = &published.state;
        let progress = Progress::of(state, &alert.name);
        let new = || Work { backlog: Backlog::new(progress.told, state), is_telling: false };
        let work = self.works.entry(alert.name.clone()).or_insert_with(new);
        work.backlog.take_in(state, |event| alert.enabled && topic::is_wanted(&alert, state, event));
        if work.is_telling {
            return;
        }
        let recent = progress.recent();
        let next = match progress.test {
            Some(_) => None,
            None => match work.backlog.next(boot_time(), wall_time(), &recent, alert.at_most as usize) {
                Some(next) => Some(next),
                None => return,
            },
        };
        if record::take_turn(&self.api, state).await {
            work.is_telling = true;
            self.telling.spawn(tell(self.api.clone(), published.clone(), alert, next));
        }
    }

    /// `None`: a try has panicked, and it is not known which. All alerts go on from what is recorded.
    fn take(&mut self, done: Option<Done>) {
        let Some(Done { alert, event, is_settled }) = done else {
            self.telling = JoinSet::new();
            self.works.clear();
            return;
        };
        let Some(work) = self.works.get_mut(&alert) else { return };
        work.is_telling = false;
        match (event, is_settled) {
            (0, _) => {}
            (event, true) => work.backlog.settle(event),
            (_, false) => work.backlog.put_off(boot_time()),
        }
    }
}

/// One try, and what became of it. Without an event it is a test.
async fn tell(api: ClientApi, published: Arc<Published>, alert: Alert, next: Option<Next>) -> Done {
    let (node, name) = (&api.settings.node_name, &alert.name);
    let message = match &next {
        Some(next) => Message::of(&published, node, name, &next.event, next.left_out),
        None => Message::new(&published, node, name, Level::Information, TEST),
    };
    let told = deliver::deliver(&api, &published.state, &alert.way, &message).await;
    let (event, tries) = next.as_ref().map_or((0, 1), |next| (next.event.sequence, next.tries));
    let is_settled = told.is_ok() || next.as_ref().is_none_or(|next| next.is_last_try);
    match &told {
        Ok(()) => tracing::info!(alert = name, event, "the alert was delivered"),
        Err(why) => tracing::warn!(alert = name, event, tries, "the alert could not be delivered: {why}"),
    }
    if is_settled {
        let outcome = if told.is_ok() { &ALERTS_TOLD } else { &ALERTS_GIVEN_UP };
        outcome.fetch_add(1, Relaxed);
        let failure = told.err().unwrap_or_default();
        let (wall, left_out) = (wall_time(), message.left_out);
        let delivery = Delivery { wall, event, tries, left_out, failure, text: message.text };
        if let Err(refusal) = record::record(&api.router, name, &delivery).await {
            tracing::warn!(
                alert = name,
                "what was told could not be recorded, and may be told again: {}",
                refusal.message
            );
        }
    }
    Done { alert: alert.name, event, is_settled }
}

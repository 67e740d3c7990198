//! Runs the node checks on this node, and reports each change of a result to the cluster (policies 32.2).
//!
//! Every check has its own task, so that a probe which hangs delays no other. All of them rest during a pause.

mod hysteresis;
mod probe;

use crate::api_handle::ClientApi;
use crate::runtime::key_watcher::KeyWatcher;
use crate::runtime::published_state::PublishedState;
use api::node_check::{NODE_CHECKS, NodeCheck, REASON_CHARS_MAX};
use cluster_state::State;
use cluster_state::command::{CheckResults, MemberCommand};
use hysteresis::Hysteresis;
use model::name::truncate;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};

/// Minimum time between two reports, which bounds the load that flapping checks put on the log.
const REPORT_INTERVAL: Duration = Duration::from_millis(100);
/// Time after which a report is repeated if the state still does not show it.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);

/// The result after rise and fall, from the latest probe that agrees with it.
#[derive(Clone)]
struct Verdict {
    failure: Option<String>,
    /// The index that this node had applied when that probe began.
    probed_after: u64,
}

/// Dropping it stops the check, and kills its command.
struct RunningCheck {
    check: NodeCheck,
    /// `None` until there is one.
    verdict: watch::Receiver<Option<Verdict>>,
    /// The index after which a move waits for a probe (policies 32.13). A new one starts a probe at once.
    wanted: watch::Sender<u64>,
    task: JoinHandle<()>,
}

impl Drop for RunningCheck {
    fn drop(&mut self) {
        self.task.abort();
    }
}

pub async fn watch(api: ClientApi) {
    let (mut latest, mut definitions) = (api.router.latest.clone(), KeyWatcher::new([NODE_CHECKS]));
    let (mut running, changed) = (Vec::new(), Arc::new(Notify::new()));
    let mut is_retry = false;
    loop {
        let published = latest.get();
        // Before the node has joined, its state may have checks that were deleted long ago.
        let is_member = api.is_member(&published.state);
        if is_paused(&published) {
            stop_all(&mut running, &mut definitions);
        } else if is_member && definitions.has_changed(&published.state) {
            restart_changed(&api, &published.state, &mut running, &changed);
        }
        let results = if is_member { unreported(&api, &published.state, &running) } else { Vec::new() };
        drop(published);
        if !results.is_empty() {
            let mut updates = latest.clone();
            let paused = async { while !is_paused(&updates.get()) && updates.changed().await {} };
            is_retry = tokio::select! {
                is_sent = report_if_fresh(&api, results, is_retry) => !is_sent,
                () = paused => {
                    sleep(REPORT_INTERVAL).await;
                    false
                }
            };
            if is_retry {
                stop_all(&mut running, &mut definitions);
            }
            continue;
        }
        is_retry &= running.iter().any(|it| it.verdict.borrow().is_none());
        tokio::select! {
            () = changed.notified() => {}
            is_open = async { sleep(REPORT_INTERVAL).await; latest.changed().await } => if !is_open { return },
        }
    }
}

/// A check would take frozen programs for failed ones. Without a leader, its result would arrive after the network is
/// back, and move groups for a fault that all nodes had and that is over.
fn is_paused(published: &PublishedState) -> bool {
    published.is_frozen || published.status.leader.is_none()
}

/// Discards the verdicts, and forgets the definitions so that every check starts over.
fn stop_all(running: &mut Vec<RunningCheck>, definitions: &mut KeyWatcher<1>) {
    running.clear();
    *definitions = KeyWatcher::new([NODE_CHECKS]);
}

fn restart_changed(api: &ClientApi, state: &State, running: &mut Vec<RunningCheck>, changed: &Arc<Notify>) {
    let mut checks = state.node_checks();
    running.retain(|old| checks.contains(&old.check));
    checks.retain(|check| running.iter().all(|old| old.check != *check));
    for check in checks {
        // After an edit, a pause or a hand-over, the stored result stands until rise or fall overturns it.
        let passing = state.check_result(api.me(), &check.name).map(|result| result.failure.is_none());
        let mut hysteresis = Hysteresis::new(check.rise, check.fall, passing);
        // Such a group waits for the result of its best node, as it does under keepalived.
        let mut groups = state.config().groups.values().filter(|group| group.takes_best_owner);
        hysteresis.first_probe_decides = groups.any(|group| group.checks.iter().any(|it| it.name == check.name));
        let (sender, verdict) = watch::channel(None);
        let wanted = watch::Sender::new(0);
        let task =
            tokio::spawn(run(api.clone(), check.clone(), hysteresis, wanted.subscribe(), sender, changed.clone()));
        running.push(RunningCheck { check, verdict, wanted, task });
    }
}

async fn run(
    api: ClientApi,
    check: NodeCheck,
    mut hysteresis: Hysteresis,
    mut wanted: watch::Receiver<u64>,
    verdict: watch::Sender<Option<Verdict>>,
    changed: Arc<Notify>,
) {
    let mut ticks = interval(check.interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let is_regular = tokio::select! {
            biased;
            _ = ticks.tick() => true,
            Ok(()) = wanted.changed() => false,
        };
        wanted.mark_unchanged();
        let probed_after = api.router.latest.get().state.index();
        let result = probe::run(&check, &api.settings.node_name).await;
        // Rise and fall count only probes that are an interval apart.
        let passes = if is_regular { hysteresis.observe(result.is_ok()) } else { hysteresis.passing };
        if passes == Some(result.is_ok()) {
            let failure = result.err().map(|why| truncate(&why.to_string(), REASON_CHARS_MAX));
            verdict.send_replace(Some(Verdict { failure, probed_after }));
            changed.notify_one();
        }
    }
}

fn is_stored(api: &ClientApi, state: &State, name: &str, fails: bool) -> bool {
    state.check_result(api.me(), name).is_some_and(|stored| stored.failure.is_some() == fails)
}

/// Returns the verdicts that have changed, or for which a move may wait. Asks for the probes that the latter need.
fn unreported(api: &ClientApi, state: &State, running: &[RunningCheck]) -> Vec<(String, Verdict)> {
    let to_report = |it: &RunningCheck| {
        let (name, verdict) = (&it.check.name, it.verdict.borrow().clone()?);
        if is_stored(api, state, name, verdict.failure.is_some()) {
            let after = state.wanted_probe(api.me(), name)?;
            if verdict.probed_after < after {
                it.wanted.send_if_modified(|wanted| std::mem::replace(wanted, after) != after);
                return None;
            }
        }
        Some((name.clone(), verdict))
    };
    running.iter().filter_map(to_report).collect()
}

/// Sends the results and returns true, unless the majority was silent for a while: that was a pause too, although this
/// node has kept its leader and lease. A retry is always sent, so that a slow network cannot suppress results.
async fn report_if_fresh(api: &ClientApi, results: Vec<(String, Verdict)>, is_retry: bool) -> bool {
    const QUORUM_WAIT_MAX: Duration = Duration::from_millis(250);
    let started_at = tokio::time::Instant::now();
    api.router.wait_for_quorum().await;
    let is_fresh = is_retry || started_at.elapsed() <= QUORUM_WAIT_MAX;
    if is_fresh {
        report(api, results).await;
    }
    is_fresh
}

/// Sends the results, and waits until this node has applied them, so that they are not sent twice.
async fn report(api: &ClientApi, verdicts: Vec<(String, Verdict)>) {
    let (pause, mut latest) = (sleep(REPORT_INTERVAL), api.router.latest.clone());
    let probed_after =
        verdicts.iter().map(|(_, it)| it.probed_after).min().filter(|_| latest.get().state.needs_evidence());
    let results = Vec::from_iter(verdicts.into_iter().map(|(name, verdict)| (name, verdict.failure)));
    let report = CheckResults { node: api.me(), incarnation: api.incarnation, results: results.clone(), probed_after };
    let is_applied = |state: &State| {
        results
            .iter()
            .any(|(name, failure)| !state.has_node_check(name) || is_stored(api, state, name, failure.is_some()))
    };
    if api.router.submit(MemberCommand::CheckResults(report)).await.is_ok() {
        let applied = async { while !is_applied(&latest.get().state) && latest.changed().await {} };
        let _ = timeout(REPORT_TIMEOUT, applied).await;
    }
    pause.await;
}

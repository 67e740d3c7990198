//! Power fencing (STONITH): powers off the machine of a silent node that has a power agent, and reports to the cluster
//! once it is off (leases 23).
//!
//! It shortens long waits, ends those that would otherwise need an administrator, and keeps a paused virtual machine
//! from waking up beside its successor.

pub(crate) mod audit;
mod error;
mod fence_agent;
mod silence;
pub(crate) mod trial;

use crate::api_handle::ClientApi;
use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::system::clock::boot_time;
use cluster_state::command::{ClusterCommand, Command, MemberCommand};
use cluster_state::{FENCING_DELAY_MS, State};
use error::FenceError;
use fence_agent::{FenceAgent, PowerState};
use model::health::HealthFault;
use model::{BootTime, Incarnation, NodeId};
use node::Input;
use proto::client::{Finding, Severity};
use silence::SilenceTimer;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{MissedTickBehavior, interval, timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Time in which a node that was only briefly away joins again, before it is fenced for groups that need no fencing.
const REJOIN_GRACE_MS: u64 = 1_000;
const RETRY_INTERVAL_MS: u64 = 15_000;
/// Upper bound for one fencing attempt. Agents have their own timeouts; cloud agents wait minutes for an instance to
/// stop.
const AGENT_TIMEOUT: Duration = Duration::from_secs(600);
/// Timeout for an agent's `status` action in `quorate validate`.
const VALIDATE_TIMEOUT: Duration = Duration::from_secs(10);
pub const CHECK_NAME: &str = model::health::POWER_AGENT_PROVIDER;
const NEXT_COMMAND: &str = "quorate node power-agent --help";

/// Fences silent nodes until the service exits. Only the leader acts, and only while a majority responds to it, because
/// to an isolated node all others look silent.
pub async fn watch(api: ClientApi) {
    let mut ticks = interval(POLL_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut timer = SilenceTimer::new(boot_time());
    let mut attempts: BTreeMap<NodeId, (BootTime, JoinHandle<()>)> = BTreeMap::new();
    let mut awaited_since: BTreeMap<NodeId, BootTime> = BTreeMap::new();
    loop {
        ticks.tick().await;
        let (published, now) = (api.router.latest.get(), boot_time());
        let state = &published.state;
        timer.observe(now, api.contacts.quorum_confirmed(), state.members().delay_ms);
        if !api.is_confirmed_leader(&published) || !timer.is_awake() {
            awaited_since.clear();
            continue;
        }
        attempts.retain(|_, (started_at, task)| !task.is_finished() || now < started_at.plus_ms(RETRY_INTERVAL_MS));
        for node in state.config().nodes.keys().copied().filter(|node| *node != api.me()) {
            if !is_awaited(state, node) {
                awaited_since.remove(&node);
            } else if now < awaited_since.entry(node).or_insert(now).plus_ms(REJOIN_GRACE_MS) {
                continue;
            }
            if attempts.contains_key(&node) || !needs_fencing(&api, state, node, &timer) {
                continue;
            }
            let Some(agent) = FenceAgent::for_node(&api.vault, state, node) else {
                give_up(&api, node);
                continue;
            };
            let task = tokio::spawn(fence_node(api.clone(), node, state.live_incarnation(node), state.index(), agent));
            attempts.insert(node, (now, task));
        }
    }
}

fn is_awaited(state: &State, node: NodeId) -> bool {
    state.active_incarnation(node).is_none() && !state.groups_awaiting_power_agent(node).is_empty()
}

fn give_up(api: &ClientApi, node: NodeId) {
    if is_awaited(&api.router.latest.get().state, node) {
        api.router.events.input(Input::Proposal(MemberCommand::PowerOffFailed { node }.into()));
    }
}

/// Returns whether groups face a long wait until what the node ran is known to have stopped.
fn needs_fencing(api: &ClientApi, state: &State, node: NodeId, timer: &SilenceTimer) -> bool {
    if state.live_incarnation(node).is_none() {
        return state.waits_for_leftovers_on(node, FENCING_DELAY_MS);
    }
    let is_silent = api.contacts.last_seen(node).is_some_and(|seen_at| timer.is_silent_since(seen_at));
    // A node is expected to be silent during a hand-over.
    is_silent && !state.members().hand_over_leases.iter().any(|(holder, ..)| *holder == node)
}

async fn fence_node(
    api: ClientApi,
    node: NodeId,
    incarnation: Option<Incarnation>,
    index: u64,
    agent: Result<FenceAgent, FenceError>,
) {
    tracing::warn!(%node, "node {node} is silent: its power agent is switching its machine off");
    api.router.events.input(Input::PoweringOff { node, is_running: true });
    let fence = async {
        let agent = agent?;
        if !agent.has_said_on && matches!(agent.status().await?, PowerState::Off) {
            return Err(FenceError::NeverOn);
        }
        power_off_and_confirm(&api, node, &agent).await
    };
    let result = timeout(AGENT_TIMEOUT, fence).await.unwrap_or(Err(FenceError::TimedOut));
    match &result {
        Ok(()) => {
            tracing::info!(%node, "the machine of node {node} is off");
            api.router.events.input(Input::PoweredOff { node, incarnation, index });
        }
        Err(reason) => {
            tracing::error!(%node, "the machine of node {node} was not switched off: {reason}");
            give_up(&api, node);
        }
    }
    api.router.events.input(Input::PoweringOff { node, is_running: false });
    report(&api, node, result).await;
}

pub fn fault_id(node: &str) -> String {
    format!("power off of {node}")
}

/// Records a failure as a health fault, which stays until `off` succeeds or an administrator removes it: a working
/// `status` proves nothing about `off`.
async fn report(api: &ClientApi, node: NodeId, result: Result<(), FenceError>) {
    let published = api.router.latest.get();
    let name = node_name(&published.state, node);
    let id = fault_id(&name);
    let is_reported = published.state.health_faults().iter().any(|known| known.id == id);
    let command = match (result, is_reported) {
        (Err(reason), false) => {
            let description = format!("The machine of {name} was not switched off: {reason}");
            ClusterCommand::AddHealthFault(HealthFault {
                id,
                description,
                provider: CHECK_NAME.into(),
                ..HealthFault::default()
            })
        }
        (Ok(()), true) => ClusterCommand::RemoveHealthFault { id },
        _ => return,
    };
    // If this fails, the next attempt reports again.
    api.router.report(Command::Cluster(command)).await;
}

async fn power_off_and_confirm(api: &ClientApi, node: NodeId, agent: &FenceAgent) -> Result<(), FenceError> {
    agent.power_off().await?;
    let since = boot_time();
    match agent.status().await? {
        PowerState::On => Err(FenceError::StillOn),
        PowerState::Off if api.contacts.last_seen(node).is_some_and(|seen_at| seen_at > since) => {
            Err(FenceError::WrongMachine)
        }
        PowerState::Off => Ok(()),
    }
}

/// Queries each agent for its machine's status, so that a wrong option or password is found before it matters.
pub async fn validate(api: &ClientApi) -> Vec<Finding> {
    let published = api.router.latest.get();
    let state = &published.state;
    let mut checks = JoinSet::new();
    for node in state.config().nodes.values() {
        let Some(agent) = FenceAgent::for_node(&api.vault, state, node.id) else { continue };
        let (name, is_up) = (node.name.clone(), state.active_incarnation(node.id).is_some());
        checks.spawn(async move {
            let (severity, text) = match timeout(VALIDATE_TIMEOUT, async { agent?.status().await }).await {
                Ok(Ok(PowerState::Off)) if is_up => (Severity::Error, FenceError::WrongMachine.to_string()),
                Ok(Ok(_)) => (Severity::Passed, "the agent reaches the machine's power switch".to_owned()),
                Ok(Err(error)) => (Severity::Error, error.to_string()),
                Err(_) => (Severity::Warning, format!("no answer within {} s", VALIDATE_TIMEOUT.as_secs())),
            };
            finding(severity, &name, CHECK_NAME, text, if severity == Severity::Passed { "" } else { NEXT_COMMAND })
        });
    }
    let mut findings = checks.join_all().await;
    findings.sort_by(|a, b| a.node.cmp(&b.node));
    findings
}

//! Switches the machine of a silent node off, where a power agent is set for it, and tells the cluster once it is off (leases 23). Never needed:
//! it only ends waits that are long, and those that otherwise an administrator ends.

mod agent;
mod silence;

use crate::api::{ClientApi, node_name};
use crate::clock::boot_time;
use crate::peers::fresh_request_id;
use crate::validate::finding;
use agent::{Agent, Power};
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command, MemberCommand};
use model::health::HealthFault;
use model::{BootTime, Incarnation, NodeId, Version};
use node::Input;
use proto::client::{Finding, Severity};
use silence::{SILENCE_MS, SilenceTimer};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{MissedTickBehavior, interval, timeout};

const LOOK_AGAIN: Duration = Duration::from_millis(500);
const TRY_AGAIN_MS: u64 = 15_000;
/// Agents have timeouts of their own; those for clouds wait for minutes until an instance has stopped.
const AGENT_TIMEOUT: Duration = Duration::from_secs(600);
/// `quorate validate` waits no longer for an agent's `status`.
const VALIDATE_TIMEOUT: Duration = Duration::from_secs(10);
const CHECK: &str = "power agent";
const NEXT: &str = "quorate node power-agent --help";

/// As long as the service runs. Only the leader does anything, and only while a majority answers it: a node that is cut off finds all others silent.
pub async fn watch(api: ClientApi) {
    let mut ticks = interval(LOOK_AGAIN);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut timer = SilenceTimer::new(boot_time());
    let mut attempts: BTreeMap<NodeId, (BootTime, JoinHandle<()>)> = BTreeMap::new();
    loop {
        ticks.tick().await;
        let (published, now) = (api.router.latest.get(), boot_time());
        let state = &published.state;
        timer.observe(now, api.contacts.quorum_confirmed(), state.members().delay_ms);
        if state.version() < Version::SECOND || !api.leads_for_certain(&published) || !timer.is_awake() {
            continue;
        }
        attempts.retain(|_, (begun, task)| !task.is_finished() || now < begun.plus_ms(TRY_AGAIN_MS));
        for node in state.config().nodes.keys().copied().filter(|node| *node != api.me()) {
            if attempts.contains_key(&node) || !is_awaited(&api, state, node, &timer) {
                continue;
            }
            let Some(agent) = Agent::of(&api.vault, state, node) else { continue };
            let task = tokio::spawn(switch_off(api.clone(), node, state.active_incarnation(node), agent));
            attempts.insert(node, (now, task));
        }
    }
}

/// Whether a group waits for the end of what the node ran, and for long.
fn is_awaited(api: &ClientApi, state: &State, node: NodeId, timer: &SilenceTimer) -> bool {
    if state.active_incarnation(node).is_none() {
        return state.waits_for_remains_on(node, SILENCE_MS);
    }
    let is_silent = api.contacts.last_heard(node).is_some_and(|heard| timer.is_silent_since(heard));
    // A node that hands over says nothing meanwhile.
    is_silent && !state.members().own_leases.iter().any(|(of, ..)| *of == node)
}

async fn switch_off(api: ClientApi, node: NodeId, life: Option<Incarnation>, agent: Result<Agent, String>) {
    tracing::warn!(%node, "node {node} is silent: its power agent switches its machine off");
    let timed_out = |_| Err(format!("the agent took longer than {} s", AGENT_TIMEOUT.as_secs()));
    let result = timeout(AGENT_TIMEOUT, switch_off_and_confirm(&api, node, agent)).await.unwrap_or_else(timed_out);
    match &result {
        Ok(()) => {
            tracing::info!(%node, "the machine of node {node} is off");
            api.router.events.input(Input::Proposal(MemberCommand::SwitchedOff { node, incarnation: life }.into()));
        }
        Err(why) => tracing::error!(%node, "the machine of node {node} was not switched off: {why}"),
    }
    report(&api, node, result).await;
}

/// A failure stays a health fault until `off` has worked, or an administrator removes it: a good `status` says nothing about `off`.
async fn report(api: &ClientApi, node: NodeId, result: Result<(), String>) {
    let published = api.router.latest.get();
    let name = node_name(&published.state, node);
    let id = format!("power off of {name}");
    let is_reported = published.state.health_faults().iter().any(|known| known.id == id);
    let command = match (result, is_reported) {
        (Err(why), false) => {
            let description = format!("The machine of {name} was not switched off: {why}");
            ClusterCommand::AddHealthFault(HealthFault {
                id,
                description,
                provider: CHECK.into(),
                ..HealthFault::default()
            })
        }
        (Ok(()), true) => ClusterCommand::RemoveHealthFault { id },
        _ => return,
    };
    // The next attempt reports what is not recorded now.
    drop(api.router.execute(fresh_request_id().into(), Command::Cluster(command).into()).await);
}

async fn switch_off_and_confirm(api: &ClientApi, node: NodeId, agent: Result<Agent, String>) -> Result<(), String> {
    let agent = agent?;
    agent.off().await?;
    let since = boot_time();
    match agent.status().await? {
        Power::On => Err("the agent says that the machine is still on".into()),
        Power::Off if api.contacts.last_heard(node).is_some_and(|heard| heard > since) => Err(OTHER_MACHINE.into()),
        Power::Off => Ok(()),
    }
}

const OTHER_MACHINE: &str =
    "the agent says that the machine is off, but the node answers: the options name another machine";

/// Asks each agent for the status of its machine, so that a wrong option or password is found before it matters.
pub async fn validate(api: &ClientApi) -> Vec<Finding> {
    let published = api.router.latest.get();
    let state = &published.state;
    let mut checks = JoinSet::new();
    for node in state.config().nodes.values() {
        let Some(agent) = Agent::of(&api.vault, state, node.id) else { continue };
        let (name, is_up) = (node.name.clone(), state.active_incarnation(node.id).is_some());
        checks.spawn(async move {
            let (severity, text) = match timeout(VALIDATE_TIMEOUT, async { agent?.status().await }).await {
                Ok(Ok(Power::Off)) if is_up => (Severity::Error, OTHER_MACHINE.to_owned()),
                Ok(Ok(_)) => (Severity::Passed, "the agent reaches the machine's power switch".to_owned()),
                Ok(Err(why)) => (Severity::Error, why),
                Err(_) => (Severity::Warning, format!("no answer within {} s", VALIDATE_TIMEOUT.as_secs())),
            };
            finding(severity, &name, CHECK, text, if severity == Severity::Passed { "" } else { NEXT })
        });
    }
    let mut findings = checks.join_all().await;
    findings.sort_by(|a, b| a.node.cmp(&b.node));
    findings
}

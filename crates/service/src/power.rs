//! Switches the machine of a silent node off, where a power agent is set for it, and tells the cluster once it is off (leases 23). Never needed:
//! it only ends waits that are long, and those that otherwise an administrator ends.

use crate::api::ClientApi;
use crate::clock::boot_time;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use model::{BootTime, Incarnation, NodeId, ResourceId, Version, fold};
use node::Input;
use resource_types::{POWER_AGENT, check_power_agent};
use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use tokio::time::{MissedTickBehavior, interval};

const LOOK_AGAIN: Duration = Duration::from_millis(500);
/// An agent needs some seconds itself, and the lease of a node nearby has ended before.
const WORTH_MS: u64 = 3_000;
const TRY_AGAIN_MS: u64 = 15_000;
/// Exit status of `status` for a machine that is off (FenceAgentAPI).
const IS_OFF: i32 = 2;
const AGENT_TIMEOUT: Duration = Duration::from_secs(60);
const AGENT_LOOK: Duration = Duration::from_millis(50);

/// The program for one node, with what it reads.
struct Agent {
    program: String,
    options: String,
}

/// As long as the service runs. Only the leader does anything, and only while a majority answers it: a node that is cut off finds all others silent.
pub async fn watch(api: ClientApi) {
    let mut ticks = interval(LOOK_AGAIN);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut tried: BTreeMap<NodeId, BootTime> = BTreeMap::new();
    loop {
        ticks.tick().await;
        let (published, now) = (api.router.latest.get(), boot_time());
        let state = &published.state;
        if state.version() < Version::SECOND || !api.leads_for_certain(&published) {
            continue;
        }
        for node in state.config().nodes.keys().copied().filter(|node| *node != api.me()) {
            let is_soon = tried.get(&node).is_some_and(|at| now < at.plus_ms(TRY_AGAIN_MS));
            if is_soon || !is_awaited(&api, state, node, now) {
                continue;
            }
            let Some(agent) = agent_of(&api, state, node) else { continue };
            tried.insert(node, now);
            let (api, life) = (api.clone(), state.active_incarnation(node));
            tokio::task::spawn_blocking(move || switch_off(&api, node, life, agent));
        }
    }
}

/// Whether a group waits for the end of what the node ran, and for long.
fn is_awaited(api: &ClientApi, state: &State, node: NodeId, now: BootTime) -> bool {
    if state.active_incarnation(node).is_none() {
        return state.waits_for_remains_on(node, WORTH_MS);
    }
    let is_silent = api.contacts.last_heard(node).is_some_and(|heard| heard.plus_ms(WORTH_MS) < now);
    // A node that hands over says nothing meanwhile.
    is_silent && !state.members().own_leases.iter().any(|(of, ..)| *of == node)
}

fn agent_of(api: &ClientApi, state: &State, node: NodeId) -> Option<Result<Agent, String>> {
    let name = &state.config().nodes.get(&node)?.name;
    let of_type = state.config().resources.values().filter(|resource| resource.type_name == POWER_AGENT);
    let is_for = |id: ResourceId| state.private_sz(id, "Node").is_some_and(|of| fold::equals(&of, name));
    let resource = of_type.map(|resource| resource.id).find(|id| is_for(*id))?;
    let text = |name: &str| state.private_sz(resource, name).unwrap_or_default();
    let opened = api.vault.open_text(state, resource, &text("Options"));
    let options = opened.map_err(|refusal| format!("its options cannot be read: {}", refusal.message));
    Some(check_power_agent(&text("Agent")).and(options).map(|options| Agent { program: text("Agent"), options }))
}

fn switch_off(api: &ClientApi, node: NodeId, life: Option<Incarnation>, agent: Result<Agent, String>) {
    tracing::warn!(%node, "node {node} is silent: its power agent switches its machine off");
    let off = agent.and_then(|agent| {
        agent.run("off")?;
        let since = boot_time();
        match agent.run("status")? {
            IS_OFF => Ok(since),
            status => Err(format!("{} says that the machine is not off (status {status})", agent.program)),
        }
    });
    let speaks = |since: BootTime| api.contacts.last_heard(node).is_some_and(|heard| heard > since);
    match off {
        Ok(since) if speaks(since) => {
            tracing::error!(%node, "node {node} speaks although its machine is said to be off: its power agent is set to another machine");
        }
        Ok(_) => {
            tracing::info!(%node, "the machine of node {node} is off");
            api.router.events.input(Input::Proposal(MemberCommand::SwitchedOff { node, incarnation: life }.into()));
        }
        Err(why) => tracing::error!(%node, "the machine of node {node} was not switched off: {why}"),
    }
}

impl Agent {
    /// Answers its exit status. What it prints may have secrets in it, and is not kept.
    fn run(&self, action: &str) -> Result<i32, String> {
        let failed = |error: std::io::Error| format!("{} cannot be run: {error}", self.program);
        let mut command = Command::new(&self.program);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let mut child = command.spawn().map_err(failed)?;
        if let Some(mut input) = child.stdin.take() {
            // One that does not read it says so by its status.
            drop(input.write_all(format!("{}\naction={action}\n", self.options).as_bytes()));
        }
        let until = Instant::now() + AGENT_TIMEOUT;
        let status = loop {
            match child.try_wait().map_err(failed)? {
                Some(status) => break status,
                None if Instant::now() >= until => {
                    drop((child.kill(), child.wait()));
                    return Err(format!("{} {action} took longer than {} s", self.program, AGENT_TIMEOUT.as_secs()));
                }
                None => std::thread::sleep(AGENT_LOOK),
            }
        };
        match status.code() {
            Some(0) => Ok(0),
            Some(code) if action == "status" => Ok(code),
            _ => Err(format!("{} {action} failed: {status}", self.program)),
        }
    }
}

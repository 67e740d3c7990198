//! Asks each power agent about a node that runs. An agent that calls it off would later "confirm" that without having
//! switched anything, so it gets a health fault, and ends no wait while that exists (leases 23).

use super::error::FenceError;
use super::fence_agent::{FenceAgent, PowerState};
use super::{AGENT_TIMEOUT, POLL_INTERVAL, has_fault, set_fault};
use crate::api_handle::ClientApi;
use crate::runtime::display::node_name;
use crate::system::clock::boot_time;
use cluster_state::{FENCING_DELAY_MS, State};
use model::{BootTime, NodeId};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

const CHANGE_INTERVAL: Duration = Duration::from_secs(1);
/// Rarely, because a controller may lock an account whose password is wrong.
const REPEAT_MS: u64 = 3_600_000;
const REPEAT_WHILE_FAULTY_MS: u64 = 15_000;

struct Audit {
    agent: FenceAgent,
    began: BootTime,
    was_faulty: bool,
    task: JoinHandle<()>,
}

fn fault_id(state: &State, node: NodeId) -> String {
    format!("power agent of {}", node_name(state, node))
}

pub(super) fn has_failed(state: &State, node: NodeId) -> bool {
    has_fault(state, &fault_id(state, node))
}

/// Audits new and changed agents at once, and all of them now and then, while this node leads.
pub async fn watch(api: ClientApi) {
    let mut audits: BTreeMap<NodeId, Audit> = BTreeMap::new();
    loop {
        sleep(CHANGE_INTERVAL).await;
        let published = api.router.latest.get();
        if !api.is_confirmed_leader(&published) {
            continue;
        }
        let state = &published.state;
        for node in state.config().nodes.keys().copied() {
            let is_faulty = has_failed(state, node);
            match FenceAgent::for_node(&api.vault, state, node) {
                Some(Ok(agent)) if state.active_incarnation(node).is_some() => {
                    if audits.get_mut(&node).is_none_or(|last| last.is_due(&agent, is_faulty)) {
                        let task = tokio::spawn(audit(api.clone(), node, agent.clone()));
                        let earlier = audits.insert(node, Audit { agent, began: boot_time(), was_faulty: false, task });
                        earlier.inspect(|earlier| earlier.task.abort());
                    }
                }
                None if is_faulty => set_fault(&api, fault_id(state, node), None).await,
                _ => {}
            }
        }
    }
}

impl Audit {
    /// Removing the fault by hand does not mend the agent.
    fn is_due(&mut self, agent: &FenceAgent, is_faulty: bool) -> bool {
        let was_removed = std::mem::replace(&mut self.was_faulty, is_faulty) && !is_faulty;
        let repeat_at = self.began.plus_ms(if is_faulty { REPEAT_WHILE_FAULTY_MS } else { REPEAT_MS });
        self.agent != *agent || was_removed || self.task.is_finished() && boot_time() >= repeat_at
    }
}

async fn audit(api: ClientApi, node: NodeId, agent: FenceAgent) {
    // An error shows nothing about the machine. It would fail the fencing too, and `validate` reports it.
    let Ok(Ok(power)) = timeout(AGENT_TIMEOUT, agent.status()).await else { return };
    let is_wrong = match power {
        PowerState::On => false,
        PowerState::Off if node == api.me() || is_heard_again(&api, node).await => true,
        PowerState::Off => return,
    };
    let state = &api.router.latest.get().state;
    let description =
        format!("The power agent of {} ends no wait: {}", node_name(state, node), FenceError::WrongMachine);
    set_fault(&api, fault_id(state, node), is_wrong.then_some(description)).await;
}

async fn is_heard_again(api: &ClientApi, node: NodeId) -> bool {
    // A heartbeat may have been on its way when the machine went off.
    sleep(POLL_INTERVAL).await;
    let since = boot_time();
    while boot_time() < since.plus_ms(FENCING_DELAY_MS) {
        sleep(POLL_INTERVAL).await;
        if api.contacts.last_seen(node).is_some_and(|seen_at| seen_at > since) {
            return true;
        }
    }
    false
}

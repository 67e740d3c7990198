//! Tests a fence agent on a drained node. A node that merely stops answering may only have lost its network, so the
//! proof is that its machine has booted when it is back.

use super::error::FenceError;
use super::fence_agent::{FenceAgent, PowerState};
use super::{AGENT_TIMEOUT, NEXT_COMMAND, POLL_INTERVAL};
use crate::api_handle::ClientApi;
use crate::system::clock::boot_time;
use cluster_state::FENCING_DELAY_MS;
use model::{NodeId, NodeState, Refusal, Win32Code, shell_word};
use proto::client::TestPowerAgentRequest;
use std::time::Duration;
use tokio::time::{sleep, timeout};

pub(crate) async fn run(api: ClientApi, request: TestPowerAgentRequest) -> Result<(), Refusal> {
    api.require_secure_connection()?;
    let TestPowerAgentRequest { node: name, agent, options } = request;
    let node = check_can_be_spared(&api, &name).await?;
    let test = async { switch_off_and_on(&api, node, &FenceAgent::new(agent.clone(), options.join("\n"))?).await };
    timeout(AGENT_TIMEOUT, test).await.unwrap_or(Err(FenceError::NotBack)).map_err(|why| {
        let message = format!("{agent} was not shown to switch {name} off: {why}");
        Refusal::new(Win32Code::ERROR_RESOURCE_FAILED, message).next(NEXT_COMMAND)
    })
}

async fn check_can_be_spared(api: &ClientApi, name: &str) -> Result<NodeId, Refusal> {
    let published = api.router.read().await?;
    let (state, voters) = (&published.state, &published.status.voters.voters);
    let node = state.resolve_node(name)?;
    let refusal = |why: &str, next: &str| {
        Err(Refusal::new(Win32Code::ERROR_INVALID_STATE, format!("The test switches {name} off, and {why}")).next(next))
    };
    let is_drained = state.node_runtime(node).is_some_and(|runtime| runtime.state == NodeState::Paused)
        && state.groups_owned_by(node).into_iter().all(|group| state.config().is_copy(group));
    let stays = |holder: NodeId| holder != node && state.active_incarnation(holder).is_some();
    let remaining =
        voters.iter().filter(|it| it.witness_place().is_some() || stays(it.second_of().unwrap_or(**it).node));
    if !is_drained {
        refusal("needs it drained and running", &format!("quorate node drain {}", shell_word(name)))
    } else if node == api.me() || !is_heard(api, node) {
        refusal("has to be run on another node that has a vote", "quorate quorum show")
    } else if remaining.count() * 2 <= voters.len() {
        refusal("the other votes are no majority", "quorate quorum show")
    } else {
        Ok(node)
    }
}

fn is_heard(api: &ClientApi, node: NodeId) -> bool {
    api.contacts.last_seen(node).is_some_and(|seen_at| boot_time() < seen_at.plus_ms(FENCING_DELAY_MS))
}

async fn switch_off_and_on(api: &ClientApi, node: NodeId, agent: &FenceAgent) -> Result<(), FenceError> {
    if let PowerState::Off = agent.status().await? {
        return Err(FenceError::WrongMachine);
    }
    let began = boot_time();
    let off = async {
        super::power_off_and_confirm(api, node, agent).await?;
        sleep(Duration::from_millis(FENCING_DELAY_MS)).await;
        if is_heard(api, node) { Err(FenceError::WrongMachine) } else { Ok(()) }
    };
    // Whichever machine it was, it is switched on again.
    off.await.and(agent.power_on().await)?;
    let switched_on = boot_time();
    loop {
        match api.contacts.latest_heartbeat(node).filter(|heartbeat| heartbeat.arrived_at > switched_on) {
            Some(heartbeat) if heartbeat.uptime.0 <= heartbeat.arrived_at.since_ns(began) => return Ok(()),
            Some(_) => return Err(FenceError::NotRebooted),
            None => sleep(POLL_INTERVAL).await,
        }
    }
}

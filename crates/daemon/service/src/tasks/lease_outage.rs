//! Reports a health fault while no node gets a lease although the log works, as when a firewall drops UDP.
//!
//! No node can be removed then either, so the state keeps showing nodes as Up and groups as Online while nothing runs.

use crate::api_handle::ClientApi;
use crate::peers::new_request_id;
use crate::system::clock::boot_time;
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command};
use model::NodeId;
use model::health::HealthFault;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Id of the health fault.
pub const LEASE_OUTAGE_FAULT: &str = "no-leases";

const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// Shorter than the half lease after which a leader without UDP resigns, so that no leadership is missed.
const OUTAGE_INTERVAL_MS: u64 = 200;
/// A read that takes longer has met a pause, which is reported as the loss of quorum.
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// A working leader grants a lease or removes the node within this many leases.
const OUTAGE_LEASES: u64 = 3;
const OUTAGE_MS_MIN: u64 = 3_000;

/// Keeps the fault up to date until the service exits.
pub async fn watch(api: ClientApi) {
    // Counted in intervals, so that a pause of this machine does not count.
    let mut outage_ms = 0;
    loop {
        sleep(if outage_ms == 0 { IDLE_INTERVAL } else { Duration::from_millis(OUTAGE_INTERVAL_MS) }).await;
        if has_fault(&api) {
            outage_ms = 0;
            if api.contacts.is_recent(api.router.latest.get().state.index()) {
                execute(&api, ClusterCommand::RemoveHealthFault { id: LEASE_OUTAGE_FAULT.into() }).await;
            }
        } else if lacks_lease(&api) && matches!(timeout(READ_TIMEOUT, api.router.read()).await, Ok(Ok(_))) {
            outage_ms += OUTAGE_INTERVAL_MS;
            if must_report(&api, outage_ms) {
                execute(&api, ClusterCommand::AddHealthFault(fault())).await;
            }
        } else {
            outage_ms = 0;
        }
    }
}

fn has_fault(api: &ClientApi) -> bool {
    api.router.latest.get().state.health_faults().iter().any(|fault| fault.id == LEASE_OUTAGE_FAULT)
}

/// The state may list an earlier run of this service, which nobody could remove.
fn lacks_lease(api: &ClientApi) -> bool {
    api.contacts.lease_until() <= boot_time() && api.router.latest.get().state.active_incarnation(api.me()).is_some()
}

/// Only the leader knows that no majority answers it.
fn must_report(api: &ClientApi, outage_ms: u64) -> bool {
    let published = api.router.latest.get();
    let is_overdue = outage_ms > (OUTAGE_LEASES * longest_lease_ms(&published.state, api.me())).max(OUTAGE_MS_MIN);
    is_overdue && published.is_led_by(api.me()) && !api.is_confirmed_leader(&published)
}

fn longest_lease_ms(state: &State, me: NodeId) -> u64 {
    let members = state.members();
    let own = members.hand_over_leases.iter().find(|(node, ..)| *node == me);
    own.map_or(members.longest_lease_ms, |(_, _, longest_ms)| *longest_ms)
}

fn fault() -> HealthFault {
    HealthFault {
        id: LEASE_OUTAGE_FAULT.into(),
        description: "no node gets a lease, so no group runs; check that UDP passes between the nodes".into(),
        provider: "quorate".into(),
        ..HealthFault::default()
    }
}

/// A command that fails is repeated after the next interval.
async fn execute(api: &ClientApi, command: ClusterCommand) {
    drop(api.router.execute(new_request_id().into(), Command::Cluster(command).into()).await);
}

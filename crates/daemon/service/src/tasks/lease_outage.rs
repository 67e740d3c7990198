//! Reports a health fault while no node gets a lease although the log works, as when a firewall drops UDP.
//!
//! No node can be removed then either, so the state keeps showing nodes as Up and groups as Online while nothing runs.

use crate::api_handle::ClientApi;
use crate::runtime::published_state::LEASE_OUTAGE_FAULT;
use crate::system::clock::boot_time;
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command};
use model::NodeId;
use model::health::HealthFault;
use proto::client::Freshness;
use std::time::Duration;
use tokio::time::sleep;

const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// Shorter than the half lease after which a leader without UDP resigns, so that no leadership is missed.
const OUTAGE_INTERVAL: Duration = Duration::from_millis(200);
/// Most that one read adds to the outage. It may have waited through a pause, after which leases need time to return.
const READ_MS_MAX: u64 = OUTAGE_MS_MIN / 2;
/// A working leader grants a lease or removes the node within this many leases.
const OUTAGE_LEASES: u64 = 3;
const OUTAGE_MS_MIN: u64 = 3_000;

/// Keeps the fault up to date until the service exits.
pub async fn watch(api: ClientApi) {
    // Time without a lease in which the log worked. Time without quorum is reported as such.
    let mut outage_ms = 0;
    loop {
        sleep(if outage_ms == 0 { IDLE_INTERVAL } else { OUTAGE_INTERVAL }).await;
        let published = api.router.latest.get();
        if published.has_lease_outage {
            outage_ms = 0;
            if api.contacts.is_recent(boot_time(), published.state.index()) {
                api.router
                    .report(Command::Cluster(ClusterCommand::RemoveHealthFault { id: LEASE_OUTAGE_FAULT.into() }))
                    .await;
            }
            continue;
        }
        if !lacks_lease(&api, &published.state) {
            outage_ms = 0;
            continue;
        }
        drop(published);
        let asked_at = boot_time();
        if api.router.read().await.is_ok() {
            let read_ms = boot_time().since_ns(asked_at) / 1_000_000;
            outage_ms += (OUTAGE_INTERVAL.as_millis() as u64 + read_ms).min(READ_MS_MAX);
            if must_report(&api, outage_ms) {
                api.router.report(Command::Cluster(ClusterCommand::AddHealthFault(fault()))).await;
            }
        }
    }
}

/// The state may list an earlier run of this service, which nobody could remove.
fn lacks_lease(api: &ClientApi, state: &State) -> bool {
    api.contacts.lease_until() <= boot_time() && state.active_incarnation(api.me()).is_some()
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
        description: Freshness::NoLeases.reason(""),
        provider: "quorate".into(),
        ..HealthFault::default()
    }
}
